package dev.mqttdq.store.disk.journal;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.disk.file.UnreadablePages;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The journals that the current partitions of a bridge share, so that one commit costs one fsync.
 *
 * <p>After a crash, each partition reads its entries from the {@link LeftoverJournal} in place, so opening writes
 * nothing and depends on no other partition. The file is deleted when all have released it. Until then, there is no new
 * shared journal. A partition <i>pins</i> a journal while that file has the only copy of some of its entries.
 * Thread-safe.
 */
public final class SharedJournals {

    public static final String FILE = "shared-journal";

    /**
     * The maximum number of threads that wait for other partitions. It is a quarter of a volume's store threads, so
     * that they delay no other bridge.
     */
    private static final int MAX_WAITERS = 8;

    private final Disk disk;
    private final long maxBytes;
    private final JournalFile.Linger linger;
    private final InstantSource clock;

    /** The journals by bridge directory. Each has its own lock, so that a hung volume blocks no other. */
    private final Map<Path, Slot> slots = new ConcurrentHashMap<>();

    /**
     * Failed reads are counted by partition, so that the attempts of several do not add up and cut the back-off short.
     */
    private final Map<Path, UnreadablePages> failedReads = new ConcurrentHashMap<>();

    private static final class Slot {
        /** The partitions that have not released the leftover journal. */
        private final Set<Integer> holders = new HashSet<>();

        private @Nullable JournalFile journal;
        private int openPartitions;
        private boolean unreadable;
    }

    /** @param linger how long a partition's batch waits for those of the others */
    public SharedJournals(Disk disk, long maxBytes, Duration linger, InstantSource clock) {
        this.maxBytes = maxBytes;
        this.clock = clock;
        this.disk = disk;
        this.linger = new JournalFile.Linger(linger, new Semaphore(MAX_WAITERS));
    }

    /** Whether this is one of a bridge's current partitions, whose directories have a plain number as their name. */
    static boolean canShare(Path partition) {
        return partition.getFileName().toString().matches("0|[1-9]\\d{0,8}");
    }

    static int index(Path partition) {
        return Integer.parseInt(partition.getFileName().toString());
    }

    /**
     * Registers a partition that is opening. Its directory must be locked.
     *
     * @return null if the partition cannot share a journal
     */
    public @Nullable Share open(Path partition) {
        if (!canShare(partition)) {
            return null;
        }
        Path bridge = Objects.requireNonNull(partition.getParent());
        Slot slot = slots.computeIfAbsent(bridge, any -> new Slot());
        LeftoverJournal leftover = new LeftoverJournal(bridge, disk);
        synchronized (slot) {
            findHolders(slot, leftover);
            if (slot.journal != null && slot.journal.pinningPartitions().contains(index(partition))) {
                throw new StorageException(
                        Kind.IO, partition + " was not closed cleanly; it opens when the other partitions have closed");
            }
            boolean holds = !slot.holders.isEmpty();
            if (holds) {
                slot.holders.add(index(partition));
            }
            slot.openPartitions++;
            return new Share(partition, slot, leftover, holds);
        }
    }

    private static void findHolders(Slot slot, LeftoverJournal leftover) {
        if (slot.openPartitions == 0) {
            // The directory may have been resized, renamed or purged since.
            slot.journal = null;
            slot.unreadable = false;
            slot.holders.clear();
            slot.holders.addAll(leftover.partitions());
        } else if (slot.journal != null && slot.journal.isClosed()) {
            slot.holders.addAll(slot.journal.pinningPartitions());
            slot.journal = null;
        }
    }

    /** An open partition's access to the shared journal of its bridge. Owned by the partition's thread. */
    public final class Share {

        private final Path partition;
        private final Slot slot;
        private final LeftoverJournal leftover;
        private boolean holdsLeftover;
        private boolean closed;

        private Share(Path partition, Slot slot, LeftoverJournal leftover, boolean holdsLeftover) {
            this.partition = partition;
            this.slot = slot;
            this.leftover = leftover;
            this.holdsLeftover = holdsLeftover;
        }

        /** Adds the partition's entries of a leftover journal, if there is one. */
        public void readLeftover(JournalContent content) {
            if (!holdsLeftover) {
                return;
            }
            UnreadablePages pages =
                    failedReads.computeIfAbsent(partition, any -> new UnreadablePages(disk, UnreadablePages.ATTEMPTS));
            content.addShared(leftover.file(), leftover.read(pages), index(partition));
            if (pages.isDamaged(leftover.file())) {
                content.markUnreadable(leftover.file());
                synchronized (slot) {
                    slot.unreadable = true;
                }
            }
        }

        boolean holdsLeftover() {
            return holdsLeftover;
        }

        /**
         * Releases the leftover journal, once the partition's other files have all that it read from there. The last
         * partition to do so deletes it.
         */
        void releaseLeftover() {
            synchronized (slot) {
                if (slot.holders.equals(Set.of(index(partition)))) {
                    leftover.remove(slot.unreadable, clock.millis());
                    slot.unreadable = false;
                }
                slot.holders.remove(index(partition));
            }
            failedReads.remove(partition);
            holdsLeftover = false;
        }

        /**
         * See {@link JournalFile#join}. Null while a leftover journal occupies the file.
         *
         * @param partitionBytes the size that a new journal gets for each partition
         */
        public JournalFile.@Nullable Member join(long partitionBytes, Runnable wakeUp) {
            synchronized (slot) {
                if (!slot.holders.isEmpty()) {
                    return null;
                }
                if (slot.journal == null) {
                    long bytes = Math.min(maxBytes, partitionBytes * slot.openPartitions);
                    slot.journal = new JournalFile(leftover.file(), disk, bytes, linger, clock);
                }
                return slot.journal.join(index(partition), wakeUp);
            }
        }

        /** Call it after the partition's last use of the journal. */
        public void close() {
            synchronized (slot) {
                if (!closed) {
                    closed = true;
                    slot.openPartitions--;
                }
            }
        }
    }
}
