package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides at each poll whether to reload. It compares the content of the file and of the secret files, which covers
 * swapped links, replaced files and in-place writes. Two consecutive polls must agree, so that a partly written file is
 * skipped. It also retries a configuration that lacked a resource, since an address or a volume may appear after boot.
 *
 * <p>Confined to the thread of {@link ConfigurationService}.
 */
final class ChangePoller {

    private static final int POLLS_PER_RETRY = 10;

    private final ConfigurationLoader loader;
    private final VersionTracker versions;
    private final Runnable reload;
    private final Consumer<Configuration> retry;

    private String previousFingerprint;
    private Set<String> previousSecrets = Set.of();
    private @Nullable Configuration awaitingResources;
    private int pollsSinceRetry;

    ChangePoller(ConfigurationLoader loader, VersionTracker versions, Runnable reload, Consumer<Configuration> retry) {
        this.loader = loader;
        this.versions = versions;
        this.reload = reload;
        this.retry = retry;
        previousFingerprint = versions.lastRead();
    }

    /**
     * @param candidate a valid configuration that was rejected because a resource, such as a port, was unavailable;
     *     null to stop retrying
     */
    void setRetryCandidate(@Nullable Configuration candidate) {
        awaitingResources = candidate;
        pollsSinceRetry = 0;
    }

    void poll() {
        String fingerprint = versions.fingerprint();
        Set<String> secrets = loader.secretFingerprints();
        if (!fingerprint.equals(previousFingerprint) || !secrets.equals(previousSecrets)) {
            previousFingerprint = fingerprint;
            previousSecrets = secrets;
        } else if (versions.differsFromLastRead(fingerprint, secrets)) {
            reload.run();
        } else if (awaitingResources != null && ++pollsSinceRetry >= POLLS_PER_RETRY) {
            pollsSinceRetry = 0;
            retry.accept(awaitingResources);
        }
    }
}
