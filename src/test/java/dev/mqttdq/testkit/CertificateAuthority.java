package dev.mqttdq.testkit;

import dev.mqttdq.config.tls.PemFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** Signs certificates for servers and clients under test and leaves them as PEM files in a directory. */
public final class CertificateAuthority {

    /** How a private key is written. */
    public enum KeyFormat {
        /** {@code BEGIN PRIVATE KEY}, RSA. */
        PKCS8,
        /** {@code BEGIN RSA PRIVATE KEY}. */
        PKCS1,
        /** {@code BEGIN EC PRIVATE KEY}. */
        EC
    }

    private static final Duration VALID = Duration.ofDays(1);
    /** The JDK's provider omits the curve from a key in the traditional format. */
    private static final Provider PROVIDER = new BouncyCastleProvider();

    private final Path directory;
    private final KeyPair keys = generate(KeyFormat.EC);
    private final X500Name name;
    private final Path certificate;

    private CertificateAuthority(Path directory, String name, Duration left, @Nullable CertificateAuthority parent) {
        this.directory = directory;
        this.name = new X500Name("CN=" + name);
        X509Certificate own = (parent == null ? this : parent)
                .sign(this.name, keys, Instant.now().plus(left), true);
        certificate = writeCertificate(name, own);
    }

    /** Creates a certificate authority; the name distinguishes it from others in the same directory. */
    public static CertificateAuthority create(Path directory, String name) {
        return new CertificateAuthority(directory, name, VALID, null);
    }

    /** Creates a certificate authority whose own certificate expires after this time. */
    public static CertificateAuthority expiringIn(Duration left, Path directory, String name) {
        return new CertificateAuthority(directory, name, left, null);
    }

    /** The CA certificate. */
    public Path certificate() {
        return certificate;
    }

    /**
     * Issues a certificate for these host names and IP addresses; the first is also its file name and subject. The key
     * is of a type that is fast to generate.
     */
    public KeyPairFiles issue(String... names) {
        return issue(KeyFormat.EC, names);
    }

    /** The same with a key in this format. */
    public KeyPairFiles issue(KeyFormat format, String... names) {
        return issue(format, Instant.now().plus(VALID), names);
    }

    /** Issues a certificate that was valid for two days, and expires after this time. */
    public KeyPairFiles issueExpiringIn(Duration left, String... names) {
        return issue(KeyFormat.EC, Instant.now().plus(left), names);
    }

    /** Issues an expired certificate. */
    public KeyPairFiles issueExpired(String... names) {
        return issue(KeyFormat.EC, Instant.now().minus(Duration.ofMinutes(1)), names);
    }

    /** Issues a legacy certificate that names the host only in its subject. */
    public KeyPairFiles issueWithoutAlternatives(String host) {
        KeyPair pair = generate(KeyFormat.EC);
        X509Certificate signed =
                sign(new X500Name("CN=" + host), pair, Instant.now().plus(VALID), false);
        String file = host + "-subject-only";
        return new KeyPairFiles(writeCertificate(file, signed), writeKey(file, pair.getPrivate(), KeyFormat.PKCS8));
    }

    /** Creates an intermediate CA that this one has signed. */
    public CertificateAuthority intermediate(String name) {
        return new CertificateAuthority(directory, name, VALID, this);
    }

    /** A revocation list in PEM format, which is due for an update after this time. */
    public String revoke(Duration nextUpdateIn, Path... certificates) throws IOException {
        Instant next = Instant.now().plus(nextUpdateIn);
        Date issued = Date.from(next.minus(VALID));
        X509v2CRLBuilder list = new X509v2CRLBuilder(name, issued).setNextUpdate(Date.from(next));
        for (Path revoked : certificates) {
            list.addCRLEntry(PemFiles.certificates(revoked).get(0).getSerialNumber(), issued, CRLReason.keyCompromise);
        }
        try {
            var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
            return Files.readString(write(certificate.getFileName() + ".latest-crl", list.build(signer)));
        } catch (OperatorCreationException e) {
            throw new IllegalStateException("cannot sign a revocation list", e);
        }
    }

    /** Creates a self-signed certificate. */
    public KeyPairFiles selfSigned(String host) {
        CertificateAuthority itself = create(directory, host + "-self-signed");
        X509Certificate signed =
                itself.sign(itself.name, itself.keys, Instant.now().plus(VALID), false, host);
        String file = host + "-self-signed-server";
        return new KeyPairFiles(
                writeCertificate(file, signed), writeKey(file, itself.keys.getPrivate(), KeyFormat.PKCS8));
    }

    private KeyPairFiles issue(KeyFormat format, Instant until, String... names) {
        KeyPair pair = generate(format);
        X509Certificate signed = sign(new X500Name("CN=" + names[0]), pair, until, false, names);
        String file = names[0].replaceAll("[^A-Za-z0-9.-]", "_");
        return new KeyPairFiles(writeCertificate(file, signed), writeKey(file, pair.getPrivate(), format));
    }

    private X509Certificate sign(X500Name subject, KeyPair pair, Instant until, boolean authority, String... names) {
        try {
            JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                    name,
                    new BigInteger(64, new SecureRandom()),
                    Date.from(until.minus(VALID.multipliedBy(2))),
                    Date.from(until),
                    subject,
                    pair.getPublic());
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(authority));
            if (names.length > 0) {
                GeneralName[] alternatives = Arrays.stream(names)
                        .map(CertificateAuthority::alternative)
                        .toArray(GeneralName[]::new);
                builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(alternatives));
            }
            var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
            return new JcaX509CertificateConverter().getCertificate(builder.build(signer));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException("cannot sign a certificate for " + subject, e);
        }
    }

    private static GeneralName alternative(String name) {
        boolean address = name.matches("[0-9.]+") || name.contains(":");
        return new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, name);
    }

    private static KeyPair generate(KeyFormat format) {
        try {
            // Bouncy Castle takes several seconds for an RSA key in a JVM without the optimizing compiler.
            KeyPairGenerator generator = format == KeyFormat.EC
                    ? KeyPairGenerator.getInstance("EC", PROVIDER)
                    : KeyPairGenerator.getInstance("RSA");
            generator.initialize(format == KeyFormat.EC ? 256 : 2048);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot generate a key", e);
        }
    }

    private Path writeCertificate(String file, X509Certificate certificate) {
        return write(file + ".crt", certificate);
    }

    private Path writeKey(String file, PrivateKey key, KeyFormat format) {
        try {
            // The writer's own choice for a key is the traditional format of its algorithm.
            return write(file + ".key", format == KeyFormat.PKCS8 ? new JcaPKCS8Generator(key, null) : key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path write(String file, Object content) {
        Path path = directory.resolve(file);
        try (Writer writer = Files.newBufferedWriter(path);
                JcaPEMWriter pem = new JcaPEMWriter(writer)) {
            pem.writeObject(content);
            return path;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
