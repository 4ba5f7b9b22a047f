package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.tls.PemFiles;
import dev.mqttdq.config.value.CertificateExpiry;
import dev.mqttdq.message.Printable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.ProviderException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.stereotype.Component;

/**
 * Keeps a {@link TlsClient} for each broker until its TLS settings or files change. A resumed session skips the
 * certificates, so rotated ones need a client without sessions. Thread-safe.
 */
@Component
public final class TlsClients {

    private static final Logger log = LoggerFactory.getLogger(TlsClients.class);

    /**
     * The caches are cleared above this size, because earlier configurations and connection tests leave entries behind.
     */
    private static final int MAX_CLIENTS = 256;

    private final Map<Key, CachedClient> clients = new ConcurrentHashMap<>();

    private final SslBundles bundles;

    /** For each broker whose current files are unusable, the reason. */
    private final Map<Key, String> rejected = new ConcurrentHashMap<>();

    private final Map<Key, List<String>> skipped = new ConcurrentHashMap<>();

    private final Map<String, Inspected> inspected = new ConcurrentHashMap<>();

    private record Key(
            String broker, SslSettings ssl, @Nullable List<String> certificates) {

        static Key of(BrokerSettings broker) {
            return new Key(broker.key(), broker.ssl(), broker.certificates());
        }
    }

    private record CachedClient(List<Object> contents, TlsClient client) {}

    private record Inspected(SslBundle bundle, List<CertificateExpiry> expiries) {}

    public TlsClients(SslBundles bundles) {
        this.bundles = bundles;
    }

    /**
     * Reads the certificate files, and so may wait for the disk. Unusable files do not replace those that were loaded.
     */
    public TlsClient of(BrokerSettings broker) throws IOException {
        Key key = Key.of(broker);
        try {
            TlsClient client = ofCurrentFiles(key, broker);
            rejected.remove(key);
            return client;
        } catch (IOException e) {
            CachedClient previous = clients.get(key);
            if (previous == null) {
                throw e;
            }
            rejected.put(key, e.getMessage() + "; the previous ones stay in use until the next start, so replace them");
            return previous.client();
        }
    }

    /**
     * Whether the renewed files are usable, so that a working connection may be closed to apply them. It may block for
     * a trial handshake with the broker.
     */
    public boolean acceptsRenewal(BrokerSettings broker) throws IOException {
        TlsClient client = of(broker);
        if (!rejected.containsKey(Key.of(broker))) {
            client.trial().run(client, broker);
        }
        return renewalProblem(broker).isEmpty();
    }

    /** Returns why the broker's renewed certificate files are not in use, if so. Does not block. */
    Optional<String> renewalProblem(BrokerSettings broker) {
        Key key = Key.of(broker);
        return Optional.ofNullable(rejected.get(key))
                .or(() -> Optional.ofNullable(clients.get(key))
                        .flatMap(entry -> entry.client().trial().failure())
                        .map(cause -> "a handshake with the renewed certificates failed (" + cause
                                + "); open connections are kept, so replace the files before one closes"))
                .map(problem -> broker.key() + ": " + problem);
    }

    /** Returns the files that the last connection attempt skipped. Does not block. */
    Stream<String> skippedFiles(BrokerSettings broker) {
        return skipped.getOrDefault(Key.of(broker), List.of()).stream()
                .map(file -> broker.key() + ".ssl.cacertdir: " + file);
    }

    private TlsClient ofCurrentFiles(Key key, BrokerSettings broker) throws IOException {
        if (Math.max(clients.size(), skipped.size()) > MAX_CLIENTS) {
            List.of(clients, rejected, skipped).forEach(Map::clear);
        }
        // Read before the context is built: a file that changes in between then counts as changed next time.
        List<Object> contents = contents(key);
        CachedClient entry = clients.get(key);
        if (entry == null || !entry.contents().equals(contents)) {
            TlsClient renewed = withoutSessions(broker);
            // ValidatedBundles checks the renewal of a bundle.
            if (entry != null && broker.ssl().bundle() == null) {
                try {
                    TlsMaterial.requireNoWorse(
                            renewed.identity(), entry.client().identity());
                } catch (GeneralSecurityException e) {
                    throw unusable(broker.ssl(), e);
                }
            }
            // Connections that start together must share one client, or all but one lose their TLS sessions.
            entry = clients.merge(
                    key,
                    new CachedClient(contents, renewed),
                    (present, created) -> present.contents().equals(contents) ? present : created);
        }
        return entry.client();
    }

