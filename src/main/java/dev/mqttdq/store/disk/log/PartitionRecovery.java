package dev.mqttdq.store.disk.log;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.PartitionDirectory.SegmentFile;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.journal.JournalContent;
import dev.mqttdq.store.disk.journal.SettledStore;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.disk.segment.ScannedBlocks;
import dev.mqttdq.store.disk.segment.Segment;
import dev.mqttdq.store.disk.segment.SegmentSalvage;
import dev.mqttdq.store.disk.segment.Segments;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a partition from its files: it takes over intact segments, salvages and quarantines corrupt ones, and
 * reports missing records. Of an intact segment it reads only the first and last entry, and what was written after the
 * last checkpoint.
 *
 * <p>A <i>checkpoint</i> records which messages are <i>settled</i>, which means delivered or dropped, and the end
 * offset of the log. The expected offsets follow from the file names and from the last such end offset. Later records
 * that a clean truncation removed from the last file cannot be detected.
 */
final class PartitionRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionRecovery.class);

    private final PartitionDirectory directory;
    private final UnreadablePages unreadable;
    private final SegmentSalvage salvage;
    private final InstantSource clock;

    private SettledOffsets settled = new SettledOffsets(0);
    private boolean settledKnown;
    private long recordedEnd;

    /** The records before this offset were acknowledged as stored, so a missing one is a loss and not a torn write. */
    private long acknowledgedEnd;

    /** The journal's records, until the segments are open. */
    private NavigableMap<Long, StoredRecord> journaled = new TreeMap<>();

    private boolean journalDamaged;

    /** The segments that have been replaced by a copy. */
    private final Set<Path> copied = new HashSet<>();

    private long lost;
    private long quarantinedBytes;
    private @Nullable String problem;

    PartitionRecovery(PartitionDirectory directory, UnreadablePages unreadable, InstantSource clock) {
        this.directory = directory;
        this.unreadable = unreadable;
        this.clock = clock;
        salvage = new SegmentSalvage(directory, unreadable, clock);
    }

    long quarantinedBytes() {
        return quarantinedBytes;
    }

    /** The number of messages found to be lost so far. */
    long lost() {
        return lost;
    }

    @Nullable
    String problem() {
        if (lost == 0) {
            return problem;
        }
        return lost + " messages are lost" + (problem == null ? "" : ": " + problem);
    }

    /** Reads the checkpoints of the settled store and of the journals. */
    SettledStore.State settled(SettledStore store, SharedJournals.@Nullable Share share) {
        for (Path conflicting : directory.renameLocalizedSegments()) {
            quarantine("segment " + conflicting + " has the offset of another segment", conflicting);
        }
        directory.syncLeftovers();
        JournalContent journal = readJournals(share);
        SettledStore.State state;
        try {
            state = store.read(unreadable);
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.CORRUPT) {
                throw e;
            }
            state = SettledStore.State.unknown();
            quarantine(e.getMessage() + "; settled messages may be redelivered", store.file());
        }
        if (unreadable.isDamaged(store.file())) {
            report(store.file() + " has unreadable pages; settled messages may be redelivered");
        }
        settled = state.settled();
        settled.addAll(journal.settled());
        settledKnown = state.last();
        recordedEnd = Math.max(state.endOffset(), journal.endOffset());
        journaled = journal.records();
        return new SettledStore.State(settled, recordedEnd, settledKnown);
    }

    private JournalContent readJournals(SharedJournals.@Nullable Share share) {
        JournalContent journal = new JournalContent();
        if (share != null) {
            share.readLeftover(journal);
        }
        Path file = directory.journal();
        journal.addOwn(file, unreadable.read(file));
        if (unreadable.isDamaged(file) || directory.isJournalSalvaged()) {
            journal.markUnreadable(file);
        }
        if (journal.unreadable() != null) {
            report(journal.unreadable() + " has unreadable pages; the latest messages may be lost or redelivered");
        }
        journalDamaged = journal.isDamaged();
        return journal;
    }

    /** Opens all segments, and marks missing records as settled. */
    void open(Segments segments) {
        quarantinedBytes = directory.quarantinedBytes();
        Map.Entry<Long, SegmentFile> last = directory.segments().lastEntry();
        if (last == null && !journalDamaged) {
            passOverJournalGaps();
        }
        JournalRecovery journal = new JournalRecovery(directory, salvage, journaled, settled, recordedEnd);
        Block open = journal.recover(last == null ? null : last.getValue());
        acknowledgedEnd = Math.max(recordedEnd, journal.endOffset());
        journaled = new TreeMap<>();

        NavigableMap<Long, SegmentFile> files = directory.segments();
        Long afterFiles = open == null ? null : open.firstOffset();
        Long start = files.isEmpty() ? afterFiles : files.firstKey();
        // On a full disk, a consumed segment is deleted before its checkpoint is written, so records before the first
        // file are not lost. If a damaged journal was the only file, they are.
        if (start != null && !(last == null && journalDamaged)) {
            passOver(settled.low(), start);
        }
        long end = settled.low();
        for (SegmentFile file : files.values()) {
            miss(end, file.firstOffset());
            Long next = files.higherKey(file.firstOffset());
            end = open(file, next == null ? afterFiles : next, next == null, segments);
        }
        if (open != null) {
            miss(end, open.firstOffset());
            segments.adopt(open);
            end = open.endOffset();
        }
        miss(end, recordedEnd);
        segments.continueAt(Math.max(end, acknowledgedEnd));
        // Forget their read errors, because the next write replaces both files.
        unreadable.forget(directory.journal());
        unreadable.forget(directory.path().resolve(PartitionDirectory.SETTLED));
    }

    /** A gap in an intact journal is no loss: those batches went to a segment that was consumed and deleted. */
    private void passOverJournalGaps() {
        for (long offset : journaled.keySet()) {
            Long next = journaled.higherKey(offset);
            if (next != null && next > offset + 1) {
                passOver(offset + 1, next);
            }
        }
    }

    /** Takes over a segment, salvaging it if necessary, and returns its end offset. */
    private long open(SegmentFile named, @Nullable Long next, boolean last, Segments segments) {
        Path file = named.path();
        long first = named.firstOffset();
        long limit = next == null ? Long.MAX_VALUE : next;
        long expected = next == null ? Math.max(first, recordedEnd) : next;
        boolean active = last && settledKnown && !named.isRewritten();
        Segment segment = salvage.open(file, first, limit);
        if (segment == null
                || segment.isEmpty()
                || isMissing(first, segment.presentFrom())
                || isMissing(segment.endOffset(), expected)
                || (active && isTorn(segment))) {
            segment = recover(named, limit, expected, active, settledKnown || segment != null);
        }
        if (segment != null) {
            try {
                adopt(named, segment, segments);
            } catch (StorageException e) {
                salvage.requireDamaged(e, file);
                segment = recover(named, limit, expected, active, settledKnown);
                if (segment != null) {
                    adopt(named, segment, segments);
                }
            }
        }
        long end = segment == null ? first : segment.endOffset();
        miss(end, named.coversTo());
        return Math.max(end, named.coversTo());
    }

    /**
     * Whether records after the last checkpoint are damaged. A power failure can leave a segment's index without some
     * of its records.
     */
    private boolean isTorn(Segment segment) {
        long from = Math.max(recordedEnd, segment.firstOffset());
        return salvage.firstDamaged(segment, from, segment.endOffset()) < segment.endOffset();
    }

    /**
     * Scans a damaged segment, and replaces it with a copy of its intact records.
     *
     * @param active whether a power failure may have torn its last commit
     * @param harmless true to report the damage only if a record is missing
     */
    private @Nullable Segment recover(SegmentFile named, long limit, long expected, boolean active, boolean harmless) {
        ScannedBlocks found = salvage.scan(named.path(), named.firstOffset(), limit);
        if (active) {
            long tornFrom = Math.max(acknowledgedEnd, found.lastCommitFrom());
            found.gaps().forEach((from, to) -> passOver(Math.max(from, tornFrom), to));
        }
        return replace(named.path(), named.firstOffset(), found, !harmless || hasLost(found, expected), copy -> {});
    }

    private boolean hasLost(ScannedBlocks found, long expected) {
        return isMissing(found.endOffset(), expected)
                || found.gaps().entrySet().stream().anyMatch(gap -> isMissing(gap.getKey(), gap.getValue()));
    }

    private void adopt(SegmentFile named, Segment segment, Segments segments) {
        try {
            miss(segment.firstOffset(), segment.presentFrom());
            if (named.isRewritten() && !settledKnown) {
                // Without a checkpoint, treat its gaps as settled: compaction omits only settled records.
                segment.gaps().forEach(settled::add);
            }
            segments.adopt(segment);
        } finally {
            segment.close();
        }
    }

    private boolean isMissing(long from, long to) {
        return settledKnown && from < to && settled.count(from, to) < to - from;
    }

    /** See {@link SegmentSalvage#requireDamaged}. */
    void requireDamaged(StorageException e, Path file) {
        salvage.requireDamaged(e, file);
    }

    /**
     * Salvages a corrupt segment.
     *
     * @param takeOver receives the replacement before the file is touched, so that it stays readable if a later step
     *     fails
     * @return the closed replacement; null if nothing was readable
     */
    @Nullable
    Segment repair(Path file, long first, long limit, Consumer<@Nullable Segment> takeOver) {
        ScannedBlocks found = salvage.scan(file, first, limit);
        return replace(file, first, found, !settledKnown || hasLost(found, limit), takeOver);
    }

    /**
     * Replaces a file by a copy of its intact records. They are read from the file itself if there is no room, or if it
     * is a copy already: on a device that damages copies, each further one would lose more records.
     */
    private @Nullable Segment replace(
            Path file, long first, ScannedBlocks found, boolean corrupt, Consumer<@Nullable Segment> takeOver) {
        Segment scanned = Segment.of(found, file, directory.disk(), first);
        boolean again = copied.contains(file);
        if (!scanned.isEmpty() && (again || directory.room(false) < SegmentSalvage.copyBytes(scanned))) {
            takeOver.accept(scanned);
            if (again) {
                report("segment " + file + " was damaged again after its repair; check the storage device");
            } else if (corrupt) {
                report("segment " + file + " was damaged; it stays in use, because there is no space for a copy");
            } else {
                LOG.warn("Recovered {} after an incomplete write, without a copy", file);
            }
            return scanned;
        }
        Segment saved = scanned.isEmpty() ? null : salvage.copy(scanned, directory.salvaged(file));
        takeOver.accept(saved);
        if (corrupt) {
            quarantine("segment " + file + " was damaged", file);
        } else if (saved == null) {
            directory.delete(file);
        } else {
            LOG.warn("Recovered {} after an incomplete write", file);
        }
        if (saved != null) {
            saved.moveTo(file);
            copied.add(file);
        }
        unreadable.forget(file);
        directory.sync();
        return saved;
    }

    /**
     * Skips records that were never acknowledged, or whose segment was deleted on a full disk before their checkpoint
     * was written.
     */
    private void passOver(long from, long to) {
        long passed = settled.add(from, to);
        if (passed > 0) {
            LOG.info(
                    "{} messages of {} have no file and no checkpoint; treating them as settled",
                    passed,
                    directory.path());
        }
    }

    /**
     * Marks records that are in no file as settled. They count as lost, unless the checkpoint is missing and they may
     * have been settled before.
     */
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

    private void quarantine(String what, Path damaged) {
        Path aside = directory.quarantine(damaged, clock.millis());
        quarantinedBytes = directory.quarantinedBytes();
        report(what + "; the file is kept as " + aside.getFileName());
    }

    private void report(String what) {
        problem = what;
        LOG.error("{}", what);
    }
}
