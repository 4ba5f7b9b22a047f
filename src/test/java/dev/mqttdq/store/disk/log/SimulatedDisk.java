package dev.mqttdq.store.disk.log;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.store.disk.file.DirectoryLock;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.disk.layout.BridgeDirectories;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.LogStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/**
 * A disk that knows what a power failure would leave. The files are real, but nothing is really synced: an fsync
 * records a file's content, and a directory fsync its entries. A power failure keeps, drops or tears everything newer.
 * As on journalling file systems, a rename between two directories is never applied by half.
 *
 * <p>Like a card without power-safe overwrite, it can also destroy one page of each file being written, with the
 * fsynced bytes in it. A page can be unreadable until it is written again.
 */
public final class SimulatedDisk {

    private static final int PAGE_BYTES = 4096;

    /** What a power failure does to a page that is being written. */
    public enum Overwrite {
        /** It has its old or its new content. */
        SAFE,
        /** It may be zeros, ones or noise. */
        GARBLED,
        /** It may also be unreadable. */
        UNREADABLE
    }

    /** Rare events that show in the files. */
    public enum Event {
        JOURNAL_WRAP,
        SHARED_JOURNAL_WRAP,
        SHARED_JOURNAL_SPLIT,
        WRITE_DURING_FSYNC,
        SEGMENT_DELETED,
        NO_SPACE,
        DIRECTORY_ERROR
    }

    private sealed interface Node {}

    private static final class Inode implements Node {
        /** A hard link that keeps the content readable, and the inode number unused, after the file is deleted. */
        private Path link;

        private byte[] synced = new byte[0];

        /** The pages written since the last fsync, even with the same content. */
        private final BitSet dirty = new BitSet();

        /** False after a change that {@link #dirty} does not record. */
        private boolean onlyDirtyPagesDiffer;

        private final BitSet unreadable = new BitSet();
        /** Of a journal: whether the latest entries were written beyond its first page. */
        private boolean beyondFirstPage;

        Inode(Path link) {
            this.link = link;
        }

