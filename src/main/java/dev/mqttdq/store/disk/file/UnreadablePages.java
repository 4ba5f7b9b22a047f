package dev.mqttdq.store.disk.file;

import dev.mqttdq.file.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes a file with permanently unreadable pages from a transient I/O error, and reads such pages as zeros. The
 * checksums of the file formats then treat them like any other corruption. Thread-safe.
 */
public final class UnreadablePages {

    /** The unit in which a device fails reads. */
    private static final int PAGE_BYTES = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(UnreadablePages.class);

    /** With a partition's back-off, this many attempts take more than a second. */
    public static final int ATTEMPTS = 5;

    private static final int ATTEMPTS_PER_PAGE = 3;

    private final Disk disk;
    private final int attempts;
    private final Map<Path, Integer> failures = new ConcurrentHashMap<>();
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();

    /**
     * @param attempts the number of failed reads of a file after which it is checked for unreadable pages. Earlier
     *     failures are thrown, so that the caller retries.
     */
    public UnreadablePages(Disk disk, int attempts) {
        this.disk = disk;
        this.attempts = attempts;
    }

    /** Counts a failed read, and returns whether the file has pages that stay unreadable. */
    public boolean confirm(Path file) {
        if (!damaged.contains(file) && failures.merge(file, 1, Integer::sum) >= attempts) {
            failures.remove(file);
            if (probe(file)) {
                damaged.add(file);
            }
        }
        return damaged.contains(file);
    }

    public boolean isDamaged(Path file) {
        return damaged.contains(file);
    }

    /** Forgets the failures of a file that has been replaced or deleted. */
    public void forget(Path file) {
        failures.remove(file);
        damaged.remove(file);
    }

    /**
     * Reads every page, and returns whether some are unreadable. It returns false if a file has several pages and all
     * fail: the whole device has then failed, and may come back with the file intact.
     */
    private boolean probe(Path file) {
        try (FileChannel channel = disk.openForReading(file)) {
            long pages = (channel.size() + PAGE_BYTES - 1) / PAGE_BYTES;
            long unreadable = 0;
            ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES);
            for (long i = 0; i < pages; i++) {
                if (!readPage(channel, page, i * PAGE_BYTES)) {
                    unreadable++;
                }
            }
            if (unreadable == 0 || (unreadable == pages && pages > 1)) {
                return false;
            }
            LOG.error("Skipping {} unreadable pages of {}; check the storage device", unreadable, file);
            return true;
        } catch (IOException e) {
            LOG.debug("Cannot probe {}", file, e);
            return false;
        }
    }

    /** A whole file; empty if it does not exist. */
    public byte[] read(Path file) {
        // A file that exists but is inaccessible must fail, and not look absent.
        if (Files.notExists(file)) {
            return new byte[0];
        }
        return DiskErrors.wrapping("cannot read", file, () -> {
            try (FileChannel channel = disk.openForReading(file)) {
                byte[] all = new byte[Math.toIntExact(channel.size())];
                fill(file, channel, ByteBuffer.wrap(all), 0);
                return all;
            }
        });
    }

    /** Fills the buffer from a file position until the file ends, and returns the number of bytes read. */
    public int fill(Path file, FileChannel channel, ByteBuffer target, long from) throws IOException {
        try {
            readFully(channel, target, from);
            return target.flip().limit();
        } catch (IOException e) {
            if (!confirm(file)) {
                throw e;
            }
        }
        int length = (int) Math.max(0, Math.min(target.capacity(), channel.size() - from));
        target.clear();
        while (target.position() < length) {
            long at = from + target.position();
            int part = (int) Math.min(length - target.position(), PAGE_BYTES - at % PAGE_BYTES);
            ByteBuffer page = ByteBuffer.allocate(part);
            target.put(readPage(channel, page, at) ? page.clear() : ByteBuffer.allocate(part));
        }
        return target.flip().limit();
    }

    private static boolean readPage(FileChannel channel, ByteBuffer page, long from) {
        for (int attempt = 0; attempt < ATTEMPTS_PER_PAGE; attempt++) {
            try {
                readFully(channel, page, from);
                return true;
            } catch (IOException e) {
                LOG.debug("Cannot read the page at {}", from, e);
            }
        }
        return false;
    }

    private static void readFully(FileChannel channel, ByteBuffer target, long from) throws IOException {
        target.clear();
        int count = 0;
        while (target.hasRemaining() && count >= 0) {
            count = channel.read(target, from + target.position());
        }
    }
}
