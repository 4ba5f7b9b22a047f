package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.advice.RenameMistakes;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.reload.ConfigurationSource.Version;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which version of the {@link ConfigurationSource} was read last and which one is active. They differ while an
 * edit is rejected. At the start, it chooses between the newest version and the last good one.
 *
 * <p>Confined to the thread of {@link ConfigurationService}, except for {@link #lastRead()} and {@link #isFileEmpty}.
 */
public final class VersionTracker {

    private static final Logger log = LoggerFactory.getLogger(VersionTracker.class);

    private final ConfigurationLoader loader;
    private final ConfigurationSource source;

    private volatile String lastRead = "";
    /** The fingerprints of the secret files at the last read. */
    private Set<String> secretsRead = Set.of();

    /** The active file. It holds the file's secrets and the names of its variables, but not their values. */
    private Map<String, Object> activeFile = Map.of();
    /** The fingerprint of the active file; null after a start from the last good version. */
    private @Nullable String activeFingerprint;

    private volatile boolean fileIsEmpty;

    /** @param awaitingResources the newest configuration, if it was rejected only for an unavailable resource */
    record Start(
            Configuration configuration,
            Reload reload,
            @Nullable Configuration awaitingResources) {}

    VersionTracker(ConfigurationLoader loader, ConfigurationSource source) {
        this.loader = loader;
        this.source = source;
    }

    /** @throws InvalidConfigurationException if there is no valid version to start with */
    Start start(Instant now) {
        Optional<Version> lastGood = lastGood();
        lastGood.ifPresent(version -> activeFile = version.tree());
        Configuration awaitingResources = null;
        try {
            Version newest = readNewest();
            Configuration loaded = newest.load().get();
            if (lastGood.isPresent() && !activeFile.equals(newest.tree())) {
                awaitingResources = loaded;
                InvalidConfigurationException.throwIfAny(regressions(lastGood.get(), loaded));
                awaitingResources = null;
            }
            accept(newest);
            return new Start(loaded, new Reload(now, Reload.Outcome.APPLIED, List.of()), null);
        } catch (InvalidConfigurationException e) {
            Configuration fallback = fallBack(e);
            log.error(
                    "Configuration rejected; starting with the last good one. Fix these problems:\n{}",
                    Problem.lines(e.problems()));
            return new Start(fallback, rejection(now, e), awaitingResources);
        }
    }

    private Optional<Version> lastGood() {
        try {
            return source.lastGood();
        } catch (InvalidConfigurationException e) {
            log.warn("Ignoring the last good configuration, which cannot be parsed:\n{}", Problem.lines(e.problems()));
            return Optional.empty();
        }
    }

    /**
     * The resource problems, such as a port in use, that the newest version has and the last good one has not. They
     * reject it at a start too, because a restart must not apply what a reload would reject.
     */
    private List<Problem> regressions(Version lastGood, Configuration loaded) {
        try {
            Configuration before = lastGood.load().get();
            RenameMistakes.between(before, loaded, null).forEach(Notice::log);
            return loader.resources().introducedAtStart(before, loaded);
        } catch (InvalidConfigurationException e) {
            log.debug("The last good configuration has become invalid, so it is no alternative", e);
            return List.of();
        }
    }

    private Configuration fallBack(InvalidConfigurationException rejection) {
        if (loader.requiresValidConfig()) {
            throw rejection;
        }
        try {
            Version version = source.fallback().orElseThrow(() -> rejection);
            rejectIfTruncated(version.tree());
            Configuration loaded = version.load().get();
            accept(version, null);
            return loaded;
        } catch (InvalidConfigurationException e) {
            if (!e.problems().equals(rejection.problems())) {
                log.error(
                        "The last good file is invalid too, with the current properties and variables:\n{}",
                        Problem.lines(e.problems()));
            }
            throw rejection;
        }
    }

    Version readNewest() {
        lastRead = source.fingerprint();
        secretsRead = loader.secretFingerprints();
        Version newest = source.newest();
        rejectIfTruncated(newest.tree());
        return newest;
    }

    /**
     * Checks a tree that is about to replace the active file.
     *
     * @throws InvalidConfigurationException if it is empty and the active file is not: a file truncated by a full disk
     *     or a stalled copy must not stop bridges
     */
    public void rejectIfTruncated(Map<String, Object> next) {
        if (next.isEmpty() && !SettingsTree.of(Settings.OF_FILE, activeFile).isEmpty()) {
            throw new InvalidConfigurationException(List.of(new Problem(
                    "bridges", null, "is missing and the file is empty; write 'bridges {}' to remove all bridges")));
        }
    }

    /** Accepts the result of {@link #readNewest}. Call it before applying that, so that a crash cannot revert it. */
    void accept(Version newest) {
        accept(newest, lastRead);
    }

    private void accept(Version version, @Nullable String fingerprint) {
        version.accept().run();
        activeFile = version.tree();
        activeFingerprint = fingerprint;
        fileIsEmpty = activeFile.isEmpty()
                && loader.configFile().isPresent()
                && loader.versions().isEmpty();
    }

    Reload rejection(Instant now, InvalidConfigurationException cause) {
        Instant copySavedAt =
                activeFingerprint == null ? source.lastGoodSavedAt().orElse(null) : null;
        return new Reload(now, Reload.Outcome.REJECTED, cause.problems(), waitingEdits(), copySavedAt);
    }

    private List<String> waitingEdits() {
        try {
            return TreeChanges.edits(
                    SettingsTree.of(Settings.OF_FILE, activeFile),
                    SettingsTree.of(Settings.OF_FILE, source.newest().tree()));
        } catch (InvalidConfigurationException e) {
            // The file cannot be parsed, which the rejection reports.
            return List.of();
        }
    }

    public String fingerprint() {
        return source.fingerprint();
    }

    /** The {@linkplain ConfigurationSource#fingerprint fingerprint} of the file when it was last read, valid or not. */
    public String lastRead() {
        return lastRead;
    }

    /** The file's content from which the active configuration was loaded. */
    public Map<String, Object> activeFile() {
        return activeFile;
    }

    /**
     * Whether the file has an edit that is rejected or not read yet. A rejected file has none if it equals the last
     * good copy, as after an upgrade that recognizes a further mistake.
     */
    public boolean hasPendingEdit() {
        if (activeFingerprint != null) {
            return !fingerprint().equals(activeFingerprint);
        }
        try {
            return !source.newest().tree().equals(activeFile);
        } catch (InvalidConfigurationException unparsable) {
            return true;
        }
    }

    /**
     * Whether the file or the secret files have changed since the last read. A removed secret file counts too, because
     * it may revoke a user.
     */
    boolean differsFromLastRead(String fingerprint, Set<String> secrets) {
        return !fingerprint.equals(lastRead) || !secretsRead.equals(secrets);
    }

    /** Whether the active version is a file without settings. A ConfigMap does not count. */
    boolean isFileEmpty() {
        return fileIsEmpty;
    }
}
