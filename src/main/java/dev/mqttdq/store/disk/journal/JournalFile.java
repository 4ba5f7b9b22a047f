package dev.mqttdq.store.disk.journal;

import static dev.mqttdq.store.disk.journal.JournalPages.PAGE_BYTES;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ring of preallocated pages for the small writes of one partition, or of all partitions of a bridge. Its fsync
 * changes no metadata. Writing continues on a fresh page after each fsync, so a device that destroys the page being
 * written destroys nothing durable.
 *
 * <p>Each partition is a {@link Member}, and <i>pins</i> the pages from its oldest needed entry on, so that they are
 * not overwritten. It is asked to release them before the ring is full, and after a failed write. Nobody waits for
 * that: a member that finds no room writes to its other files. Thread-safe.
 */
public final class JournalFile {

    private static final Logger LOG = LoggerFactory.getLogger(JournalFile.class);

    /** The file grows by this much at first, so that a partition with little traffic takes little space. */
    static final int STEP_BYTES = 64 * 1024;

    private static final long MAX_STEP_BYTES = 8 * STEP_BYTES;

    /**
     * Members wait for each other only after this long without an fsync, so that waiting never limits the throughput.
     */
    private static final long QUIET_MILLIS = 100;

    private static final long UNPINNED = Long.MAX_VALUE;

    private final Path file;
    private final Disk disk;
    private final InstantSource clock;
    private final int capacity;
    private final Linger linger;
    private final JournalPages pages = new JournalPages();
    private final List<Member> members = new ArrayList<>();

    /**
     * The lock of the group commit is taken before the monitor. Members keep writing during an fsync, and share the
     * next one.
     */
    private final GroupCommit commits;

    /** Null before the first write, and after a failure. */
    private @Nullable FileChannel channel;

    private @Nullable IOException failure;
    private int allocatedBytes;

    /**
     * Whether the last attempt to lock the file failed. It belongs to another process then, and must not be changed.
     */
    private boolean foreign;

    /** The number of pages begun so far. It keeps growing when the ring wraps around. */
    private long head;

    /** Writes are numbered. The latest fsync covers those up to {@code sealed}, once it has completed. */
    private long written;

    private long sealed;
    private long synced;
    private long syncedAtMillis;

    /**
     * How long a batch waits for those of the other members.
     *
     * @param waiters a permit for each thread that may wait. A batch that gets none is fsynced at once.
     */
    public record Linger(Duration time, Semaphore waiters) {
        public static final Linger NONE = new Linger(Duration.ZERO, new Semaphore(0));
    }

    public JournalFile(Path file, Disk disk, long maxBytes, Linger linger, InstantSource clock) {
        this.clock = clock;
        this.file = file;
        this.disk = disk;
        capacity = Math.toIntExact(Math.max(1, maxBytes / STEP_BYTES) * (STEP_BYTES / PAGE_BYTES));
        this.linger = linger;
        commits = new GroupCommit(linger.time(), System::nanoTime);
    }

    /**
     * @param wakeUp runs on any thread when the member becomes {@linkplain Member#isUnderPressure underPressure}, and
     *     must not block
     */
    public synchronized Member join(int partition, Runnable wakeUp) {
        Member member = new Member(partition, wakeUp);
        members.add(member);
        return member;
    }

    /** Whether all members have left. */
    synchronized boolean isClosed() {
        return members.stream().allMatch(member -> member.left);
    }

    /** The partitions with entries that only this file has. */
    synchronized List<Integer> pinningPartitions() {
        return members.stream()
                .filter(member -> member.oldest() != UNPINNED)
                .map(Member::partition)
                .toList();
    }

    /** One partition's use of the journal. Owned by the partition's thread. */
    public final class Member {

        private final int partition;
        private final Runnable wakeUp;
        private long batchesFrom = UNPINNED;
        private long checkpointsFrom = UNPINNED;
        private long lastWrite;
        private long lastWriteFrom;
        private long lastBatch;
        private boolean left;
        private volatile boolean underPressure;

        private Member(int partition, Runnable wakeUp) {
            this.partition = partition;
            this.wakeUp = wakeUp;
        }

        int partition() {
            return partition;
        }

        /** Writes entries without an fsync; false if there is no room. */
        boolean add(List<JournalEntry> entries) {
            return write(this, entries);
        }

