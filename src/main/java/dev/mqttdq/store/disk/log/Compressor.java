package dev.mqttdq.store.disk.log;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.journal.PartitionJournal;
import dev.mqttdq.store.disk.segment.Segment;
import dev.mqttdq.store.disk.segment.SegmentCompression;
import dev.mqttdq.store.disk.segment.Segments;
import dev.mqttdq.store.engine.PartitionLog.LiveRecords;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a log compresses its backlog. A log works without compression, so a failure is only logged, and retried
 * with a back-off. Belongs to the partition's thread, except for {@link #wakeUp}.
 */
final class Compressor {

    private static final Logger LOG = LoggerFactory.getLogger(Compressor.class);

    private final Segments segments;
    private final PartitionDirectory directory;
    private final PartitionJournal journal;
    private final CompressionSlots slots;
    private final InstantSource clock;
    private final Runnable wakeUp;
    private final BackOff backOff = BackOff.ofCompression();
    private String volume = "";
    private boolean enabled;
    private boolean deflates;
    private @Nullable SegmentCompression running;
    private long failedAtMillis;

    /** The pause after the latest failure; 0 if a compression has ended normally since. */
    private long pauseMillis;

    Compressor(
            Segments segments,
            PartitionDirectory directory,
            PartitionJournal journal,
            DiskLog.Context context,
            Runnable wakeUp) {
        this.segments = segments;
        this.directory = directory;
        this.journal = journal;
        this.wakeUp = wakeUp;
        slots = context.compressionSlots();
        clock = context.clock();
    }

    void setVolume(String volume) {
        this.volume = volume;
    }

    void configure(PartitionSettings settings) {
        // Skip logs with keys: compaction would soon rewrite each compressed segment.
        enabled = settings.compresses() && !settings.use().hasKeys();
        // Do not deflate groups: they are read in any order, and each read would inflate a whole block.
        deflates = settings.groupLevels() == 0;
        if (!enabled) {
            stop();
        }
    }

    /** Makes the partition's thread call {@link #canStepOrWait}. Thread-safe. */
    void wakeUp() {
        wakeUp.run();
    }

    /** Whether a step can run now. If another log has the volume's slot, this one is woken up when it is free. */
    boolean canStepOrWait() {
        if (running != null) {
            return true;
        }
        return enabled && segments.nextToCompress() != null && !isPaused() && slots.isFreeOrWait(volume, this);
    }

    /**
     * Whether the back-off after a failure is running. It needs no timer: compression matters only to a log that
     * receives appends, and each append checks again.
     */
    private boolean isPaused() {
        return Math.abs(clock.millis() - failedAtMillis) < pauseMillis;
    }

    /** Runs one bounded step. Call it only if {@link #canStepOrWait}. */
    void step(LiveRecords live) {
        SegmentCompression compression = running == null ? begin() : running;
        if (compression == null) {
            return;
        }
        try {
            if (!compression.step(live)) {
                pauseMillis = 0;
                backOff.reset();
                stop();
            }
        } catch (StorageException | OutOfMemoryError e) {
            pause(e);
            stop();
        }
    }

    private @Nullable SegmentCompression begin() {
        Segment next = segments.nextToCompress();
        if (next != null && slots.tryAcquire(volume, this)) {
            running = new SegmentCompression(next, segments, directory, journal, deflates, clock.millis());
        }
        return running;
    }

    private void pause(Throwable failure) {
        if (pauseMillis == 0) {
            LOG.warn("Cannot compress the backlog in {}: {}; retrying later", directory.path(), failure.getMessage());
        }
        failedAtMillis = clock.millis();
        pauseMillis = backOff.next().toMillis();
    }

    /** Abandons a compression of these offsets. */
    void stopIfWithin(long from, long to) {
        if (running != null && running.overlaps(from, to)) {
            stop();
        }
    }

    /** Abandons any compression, and lets other logs begin theirs. */
    void stop() {
        SegmentCompression stopped = running;
        running = null;
        try {
            if (stopped != null) {
                stopped.close();
            }
        } catch (StorageException e) {
            // The next attempt overwrites the file, and the next start deletes it.
            pause(e);
        } finally {
            slots.release(this);
        }
    }
}
