package dev.mqttdq.file;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells when a group of files has changed and is stable again, so that a half-written renewal is not loaded. Its owner
 * reads the files at each poll. Not thread-safe.
 *
 * @param <V> a version of the files, such as their contents or a hash; null stands for unreadable files
 */
public final class WatchedFiles<V> {

    private final long quietPolls;
    private @Nullable V latest;
    private @Nullable V inUse;
    private long unchangedPolls;

    /**
     * @param initial counts as stable, and as the version in use
     * @param quietPolls how many further polls must find the same version before it is stable
     */
    public WatchedFiles(@Nullable V initial, long quietPolls) {
        this.quietPolls = quietPolls;
        latest = initial;
        inUse = initial;
        unchangedPolls = quietPolls;
    }

    /** Records the version that a poll has found. */
    public void poll(@Nullable V version) {
        unchangedPolls = Objects.equals(version, latest) ? unchangedPolls + 1 : 0;
        latest = version;
    }

    public boolean isStable() {
        return unchangedPolls >= quietPolls;
    }

    /** True from the poll at which a changed version becomes stable until the next poll. */
    public boolean hasJustBecomeStable() {
        return unchangedPolls == quietPolls;
    }

    /** Whether a stable version differs from the one in use. True until {@link #markInUse}. */
    public boolean hasStableChange() {
        return isStable() && !Objects.equals(latest, inUse);
    }

    /** The number of polls since the last change. */
    public long unchangedPolls() {
        return unchangedPolls;
    }

    public boolean hasVersionInUse() {
        return inUse != null;
    }

    /** Records that the version of the last poll was loaded. */
    public void markInUse() {
        inUse = latest;
    }
}
