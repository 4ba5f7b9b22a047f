package dev.mqttdq.config.source;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.file.JsonStateFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the newest version of a ConfigMap that arrives both through the API and, up to minutes later, through a
 * mount. The API wins while it is reachable. A mount has no version number, so this class remembers which contents are
 * outdated, and stores them with the last good configuration for the next start. Thread-safe.
 */
public final class ConfigMapVersions {

    /** The setting that names the ConfigMap from which {@code mqtt-dq.config-file} is mounted. */
    public static final String NAME = SpringSettings.PREFIX + ".kubernetes.config-map";

    private static final int VERSION = 1;
    private static final int MAX_OUTDATED = 1_000;

    private final ConfigFile file;
    private final JsonStateFile<Stored> stored;
    /** Fingerprints of superseded versions that the mount may still show, oldest first. */
    private final Set<String> outdated = BoundedMap.newSet(MAX_OUTDATED);

    private ConfigMapSnapshot newest;
    private @Nullable ConfigMapSnapshot lastGood;
    private boolean apiReachable;
    private boolean confirmed;

    private record Stored(ConfigMapSnapshot snapshot, List<String> outdated) {}

    /** Reads the stored state and the mount. It writes nothing. */
    public ConfigMapVersions(ConfigFile file, Path dataDir) {
        this.file = file;
        stored = new JsonStateFile<>(dataDir.resolve("last-good-configuration.json"), VERSION, Stored.class);
        stored.read().ifPresent(found -> {
            lastGood = found.snapshot();
            outdated.addAll(found.outdated());
        });
        ConfigMapSnapshot mounted = ConfigMapSnapshot.ofMount(file);
        newest = lastGood != null && outdated.contains(mounted.fingerprint()) ? lastGood : mounted;
    }

    /** The newest known version, valid or not. */
    public synchronized ConfigMapSnapshot newest() {
        return newest;
    }

    public synchronized Optional<ConfigMapSnapshot> lastGood() {
        return Optional.ofNullable(lastGood);
    }

    /**
     * The version to start from if the newest is invalid: the last good one. If there is none, or if that is itself the
     * invalid newest version, it is the content of the mount.
     */
    public synchronized ConfigMapSnapshot fallback() {
        return lastGood == null || lastGood.equals(newest) ? ConfigMapSnapshot.ofMount(file) : lastGood;
    }

    /**
     * Stores a valid version as the last good one. Call it before the version is applied, so that a crash cannot bring
     * back an older one.
     */
    public synchronized void accepted(ConfigMapSnapshot snapshot) {
        lastGood = snapshot;
        save();
    }

    /** Checks the mount for a change. */
    public synchronized void pollMount() {
        ConfigMapSnapshot mounted = ConfigMapSnapshot.ofMount(file);
        if (mounted.equals(newest) || (!apiReachable && !outdated.contains(mounted.fingerprint()))) {
            newest = mounted;
            outdated.clear();
        }
        save();
    }

    /** Records the result of a consistent read from the API as the newest version. Returns whether it is a change. */
    public synchronized boolean fetched(Map<String, String> data) {
        ConfigMapSnapshot previous = newest;
        newest = snapshot(data);
        apiReachable = true;
        markOutdated(previous);
        markOutdated(ConfigMapSnapshot.ofMount(file));
        outdated.remove(newest.fingerprint());
        return !newest.equals(previous);
    }

    /** Marks a version as outdated that a watch event reported before the last {@link #fetched} version. */
    public synchronized void superseded(Map<String, String> data) {
        markOutdated(snapshot(data));
    }

    public synchronized void apiUnreachable() {
        apiReachable = false;
        confirmed = confirmed || newest.equals(ConfigMapSnapshot.ofMount(file));
    }

    /** Call once a {@link #fetched} version has been applied or rejected. */
    public synchronized void confirm() {
        confirmed = true;
    }

    /**
     * Whether the API, or without it the mount, has confirmed a version since the start. Until then, a ConfigMap that
     * has returned to an earlier content cannot be told from an outdated mount.
     */
    public synchronized boolean isConfirmed() {
        return confirmed;
    }

    private ConfigMapSnapshot snapshot(Map<String, String> data) {
        return new ConfigMapSnapshot(data.get(file.name()), data.getOrDefault(ConfigMapSnapshot.APPLICATION, ""));
    }

    private void markOutdated(ConfigMapSnapshot snapshot) {
        if (!snapshot.equals(newest)) {
            outdated.add(snapshot.fingerprint());
        }
    }

    private void save() {
        if (lastGood != null) {
            stored.write(new Stored(lastGood, List.copyOf(outdated)));
        }
    }
}
