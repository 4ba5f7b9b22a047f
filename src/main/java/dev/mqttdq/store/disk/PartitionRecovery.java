package dev.mqttdq.store.disk;

import dev.mqttdq.store.Block;
import dev.mqttdq.store.SettledOffsets;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.StoredRecord;
import dev.mqttdq.store.disk.PartitionDirectory.SegmentFile;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a partition from its files: it takes over intact segments, salvages and quarantines corrupt ones, and reports missing records.
 * It reads only the first and last entry of an intact segment.
 *
 * <p>The expected offsets follow from the file names and from the last end that {@link SettledStore} recorded. Later records that a clean
 * truncation removed from the last file cannot be detected.
 */
final class PartitionRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionRecovery.class);

    private final PartitionDirectory directory;
    private final InstantSource clock;
    private SettledOffsets settled = new SettledOffsets(0);
    private boolean settledKnown;
    private long lost;
    private long asideBytes;
    /** The records that the last segment may lack, until it is open. */
    private @Nullable Block journal;

    private @Nullable String problem;

    PartitionRecovery(PartitionDirectory directory, InstantSource clock) {
        this.directory = directory;
        this.clock = clock;
    }

    long asideBytes() {
        return asideBytes;
    }

    /** The number of messages found to be lost so far. */
    long lost() {
        return lost;
    }

    @Nullable
    String problem() {
        return lost == 0 ? problem : lost + " messages are lost" + (problem == null ? "" : ": " + problem);
    }

    /** Reads the last checkpoint. */
    SettledStore.State settled(SettledStore store) {
        SettledStore.State state;
        try {
            state = store.read();
        } catch (StorageException e) {
            requireCorrupt(e);
            state = SettledStore.State.unknown();
            report(e.getMessage() + "; settled messages may be redelivered", store.file());
        }
        settled = state.settled();
        settledKnown = state.last();
        return state;
    }

    /**
     * Opens all segments, and marks missing records as settled.
     *
     * @param recordedEnd an offset that the partition had reached
     */
    Segments segments(long recordedEnd) {
        Segments segments = new Segments(directory, settled);
        asideBytes = directory.asideBytes();
        directory.syncLeftovers();
        NavigableMap<Long, SegmentFile> files = directory.segments();
        Block open = findOpen(files);
        TreeSet<Long> starts = new TreeSet<>(files.keySet());
        if (open != null) {
            starts.add(open.firstOffset());
        }
        if (!starts.isEmpty()) {
            passOver(settled.low(), starts.first());
        }
        long end = settled.low();
        for (SegmentFile file : files.values()) {
            miss(end, file.firstOffset());
            end = open(file, starts.higher(file.firstOffset()), recordedEnd, segments);
        }
        journal = null;
        if (open != null) {
            miss(end, open.firstOffset());
            segments.adopt(open);
            end = open.endOffset();
        }
        miss(end, recordedEnd);
        segments.continueAt(Math.max(end, recordedEnd));
        return segments;
    }

    /**
     * The records that only the journal holds; null if there are none. If the last segment should have them but is corrupt, its salvage
     * takes them from {@link #journal}.
     */
    private @Nullable Block findOpen(NavigableMap<Long, SegmentFile> files) {
        Block left = Journal.read(directory.journal());
        SegmentFile last = files.isEmpty() ? null : files.lastEntry().getValue();
        // A later segment is started only after all earlier records are in segments.
        if (left == null
                || left.endOffset() <= settled.low()
                || (last != null && last.coversTo() > left.firstOffset())) {
            return null;
        }
        if (last == null || last.isRewritten()) {
            return left;
        }
        Segment segment = openOrNull(last, Long.MAX_VALUE);
        if (segment != null && !segment.isEmpty() && segment.endOffset() <= left.firstOffset()) {
            return left;
        }
        journal = segment != null && !segment.isEmpty() && holds(segment, left) ? null : left;
        return null;
    }

    /** Whether a segment has all records of a block; a power failure can leave an index without them. */
    private static boolean holds(Segment segment, Block left) {
        Map<Long, StoredRecord> intact = new HashMap<>();
        try {
            Block same = segment.blockFrom(left.firstOffset());
            if (same != null) {
                same.collectIntact(left.firstOffset(), left.endOffset(), intact);
            }
        } catch (StorageException e) {
            requireCorrupt(e);
        } finally {
            segment.close();
        }
        return intact.size() == left.count();
    }

    /** Takes over a segment, salvaging it if necessary, and returns its end offset. */
    private long open(SegmentFile named, @Nullable Long next, long recordedEnd, Segments segments) {
        long first = named.firstOffset();
        long limit = next == null ? Long.MAX_VALUE : next;
        long expected = next == null ? Math.max(first, recordedEnd) : next;
        boolean lacksJournal = next == null && journal != null;
        Segment segment = lacksJournal ? null : openOrNull(named, limit);
        if (lacksJournal || (segment != null && segment.isEmpty())) {
            segment = clean(named.path(), first, limit, expected);
        } else if (segment == null
                || isMissing(first, segment.presentFrom())
                || isMissing(segment.endOffset(), expected)) {
            segment = repair(named.path(), first, limit);
        }
        if (segment != null) {
            try {
                adopt(named, segment, segments);
            } catch (StorageException e) {
                requireCorrupt(e);
                segment = repair(named.path(), first, limit);
                if (segment != null) {
                    adopt(named, segment, segments);
                }
            }
        }
        long end = segment == null ? first : segment.endOffset();
        miss(end, named.coversTo());
        return Math.max(end, named.coversTo());
    }

    private @Nullable Segment openOrNull(SegmentFile named, long limit) {
        try {
            Segment segment = Segment.open(named.path(), directory.disk(), named.firstOffset());
            segment.cutAt(limit);
            return segment;
        } catch (StorageException e) {
            requireCorrupt(e);
            return null;
        }
    }

    private void adopt(SegmentFile named, Segment segment, Segments segments) {
        try {
            miss(segment.firstOffset(), segment.presentFrom());
            if (named.isRewritten() && !settledKnown) {
                // Gaps in a compacted segment are presumed settled.
                segment.gaps().forEach(settled::add);
            }
            segments.adopt(segment);
        } finally {
            segment.close();
        }
    }

    private static void requireCorrupt(StorageException e) {
        if (e.kind() != Kind.CORRUPT) {
            throw e;
        }
        LOG.warn("{}", e.getMessage());
    }

    private boolean isMissing(long from, long to) {
        return settledKnown && from < to && settled.count(from, to) < to - from;
    }

    /**
     * Salvages a corrupt segment and quarantines its file.
     *
     * @return the closed replacement; null if nothing was readable
     */
    @Nullable
    Segment repair(Path file, long first, long limit) {
        return replace(file, salvage(file, first, limit));
    }

    /**
     * A crash during a write can leave a file with a missing or stale index. That is no corruption, unless earlier records are missing.
     */
    private @Nullable Segment clean(Path file, long first, long limit, long expected) {
        Segment saved = salvage(file, first, limit);
        if (isMissing(saved == null ? first : saved.endOffset(), expected) || saved != null && hasLost(saved)) {
            return replace(file, saved);
        }
        if (saved == null) {
            directory.delete(file);
        } else {
            LOG.warn("Recovered {} after an incomplete write", file);
            saved.moveTo(file);
            directory.sync();
        }
        return saved;
    }

    private boolean hasLost(Segment saved) {
        return saved.gaps().entrySet().stream().anyMatch(gap -> isMissing(gap.getKey(), gap.getValue()));
    }

    private @Nullable Segment salvage(Path file, long first, long limit) {
        Path saved = directory.salvaged(file);
        try (SegmentWriter target = new SegmentWriter(saved, directory.disk(), first, clock.millis())) {
            SegmentSalvage.copy(file, first, limit, journal, target);
            return target.finish() == null ? null : Segment.open(saved, directory.disk(), first);
        }
    }

    private @Nullable Segment replace(Path file, @Nullable Segment saved) {
        report("segment " + file + " was damaged", file);
        if (saved != null) {
            saved.moveTo(file);
        }
        directory.sync();
        return saved;
    }

    /** On a full disk, settled segments are deleted before their checkpoint is written. */
    private void passOver(long from, long to) {
        long passed = settled.add(from, to);
        if (passed > 0) {
            LOG.info(
                    "{} messages of {} have no file and no checkpoint; treating them as settled",
                    passed,
                    directory.path());
        }
    }

    /** Records that are in no file count as lost, unless it is unknown whether they were settled. */
    private void miss(long from, long to) {
        if (settledKnown) {
            lose(settled.add(from, to));
        } else {
            passOver(from, to);
        }
    }

    void lose(long count) {
        if (count > 0) {
            lost += count;
            LOG.error("{} messages of {} are lost", count, directory.path());
        }
    }

    /** Quarantines a corrupt file and reports it. */
    private void report(String what, Path damaged) {
        Path aside = directory.keepAside(damaged, clock.millis());
        asideBytes = directory.asideBytes();
        problem = what + "; the file is kept as " + aside.getFileName();
        LOG.error("{}", problem);
    }
}
