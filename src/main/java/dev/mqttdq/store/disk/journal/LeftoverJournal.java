package dev.mqttdq.store.disk.journal;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.disk.file.DirectoryLock;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The shared journal that a crash has left in a bridge's directory. The file may not exist. */
public final class LeftoverJournal {

    private static final String QUARANTINED = SharedJournals.FILE + ".corrupt-";

    private final Path bridge;
    private final Path file;
    private final Disk disk;

    public LeftoverJournal(Path bridge, Disk disk) {
        this.bridge = bridge;
        this.disk = disk;
        file = bridge.resolve(SharedJournals.FILE);
    }

    /** Whether a file name is that of a shared journal, or of a quarantined one. */
    public static boolean isJournal(String name) {
        return name.equals(SharedJournals.FILE) || name.startsWith(QUARANTINED);
    }

    Path file() {
        return file;
    }

    /**
     * The indexes of the partitions that may have entries in it.
     *
     * @throws StorageException of kind LOCKED if the journal is in use
     */
    List<Integer> partitions() {
        if (Files.notExists(file)) {
            return List.of();
        }
        DiskErrors.run("cannot recover", file, () -> {
            try (FileChannel channel = disk.open(file)) {
                if (!JournalFile.tryLock(channel)) {
                    throw new StorageException(Kind.LOCKED, file + " is in use by another process or queue");
                }
            }
        });
        return PartitionDirectory.list(disk, bridge, any -> true).stream()
                .filter(child -> SharedJournals.canShare(child) && Files.isDirectory(child))
                .map(SharedJournals::index)
                .toList();
    }

    /**
     * Reads the file. It fsyncs it first, because after the process was killed, the content may exist only in the page
     * cache.
     */
    byte[] read(UnreadablePages unreadable) {
        if (!Files.notExists(file)) {
            DiskErrors.run("cannot sync", file, () -> disk.force(file));
        }
        return unreadable.read(file);
    }

    /** Deletes the file, or quarantines one with unreadable pages. It is harmless if a power failure brings it back. */
    void remove(boolean quarantine, long millis) {
        if (quarantine && Files.exists(file)) {
            DiskErrors.run("cannot rename", file, () -> disk.move(file, bridge.resolve(QUARANTINED + millis)));
        } else {
            DiskErrors.run("cannot delete", file, () -> disk.delete(file));
        }
    }

    /**
     * Moves the entries to the journals of their partitions. This must precede any move of a partition, because an
     * entry identifies its partition by the name of the directory. A repeated attempt adds nothing twice.
     *
     * @throws StorageException of kind LOCKED if the journal or a partition is in use, or FULL if there is no room
     */
    public void split(UnreadablePages unreadable) {
        if (Files.notExists(file)) {
            return;
        }
        List<Integer> partitions = partitions();
        whileLocked(partitions, () -> {
            byte[] all = read(unreadable);
            List<JournalEntry> entries = JournalPages.decode(file, all);
            boolean corrupt = JournalPages.hasDamage(file, all);
            for (int index : partitions) {
                PartitionDirectory partition = new PartitionDirectory(directory(index), disk);
                if (unreadable.isDamaged(file)) {
                    partition.markJournalSalvaged();
                }
                List<JournalEntry> own = entries.stream()
                        .filter(entry -> entry.partition() == index)
                        .toList();
                addTo(partition, own, corrupt, unreadable);
            }
            // A quarantined file is named after the time of its last write.
            remove(unreadable.isDamaged(file), file.toFile().lastModified());
            DiskErrors.run("cannot sync", bridge, () -> disk.sync(bridge));
            unreadable.forget(file);
        });
    }

    private void addTo(
            PartitionDirectory partition, List<JournalEntry> shared, boolean corrupt, UnreadablePages unreadable) {
        Path journal = partition.journal();
        byte[] before = unreadable.read(journal);
        List<JournalEntry> present = JournalPages.decode(journal, before);
        Set<ByteBuffer> known =
                present.stream().map(entry -> ByteBuffer.wrap(entry.bytes())).collect(Collectors.toSet());
        List<JournalEntry> merged = shared.stream()
                .filter(entry -> !known.contains(ByteBuffer.wrap(entry.bytes())))
                .collect(Collectors.toCollection(ArrayList::new));
        if (merged.isEmpty()) {
            // An earlier attempt may have ended before this fsync.
            partition.sync();
            return;
        }
        merged.addAll(present);
        ByteBuffer pages = new JournalPages().encode(merged);
        // An empty first page tells recovery that entries may be missing.
        int gap = corrupt || JournalPages.hasDamage(journal, before) ? JournalPages.PAGE_BYTES : 0;
        ByteBuffer content = ByteBuffer.allocate(gap + pages.remaining())
                .position(gap)
                .put(pages)
                .flip();
        partition.requireRoom(content.remaining(), true);
        if (unreadable.isDamaged(journal)) {
            partition.markJournalSalvaged();
        }
        DiskErrors.run("cannot write", journal, () -> AtomicFile.write(disk, journal, content));
        unreadable.forget(journal);
    }

    /**
     * Deletes it unread, with all quarantined ones. That needs no space.
     *
     * @throws StorageException of kind LOCKED if the journal or a partition is in use
     */
    public void purge() {
        whileLocked(partitions(), () -> {
            List<Path> journals = PartitionDirectory.list(disk, bridge, LeftoverJournal::isJournal);
            journals.forEach(journal -> DiskErrors.run("cannot delete", journal, () -> disk.delete(journal)));
            if (!journals.isEmpty()) {
                // The deletion must be durable, so that new partitions never find the old entries after a power
                // failure.
                DiskErrors.run("cannot sync", bridge, () -> disk.sync(bridge));
            }
        });
    }

    private Path directory(int partition) {
        return bridge.resolve(Integer.toString(partition));
    }

    /**
     * Runs an action while it holds the locks of the partitions' directories. A partition that is reading this journal
     * does not lock the file, but does hold the lock of its directory.
     */
    private void whileLocked(List<Integer> partitions, Runnable action) {
        List<DirectoryLock> locks = new ArrayList<>();
        try {
            partitions.forEach(index -> locks.add(DirectoryLock.acquire(directory(index), disk, new HashSet<>())));
            action.run();
        } finally {
            locks.forEach(DirectoryLock::close);
        }
    }
}