        /**
         * Makes its entries durable.
         *
         * @param wait whether the other members probably get a batch at the same moment, as at the end of a commit
         *     interval
         */
        void sync(boolean wait) {
            if (wait && !linger.time().isZero()) {
                awaitOthers(this);
            }
            commits.commit(this, this::isSynced, JournalFile.this::force);
        }

        /** See {@link GroupCommit#awaitFlush}. */
        boolean awaitFlush() {
            return commits.awaitFlush(this);
        }

        boolean isSynced() {
            synchronized (JournalFile.this) {
                return lastWrite <= synced;
            }
        }

        /** Whether it should release its batches, its checkpoints or both. */
        boolean isUnderPressure() {
            return underPressure;
        }

        boolean mustReleaseBatches() {
            return mustRelease(batchesFrom);
        }

        /** Whether it will soon have to release its batches. */
        boolean hasAgingBatches() {
            synchronized (JournalFile.this) {
                return batchesFrom != UNPINNED && head - batchesFrom >= capacity - capacity / 4;
            }
        }

        boolean mustReleaseCheckpoints() {
            return mustRelease(checkpointsFrom);
        }

        boolean hasCheckpoints() {
            return checkpointsFrom != UNPINNED;
        }

        /** Unpins the member's batches, whose messages are in a segment or durably recorded as delivered or dropped. */
        void releaseBatches() {
            change(() -> batchesFrom = UNPINNED);
        }

        /** Unpins the member's checkpoints, which are in another file. */
        void releaseCheckpoints() {
            change(() -> checkpointsFrom = UNPINNED);
        }

        /**
         * Unpins all checkpoints but the member's last write, which must be a checkpoint that includes the earlier
         * ones.
         */
        void releaseEarlierCheckpoints() {
            change(() -> checkpointsFrom = lastWriteFrom);
        }

        private void change(Runnable pin) {
            synchronized (JournalFile.this) {
                pin.run();
                underPressure = mustRelease(oldest());
            }
        }

        private long oldest() {
            return Math.min(batchesFrom, checkpointsFrom);
        }

        /** Returns the member's share of the file. */
        long fileBytes() {
            synchronized (JournalFile.this) {
                return allocatedBytes / members.size();
            }
        }

        /** The last member to leave closes the file, and deletes it unless it is still pinned. */
        void leave() {
            synchronized (JournalFile.this) {
                left = true;
                if (isClosed()) {
                    closeFile();
                    if (oldestPinned() == UNPINNED && !foreign) {
                        DiskErrors.run("cannot delete", file, () -> disk.delete(file));
                    }
                }
            }
        }
    }

    private synchronized boolean mustRelease(long pinned) {
        return pinned != UNPINNED && (failure != null || head - pinned >= capacity - capacity / 8);
    }

    private long oldestPinned() {
        long oldest = UNPINNED;
        for (Member member : members) {
            oldest = Math.min(oldest, member.oldest());
        }
        return oldest;
    }

    private synchronized boolean write(Member member, List<JournalEntry> entries) {
        long oldest = oldestPinned();
        if (channel == null && oldest != UNPINNED) {
            return false;
        }
        long first = pages.hasOpenPage() ? head - 1 : head;
        if (first + pages.maxPages(entries) - Math.min(oldest, first) > capacity) {
            return false;
        }
        try {
            FileChannel open = channel == null ? create() : channel;
            first = pages.hasOpenPage() ? head - 1 : head;
            ByteBuffer encoded = pages.encode(entries);
            head = first + encoded.remaining() / PAGE_BYTES;
            allocate(open);
            int at = (int) (first % capacity) * PAGE_BYTES;
            int beforeWrap = Math.min(encoded.remaining(), capacity * PAGE_BYTES - at);
            writeFully(open, encoded.slice(0, beforeWrap), at);
            writeFully(open, encoded.slice(beforeWrap, encoded.remaining() - beforeWrap), 0);
        } catch (IOException e) {
            fail(e);
            throw DiskErrors.of("cannot write", file, e);
        }
        member.lastWrite = ++written;
        member.lastWriteFrom = first;
        for (JournalEntry entry : entries) {
            if (entry.isBatch()) {
                member.batchesFrom = Math.min(member.batchesFrom, first);
                member.lastBatch = written;
            } else {
                member.checkpointsFrom = Math.min(member.checkpointsFrom, first);
            }
        }
        wakeMembersUnderPressure();
        return true;
    }

