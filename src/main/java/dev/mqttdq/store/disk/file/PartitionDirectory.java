package dev.mqttdq.store.disk.file;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a partition by name.
 *
 * <pre>
 * &lt;base_dir&gt;/&lt;bridge&gt;/&lt;index&gt;/
 *   mqttdq.mark                  {@link DirectoryMarker}
 *   lock                          held while the queue is open
 *   0000000000000000000.seg       {@code Segment}s, named by the first offset they may hold
 *   0000000000000000000-0000000000000034816.seg
 *                                 a compacted segment, which replaces all of these offsets
 *   *.seg.rewriting               a compaction in progress
 *   journal                       {@code JournalFile}
 *   settled                       {@code SettledStore}
 *   *.seg.salvaged                the intact records of a corrupt segment, about to replace it
 *   journal.salvaged              empty; the journal was made from one with unreadable pages
 *   *.corrupt-&lt;time&gt;              quarantined files, kept for inspection
 * </pre>
 *
 * Other files are never touched. Not thread-safe; owned by the partition's thread.
 */
public final class PartitionDirectory {

    public static final String JOURNAL = "journal";
    public static final String SETTLED = "settled";

    private static final Logger LOG = LoggerFactory.getLogger(PartitionDirectory.class);

    private static final Pattern SEGMENT = Pattern.compile("[0-8]\\d{18}(-[0-8]\\d{18})?\\.seg");
    private static final Pattern DIGIT = Pattern.compile("\\p{Nd}");
    private static final String REWRITING = ".rewriting";
    private static final String SALVAGED = ".salvaged";
    private static final String CORRUPT = ".corrupt-";
    private static final Pattern OWN =
            Pattern.compile(DirectoryLock.FILE + "|(" + JOURNAL + "|" + SETTLED + "|" + SEGMENT + ")(\\"
                    + AtomicFile.TEMPORARY + "|\\" + REWRITING + "|\\" + SALVAGED + "|\\" + CORRUPT + "[\\d-]+)?");

    private final Path directory;
    private final Disk disk;

    /**
     * A segment as its file name describes it.
     *
     * @param firstOffset the first offset that it may hold
     * @param coversTo the end offset of the segments that it has replaced; otherwise {@code firstOffset}
     */
    public record SegmentFile(Path path, long firstOffset, long coversTo) {

        private static SegmentFile of(Path path) {
            String[] offsets = path.getFileName().toString().replace(".seg", "").split("-", 2);
            long first = Long.parseLong(offsets[0]);
            return new SegmentFile(path, first, offsets.length == 1 ? first : Long.parseLong(offsets[1]));
        }

        /** Whether it is the result of a compaction, and so may have gaps. */
        public boolean isRewritten() {
            return coversTo > firstOffset;
        }
    }

    public PartitionDirectory(Path directory, Disk disk) {
        this.directory = directory;
        this.disk = disk;
    }

    public DirectoryMarker mark() {
        return new DirectoryMarker(directory, "a partition", disk);
    }

    /** The partition's files except the marker, sorted by name. */
    public List<Path> files() {
        return list(name -> OWN.matcher(name).matches());
    }

    public Path path() {
        return directory;
    }

    public Disk disk() {
        return disk;
    }

    public Path journal() {
        return directory.resolve(JOURNAL);
    }

    public Path segment(long firstOffset) {
        return directory.resolve(String.format(Locale.ROOT, "%019d.seg", firstOffset));
    }

    public Path segment(long from, long to) {
        return directory.resolve(String.format(Locale.ROOT, "%019d-%019d.seg", from, to));
    }

    public Path rewriting(long from, long to) {
        Path segment = segment(from, to);
        return segment.resolveSibling(segment.getFileName() + REWRITING);
    }

    public Path salvaged(Path segment) {
        return segment.resolveSibling(segment.getFileName() + SALVAGED);
    }

    /** Records that the journal lacks the entries of unreadable pages, until the partition is next opened. */
    public void markJournalSalvaged() {
        Path marker = salvaged(journal());
        release(marker, DiskErrors.wrapping("cannot create", marker, () -> disk.create(marker)));
    }

    /** Whether {@link #markJournalSalvaged} was called. Ask before {@link #segments}, which removes the marker file. */
    public boolean isJournalSalvaged() {
        return Files.exists(salvaged(journal()));
    }

    /**
     * Renames the segments that releases up to 0.9.0 named with the digits of the locale, such as Arabic or Bengali.
     *
     * @return those whose ASCII name belongs to another file
     */
    public List<Path> renameLocalizedSegments() {
        List<Path> conflicting = new ArrayList<>();
        for (Path file : files()) {
            Path renamed = file.resolveSibling(nameOf(file));
            if (renamed.equals(file)) {
                continue;
            }
            if (Files.exists(renamed)) {
                conflicting.add(file);
            } else {
                move(file, renamed);
            }
        }
        return conflicting;
    }

