package dev.mqttdq.store.disk.journal;

import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Makes a partition's small batches and its <i>settlements</i>, the records of delivered or dropped messages, durable
 * in a {@link JournalFile}. Settlements are moved to the {@link SettledStore} when there are many, and before a file is
 * deleted because of them. Not thread-safe; owned by the partition's thread.
 */
public final class PartitionJournal {

    /** Larger changes of the settled offsets bypass the journal. */
    private static final int MAX_CHECKPOINT_BYTES = 4 * 1024;

    /** With a commit interval, this many settlements may wait for the next fsync. Otherwise only one may. */
    private static final int MAX_UNSYNCED = 1_000;

    private final PartitionDirectory directory;
    private final SettledStore store;
    private final SettledOffsets settled;
    private final InstantSource clock;
    private final SharedJournals.@Nullable Share share;
    private final Supplier<JournalFile.@Nullable Member> journals;

    private JournalFile.@Nullable Member journal;

    /** Whether the journal of an earlier process holds records that are in no segment. It must not be replaced then. */
    private boolean inheritsBatches;

    /** Whether this process has written the settled store, which then includes all that recovery has found. */
    private boolean saved;

    /** The settlements that are in no file yet, and their number. */
    private SettledOffsets recent;

    private long recentCount;

    /** The settlements that only the journal holds. */
    private SettledOffsets journaled;

    /** The number of settlements in the journal that wait for an fsync. */
    private long unsyncedCount;

    private long unsyncedSinceMillis;
    /** The partition's end offset at the last checkpoint. */
    private long recordedEnd;

    private boolean hasCommitInterval;

    /**
     * @param settled the partition's current settled offsets, which the caller updates
     * @param journals joins or creates the journal at its first use; returns null if that is not possible yet
     */
    public PartitionJournal(
            PartitionDirectory directory,
            SettledStore store,
            SettledOffsets settled,
            long recordedEnd,
            InstantSource clock,
            SharedJournals.@Nullable Share share,
            Supplier<JournalFile.@Nullable Member> journals) {
        this.share = share;
        this.directory = directory;
        this.store = store;
        this.settled = settled;
        this.recordedEnd = recordedEnd;
        this.clock = clock;
        this.journals = journals;
        recent = new SettledOffsets(0);
        journaled = new SettledOffsets(0);
    }

    public void configure(PartitionSettings settings) {
        hasCommitInterval = !settings.commitInterval().isZero();
    }

    /** See {@link GroupCommit#awaitFlush}. */
    public boolean awaitFlush() {
        return journal != null && journal.awaitFlush();
    }

    public void inheritBatches() {
        inheritsBatches = true;
    }

    /**
     * Writes the settled store if this process has not done so yet; call it before each append. Recovery can
     * distinguish a torn write from a loss only if it knows the state before that write.
     */
    public void prepare(long endOffset, boolean sync) {
        if (!saved) {
            save(endOffset, sync);
        }
    }

    /** Writes a batch, and the recent settlements with it. Returns false if the journal is full or unavailable. */
    public boolean append(Block batch, boolean sync) {
        JournalFile.Member member = journal();
        if (member == null) {
            return false;
        }
        JournalEntry entry = JournalEntry.ofBatch(member.partition(), batch);
        boolean written = recentCount > 0 && recent.encodedBytes() <= MAX_CHECKPOINT_BYTES
                ? addRecent(member, batch.firstOffset(), entry)
                : member.add(List.of(entry));
        if (written && sync) {
            member.sync(hasCommitInterval);
        }
        return written;
    }

    private JournalFile.@Nullable Member journal() {
        if (journal == null && saved && !inheritsBatches) {
            directory.delete(directory.journal());
            journal = journals.get();
        }
        return journal;
    }

    /** Frees the batches' pages. Each batch must be in a segment, or settled in the settled store. */
    public void releaseBatches() {
        inheritsBatches = false;
        if (journal != null) {
            journal.releaseBatches();
        }
    }

    /** Adds settlements to the next checkpoint. The caller has already added them to the settled offsets. */
    public void settled(long from, long to) {
        recent.add(0, settled.low());
        recent.add(from, to);
        recentCount += to - from;
    }

    private boolean addRecent(JournalFile.Member member, long endOffset, @Nullable JournalEntry batch) {
        JournalEntry checkpoint = JournalEntry.ofCheckpoint(member.partition(), recent, endOffset);
        boolean synced = !hasUnsynced();
        if (!member.add(batch == null ? List.of(checkpoint) : List.of(checkpoint, batch))) {
            return false;
        }
        if (synced) {
            unsyncedCount = 0;
            unsyncedSinceMillis = clock.millis();
        }
        unsyncedCount += recentCount;
        journaled.addAll(recent);
        clearRecent(endOffset);
        return true;
    }

