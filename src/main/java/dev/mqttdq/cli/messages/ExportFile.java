package dev.mqttdq.cli.messages;

import dev.mqttdq.file.Disk;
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
import java.util.Locale;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/** The file of an export. It is compressed with gzip if its name ends in {@code .gz}. */
final class ExportFile {

    private static final int BUFFER_BYTES = 64 << 10;

    private ExportFile() {}

    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /**
     * Writes the file, and returns once it and its directory entry are fsynced. It writes under a temporary name, so
     * that only a complete file gets the final one. It never replaces an existing file, which may hold the only copy of
     * removed messages.
     */
    static void write(Path file, Content content) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        // The temporary name is unique, so that two exports to the same file cannot mix their content.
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
        Disk.REAL.force(file);
        Disk.REAL.sync(directory);
    }

    static InputStream read(Path file) throws IOException {
        FileInputStream raw = new FileInputStream(file.toFile());
        try {
            return new BufferedInputStream(isCompressed(file) ? new WholeGzipStream(raw) : raw, BUFFER_BYTES);
        } catch (IOException e) {
            raw.close();
            throw e;
        }
    }

    /**
     * A gzip stream that fails unless it has consumed the whole file. Concatenated gzip files are valid gzip, but
     * {@link GZIPInputStream} ends silently at a later part with a damaged header.
     */
    private static final class WholeGzipStream extends GZIPInputStream {
        private static final int TRAILER_BYTES = 8;

        private final FileChannel file;

        /** The position in the file of the end of the inflater's input. */
        private long filledTo;

        WholeGzipStream(FileInputStream raw) throws IOException {
            super(raw, BUFFER_BYTES);
            file = raw.getChannel();
        }

        @Override
        protected void fill() throws IOException {
            super.fill();
            filledTo = file.position();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = super.read(target, offset, length);
            if (count < 0) {
                long unread = file.size() - (filledTo - inf.getRemaining() + TRAILER_BYTES);
                if (unread > 0) {
                    throw new IOException(
                            "its last " + unread + " bytes are not gzip data, so a joined part is damaged");
                }
            }
            return count;
        }
    }

    private static boolean isCompressed(Path file) {
        return file.toString().toLowerCase(Locale.ROOT).endsWith(".gz");
    }

    /**
     * Explains a failure to the user. The message of most file system exceptions is only the path, so this adds the
     * cause.
     */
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
        if (failure instanceof ZipException && "Not in GZIP format".equals(failure.getMessage())) {
            return "its name ends in .gz, but it is not compressed with gzip; rename it";
        }
        return Objects.toString(failure.getMessage(), "unexpected end of the data");
    }
}
