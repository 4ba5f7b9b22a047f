package dev.mqttdq.listener.transport;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslOptions;

/**
 * Creates the TLS engines of connections from one SSL bundle. After a rotation, new connections use the new certificate and existing ones
 * are unaffected; an invalid update is ignored. Thread-safe.
 */
public final class TlsEngines implements Supplier<SSLEngine> {

    private static final Logger log = LoggerFactory.getLogger(TlsEngines.class);

    private volatile Source source;

    /** Uses the named bundle, which must exist and be valid, and follows its updates. */
    public TlsEngines(SslBundles bundles, String name) {
        source = Source.of(bundles.getBundle(name));
        bundles.addBundleUpdateHandler(name, renewed -> renew(name, renewed));
    }

    private void renew(String name, SslBundle renewed) {
        try {
            source = Source.of(renewed);
            log.info("Queue listener: new connections use the reloaded SSL bundle {}", name);
        } catch (RuntimeException e) {
            log.error(
                    "Queue listener: cannot reload SSL bundle {}; keeping the previous certificate: {}",
                    name,
                    e.toString());
        }
    }

    @Override
    public SSLEngine get() {
        Source current = source;
        SSLEngine engine = current.context.createSSLEngine();
        engine.setUseClientMode(false);
        String[] protocols = current.options.getEnabledProtocols();
        if (protocols != null) {
            engine.setEnabledProtocols(protocols);
        }
        String[] ciphers = current.options.getCiphers();
        if (ciphers != null) {
            engine.setEnabledCipherSuites(ciphers);
        }
        return engine;
    }

    /** The SHA-256 fingerprints, in hexadecimal, of the certificates that new connections may be offered. */
    public List<String> certificates() {
        return source.certificates;
    }

    private record Source(SSLContext context, SslOptions options, List<String> certificates) {

        static Source of(SslBundle bundle) {
            return new Source(bundle.createSslContext(), bundle.getOptions(), certificates(bundle));
        }

        private static List<String> certificates(SslBundle bundle) {
            try {
                KeyStore keys = bundle.getStores().getKeyStore();
                List<String> found = new ArrayList<>();
                if (keys == null) {
                    return found;
                }
                for (String alias : Collections.list(keys.aliases())) {
                    if (keys.isKeyEntry(alias)) {
                        byte[] encoded = keys.getCertificate(alias).getEncoded();
                        found.add(HexFormat.of()
                                .formatHex(MessageDigest.getInstance("SHA-256").digest(encoded)));
                    }
                }
                return found;
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