        /** Reading a whole journal at each fsync would take a third of a simulation's time. */
        void sync(Path file) throws IOException {
            if (onlyDirtyPagesDiffer && isJournal(file) && Files.size(file) >= synced.length) {
                try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "r")) {
                    if (content.length() > synced.length) {
                        synced = Arrays.copyOf(synced, (int) content.length());
                    }
                    for (int page :
                            dirty.get(0, pageAfter(synced.length)).stream().toArray()) {
                        int start = page * PAGE_BYTES;
                        content.seek(start);
                        content.readFully(synced, start, Math.min(PAGE_BYTES, synced.length - start));
                    }
                }
            } else {
                synced = Files.readAllBytes(file);
            }
            dirty.clear();
            onlyDirtyPagesDiffer = true;
        }
    }

    private static final class Directory implements Node {
        private Map<String, Node> synced = new TreeMap<>();
    }

    /** A file with its content, or a directory with its entries, at the moment when the process ended. */
    private record Survivor(Node node, byte[] content, Map<String, Survivor> entries) {}

    private final Path root;
    private final Path links;
    private final Random random;
    private final FaultyDisk disk = new FaultyDisk();
    private final Map<Object, Inode> inodes = new HashMap<>();
    private final Map<Path, Directory> directories = new HashMap<>();
    /** Null while the process runs. */
    private @Nullable Survivor image;

    private Overwrite overwrite = Overwrite.SAFE;
    private boolean exhausted;
    private Predicate<Path> failingFiles = file -> false;
    private boolean anyUnreadable;
    private long writtenBytes;
    private boolean powerFailed;
    private int syncsUntilFailure;
    private Runnable beforeLastSync = () -> {};
    private Consumer<Event> observer = event -> {};
    private Runnable otherThread = () -> {};
    private @Nullable Path syncing;
    private DiskLogStore.Sizes sizes = DiskLogStore.Sizes.DEFAULT;

    /** @param scratch a directory outside the root, on the same file system */
    public SimulatedDisk(Path root, Path scratch, Random random) {
        this.root = root;
        this.random = random;
        links = scratch;
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeWrite(Path file, long position, ByteBuffer bytes) throws IOException {
                requireWorking(file);
                if (exhausted
                        && Files.exists(file)
                        && pageAfter(position + bytes.remaining()) > pageAfter(Files.size(file))) {
                    observer.accept(Event.NO_SPACE);
                    throw new IOException("No space left on device");
                }
                writtenBytes += bytes.remaining();
                if (image == null && Files.exists(file)) {
                    Inode inode = inode(file);
                    inode.dirty.set(page(position), pageAfter(position + bytes.remaining()));
                    inode.unreadable.clear(page(position), pageAfter(position + bytes.remaining()));
                    observeWrite(file, inode, position, bytes);
                }
            }

            @Override
            public void beforeOpen(Path file) throws IOException {
                changeUntracked(file);
            }

            @Override
            public void beforeTornWrite(Path file) throws IOException {
                changeUntracked(file);
            }

            @Override
            public void beforeTruncate(Path file, long size) throws IOException {
                changeUntracked(file);
                if (image == null && isJournal(file)) {
                    inode(file).beyondFirstPage = false;
                }
            }

            @Override
            public void duringDataSync(Path file) {
                if (image == null && syncing == null && file.endsWith(SharedJournals.FILE)) {
                    syncing = file;
                    try {
                        otherThread.run();
                    } finally {
                        syncing = null;
                    }
                }
            }

            @Override
            public void beforeRead(Path file, long position, int length) throws IOException {
                if (anyUnreadable && Files.exists(file)) {
                    int next = inode(file).unreadable.nextSetBit(page(position));
                    long end = Math.min(position + length, Files.size(file));
                    if (next >= 0 && position < end && next < pageAfter(end)) {
                        throw new IOException("Input/output error");
                    }
                }
            }

            @Override
            public void beforeForce(Path file) throws IOException {
                requireWorking(file);
                if (isAliveAfterCountdown()) {
                    inode(file).sync(file);
                }
            }

            @Override
            public void beforeDirectorySync(Path directory) throws IOException {
                disk.requireWorking();
                if (directory.startsWith(root) && isAliveAfterCountdown()) {
                    directory(directory).synced = entries(directory);
                }
            }

            @Override
            public void beforeMove(Path source, Path target) throws IOException {
                disk.requireWorking();
                if (image == null) {
                    moved(source, target);
                    if (target.endsWith(PartitionDirectory.JOURNAL)) {
                        observer.accept(Event.SHARED_JOURNAL_SPLIT);
                    }
                }
            }

            @Override
            public void beforeDelete(Path path) throws IOException {
                disk.requireWorking();
                directories.remove(path);
                if (path.toString().endsWith(".seg")) {
                    observer.accept(Event.SEGMENT_DELETED);
                }
            }
        });
    }

    /** Skips the calling test on a file system without inodes. */
    public static void assumeSupported() {
        assumeTrue(
                FileSystems.getDefault().supportedFileAttributeViews().contains("unix"),
                "the simulated disk needs a Unix file system");
    }

    public Catalog catalog() {
        return new DiskCatalog(root, disk);
    }

    private void changeUntracked(Path file) throws IOException {
        Inode known = Files.exists(file) ? inodes.get(key(file)) : null;
        if (known != null) {
            known.onlyDirtyPagesDiffer = false;
        }
    }

    private static boolean isJournal(Path file) {
        return file.endsWith(PartitionDirectory.JOURNAL) || file.endsWith(SharedJournals.FILE);
    }

    private void observeWrite(Path file, Inode inode, long position, ByteBuffer bytes) {
        // Zeros only allocate a page.
        if (!isJournal(file) || bytes.remaining() < Long.BYTES || bytes.getLong(bytes.position()) == 0) {
            return;
        }
        if (position == 0 && inode.beyondFirstPage) {
            observer.accept(file.endsWith(SharedJournals.FILE) ? Event.SHARED_JOURNAL_WRAP : Event.JOURNAL_WRAP);
        }
        inode.beyondFirstPage = position > 0;
        if (file.equals(syncing)) {
            observer.accept(Event.WRITE_DURING_FSYNC);
        }
    }

    private static int page(long position) {
        return (int) (position / PAGE_BYTES);
    }

    private static int pageAfter(long end) {
        return page(end + PAGE_BYTES - 1);
    }

    private void moved(Path source, Path target) throws IOException {
        Node node = node(source);
        Path from = Objects.requireNonNull(source.getParent());
        Path to = Objects.requireNonNull(target.getParent());
        if (!from.equals(to)) {
            directory(from).synced.values().remove(node);
            directory(to).synced.put(target.getFileName().toString(), node);
        }
        for (Path path : List.copyOf(directories.keySet())) {
            if (path.startsWith(source)) {
                directories.put(target.resolve(source.relativize(path)), directories.remove(path));
            }
        }
    }

    /** For one run of the service. */
    public LogStore logs(InstantSource clock) {
        return new DiskLogStore(clock, disk, Duration.ZERO);
    }

    /** For one run of the service. */
    public BridgeLogs bridgeLogs() {
        return new BridgeDirectories(root, disk);
    }

    /** For one run of the service. */
    public Engine engine(Configuration configuration, InstantSource clock) {
        return new DiskEngine(configuration, new DiskLogStore(clock, disk, Duration.ZERO, sizes), disk);
    }

    /** Applies to the next {@link #engine}. */
    public void limitFiles(long segmentBytes, long sharedJournalBytes) {
        sizes = new DiskLogStore.Sizes(segmentBytes, sharedJournalBytes);
    }

    /** What an automatic limit keeps without room. Applies to the next {@link #engine}. */
    public void guaranteeOnly(long bytes) {
        sizes = new DiskLogStore.Sizes(sizes.segmentBytes(), sizes.sharedJournalBytes(), bytes);
    }

    /** While space is scarce, writes succeed, but less than a quarter of the volume is free. */
    public void setScarce(boolean scarce) {
        disk.resize(scarce ? Long.MAX_VALUE : 0);
    }

    public boolean hasRoom() {
        return disk.totalBytes(root) == 0 && disk.usableBytes(root) > 0;
    }

    public void observe(Consumer<Event> events) {
        observer = events;
    }

    /** Runs an action during each fsync of a shared journal, as another thread might. */
    public void duringSharedFsync(Runnable action) {
        otherThread = action;
    }

    Disk disk() {
        return disk;
    }

    public void setOverwrite(Overwrite model) {
        overwrite = model;
    }

    /** Reads of this page fail until it is written again. */
    void makeUnreadable(Path file, int page) throws IOException {
        anyUnreadable = true;
        inode(file).unreadable.set(page);
    }

    /** All pages are readable again. */
    void healReads() {
        inodes.values().forEach(inode -> inode.unreadable.clear());
    }

    long writtenBytes() {
        return writtenBytes;
    }

    public void setFull(boolean full) {
        disk.leave(full ? 0 : Long.MAX_VALUE);
    }

    /**
     * The volume is full, and another program has taken its reserve too: a write that needs a new page fails with
     * ENOSPC.
     */
    public void setExhausted(boolean full) {
        exhausted = full;
        setFull(full);
    }

    /** While failing, writes and fsyncs in one random directory that has files report an I/O error. */
    public void setOneDirectoryFailing(boolean failing) {
        List<Path> candidates = directories.entrySet().stream()
                .filter(entry -> entry.getValue().synced.values().stream().anyMatch(Inode.class::isInstance))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        Path directory = failing && !candidates.isEmpty() ? candidates.get(random.nextInt(candidates.size())) : null;
        failWrites(file -> file.getParent().equals(directory));
    }

    /** Writes and fsyncs of these files report an I/O error. */
    public void failWrites(Predicate<Path> files) {
        failingFiles = files;
    }

    private void requireWorking(Path file) throws IOException {
        if (failingFiles.test(file)) {
            observer.accept(Event.DIRECTORY_ERROR);
            throw new IOException("Input/output error");
        }
    }

    void leaveOnlyReserve(boolean full) {
        disk.leave(full ? disk.reserveBytes(root) : Long.MAX_VALUE);
    }

    /** While failing, writes are torn and every change reports an I/O error. */
    public void setFailing(boolean failing) {
        if (failing) {
            disk.failFrom(1 + random.nextInt(5), "Input/output error", () -> {});
        } else {
            disk.heal();
        }
    }

    /**
     * Runs an action just before the nth fsync from now, to end the process in the middle of a write. 0 cancels that.
     */
    public void beforeSync(int nth, Runnable action) {
        syncsUntilFailure = nth;
        beforeLastSync = action;
    }

    private boolean isAliveAfterCountdown() {
        if (image == null && syncsUntilFailure > 0 && --syncsUntilFailure == 0) {
            beforeLastSync.run();
        }
        return image == null;
    }

    /** Decides what survives. Later changes to the files do not count. */
    public void failPower() {
        capture(true);
    }

    /** The process has ended. What it wrote stays in the page cache, where a later power failure can still lose it. */
    public void endProcess() {
        capture(false);
    }

    private void capture(boolean lossy) {
        syncsUntilFailure = 0;
        powerFailed = lossy;
        try {
            image = survivor(directory(root));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Survivor survivor(Node node) throws IOException {
        if (node instanceof Inode file) {
            byte[] cached = Files.readAllBytes(file.link);
            return new Survivor(file, powerFailed ? garble(file, tear(file.synced, cached)) : cached, Map.of());
        }
        Directory directory = (Directory) node;
        Map<String, Node> entries = powerFailed && random.nextInt(4) > 0 ? directory.synced : cachedEntries(directory);
        Map<String, Survivor> survivors = new TreeMap<>();
        for (Map.Entry<String, Node> entry : entries.entrySet()) {
            survivors.put(entry.getKey(), survivor(entry.getValue()));
        }
        return new Survivor(directory, new byte[0], survivors);
    }

    private Map<String, Node> cachedEntries(Directory directory) throws IOException {
        for (Map.Entry<Path, Directory> known : directories.entrySet()) {
            if (known.getValue().equals(directory)) {
                return entries(known.getKey());
            }
        }
        return Map.of();
    }

    /** The synced content, the cached content, or any mixture of their pages. */
    private byte[] tear(byte[] synced, byte[] cached) {
        int outcome = random.nextInt(4);
        if (outcome < 3) {
            return outcome == 0 ? cached : synced;
        }
        byte[] torn = Arrays.copyOf(synced, random.nextBoolean() ? synced.length : cached.length);
        for (int page = 0; page < Math.min(torn.length, cached.length); page += PAGE_BYTES) {
            if (random.nextBoolean()) {
                int end = Math.min(page + PAGE_BYTES, Math.min(torn.length, cached.length));
                System.arraycopy(cached, page, torn, page, end - page);
            }
        }
        return torn;
    }

    private byte[] garble(Inode file, byte[] content) {
        int[] dirty = file.dirty.stream()
                .filter(page -> page < pageAfter(content.length))
                .toArray();
        file.dirty.clear();
        if (overwrite == Overwrite.SAFE || dirty.length == 0 || random.nextBoolean()) {
            return content;
        }
        int page = dirty[random.nextInt(dirty.length)];
        byte[] remains = new byte[Math.min(PAGE_BYTES, content.length - page * PAGE_BYTES)];
        int kind = random.nextInt(3);
        if (kind == 0) {
            random.nextBytes(remains);
        } else {
            Arrays.fill(remains, (byte) (1 - kind));
        }
        if (overwrite == Overwrite.UNREADABLE && random.nextBoolean()) {
            anyUnreadable = true;
            file.unreadable.set(page);
        }
        return ByteBuffer.wrap(content.clone()).put(page * PAGE_BYTES, remains).array();
    }

    /** Replaces the files with the survivors. Close the logs of the dead process first. */
    public void reboot() {
        Survivor survivors = Objects.requireNonNull(image);
        image = null;
        directories.clear();
        try {
            FileSystemUtils.deleteRecursively(root);
            restore(root, survivors);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void restore(Path path, Survivor survivor) throws IOException {
        if (survivor.node instanceof Inode file) {
            link(Files.write(path, survivor.content), file);
            file.onlyDirtyPagesDiffer = false;
            file.synced = powerFailed ? survivor.content : file.synced;
        } else if (survivor.node instanceof Directory directory) {
            directories.put(Files.createDirectory(path), directory);
            for (Map.Entry<String, Survivor> entry : survivor.entries.entrySet()) {
                restore(path.resolve(entry.getKey()), entry.getValue());
            }
            directory.synced = powerFailed ? entries(path) : directory.synced;
        }
    }

    private Node node(Path path) throws IOException {
        return Files.isDirectory(path) ? directory(path) : inode(path);
    }

    private Directory directory(Path path) {
        return directories.computeIfAbsent(path, any -> new Directory());
    }

    private Inode inode(Path file) throws IOException {
        Inode known = inodes.get(key(file));
        return known == null ? link(file, new Inode(file)) : known;
    }

    private Inode link(Path file, Inode inode) throws IOException {
        inode.link = Files.createLink(links.resolve(Integer.toString(inodes.size())), file);
        inodes.put(key(file), inode);
        return inode;
    }

    /** Without lock files, because reading one would release its lock. */
    private Map<String, Node> entries(Path directory) throws IOException {
        Map<String, Node> entries = new TreeMap<>();
        for (Path path : PartitionDirectory.list(disk, directory, name -> !name.equals(DirectoryLock.FILE))) {
            entries.put(path.getFileName().toString(), node(path));
        }
        return entries;
    }

    private static Object key(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }
}