    /**
     * Durably creates an empty file, replacing any other. The lock tells other processes that the file is in use, and
     * was not left by a crash.
     */
    private FileChannel create() throws IOException {
        boolean exists = Files.exists(file);
        FileChannel created = exists ? disk.open(file) : disk.create(file);
        channel = created;
        failure = null;
        head = 0;
        allocatedBytes = 0;
        foreign = !tryLock(created);
        if (foreign) {
            throw new IOException("another process has locked it");
        }
        if (exists) {
            created.truncate(0);
        }
        allocate(created);
        disk.syncParent(file);
        return created;
    }

    /** False if another process, or another channel of this one, has the lock. */
    static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    /**
     * Grows the file if necessary. It writes zeros instead of leaving a sparse file, so that later writes allocate
     * nothing.
     */
    private void allocate(FileChannel open) throws IOException {
        long needed = Math.max(1, Math.min(head, capacity)) * PAGE_BYTES;
        if (allocatedBytes < needed) {
            // Each growth costs an fsync, so a busy journal grows faster.
            long size = Math.max(
                    needed,
                    Math.min((long) capacity * PAGE_BYTES, allocatedBytes + Math.min(allocatedBytes, MAX_STEP_BYTES)));
            while (allocatedBytes < size) {
                // The zeros are written page by page. Linux may cache one large write as a unit, and then dirties all
                // of it for each small write.
                for (int at = 0; at < STEP_BYTES; at += PAGE_BYTES) {
                    writeFully(open, ByteBuffer.allocate(PAGE_BYTES), allocatedBytes + at);
                }
                allocatedBytes += STEP_BYTES;
            }
            // The fsync also covers the open page, but acknowledges nothing in it.
            open.force(true);
        }
    }

    private static void writeFully(FileChannel open, ByteBuffer bytes, int at) throws IOException {
        while (bytes.hasRemaining()) {
            open.write(bytes, (long) at + bytes.position());
        }
    }

    private synchronized void awaitOthers(Member member) {
        if (Math.abs(clock.millis() - syncedAtMillis) >= QUIET_MILLIS
                && member.lastWrite > sealed
                && members.stream().anyMatch(other -> !other.left && other.lastBatch <= sealed)
                && linger.waiters().tryAcquire()) {
            try {
                // The wait ends when the last member begins the fsync. An early return only costs another fsync.
                TimeUnit.NANOSECONDS.timedWait(this, linger.time().toNanos());
            } catch (InterruptedException e) {
                // The interrupt flag is not restored, because it would close the file.
                LOG.debug("an interrupt of a partition's thread is ignored", e);
            } finally {
                linger.waiters().release();
            }
        }
    }

    /** Runs on one thread at a time. */
    private void force() {
        FileChannel open;
        synchronized (this) {
            open = requireWorking();
            pages.closePage();
            sealed = written;
            notifyAll();
        }
        try {
            open.force(false);
        } catch (IOException e) {
            fail(e);
            throw DiskErrors.of("cannot write", file, e);
        }
        synchronized (this) {
            // Check again, because Linux reports a failed write only once, perhaps to another thread.
            requireWorking();
            synced = sealed;
            syncedAtMillis = clock.millis();
        }
    }

    private FileChannel requireWorking() {
        if (channel == null) {
            throw DiskErrors.of("cannot write", file, Objects.requireNonNull(failure));
        }
        return channel;
    }

    /**
     * Closes the file after a failure, because the state of its unsynced pages is unknown. The file stays as it is
     * until no member needs it, and is then created again.
     */
    private synchronized void fail(IOException cause) {
        failure = Objects.requireNonNullElse(failure, cause);
        closeFile();
        wakeMembersUnderPressure();
    }

    private void closeFile() {
        pages.closePage();
        if (channel != null) {
            PartitionDirectory.release(file, channel);
            channel = null;
        }
    }

    private void wakeMembersUnderPressure() {
        for (Member member : members) {
            if (!member.underPressure && !member.left && mustRelease(member.oldest())) {
                member.underPressure = true;
                member.wakeUp.run();
            }
        }
    }
}