    /**
     * A client that resumes no earlier session, and so sees the server's current certificate. May wait for the disk.
     */
    public TlsClient withoutSessions(BrokerSettings broker) throws IOException {
        try {
            SslSettings ssl = broker.ssl();
            return new TlsClient(broker.key(), TlsMaterial.load(ssl, bundle(ssl), broker.certificates()));
        } catch (IOException
                | GeneralSecurityException
                | IllegalStateException
                | IllegalArgumentException
                | ProviderException e) {
            throw unusable(broker.ssl(), e);
        }
    }

    /**
     * The current version of the bundle that the settings name; each reload yields another object. Null if they name
     * none.
     */
    public @Nullable SslBundle bundle(SslSettings ssl) throws IOException {
        String name = ssl.bundle();
        if (name == null || !ssl.enable()) {
            return null;
        }
        try {
            return bundles.getBundle(name);
        } catch (NoSuchSslBundleException e) {
            throw new IOException(
                    e.getCause() != null
                            ? Causes.deepest(e)
                            : "it is not defined under spring.ssl.bundle; the defined ones are "
                                    + bundles.getBundleNames());
        }
    }

    /** Replaces what is known of a server's certificates by the result of a separate handshake. */
    public void observe(BrokerSettings broker, SSLSession session) throws IOException {
        CachedClient entry = clients.get(Key.of(broker));
        if (entry != null) {
            entry.client().observe(broker.broker(), session);
        }
    }

    /** The certificates of the last connection attempts with these settings. Does not block. */
    List<CertificateExpiry> expiries(BrokerSettings broker) {
        CachedClient entry = clients.get(Key.of(broker));
        return entry == null ? List.of() : entry.client().expiries();
    }

    /**
     * The certificates of the bundles' own keys, including those of the listener, the HTTP server and Kafka. May wait
     * for an HSM.
     */
    List<CertificateExpiry> bundleExpiries() {
        List<CertificateExpiry> all = new ArrayList<>();
        for (String name : bundles.getBundleNames()) {
            SslBundle bundle = bundles.getBundle(name);
            all.addAll(inspected
                    .compute(
                            name,
                            (any, known) ->
                                    known != null && known.bundle().equals(bundle) ? known : inspect(name, bundle))
                    .expiries());
        }
        return all;
    }

    private static Inspected inspect(String name, SslBundle bundle) {
        try {
            return new Inspected(
                    bundle,
                    TlsMaterial.chains(bundle).stream()
                            .map(own ->
                                    CertificateExpiry.of("spring.ssl.bundle." + name, CertificateExpiry.Role.OWN, own))
                            .toList());
        } catch (GeneralSecurityException | IllegalStateException | ProviderException e) {
            log.warn("Cannot read the certificates of the SSL bundle '{}': {}", name, Causes.deepest(e));
            return new Inspected(bundle, List.of());
        }
    }

    private List<Object> contents(Key key) throws IOException {
        SslSettings ssl = key.ssl();
        List<Object> contents = new ArrayList<>();
        try {
            for (Path file : new @Nullable Path[] {ssl.cacertfile(), ssl.certfile(), ssl.keyfile()}) {
                contents.add(ByteBuffer.wrap(file == null ? new byte[0] : RegularFile.read(file)));
            }
            if (ssl.cacertdir() != null) {
                List<String> files = new ArrayList<>();
                try {
                    contents.addAll(PemFiles.certificatesIn(ssl.cacertdir(), files::add));
                } finally {
                    skipped.put(key, files);
                }
            }
            contents.add(Optional.ofNullable(bundle(ssl)));
        } catch (IOException | IllegalStateException e) {
            throw unusable(ssl, e);
        }
        if (ssl.cacertfile() == null) {
            String standard = System.getProperty("java.home") + "/lib/security/cacerts";
            contents.add(new File(System.getProperty("javax.net.ssl.trustStore", standard)).lastModified());
        }
        return contents;
    }

    /**
     * Creates the error for unusable files. It has no cause, because the status would show only the message of the
     * deepest exception.
     */
    private static IOException unusable(SslSettings ssl, Exception failure) {
        String what = ssl.bundle() == null
                ? "the configured certificate files"
                : "the SSL bundle '" + Printable.of(ssl.bundle()) + "'";
        return new IOException("cannot use " + what + ": " + Causes.deepest(failure));
    }
}
