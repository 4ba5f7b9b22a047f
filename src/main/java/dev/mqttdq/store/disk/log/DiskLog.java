package dev.mqttdq.store.disk.log;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.DirectoryLock;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.journal.JournalFile;
import dev.mqttdq.store.disk.journal.PartitionJournal;
import dev.mqttdq.store.disk.journal.SettledStore;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.disk.segment.CompactionPlan;
import dev.mqttdq.store.disk.segment.CompactionPlan.Fill;
import dev.mqttdq.store.disk.segment.Segment;
import dev.mqttdq.store.disk.segment.SegmentWriter;
import dev.mqttdq.store.disk.segment.Segments;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.SegmentSizes;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Stores one partition in a directory: its messages in {@link Segments}, and its small batches and settlements in a
 * {@link PartitionJournal}. A <i>settlement</i> records that a message was delivered or dropped, and a segment whose
 * messages are all settled is <i>consumed</i>. This class also decides when to delete, compact or compress segments.
 * Writes block the partition's thread and return completed futures. Belongs to the partition's thread.
 */
final class DiskLog implements PartitionLog {

    /**
     * The maximum batch on a fast device. Together with the journal's records, it fits into MVStore's write buffer of 1
     * MB. A larger batch saves fsyncs, but doubles the processor time of storing: {@code Segment.append} discards a
     * grown buffer to save memory, so each such batch grows a new one.
     */
    private static final long FAST_DEVICE_BATCH_BYTES = 768 * 1024;

    /** A consumed active segment is deleted once it exceeds this size or half a segment. */
    private static final long IDLE_TAIL_BYTES = 1024 * 1024;

    /** Bounds one compaction step, during which appends wait. */
    private static final long COMPACTED_BYTES = 8L * 1024 * 1024;

    /** The log of a bridge without keys is compacted once its settled records take the space of this many segments. */
    private static final int PINNED_SEGMENTS = 2;

    /** The maximum disk space that a batch needs beyond its records. */
    private static final int OVERHEAD_BYTES = 128 * 1024;

    /**
     * The maximum size of a journal. Each time it fills up, the segment is committed, which writes about eight pages in
     * addition to the records.
     */
    private static final long JOURNAL_BYTES = 512 * 1024;

    /**
     * The most by which closing and reopening enlarges a log without a new message. Closing adds a chunk to the active
     * segment, and records that only the journal has held get a file of their own.
     */
    private static final long REOPENING_BYTES = 32 * 1024;

    /** The resources that all logs of a process share. */
    record Context(
            InstantSource clock,
            Set<Path> inUse,
            OpenFileBudget openFiles,
            SharedJournals journals,
            UnreadablePages unreadable,
            VolumeUsage usage,
            CompressionSlots compressionSlots,
            Map<String, VolumePressure> pressures,
            DiskLogStore.Sizes sizes) {

        VolumePressure newPressure() {
            return new VolumePressure(clock, sizes.floorBytes());
        }

        VolumePressure pressureOf(String volume) {
            return pressures.computeIfAbsent(volume, any -> newPressure());
        }
    }

    private record SegmentFiles(Segments segments) implements AutomaticLimit.LogFiles {
        @Override
        public long diskShare() {
            return segments.totals().diskShare();
        }

        @Override
        public long oldestShare() {
            return segments.oldestShare();
        }

        @Override
        public long fileBytes() {
            return segments.totals().fileBytes();
        }

        @Override
        public boolean awaitsDeletion() {
            return segments.hasConsumed(Long.MAX_VALUE);
        }
    }

    private final PartitionDirectory directory;
    private final InstantSource clock;
    private final OpenFileBudget openFiles;
    private final long maxSegmentBytes;
    private final DirectoryLock lock;
    private final SharedJournals.@Nullable Share share;
    private final PartitionRecovery recovery;
    private final PartitionJournal journal;
    private final SettledOffsets settled;
    private final Segments segments;
    private final Compressor compressor;
    private final Headroom headroom;
    private final AutomaticLimit automaticLimit;
    private final Context context;
    private VolumeUsage.@Nullable Entry usage;
    private PartitionSettings settings;
    private boolean compactionDue = true;
    private long erasedBelow;

    /**
     * Whether the log may exceed its size limit by {@link #REOPENING_BYTES}. That lasts until the first append, so that
     * a restart or rename of a full bridge drops nothing.
     */
    private boolean toleratesReopening;