    private void clearRecent(long endOffset) {
        recent = new SettledOffsets(0);
        recentCount = 0;
        recordedEnd = endOffset;
    }

    private boolean hasUnsynced() {
        if (journal == null || (unsyncedCount > 0 && journal.isSynced())) {
            unsyncedCount = 0;
        }
        return unsyncedCount > 0;
    }

    /** Whether a {@link #checkpoint} has work even without new settlements. */
    public boolean isBehind(long endOffset, boolean sync) {
        return recordedEnd < endOffset || (sync && hasUnsynced());
    }

    /**
     * Writes all settlements, so that they survive a crash of the process. A few may wait for the fsync of the next
     * batch, or of a later checkpoint. At low rates, that halves the pages written.
     */
    public void checkpoint(long endOffset, PartitionSettings settings) {
        boolean fresh = recentCount > 0;
        JournalFile.Member member = journal();
        if (member == null
                || member.mustReleaseCheckpoints()
                || recent.encodedBytes() > MAX_CHECKPOINT_BYTES
                || ((fresh || recordedEnd < endOffset) && !addRecent(member, endOffset, null))) {
            save(endOffset, settings.syncAlways());
        } else if (settings.syncAlways() && hasUnsynced() && isSyncDue(fresh, settings)) {
            member.sync(false);
        }
    }

    private boolean isSyncDue(boolean fresh, PartitionSettings settings) {
        if (settings.commitInterval().isZero()) {
            return unsyncedCount > 1 || !fresh;
        }
        long waited = Math.abs(clock.millis() - unsyncedSinceMillis);
        return unsyncedCount > MAX_UNSYNCED
                || waited >= 2 * settings.commitInterval().toMillis();
    }

    /** Writes all settlements to the settled store, which makes them independent of the journal. */
    public void save(long endOffset, boolean sync) {
        journaled.addAll(recent);
        store.write(settled, journaled, endOffset, sync);
        saved = true;
        journaled = new SettledOffsets(0);
        unsyncedCount = 0;
        clearRecent(endOffset);
        if (journal != null) {
            journal.releaseCheckpoints();
        }
    }

    /** Whether the journal needs {@link #releaseBatches} or {@link #releaseCheckpoints}. */
    public boolean isUnderPressure() {
        return journal != null && journal.isUnderPressure();
    }

    /**
     * Whether the batches should move to a segment. Those of an earlier process should after the first {@link #save}:
     * they block a new journal, so every checkpoint would go to the settled store.
     */
    public boolean mustReleaseBatches() {
        return journal == null ? inheritsBatches && saved : journal.isUnderPressure() && journal.mustReleaseBatches();
    }

    /** Whether the ring will soon reach the oldest batch. */
    public boolean hasAgingBatches() {
        return journal != null && journal.hasAgingBatches();
    }

    /** Frees the pages of old checkpoints if necessary, preferably by repeating them as one. */
    public void releaseCheckpoints(long endOffset, boolean sync) {
        if (journal == null || !journal.mustReleaseCheckpoints()) {
            return;
        }
        if (journaled.encodedBytes() <= MAX_CHECKPOINT_BYTES
                && journal.add(List.of(JournalEntry.ofCheckpoint(journal.partition(), journaled, recordedEnd)))) {
            if (sync) {
                journal.sync(false);
            }
            journal.releaseEarlierCheckpoints();
        } else {
            save(endOffset, sync);
        }
    }

    /** Whether the shared journal of an earlier process waits for {@link #releaseLeftover}. */
    public boolean holdsLeftover() {
        return share != null && share.holdsLeftover();
    }

    /**
     * Saves the settlements that recovery has found, and releases a leftover shared journal. Its batches must be in a
     * segment.
     */
    public void releaseLeftover(long endOffset, boolean sync) {
        Assert.state(!inheritsBatches, "a journal is released with batches that are in no segment");
        if (share != null && share.holdsLeftover()) {
            prepare(endOffset, sync);
            share.releaseLeftover();
        }
    }

    public boolean inheritsBatches() {
        return inheritsBatches;
    }

    public long fileBytes() {
        return store.fileBytes() + (journal == null ? 0 : journal.fileBytes());
    }

    /** Makes the journal unnecessary. Its batches must be in a segment. */
    public void finish(long endOffset, boolean sync) {
        releaseLeftover(endOffset, sync);
        if (journal == null ? !saved && Files.exists(directory.journal()) : journal.hasCheckpoints()) {
            save(endOffset, sync);
        }
        if (journal == null) {
            directory.delete(directory.journal());
        }
    }

    /** Deletes the file with its batches, after a {@link #save}. The next append creates a new one. */
    public void delete() {
        releaseBatches();
        leave();
        directory.delete(directory.journal());
    }

    public void close() {
        store.close();
        leave();
    }

    private void leave() {
        if (journal != null) {
            JournalFile.Member left = journal;
            journal = null;
            left.leave();
        }
    }
}
