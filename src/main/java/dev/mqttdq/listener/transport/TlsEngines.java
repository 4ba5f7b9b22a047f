package dev.mqttdq.listener.transport;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.tls.PemFiles;
import dev.mqttdq.config.tls.PemKeyPair;
import dev.mqttdq.config.tls.RevocationLists;
import dev.mqttdq.config.tls.RevocationLists.RestartRequiredException;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.config.value.CertificateExpiry;
import dev.mqttdq.config.value.CertificateExpiry.Role;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.SecretText;
import dev.mqttdq.file.WatchedFiles;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.Certificates;
import dev.mqttdq.mqtt.transport.NativeCrypto;
import dev.mqttdq.mqtt.transport.TlsMaterial;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.pem.PemSslStore;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;

/**
 * Creates the TLS engines of connections from PEM files or an SSL bundle. After a renewal, new connections use the new
 * certificate, and existing ones are unaffected. Thread-safe, but only one thread may call {@link #renew}.
 */
public final class TlsEngines implements Supplier<SSLEngine> {

    private static final Logger log = LoggerFactory.getLogger(TlsEngines.class);
    private static final String KEY = "listener.ssl";

    private final ListenerSsl settings;
    private final SslBundles bundles;
    private final WatchedFiles<Input> files;
    private volatile Loaded loaded;
    private volatile RevocationLists revocations;
    private volatile List<String> unusable = List.of();

    /** The bundle and the texts of the files, to detect a change. */
    private record Input(
            @Nullable SslBundle bundle,
            @Nullable String chain,
            Secret key,
            @Nullable String authorities) {}

    private record Loaded(
            Input input,
            SslBundle identity,
            SSLContext context,
            List<X509Certificate> authorities,
            List<String> fingerprints,
            List<CertificateExpiry> expiries,
            List<String> warnings) {}

    /**
     * Loads the certificates and the revocation lists.
     *
     * @param inUse the revocation lists of the {@code TlsEngines} that this object will replace
     * @throws IOException with a message for the operator, if a file or the bundle is unusable
     */
    public TlsEngines(ListenerSsl settings, SslBundles bundles, RevocationLists inUse) throws IOException {
        this.settings = settings;
        this.bundles = bundles;
        NativeCrypto.OF_PROCESS.install();
        loaded = load(read());
        // Apply a change without waiting for the files to stop changing. If the key does not match the new certificate
        // yet, the pair is rejected, and the next poll tries again.
        files = new WatchedFiles<>(loaded.input, 0);
        revocations = loadRevocations(inUse);
    }

    public ListenerSsl settings() {
        return settings;
    }

    /** Applies changed files, unless they are unusable. May wait for the disk. */
    public void renew() {
        List<String> problems = new ArrayList<>();
        try {
            Input input = read();
            files.poll(input);
            if (files.hasStableChange()) {
                Loaded renewed = load(input);
                TlsMaterial.requireNoWorse(renewed.identity, loaded.identity);
                loaded = renewed;
                files.markInUse();
                log.info("Listener: new connections use the renewed certificates");
            }
        } catch (IOException | GeneralSecurityException e) {
            problems.add(KEY + ": " + e.getMessage()
                    + "; the previous certificates stay in use until the next start, so replace the files");
        }
        // Load the revocation lists separately, so that an unusable certificate does not delay a revocation.
        try {
            RevocationLists renewed = loadRevocations(revocations);
            if (!renewed.equals(revocations)) {
                revocations = renewed;
                log.info("Listener: loaded the changed revocation lists");
            }
        } catch (IOException e) {
            // Unless a restart is the remedy, advise replacing the file: after a restart with a damaged file, the TLS
            // ports would stay closed.
            String advice = e.getCause() instanceof RestartRequiredException ? "" : ", so replace the file";
            problems.add(KEY + ": " + e.getMessage() + "; the previous revocations stay in use until the next start"
                    + advice);
        }
        unusable = List.copyOf(problems);
    }

    private RevocationLists loadRevocations(RevocationLists inUse) throws IOException {
        Path file = settings.crlfile();
        if (file == null || loaded.input.authorities == null) {
            return RevocationLists.NONE;
        }
        try {
            return inUse.replacedBy(RegularFile.read(file), loaded.authorities, MemoryBudget.OF_PROCESS);
        } catch (IOException | GeneralSecurityException e) {
            throw unreadable("crlfile", file, e);
        }
    }

    public RevocationLists revocations() {
        return revocations;
    }

    private Input read() throws IOException {
        try {
            return new Input(
                    settings.bundle() == null ? null : bundles.getBundle(settings.bundle()),
                    text("certfile", settings.certfile()),
                    new Secret(Objects.requireNonNullElse(text("keyfile", settings.keyfile()), "")),
                    text("cacertfile", settings.cacertfile()));
        } catch (NoSuchSslBundleException e) {
            throw failure(e);
        }
    }

    private static @Nullable String text(String key, @Nullable Path file) throws IOException {
        if (file == null) {
            return null;
        }
        try {
            return PemFiles.unencryptedText(file);
        } catch (IOException e) {
            throw unreadable(key, file, e);
        }
    }

