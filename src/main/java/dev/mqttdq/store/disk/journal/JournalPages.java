package dev.mqttdq.store.disk.journal;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.record.Block;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Encodes the entries of a {@link JournalFile} as pages, and finds them again. Each page is parsed from its own start,
 * so a damaged page loses only the entries that touch it, and no payload can be mistaken for an entry. Not thread-safe.
 *
 * <pre>
 * page      magic "mqdqjnl" and the version, 2 (8) │ CRC-32C of the magic (4) │ fragment … │ zeros
 * fragment  CRC-32C of the rest (4) │ length of the data (2) │ flags: 1 first, 2 last (1) │ data
 * data      the fragments from first to last join to: entry │ CRC-32C of the entry (4)
 * </pre>
 */
public final class JournalPages {

    public static final int PAGE_BYTES = 4096;

    private static final int VERSION = 2;
    private static final long MAGIC = 0x6d7164716a6e6c00L + VERSION;
    private static final int CRC_BYTES = Integer.BYTES;
    private static final int PAGE_HEADER_BYTES = Long.BYTES + CRC_BYTES;
    private static final int FRAGMENT_HEADER_BYTES = CRC_BYTES + Short.BYTES + 1;
    private static final int FIRST = 1;
    private static final int LAST = 2;

    /** The content of the last page, which the next entry continues; empty if that starts a new page. */
    private byte[] open = new byte[0];

    /** Whether the next entry continues the last page. */
    boolean hasOpenPage() {
        return open.length > 0;
    }

    /** Makes the next entry start a new page. */
    void closePage() {
        open = new byte[0];
    }

    /** The maximum number of pages that {@link #encode} returns. */
    int maxPages(List<JournalEntry> entries) {
        long bytes = open.length;
        for (JournalEntry entry : entries) {
            bytes += entry.bytes().length + CRC_BYTES + 2 * FRAGMENT_HEADER_BYTES;
        }
        return Math.toIntExact(bytes / (PAGE_BYTES - PAGE_HEADER_BYTES - FRAGMENT_HEADER_BYTES) + 1);
    }

    /** Returns whole pages, the first of which repeats the open one. */
    public ByteBuffer encode(List<JournalEntry> entries) {
        ByteBuffer pages = ByteBuffer.allocate(maxPages(entries) * PAGE_BYTES).put(open);
        for (JournalEntry entry : entries) {
            byte[] bytes = entry.bytes();
            byte[] data = ByteBuffer.allocate(bytes.length + CRC_BYTES)
                    .put(bytes)
                    .putInt(Block.crc(bytes, 0, bytes.length))
                    .array();
            for (int done = 0; done < data.length; ) {
                done += putFragment(pages, data, done);
            }
        }
        int end = pages.position();
        open = Arrays.copyOfRange(pages.array(), end - end % PAGE_BYTES, end);
        return pages.limit(roundUp(end)).rewind();
    }

    @SuppressWarnings("ByteBufferBackingArray") // encode() has allocated it
    private static int putFragment(ByteBuffer pages, byte[] data, int done) {
        int page = pages.position();
        if (page % PAGE_BYTES == 0) {
            pages.putLong(MAGIC).putInt(Block.crc(pages.array(), page, Long.BYTES));
        }
        int start = pages.position();
        int length = Math.min(data.length - done, roundUp(start) - start - FRAGMENT_HEADER_BYTES);
        int flags = (done == 0 ? FIRST : 0) | (done + length == data.length ? LAST : 0);
        pages.putInt(0).putShort((short) length).put((byte) flags).put(data, done, length);
        int end = pages.position();
        pages.putInt(start, Block.crc(pages.array(), start + CRC_BYTES, end - start - CRC_BYTES));
        if (roundUp(end) - end <= FRAGMENT_HEADER_BYTES) {
            pages.position(roundUp(end));
        }
        return length;
    }

    /** The next page boundary. */
    static int roundUp(int position) {
        return (position + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
    }

    /**
     * All complete entries, in the order of their pages. An entry may continue from the last page to the first.
     *
     * @throws StorageException of kind NEWER if a page has a newer format
     */
    public static List<JournalEntry> decode(Path file, byte[] all) {
        List<JournalEntry> entries = new ArrayList<>();
        ByteArrayOutputStream begun = new ByteArrayOutputStream();
        int pages = all.length / PAGE_BYTES;
        for (int i = 0; i < pages || (begun.size() > 0 && i < 2 * pages); i++) {
            for (ByteBuffer fragment : fragments(file, all, i % pages * PAGE_BYTES)) {
                int flags = fragment.get();
                if ((flags & FIRST) != 0) {
                    if (i >= pages) {
                        return entries;
                    }
                    begun.reset();
                }
                begun.write(all, fragment.position(), fragment.remaining());
                if ((flags & LAST) != 0) {
                    addIfIntact(begun.toByteArray(), entries);
                    begun.reset();
                }
            }
        }
        return entries;
    }

    /** Whether a page has bytes that belong to no intact fragment, or is empty although a later one is used. */
    static boolean hasDamage(Path file, byte[] all) {
        byte[] zeros = new byte[PAGE_BYTES];
        boolean afterEmptyPage = false;
        for (int page = 0; page + PAGE_BYTES <= all.length; page += PAGE_BYTES) {
            List<ByteBuffer> fragments = fragments(file, all, page);
            int end = fragments.isEmpty()
                    ? page
                    : fragments.get(fragments.size() - 1).limit();
            int padding = page + PAGE_BYTES - end;
            if (!Arrays.equals(all, end, end + padding, zeros, 0, padding) || (afterEmptyPage && end > page)) {
                return true;
            }
            afterEmptyPage |= end == page;
        }
        return false;
    }

    private static void addIfIntact(byte[] data, List<JournalEntry> entries) {
        int length = data.length - CRC_BYTES;
        if (length > 0 && ByteBuffer.wrap(data).getInt(length) == Block.crc(data, 0, length)) {
            entries.add(new JournalEntry(Arrays.copyOf(data, length)));
        }
    }

    /** The flags and data of a page's fragments, up to the first damaged one. */
    private static List<ByteBuffer> fragments(Path file, byte[] all, int page) {
        ByteBuffer source = ByteBuffer.wrap(all);
        List<ByteBuffer> fragments = new ArrayList<>();
        if (source.getInt(page + Long.BYTES) != Block.crc(all, page, Long.BYTES)
                || source.getLong(page) >>> Byte.SIZE != MAGIC >>> Byte.SIZE) {
            return fragments;
        }
        if (source.getLong(page) != MAGIC) {
            throw StorageException.newer(file.toString(), VERSION);
        }
        int at = page + PAGE_HEADER_BYTES;
        while (at + FRAGMENT_HEADER_BYTES < page + PAGE_BYTES) {
            int length = source.getShort(at + CRC_BYTES);
            int end = at + FRAGMENT_HEADER_BYTES + length;
            if (length <= 0
                    || end > page + PAGE_BYTES
                    || source.getInt(at) != Block.crc(all, at + CRC_BYTES, end - at - CRC_BYTES)) {
                break;
            }
            fragments.add(ByteBuffer.wrap(all, at + FRAGMENT_HEADER_BYTES - 1, length + 1));
            at = end;
        }
        return fragments;
    }
}
