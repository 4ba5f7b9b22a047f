package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.tls.PemFiles;
import dev.mqttdq.config.tls.PemKeyPair;
import io.netty.handler.ssl.util.FingerprintTrustManagerFactory;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/**
 * The keys and trusted certificates for one broker, from PEM files or an SSL bundle.
 *
 * @param identity the client's key and the TLS options
 * @param own the chain in {@code ssl.certfile}
 * @param authorities the trusted certificates; empty if the server is not verified by them
 */
public record TlsMaterial(
        SSLContext context, SslBundle identity, List<X509Certificate> own, List<X509Certificate> authorities) {

    /**
     * Reads the files, and so may wait for the disk.
     *
     * @param bundle the one that {@code ssl.bundle} names
     * @param fingerprints SHA-256 of each certificate that the server may present; null to verify as {@code ssl} says
     */
    static TlsMaterial load(SslSettings ssl, @Nullable SslBundle bundle, @Nullable List<String> fingerprints)
            throws IOException, GeneralSecurityException {
        NativeCrypto.OF_PROCESS.install();
        SslBundle identity = bundle == null ? fromPem(ssl) : bundle;
        TrustManager[] trust = trust(ssl, bundle, fingerprints);
        SSLContext context = SSLContext.getInstance(identity.getProtocol());
        context.init(keys(identity), trust, null);
        return new TlsMaterial(
                context,
                identity,
                bundle == null ? chains(identity) : List.of(),
                List.of(((X509TrustManager) trust[0]).getAcceptedIssuers()));
    }

    /** The certificates that belong to the bundle's keys, or to the one key that it selects. */
    public static List<X509Certificate> chains(SslBundle bundle) throws GeneralSecurityException {
        KeyStore store = bundle.getStores().getKeyStore();
        List<X509Certificate> certificates = new ArrayList<>();
        if (store != null) {
            String selected = bundle.getKey().getAlias();
            for (String alias : selected == null ? Collections.list(store.aliases()) : List.of(selected)) {
                Certificate[] chain = store.getCertificateChain(alias);
                if (chain != null) {
                    Arrays.stream(chain).map(X509Certificate.class::cast).forEach(certificates::add);
                }
            }
        }
        return certificates;
    }

    /**
     * Fails if the renewed keys have a defect and the present ones have none. If both look invalid, the system clock
     * may be wrong, so the renewal is accepted.
     */
    public static void requireNoWorse(SslBundle renewed, SslBundle present) throws GeneralSecurityException {
        Optional<String> defect = defect(renewed);
        if (defect.isPresent() && defect(present).isEmpty()) {
            throw new GeneralSecurityException(defect.get());
        }
    }

    private static Optional<String> defect(SslBundle bundle) throws GeneralSecurityException {
        KeyStore store = bundle.getStores().getKeyStore();
        if (store == null) {
            return Optional.empty();
        }
        String selected = bundle.getKey().getAlias();
        String password = bundle.getKey().getPassword();
        if (password == null) {
            password = bundle.getStores().getKeyStorePassword();
        }
        String defect = "there is no private key";
        for (String alias : selected == null ? Collections.list(store.aliases()) : List.of(selected)) {
            if (store.getKey(alias, password == null ? null : password.toCharArray()) instanceof PrivateKey key
                    && store.getCertificate(alias) instanceof X509Certificate certificate) {
                try {
                    certificate.checkValidity();
                    if (PemKeyPair.matches(key, certificate)) {
                        return Optional.empty();
                    }
                    defect = "the key does not match the certificate";
                } catch (CertificateException e) {
                    defect = Causes.deepest(e);
                }
            }
        }
        return Optional.of(defect);
    }

    private static SslBundle fromPem(SslSettings ssl) throws IOException {
        if (ssl.certfile() == null) {
            return PemKeyPair.EMPTY.bundle();
        }
        PemKeyPair pair = PemKeyPair.ofChain(PemFiles.text(ssl.certfile()));
        if (ssl.keyfile() != null) {
            pair = pair.withKey(PemFiles.text(ssl.keyfile()));
        }
        return pair.bundle();
    }

    private static KeyManager @Nullable [] keys(SslBundle identity) {
        if (identity.getStores().getKeyStore() == null) {
            return null;
        }
        KeyManager[] managers = identity.getManagers().getKeyManagers();
        String alias = identity.getKey().getAlias();
        if (alias == null) {
            return managers;
        }
        return new KeyManager[] {new SelectedKey((X509ExtendedKeyManager) managers[0], alias)};
    }

    private static TrustManager[] trust(
            SslSettings ssl, @Nullable SslBundle bundle, @Nullable List<String> fingerprints)
            throws IOException, GeneralSecurityException {
        if (fingerprints != null) {
            return FingerprintTrustManagerFactory.builder("SHA-256")
                    .fingerprints(fingerprints)
                    .build()
                    .getTrustManagers();
        }
        // The CA files are read even if they are unused, so that a wrong path is noticed before verification is turned
        // on.
        List<X509Certificate> listed = listedAuthorities(ssl);
        if (ssl.verify() == Verify.VERIFY_NONE) {
            // The configuration asks for this, and each start of a bridge warns of it.
            return InsecureTrustManagerFactory.INSTANCE.getTrustManagers();
        }
        // Without a store, the factory uses the JVM's.
        KeyStore store = bundle == null ? null : bundle.getStores().getTrustStore();
        if (!listed.isEmpty()) {
            store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (int i = 0; i < listed.size(); i++) {
                store.setCertificateEntry("ca-" + i, listed.get(i));
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        TrustManager[] managers = factory.getTrustManagers();
        if (managers[0] instanceof X509ExtendedTrustManager verifying) {
            return new TrustManager[] {new IssuerNamingTrustManager(verifying)};
        }
        return managers;
    }

    private static List<X509Certificate> listedAuthorities(SslSettings ssl) throws IOException {
        List<X509Certificate> listed = new ArrayList<>();
        if (ssl.cacertfile() != null) {
            listed.addAll(PemFiles.certificates(ssl.cacertfile()));
        }
        if (ssl.cacertdir() != null) {
            // TlsClients reports the skipped files.
            listed.addAll(PemFiles.certificatesIn(ssl.cacertdir(), skipped -> {}));
        }
        return listed;
    }
}
