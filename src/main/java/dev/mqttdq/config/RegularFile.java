package dev.mqttdq.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads files that a configuration names. A configuration may name any path, also through the API, so this rejects
 * devices and pipes, which can be endless, and files larger than any certificate or configuration.
 */
public final class RegularFile {

    public static final int MAX_BYTES = 16 << 20;

    private RegularFile() {}

    /** The whole content; a symbolic link is followed. */
    public static byte[] read(Path file) throws IOException {
        try (InputStream in = open(file)) {
            byte[] content = in.readNBytes(MAX_BYTES + 1);
            if (content.length > MAX_BYTES) {
                throw new IOException(file + " is larger than " + MAX_BYTES + " bytes");
            }
            return content;
        }
    }

    /** Opens the file without a size limit, for a caller that enforces its own. */
    public static InputStream open(Path file) throws IOException {
        if (!Files.exists(file)) {
            throw new NoSuchFileException(file.toString(), null, "does not exist");
        }
        if (!Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file");
        }
        return Files.newInputStream(file);
    }

    /** The content as strict UTF-8, without a byte order mark. */
    public static String text(Path file) throws IOException {
        try {
            return withoutByteOrderMark(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(read(file)))
                    .toString());
        } catch (CharacterCodingException e) {
            // Do not chain the cause. The status shows the deepest cause, and this one would name neither the file nor
            // the encoding.
            throw new NotUtf8Exception(file);
        }
    }

    /** Removes a leading byte order mark, with which editors on Windows begin a file. */
    public static String withoutByteOrderMark(String text) {
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** The file has another encoding. */
    public static final class NotUtf8Exception extends IOException {
        private static final long serialVersionUID = 1L;

        private NotUtf8Exception(Path file) {
            super(file + " is not valid UTF-8");
        }
    }
}
