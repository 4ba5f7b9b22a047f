package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.value.SecretText;
import dev.mqttdq.file.SystemdUnit;
import dev.mqttdq.file.WatchedFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.UnrecoverableKeyException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.io.ApplicationResourceLoader;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.io.Resource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * The registry of the SSL bundles in {@code spring.ssl.bundle}. It registers or replaces a bundle only if that is
 * usable. With Spring Boot's own registry, one unreadable key store prevents the start, and a damaged renewal replaces
 * a working key.
 *
 * <p>A bundle that has never loaded is retried only when its files change, because repeating a wrong PIN locks a token.
 * Thread-safe.
 */
@Component
final class ValidatedBundles extends DefaultSslBundleRegistry {

    private static final long POLL_MILLIS = 2_000;

    /** A rejected renewal is retried after this many polls, because its certificate may become valid later. */
    private static final int POLLS_PER_RETRY = 30;

    private final List<Source> sources = new ArrayList<>();
    private final Map<String, Exception> failures = new ConcurrentSkipListMap<>();
    private final SslProperties.Bundles all;
    private final long quietPolls;

    ValidatedBundles(SslProperties properties) {
        all = properties.getBundle();
        quietPolls = Math.max(1, all.getWatch().getFile().getQuietPeriod().toMillis() / POLL_MILLIS);
        all.getPem()
                .forEach((name, pem) -> sources.add(new Source(
                        name,
                        pem.isReloadOnUpdate(),
                        () -> PropertiesSslBundle.get(pem),
                        pem.getKeystore().getCertificate(),
                        pem.getKeystore().getPrivateKey(),
                        pem.getTruststore().getCertificate())));
        all.getJks()
                .forEach((name, jks) -> sources.add(new Source(
                        name,
                        jks.isReloadOnUpdate(),
                        () -> PropertiesSslBundle.get(jks),
                        jks.getKeystore().getLocation(),
                        jks.getTruststore().getLocation())));
        sources.forEach(Source::load);
    }

    /** The exception has a cause if the bundle is defined but unusable. */
    @Override
    public SslBundle getBundle(String name) {
        Exception failure = failures.get(name);
        if (failure != null && !getBundleNames().contains(name)) {
            throw new NoSuchSslBundleException(
                    name, "cannot use the SSL bundle '" + name + "': " + failure.getMessage(), failure);
        }
        return super.getBundle(name);
    }

    Stream<String> problems() {
        return failures.entrySet().stream()
                .map(failure -> "spring.ssl.bundle." + failure.getKey() + ": cannot load it ("
                        + failure.getValue().getMessage() + "); "
                        + advice(failure.getKey()));
    }

    private String advice(String bundle) {
        if (getBundleNames().contains(bundle)) {
            return "the previous version stays in use until the next start, so replace its files";
        }
        return "replace its files, or correct its password or PIN and restart";
    }

    @Scheduled(fixedDelay = POLL_MILLIS)
    synchronized void poll() {
        sources.forEach(Source::poll);
    }

    private final class Source {
        private final String name;
        private final boolean reloads;
        private final Supplier<SslBundle> loader;
        private final List<Resource> files;
        private final WatchedFiles<List<Object>> watched;
        private @Nullable SslBundle active;

        Source(String name, boolean reloads, Supplier<SslBundle> loader, @Nullable String... locations) {
            this.name = name;
            this.reloads = reloads;
            this.loader = loader;
            files = Stream.of(locations)
                    .filter(Objects::nonNull)
                    .filter(location -> !location.isBlank() && !SecretText.isKey(location))
                    .map(ApplicationResourceLoader.get()::getResource)
                    .filter(Resource::isFile)
                    .toList();
            watched = new WatchedFiles<>(contents(), quietPolls);
        }

        void poll() {
            if (active != null && !reloads) {
                return;
            }
            watched.poll(contents());
            boolean renewalFailed = active != null && failures.containsKey(name);
            boolean retryIsDue = watched.isStable() && watched.unchangedPolls() % POLLS_PER_RETRY == 0;
            if (watched.hasJustBecomeStable() || (renewalFailed && retryIsDue)) {
                load();
            }
        }

        private List<Object> contents() {
            List<Object> contents = new ArrayList<>();
            for (Resource file : files) {
                try {
                    contents.add(ByteBuffer.wrap(RegularFile.read(file.getFile().toPath())));
                } catch (IOException e) {
                    contents.add(e.getClass());
                }
            }
            return contents;
        }

        void load() {
            try {
                SslBundle loaded = loader.get();
                // Spring reads the stores only on first use.
                loaded.createSslContext();
                if (active == null) {
                    registerBundle(name, loaded);
                } else {
                    TlsMaterial.requireNoWorse(loaded, active);
                    updateBundle(name, loaded);
                }
                active = loaded;
                failures.remove(name);
            } catch (GeneralSecurityException | RuntimeException e) {
                failures.put(name, new GeneralSecurityException(describe(e) + sandboxAdvice(name)));
            }
        }
    }

    private String sandboxAdvice(String bundle) {
        var jks = all.getJks().get(bundle);
        boolean isToken =
                jks != null && "PKCS11".equalsIgnoreCase(jks.getKeystore().getType());
        if (isToken && SystemdUnit.runsThisProcess()) {
            return "; for a TPM or another device, " + SystemdUnit.dropIn("PrivateDevices=no");
        }
        return "";
    }

    private static String describe(Exception failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        if (cause instanceof EOFException) {
            return "the file is truncated, or is no key store";
        }
        if (cause instanceof UnrecoverableKeyException) {
            return "the password is wrong";
        }
        return SecretText.masked(Causes.deepest(cause));
    }
}