    /** The file's name, with ASCII digits. */
    private static String nameOf(Path file) {
        String name = file.getFileName().toString();
        if (name.charAt(0) < 128 || !name.contains(".seg")) {
            return name;
        }
        // A URI has the name's bytes even if the character set of this process cannot decode them.
        String path = file.toUri().getPath();
        return DIGIT.matcher(path.substring(path.lastIndexOf('/') + 1))
                .replaceAll(
                        digit -> Integer.toString(Character.digit(digit.group().codePointAt(0), 10)));
    }

    /** All segments by first offset, after cleaning up any interrupted salvage or compaction. */
    public NavigableMap<Long, SegmentFile> segments() {
        finishSalvages();
        list(name -> name.endsWith(REWRITING)).forEach(this::delete);
        NavigableMap<Long, SegmentFile> segments = new TreeMap<>();
        long coveredTo = 0;
        // A compacted segment sorts before those that it has replaced: by first offset, then the widest first.
        List<SegmentFile> files = list(name -> SEGMENT.matcher(name).matches()).stream()
                .map(SegmentFile::of)
                .sorted(Comparator.comparingLong(SegmentFile::firstOffset)
                        .thenComparing(SegmentFile::coversTo, Comparator.reverseOrder()))
                .toList();
        for (SegmentFile file : files) {
            if (file.firstOffset() < coveredTo) {
                delete(file.path());
            } else {
                segments.put(file.firstOffset(), file);
                coveredTo = file.coversTo();
            }
        }
        return segments;
    }

    private void finishSalvages() {
        for (Path left : list(name -> name.endsWith(SALVAGED))) {
            String name = left.getFileName().toString();
            Path segment = directory.resolve(name.substring(0, name.length() - SALVAGED.length()));
            if (Files.exists(segment)) {
                delete(left);
            } else {
                move(left, segment);
            }
        }
    }

    public Path quarantine(Path damaged, long millis) {
        Path aside = damaged.resolveSibling(nameOf(damaged) + CORRUPT + millis);
        for (int i = 1; Files.exists(aside); i++) {
            aside = damaged.resolveSibling(nameOf(damaged) + CORRUPT + millis + "-" + i);
        }
        move(damaged, aside);
        return aside;
    }

    public long quarantinedBytes() {
        return list(name -> name.contains(CORRUPT)).stream()
                .mapToLong(PartitionDirectory::size)
                .sum();
    }

    /** Makes new, renamed and deleted files survive a power failure. */
    public void sync() {
        try {
            disk.sync(directory);
        } catch (IOException e) {
            throw DiskErrors.of("cannot sync", directory, e);
        }
    }

    /**
     * Fsyncs what a killed process may have left only in the page cache: the directory's entries, the journal, the
     * settled offsets and the last segment. Recovery trusts what it reads there, and then deletes or overwrites the
     * other copy of that data.
     */
    public void syncLeftovers() {
        List<Path> files = new ArrayList<>(list(name -> name.equals(JOURNAL) || name.equals(SETTLED)));
        list(name -> SEGMENT.matcher(name).matches()).stream()
                .max(Comparator.naturalOrder())
                .ifPresent(files::add);
        for (Path file : files) {
            try {
                disk.force(file);
            } catch (IOException e) {
                throw DiskErrors.of("cannot sync", file, e);
            }
        }
        if (!files.isEmpty()) {
            sync();
        }
    }

    /**
     * The free space beyond the reserve.
     *
     * @param compacting whether the write frees more than it uses, and so may use half of the reserve
     */
    public long room(boolean compacting) {
        long reserve = disk.reserveBytes(directory);
        return disk.usableBytes(directory) - (compacting ? reserve / 2 : reserve);
    }

    /** @throws StorageException of kind FULL if there is too little {@link #room} */
    public void requireRoom(long bytes, boolean compacting) {
        // This runs for each batch, so the common case makes only one system call.
        if (disk.usableBytes(directory) - Disk.RESERVE_BYTES < bytes && room(compacting) < bytes) {
            throw new StorageException(
                    Kind.FULL,
                    "the disk of " + directory + " is full: " + disk.usableBytes(directory)
                            + " bytes are left, of which " + disk.reserveBytes(directory) + " are a reserve");
        }
    }

    public void delete(Path file) {
        DiskErrors.run("cannot delete", file, () -> disk.delete(file));
    }

    private void move(Path file, Path target) {
        DiskErrors.run("cannot rename", file, () -> disk.move(file, target));
    }

    /** Closes a file whose content is already fsynced or abandoned, so a failure does not matter. */
    public static void release(Path file, FileChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            LOG.debug("{} was not closed", file, e);
        }
    }

    public static long size(Path file) {
        return DiskErrors.wrapping("cannot measure", file, () -> Files.size(file));
    }

    private List<Path> list(Predicate<String> wanted) {
        return list(disk, directory, wanted);
    }

    /** Sorted by name. */
    public static List<Path> list(Disk disk, Path directory, Predicate<String> wanted) {
        return DiskErrors.wrapping("cannot list", directory, () -> disk.list(directory)).stream()
                .filter(file -> wanted.test(nameOf(file)))
                .toList();
    }
}
