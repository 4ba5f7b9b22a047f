package dev.mqttdq.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Replaces a small file so that a crash leaves the old content or the new one. A failure leaves the old one. */
public final class AtomicFile {

    /** The suffix of the temporary file. */
    public static final String TEMPORARY = ".new";

    private AtomicFile() {}

    static Path temporary(Path file) {
        return file.resolveSibling(file.getFileName() + TEMPORARY);
    }

    /** Replaces the file durably, and creates its directory if necessary. */
    public static void write(Disk disk, Path file, ByteBuffer content) throws IOException {
        disk.createParent(file);
        replace(disk, file, content, true);
        disk.syncParent(file);
    }

    /**
     * Replaces the file atomically. To make that durable, the caller has to fsync the directory.
     *
     * @param sync whether to fsync the content first; without that, a power failure may leave neither version
     */
    public static void replace(Disk disk, Path file, ByteBuffer content, boolean sync) throws IOException {
        Path temporary = temporary(file);
        FileChannel channel = disk.create(temporary);
        try {
            try (channel) {
                while (content.hasRemaining()) {
                    channel.write(content);
                }
                if (sync) {
                    channel.force(true);
                }
            }
            disk.move(temporary, file);
        } catch (IOException e) {
            try {
                disk.delete(temporary);
            } catch (IOException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }
}
