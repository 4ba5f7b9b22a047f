package dev.mqttdq.cli.messages;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Splits a file into parts of whole lines. Not thread-safe. */
final class FileParts {

    /** @param firstLine the number of its first line in the file */
    record Part(long firstLine, byte[] bytes) {}

    private final InputStream file;
    private final int partBytes;
    private final long maxLineBytes;
    private long line = 1;

    /**
     * @param file should be buffered
     * @param partBytes a part ends with the line that reaches this size
     */
    FileParts(InputStream file, int partBytes, long maxLineBytes) {
        this.file = file;
        this.partBytes = partBytes;
        this.maxLineBytes = maxLineBytes;
    }

    /** The line at which reading continues. */
    long line() {
        return line;
    }

    /** Returns false if the file has fewer lines. */
    boolean skipTo(long firstLine) throws IOException {
        byte[] block = new byte[64 << 10];
        while (line < firstLine) {
            // Read at most as many bytes as there are lines left to skip. Each line has at least one byte, so this
            // cannot read beyond the start of the wanted line.
            int length = file.readNBytes(block, 0, (int) Math.min(block.length, firstLine - line));
            if (length == 0) {
                return false;
            }
            countLines(block, length);
        }
        return true;
    }

    /** Reads the next part; null at the end of the file. */
    @Nullable
    Part next() throws IOException {
        long firstLine = line;
        ByteArrayOutputStream part = new ByteArrayOutputStream();
        byte[] block = new byte[Math.min(partBytes, 4 << 10)];
        int last = '\n';
        while (part.size() < partBytes) {
            int length = file.readNBytes(block, 0, block.length);
            if (length == 0) {
                break;
            }
            part.write(block, 0, length);
            countLines(block, length);
            last = Byte.toUnsignedInt(block[length - 1]);
        }
        for (long rest = 0; last != '\n'; rest++) {
            last = file.read();
            if (last < 0) {
                break;
            }
            if (rest > maxLineBytes) {
                throw new IOException("the line is longer than " + maxLineBytes + " bytes, which this command's"
                        + " memory cannot hold");
            }
            part.write(last);
            line += last == '\n' ? 1 : 0;
        }
        return part.size() == 0 ? null : new Part(firstLine, part.toByteArray());
    }

    private void countLines(byte[] block, int length) {
        for (int index = 0; index < length; index++) {
            line += block[index] == '\n' ? 1 : 0;
        }
    }
}