    /** @param wakeUp makes the partition's thread check {@link #isReclaimDue} */
    DiskLog(PartitionDirectory directory, PartitionSettings settings, Context context, Runnable wakeUp) {
        this.directory = directory;
        this.settings = settings;
        openFiles = context.openFiles();
        maxSegmentBytes = context.sizes().segmentBytes();
        this.context = context;
        clock = context.clock();
        headroom = new Headroom(directory, clock);
        recovery = new PartitionRecovery(directory, context.unreadable(), clock);
        directory.mark().claimWithAnyContent();
        lock = DirectoryLock.acquire(directory.path(), directory.disk(), context.inUse());
        SharedJournals.Share opened = null;
        try {
            opened = context.journals().open(directory.path());
            share = opened;
            SettledStore store = new SettledStore(directory);
            SettledStore.State state = recovery.settled(store, share);
            settled = state.settled();
            journal = new PartitionJournal(
                    directory, store, settled, state.endOffset(), clock, share, () -> joinJournal(wakeUp));
            journal.configure(settings);
            segments = new Segments(directory, settled, journal, clock);
            recovery.open(segments);
            segments.expectScatteredReads(settings.groupLevels() > 0);
            compressor = new Compressor(segments, directory, journal, context, wakeUp);
            compressor.configure(settings);
            automaticLimit = new AutomaticLimit(
                    new SegmentFiles(segments),
                    () -> VolumeSpace.of(directory.disk(), directory.path()),
                    context.newPressure(),
                    clock);
            automaticLimit.configure(settings);
            toleratesReopening = hasFixedDroppingLimit(settings)
                    && segments.totals().diskShare() - REOPENING_BYTES <= settings.maxTotalBytes();
        } catch (RuntimeException | OutOfMemoryError e) {
            if (opened != null) {
                opened.close();
            }
            lock.close();
            throw e;
        }
    }

    private static boolean hasFixedDroppingLimit(PartitionSettings settings) {
        return settings.growth() == PartitionSettings.Growth.NONE && !settings.waitsWhenFull();
    }

    private JournalFile.@Nullable Member joinJournal(Runnable wakeUp) {
        if (share != null) {
            return share.join(journalBytes(), wakeUp);
        }
        // Message queues, dead letters, copies for a replay, and the partitions of an earlier partition count each have
        // their own journal.
        return new JournalFile(directory.journal(), directory.disk(), journalBytes(), JournalFile.Linger.NONE, clock)
                .join(0, () -> {});
    }

    private long journalBytes() {
        return Math.min(JOURNAL_BYTES, segmentBytes() / 4);
    }

    /** With a commit interval, more records stay in memory, so that the segment is committed less often. */
    private long journalOnlyBytes() {
        return Math.max(
                BlockBuilder.FULL_BYTES,
                settings.commitInterval().isZero() ? 0 : Math.min(JOURNAL_BYTES / 2, journalBytes()));
    }

    @Override
    public void identify(PartitionId id, String volume) {
        usage = context.usage().add(volume, id.owner());
        compressor.setVolume(volume);
        automaticLimit.join(context.pressureOf(volume));
        updateUsage();
    }

    private void updateUsage() {
        automaticLimit.sizeChanged();
        if (usage != null) {
            usage.update(storedBytes());
        }
    }

    @Override
    public SettledOffsets settled() {
        return settled;
    }

    @Override
    public long endOffset() {
        return segments.endOffset();
    }

    @Override
    public Totals totals() {
        return segments.totals();
    }

    @Override
    public long countOverflow(long maxTotalBytes) {
        return segments.countOverflow(maxTotalBytes);
    }

    @Override
    public long sizeLimit(long guaranteedBytes) {
        long limit = automaticLimit.limit(guaranteedBytes);
        return toleratesReopening ? limit + Math.min(REOPENING_BYTES, Long.MAX_VALUE - limit) : limit;
    }

    @Override
    public long nanosUntilFreeSpaceCheck() {
        return automaticLimit.nanosUntilCheck();
    }

    @Override
    public void checkFreeSpace() {
        automaticLimit.check();
    }

    @Override
    public long storedBytes() {
        return segments.totals().fileBytes() + journal.fileBytes() + recovery.quarantinedBytes();
    }

    @Override
    public long lostRecords() {
        return recovery.lost();
    }

    @Override
    public @Nullable String problem() {
        return recovery.problem();
    }

    @Override
    public long maxBatchBytes() {
        long bytes = activeSegmentBytes() / 4;
        return segments.hasSlowFsyncs() ? bytes : Math.min(FAST_DEVICE_BATCH_BYTES, bytes);
    }

