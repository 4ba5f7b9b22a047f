package dev.mqttdq.store.disk.log;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.DirectoryLock;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Stores each log in a directory. A process needs exactly one, because it tracks the locked directories. */
public final class DiskLogStore implements LogStore {

    /**
     * How long the partitions of a bridge wait for each other's part of a commit, which normally follows within a
     * millisecond.
     */
    private static final Duration LINGER = Duration.ofMillis(20);

    /**
     * The maximum sizes of a segment, whatever its settings, of a shared journal, and of the floor of an automatic
     * limit. Lower ones make a test reach them.
     */
    record Sizes(long segmentBytes, long sharedJournalBytes, long floorBytes) {
        static final Sizes DEFAULT = new Sizes(Long.MAX_VALUE, 4L * 1024 * 1024);

        Sizes(long segmentBytes, long sharedJournalBytes) {
            this(segmentBytes, sharedJournalBytes, Long.MAX_VALUE);
        }
    }

    private final Disk disk;
    private final DiskLog.Context context;

    /** @param clock timestamps blocks and quarantined files */
    public DiskLogStore(InstantSource clock) {
        this(clock, Disk.REAL);
    }

    DiskLogStore(InstantSource clock, Disk disk) {
        this(clock, disk, LINGER);
    }

    /** @param linger zero if all partitions run on one thread */
    DiskLogStore(InstantSource clock, Disk disk, Duration linger) {
        this(clock, disk, linger, Sizes.DEFAULT);
    }

    DiskLogStore(InstantSource clock, Disk disk, Duration linger, Sizes sizes) {
        this.disk = disk;
        UnreadablePages unreadable = new UnreadablePages(disk, UnreadablePages.ATTEMPTS);
        context = new DiskLog.Context(
                clock,
                ConcurrentHashMap.newKeySet(),
                new OpenFileBudget(MemoryBudget.OF_PROCESS.openSegments()),
                new SharedJournals(disk, sizes.sharedJournalBytes(), linger, clock),
                unreadable,
                new VolumeUsage(),
                new CompressionSlots(),
                new ConcurrentHashMap<>(),
                sizes);
    }

    public static LogId id(Path directory) {
        return new LogId(directory.toAbsolutePath().toString());
    }

    public static Path directory(LogId id) {
        return Path.of(id.location());
    }

    @Override
    public PartitionLog open(LogId id, PartitionSettings settings, Executor owner) {
        try {
            return new DiskLog(
                    new PartitionDirectory(directory(id), disk), settings, context, () -> owner.execute(() -> {}));
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.FULL) {
                // A log that cannot be created refuses all its messages.
                context.pressureOf(volume(id)).writeRefused(0, false);
            }
            throw e;
        }
    }

    @Override
    public List<String> warnings() {
        return context.pressures().values().stream()
                .flatMap(volume -> Stream.ofNullable(volume.warning()))
                .toList();
    }

    @Override
    public String volume(LogId id) {
        Path path = directory(id);
        while (path.getParent() != null && !Files.exists(path)) {
            path = path.getParent();
        }
        try {
            return String.valueOf(Files.getAttribute(path, "unix:dev"));
        } catch (IOException | UnsupportedOperationException e) {
            // Without device numbers, the drive is the best guess. Opening the log reports an I/O error.
            return String.valueOf(path.getRoot());
        }
    }

    @Override
    public boolean exists(LogId id) {
        return Files.isDirectory(directory(id));
    }

    @Override
    public void delete(LogId id) {
        deletePartition(directory(id), disk);
    }

    /**
     * Deletes the files of a closed partition, and its directory unless that holds foreign files. A crash in between
     * revives no settled message.
     *
     * @throws StorageException of kind LOCKED if another process has it open or it is no partition, or NEWER if it has
     *     a newer format
     */
    public static void deletePartition(Path partition, Disk disk) {
        PartitionDirectory directory = new PartitionDirectory(partition, disk);
        if (Files.notExists(partition)) {
            return;
        }
        directory.mark().requireNobodyElse();
        try (DirectoryLock held = DirectoryLock.acquire(partition, disk, ConcurrentHashMap.newKeySet())) {
            // The files are sorted by name, so the segments are deleted before the file that says which of their
            // messages are settled.
            directory.files().forEach(directory::delete);
        }
        directory.mark().remove();
    }

    /** Whether a directory has a partition's marker, or only a partition's files. */
    public static boolean isPartition(Path directory, Disk disk) {
        PartitionDirectory files = new PartitionDirectory(directory, disk);
        return files.mark().isSet() || files.files().containsAll(files.mark().content());
    }
}
