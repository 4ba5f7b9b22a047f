package dev.mqttdq.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The file operations through which every change to stored data goes, so that tests can simulate a full disk, a broken
 * one or a power failure. Thread-safe.
 */
public interface Disk {

    Disk REAL = new Disk() {};

    long RESERVE_BYTES = 16L * 1024 * 1024;

    /** The prefix that selects MVStore's file system, with its colon. */
    default String scheme() {
        return "file:";
    }

    /** Opens an empty file for writing. A new file is readable by its owner only. */
    default FileChannel create(Path file) throws IOException {
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE),
                PrivateFiles.ofFile());
    }

    /** Opens an existing file for writing. */
    default FileChannel open(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.WRITE);
    }

    default FileChannel openForReading(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.READ);
    }

    /** Fsyncs a file that is not open, such as one that an earlier process wrote. */
    default void force(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Fsyncs a directory, so that its new, renamed and deleted entries survive a power failure. */
    default void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Renames atomically, replacing any file of that name. */
    default void move(Path source, Path target) throws IOException {
        Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Deletes a file or an empty directory, if it exists. */
    default void delete(Path path) throws IOException {
        Files.deleteIfExists(path);
    }

    /** The entries of a directory, sorted by name. */
    default List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    /**
     * Creates a directory and its missing parents. Each one's entry is fsynced, because a power failure could otherwise
     * lose the directory with all files below it. So is the entry of the deepest directory that already exists, because
     * an earlier attempt may have created it and crashed before its fsync.
     */
    default void createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Path parent = directory.toAbsolutePath().getParent();
            if (parent != null && (Files.notExists(parent) || Files.isDirectory(parent))) {
                createDirectories(parent);
            }
            PrivateFiles.createDirectories(directory);
        } else if (!Files.isWritable(directory.resolve(".."))) {
            // Skip the fsync. This user cannot have created the directory, because its parent is not writable, and a
            // read-only file system may refuse the fsync.
            return;
        }
        syncParent(directory);
    }

    /**
     * Fsyncs the directory that holds this entry. That is skipped if the service has no read permission for the
     * directory, and so cannot open it.
     */
    default void syncParent(Path entry) throws IOException {
        Path parent = entry.toAbsolutePath().getParent();
        if (parent != null && Files.isReadable(parent)) {
            sync(parent);
        }
    }

    /** Creates the directory that is to hold this file. */
    default void createParent(Path file) throws IOException {
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            createDirectories(parent);
        }
    }

    default long usedBytes(Path directory) {
        return directory.toFile().getTotalSpace() - directory.toFile().getFreeSpace();
    }

    /** The size of the volume without the blocks that are reserved for root, as df counts it; 0 if it is unknown. */
    default long totalBytes(Path directory) {
        return usedBytes(directory) + directory.toFile().getUsableSpace();
    }

    default long usableBytes(Path directory) {
        return directory.toFile().getUsableSpace();
    }

    /**
     * The space that is kept free when messages are stored, so that settlements can still be recorded and other
     * programs can still write: 16 MB, at most 1/32 of the volume, and none if its size is unknown.
     */
    default long reserveBytes(Path directory) {
        return Math.min(RESERVE_BYTES, directory.toFile().getTotalSpace() / 32);
    }
}
