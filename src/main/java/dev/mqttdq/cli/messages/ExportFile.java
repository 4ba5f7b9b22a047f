package dev.mqttdq.cli.messages;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** The file of an export. It is compressed with gzip if its name ends in {@code .gz}. */
final class ExportFile {

    private static final int BUFFER_BYTES = 64 << 10;

    private ExportFile() {}

    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /**
     * Returns once the file and its name are on disk. Only a complete file gets the name, and it never replaces
     * another, which may hold the only copy of removed messages.
     */
    static void write(Path file, Content content) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        // Unique, so that two exports to one name cannot mix.
        Path partial = Files.createTempFile(directory, file.getFileName() + ".", ".part");
        partial.toFile().deleteOnExit();
        try {
            try (FileOutputStream raw = new FileOutputStream(partial.toFile())) {
                GZIPOutputStream gzip = isCompressed(file) ? new GZIPOutputStream(raw, BUFFER_BYTES) : null;
                OutputStream out = new BufferedOutputStream(gzip == null ? raw : gzip, BUFFER_BYTES);
                content.writeTo(out);
                out.flush();
                if (gzip != null) {
                    gzip.finish();
                }
                raw.getFD().sync();
            }
            Files.move(partial, file);
        } finally {
            Files.deleteIfExists(partial);
        }
        // FAT keeps a file's size in its directory entry, so the file is synced again under its new name.
        sync(file);
        sync(directory);
    }

    private static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }

    static InputStream read(Path file) throws IOException {
        InputStream raw = new FileInputStream(file.toFile());
        try {
            return new BufferedInputStream(
                    isCompressed(file) ? new GZIPInputStream(raw, BUFFER_BYTES) : raw, BUFFER_BYTES);
        } catch (IOException e) {
            raw.close();
            throw e;
        }
    }

    private static boolean isCompressed(Path file) {
        return file.toString().endsWith(".gz");
    }

    /** The message of these exceptions is only the path. */
    static String cause(Exception failure) {
        if (failure instanceof FileAlreadyExistsException) {
            return failure.getMessage() + " exists already";
        }
        if (failure instanceof NoSuchFileException) {
            return "the directory of " + failure.getMessage() + " does not exist";
        }
        if (failure instanceof AccessDeniedException) {
            return "permission denied for " + failure.getMessage();
        }
        return Objects.toString(failure.getMessage(), "unexpected end of the data");
    }
}
