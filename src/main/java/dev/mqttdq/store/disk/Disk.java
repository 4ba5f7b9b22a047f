package dev.mqttdq.store.disk;

import dev.mqttdq.file.WholeFile;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** What files are written through: the seam at which tests fill a disk or break it. */
interface Disk {

    Disk DISK = new Disk() {};

    long RESERVE_BYTES = 16L * 1024 * 1024;

    /** The file system of MVStore to name before a path, with its colon. */
    default String scheme() {
        return "file:";
    }

    /** An empty file to write to, in the place of any other of that name. */
    default FileChannel create(Path file) throws IOException {
        return WholeFile.create(file);
    }

    /** A file that is there, to write to. */
    default FileChannel open(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.WRITE);
    }

    /** Makes the content of a file that an earlier process wrote survive a power failure. */
    default void force(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Makes the directory's new, renamed and deleted entries survive a power failure. */
    default void sync(Path directory) throws IOException {
        WholeFile.sync(directory);
    }

    /** Bytes that can still be written to the disk of a directory. */
    default long usableBytes(Path directory) {
        return directory.toFile().getUsableSpace();
    }

    /**
     * Bytes left for the record of what has ended, and for others, when storing stops: 16 MB, at most a 32nd of the disk,
     * and none where its size is not known.
     */
    default long reserveBytes(Path directory) {
        File disk = directory.toFile();
        return Math.min(RESERVE_BYTES, disk.getTotalSpace() / 32);
    }
}