    private long activeSegmentBytes() {
        return SegmentSizes.withinFreeSpace(segmentBytes(), headroom.freeBytes());
    }

    private long segmentBytes() {
        return Math.min(maxSegmentBytes, SegmentSizes.withinLimit(settings.segmentBytes(), settings.maxTotalBytes()));
    }

    private long idleTailBytes() {
        return Math.min(IDLE_TAIL_BYTES, activeSegmentBytes() / 2);
    }

    @Override
    public void reconfigure(PartitionSettings next) {
        toleratesReopening &= hasFixedDroppingLimit(next) && next.maxTotalBytes() >= settings.maxTotalBytes();
        settings = next;
        journal.configure(next);
        segments.expectScatteredReads(next.groupLevels() > 0);
        compressor.configure(next);
        automaticLimit.configure(next);
        compactionDue = true;
    }

    @Override
    public boolean awaitFlush() {
        return journal.awaitFlush();
    }

    @Override
    public CompletableFuture<int[]> append(List<Append> batch) {
        long bytes = batch.stream().mapToLong(Append::bound).sum() + OVERHEAD_BYTES;
        toleratesReopening = false;
        automaticLimit.check();
        requireRoom(bytes);
        try {
            journal.prepare(segments.endOffset(), settings.syncAlways());
            int[] sizes = segments.append(
                    batch, clock.millis(), activeSegmentBytes(), journalOnlyBytes(), settings.syncAlways());
            updateUsage();
            return CompletableFuture.completedFuture(sizes);
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.FULL) {
                automaticLimit.writeRefused(bytes, true);
            }
            throw e;
        }
    }

    private void requireRoom(long bytes) {
        try {
            headroom.require(bytes, segments.totals().diskShare());
        } catch (StorageException e) {
            automaticLimit.writeRefused(bytes, false);
            if (usage == null) {
                throw e;
            }
            updateUsage();
            throw new StorageException(
                    e.kind(),
                    e.getMessage() + usage.describeVolume(directory.disk().usedBytes(directory.path())));
        }
    }

    @Override
    public Read read(long offset) {
        try {
            Block block = segments.blockFrom(offset);
            if (block != null && block.contains(offset)) {
                return new Intact(block.record(offset));
            }
            return new Lost(offset, block == null ? segments.segmentEnd(offset) : block.firstOffset());
        } catch (StorageException e) {
            recovery.requireDamaged(e, segments.segment(offset).file());
            return repair(offset);
        }
    }

    /**
     * Salvages the segment that holds an offset. If any record is intact, it returns an empty range: the caller reads
     * again, and finds the missing records one gap at a time.
     */
    private Lost repair(long offset) {
        segments.abandonTail();
        Segment damaged = segments.segment(offset);
        long end = segments.segmentEnd(offset);
        Segment salvaged =
                recovery.repair(damaged.file(), damaged.firstOffset(), end, copy -> segments.replace(damaged, copy));
        return salvaged == null ? new Lost(damaged.firstOffset(), end) : new Lost(offset, offset);
    }

    @Override
    public void settle(long offset, int bytes) {
        settled.add(offset, offset + 1);
        journal.settled(offset, offset + 1);
        segments.settle(offset, bytes);
        headroom.progressed();
    }

    @Override
    public long lose(long from, long to) {
        segments.lose(from, to);
        long lost = settled.add(from, to);
        journal.settled(from, to);
        recovery.lose(lost);
        return lost;
    }

    @Override
    public CompletableFuture<Void> checkpoint() {
        if (isCheckpointUrgent()) {
            saveAndDeleteConsumed(settings.syncAlways());
        } else {
            journal.checkpoint(segments.endOffset(), settings);
            segments.deleteReplaced();
            compactionDue = true;
        }
        updateUsage();
        return CompletableFuture.completedFuture(null);
    }

    private void saveAndDeleteConsumed(boolean sync) {
        try {
            journal.save(segments.endOffset(), sync);
        } catch (StorageException e) {
            // Delete consumed segments anyway: on a full disk, the retry could otherwise never succeed.
            automaticLimit.deleting(directory.path().toString(), segments::deleteFirstConsumed);
            throw e;
        }
        automaticLimit.deleting(directory.path().toString(), () -> segments.deleteConsumed(idleTailBytes()));
        compactionDue = true;
    }

    @Override
    public boolean isCheckpointUrgent() {
        return segments.hasConsumed(idleTailBytes());
    }

    @Override
    public boolean hasGrown() {
        return journal.isBehind(segments.endOffset(), settings.syncAlways());
    }

    @Override
    public boolean isReclaimDue() {
        return journal.isUnderPressure()
                || journal.mustReleaseBatches()
                || journal.holdsLeftover()
                || isCompactionDue()
                || isErasureDue()
                || compressor.canStepOrWait();
    }

    /**
     * Whether all copies for a replay are settled, but the active segment or the journal may still contain their
     * payloads.
     */
    private boolean isErasureDue() {
        return settings.use() == PartitionSettings.Use.KEPT_COPIES
                && segments.totals().messages() == 0
                && segments.endOffset() > erasedBelow;
    }

    /**
     * A bridge without keys settles almost in order, so deleting whole segments is enough. It is compacted only if a
     * few unsettled messages, such as those of a rejected topic, keep many segments from being deleted.
     */
    private boolean isCompactionDue() {
        if (settings.use() != PartitionSettings.Use.BRIDGE && settings.use() != PartitionSettings.Use.KEPT_COPIES) {
            return compactionDue;
        }
        Totals totals = segments.totals();
        return compactionDue && totals.fileBytes() - totals.diskShare() > PINNED_SEGMENTS * segmentBytes();
    }

    @Override
    public void reclaim(LiveRecords live) {
        try {
            freeStorage(live);
            if (compressor.canStepOrWait()) {
                compressor.step(live);
                updateUsage();
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            // Other logs must not wait for the compression slot while this one is failing.
            compressor.stop();
            throw e;
        }
    }

    private void freeStorage(LiveRecords live) {
        journal.releaseCheckpoints(segments.endOffset(), settings.syncAlways());
        if (journal.mustReleaseBatches()) {
            segments.storeJournalOnly(segmentBytes(), settings.syncAlways());
        }
        if (isCompactionDue()) {
            compact(live);
            updateUsage();
        }
        if (journal.holdsLeftover()) {
            releaseLeftover();
        }
        if (isErasureDue()) {
            // Save the settlements first. Otherwise recovery after a crash would report the deleted records as lost.
            saveAndDeleteConsumed(true);
            segments.deleteAll();
            erasedBelow = segments.endOffset();
        }
    }

    /**
     * Saves this partition's part of the shared journal that an earlier process has left. Even an idle partition must
     * do so, because no new shared journal can be created until then.
     */
    private void releaseLeftover() {
        if (journal.inheritsBatches()) {
            directory.requireRoom(segments.journalOnlyBytes() + OVERHEAD_BYTES, true);
            journal.prepare(segments.endOffset(), settings.syncAlways());
            segments.storeJournalOnly(segmentBytes(), settings.syncAlways());
        }
        journal.releaseLeftover(segments.endOffset(), settings.syncAlways());
    }

    private void compact(LiveRecords live) {
        segments.sealSparseTail(segmentBytes() / 4);
        Fill sparse = CompactionPlan.choose(segments.fills(), Math.min(COMPACTED_BYTES, directory.room(true)));
        if (sparse == null) {
            compactionDue = false;
            return;
        }
        // Stop a compression of this range, because it writes the same temporary file.
        compressor.stopIfWithin(sparse.from(), sparse.to());
        directory.requireRoom(sparse.rewrittenFileBytes(), true);
        Path file = directory.rewriting(sparse.from(), sparse.to());
        try (SegmentWriter target =
                new SegmentWriter(file, directory.disk(), sparse.from(), clock.millis(), sparse.compressed())) {
            live.read(sparse.from(), sparse.to(), target::add);
            Segment rewritten = target.finish();
            // Save the settlements first. Otherwise recovery after a crash would report the omitted records as lost.
            saveAndDeleteConsumed(true);
            if (rewritten != null) {
                segments.replace(sparse.from(), sparse.to(), rewritten);
            }
        }
    }

    @Override
    public void suspend(boolean idle) {
        if (!segments.hasOpenFiles()) {
            openFiles.release(this);
        } else if (!openFiles.retain(this, idle)) {
            segments.closeFiles();
        }
    }

    @Override
    public void close() {
        if (usage != null) {
            usage.remove();
        }
        automaticLimit.close();
        openFiles.release(this);
        try {
            compressor.stop();
            segments.close();
            journal.finish(segments.endOffset(), settings.syncAlways());
        } finally {
            try (lock) {
                closeJournal();
            }
        }
    }

    private void closeJournal() {
        try {
            journal.close();
        } finally {
            if (share != null) {
                share.close();
            }
        }
    }
}