    /**
     * Describes an unusable file without its path. The path may come from an environment variable, whose value is never
     * shown.
     */
    private static IOException unreadable(String key, Path file, Exception cause) {
        return new IOException(
                "cannot use ssl." + key + ": " + CredentialFiles.cause(cause).replace(file.toString(), "the file"),
                cause);
    }

    private Loaded load(Input input) throws IOException {
        try {
            SslBundle identity = input.bundle == null ? fromPem(input) : input.bundle;
            List<String> fingerprints = fingerprintsOf(identity.getStores().getKeyStore());
            List<CertificateExpiry> expiries = new ArrayList<>();
            if (input.bundle == null) {
                TlsMaterial.chains(identity)
                        .forEach(own -> expiries.add(CertificateExpiry.of(Listener.KEY, Role.OWN, own)));
            }
            TrustManager[] trust = {};
            List<X509Certificate> authorities = List.of();
            if (input.authorities != null) {
                authorities = PemFiles.parse(input.authorities);
                TrustManager verifier = SslBundle.of(new PemSslStoreBundle(null, PemSslStore.of(authorities, null)))
                        .getManagers()
                        .getTrustManagers()[0];
                trust = new TrustManager[] {new ClientTrustManager((X509ExtendedTrustManager) verifier)};
                authorities.forEach(ca -> expiries.add(CertificateExpiry.of(Listener.KEY, Role.CA, ca)));
            }
            SSLContext context = SSLContext.getInstance(identity.getProtocol());
            context.init(identity.getManagers().getKeyManagers(), trust, null);
            return new Loaded(
                    input,
                    identity,
                    context,
                    authorities,
                    fingerprints,
                    List.copyOf(expiries),
                    warnings(input, identity));
        } catch (GeneralSecurityException | IllegalStateException | IllegalArgumentException | UncheckedIOException e) {
            throw failure(e);
        }
    }

    private List<String> warnings(Input input, SslBundle identity) {
        if (settings.crlfile() == null && input.authorities != null && RevocationLists.occurIn(input.authorities)) {
            return List.of(CredentialFiles.IGNORED_REVOCATIONS);
        }
        if (identity.getStores().getTrustStore() == null || settings.requiresClientCertificate()) {
            return List.of();
        }
        return List.of(KEY + ".bundle has a trust store, but clients are not asked for a certificate; to require"
                + " one, set ssl.cacertfile and ssl.verify = verify_peer");
    }

    private IOException failure(Exception cause) {
        String source = settings.bundle() == null ? "the certificate files" : "SSL bundle " + settings.bundle();
        return new IOException("cannot use " + source + ": " + SecretText.masked(Causes.deepest(cause)), cause);
    }

    private static SslBundle fromPem(Input input) throws GeneralSecurityException {
        PemKeyPair pair =
                PemKeyPair.ofChain(Objects.requireNonNull(input.chain)).withKey(input.key.value());
        if (!pair.keyMatches()) {
            throw new GeneralSecurityException("ssl.keyfile does not match the first certificate in ssl.certfile");
        }
        return pair.bundle();
    }

    private static List<String> fingerprintsOf(@Nullable KeyStore keys) throws GeneralSecurityException {
        List<String> found = new ArrayList<>();
        if (keys != null) {
            for (String alias : Collections.list(keys.aliases())) {
                if (keys.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
                    byte[] encoded = keys.getCertificate(alias).getEncoded();
                    found.add(HexFormat.of()
                            .formatHex(MessageDigest.getInstance("SHA-256").digest(encoded)));
                }
            }
        }
        if (found.isEmpty()) {
            throw new GeneralSecurityException("it has no private key");
        }
        return found;
    }

    @Override
    public SSLEngine get() {
        Loaded current = loaded;
        SSLEngine engine = current.context.createSSLEngine();
        engine.setUseClientMode(false);
        // Request a client certificate, but do not require it in the handshake. The login requires it later, except
        // from cluster peers and probes, which authenticate without one.
        engine.setWantClientAuth(settings.requiresClientCertificate());
        String[] protocols = current.identity.getOptions().getEnabledProtocols();
        if (protocols != null) {
            engine.setEnabledProtocols(protocols);
        }
        String[] ciphers = current.identity.getOptions().getCiphers();
        if (ciphers != null) {
            engine.setEnabledCipherSuites(ciphers);
        }
        return engine;
    }

    /** The SHA-256 fingerprints, in hexadecimal, of the certificates that new connections may be offered. */
    public List<String> fingerprints() {
        return loaded.fingerprints;
    }

    /** @param ofDevices the warnings about the clients' certificates */
    public Certificates.Served state(Instant now, List<String> ofDevices) {
        Loaded current = loaded;
        List<String> warnings = new ArrayList<>(current.warnings);
        warnings.addAll(revocations.warnings(KEY + ".crlfile", now));
        warnings.addAll(ofDevices);
        return new Certificates.Served(current.expiries, unusable, warnings);
    }
}
