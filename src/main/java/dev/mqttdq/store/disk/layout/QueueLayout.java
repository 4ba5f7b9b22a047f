package dev.mqttdq.store.disk.layout;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.disk.file.DirectoryMarker;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.journal.LeftoverJournal;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.OrphanQueue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The directories of one bridge's partitions.
 *
 * <pre>
 * &lt;base_dir&gt;/&lt;bridge&gt;/mqttdq.mark             {@link DirectoryMarker}, with the name of the bridge
 *                     /layout.properties      partitions = n, generation = g, sparkplug = edge-node,
 *                                             recovered_below = r
 *                     /0 … /n-1               the current partitions
 *                     /surplus-&lt;g&gt;-&lt;i&gt;        partition i of an earlier generation g
 *                     /shared-journal         see {@link SharedJournals}
 *                     /dead                   dead letters
 *                     /delivered              delivered messages that are kept for a replay
 * </pre>
 *
 * <p>When {@code buffer_pool_size} changes, a topic may belong to another partition than its queued messages. The old
 * partitions therefore become an earlier generation, new messages go to new partitions, and the generations are
 * published one after the other. That keeps the order per topic. The layout file is written last, so the next start
 * completes an interrupted change.
 *
 * <p>Not thread-safe; no partition may be open while {@link #prepare} runs.
 */
public final class QueueLayout {

    private static final String FILE = "layout.properties";
    /** Version 2 adds {@code recovered_below}, and is written only with it. */
    private static final int VERSION = 2;

    private static final String PRESENT = "\\d{1,9}";
    private static final String SURPLUS = "surplus-\\d{1,9}-\\d{1,9}";
    /** Marks a current generation that has each Sparkplug edge node in one partition. Earlier releases ignore it. */
    private static final String SPARKPLUG = "sparkplug";

    /**
     * The generations below this number were adopted from another queue when the bridge had one already, so their
     * messages may be older than some that it has sent.
     */
    private static final String RECOVERED_BELOW = "recovered_below";

    private static final String DEAD = "dead";
    private static final String DELIVERED = "delivered";
    /** Leaves room for the earlier generations that a renamed bridge adopts. */
    private static final int FIRST_GENERATION = 1000;

    private static final String ALL = PRESENT + "|" + SURPLUS + "|" + DEAD + "|" + DELIVERED;

    private final Path directory;
    private final Disk disk;
    private final DirectoryMarker mark;
    private final UnreadablePages unreadable;

    /** @param directory the bridge's directory, which has its name */
    public QueueLayout(Path directory, Disk disk) {
        this(directory, disk, new UnreadablePages(disk, UnreadablePages.ATTEMPTS));
    }

    /** @param unreadable counts the failed reads of journals, over all attempts of a resize or rename */
    QueueLayout(Path directory, Disk disk, UnreadablePages unreadable) {
        this.unreadable = unreadable;
        this.disk = disk;
        this.directory = directory;
        // A queue that was set aside for a disabled bridge keeps that bridge's marker file, so that setting it aside is
        // a single atomic rename.
        String owner = OrphanQueue.originalName(String.valueOf(directory.getFileName()));
        this.mark = new DirectoryMarker(directory, "bridge " + owner, disk);
    }

    private boolean isOwn(Path child) {
        String name = child.getFileName().toString();
        return Files.isDirectory(child)
                ? DiskLogStore.isPartition(child, disk) && name.matches(ALL)
                : name.startsWith(FILE) || LeftoverJournal.isJournal(name);
    }

    /** The directory of the dead letters, which may not exist. */
    Path deadLetters() {
        return directory.resolve(DEAD);
    }

    /** The directory of the delivered messages, which may not exist. */
    Path delivered() {
        return directory.resolve(DELIVERED);
    }

    /**
     * Adopts the queue of a renamed bridge. If this name has a queue already, the adopted backlog is published first.
     * After a crash, the next attempt completes it.
     *
     * @param former the directory of the adopted queue
     * @throws StorageException if the adoption is incomplete
     */
    void adopt(Path former) {
        QueueLayout old = new QueueLayout(former, disk, unreadable);
        try {
            if (Files.notExists(directory)) {
                disk.createParent(directory);
                disk.move(former, directory);
            }
            // The rename must be durable first. Otherwise a power failure could leave the new owner's marker under the
            // old name, where it would never be found.
            disk.syncParent(directory);
            mark.takeOver(old.mark);
            if (old.exists()) {
                old.moveInto(this);
            }
        } catch (IOException e) {
            throw DiskErrors.of("cannot take over " + former + " as", directory, e);
        }
    }

    boolean hasMarkerOf(QueueLayout other) {
        return mark.names(other.mark);
    }

    /**
     * Moves all generations to the other queue, ahead of its own. The newest moves first, so that a crash leaves only
     * older generations, which belong before the moved ones.
     */
    private void moveInto(QueueLayout other) throws IOException {
        splitJournal();
        List<List<Path>> generations = new ArrayList<>(surplus());
        generations.add(children(PRESENT));
        Collections.reverse(generations);
        generations.removeIf(List::isEmpty);
        if (other.oldestGeneration() < generations.size()) {
            other.renumber(generations.size());
        }
        int number = other.oldestGeneration();
        if (!generations.isEmpty()) {
            other.markRecoveredBelow(number);
        }
        for (List<Path> partitions : generations) {
            number--;
            for (Path partition : partitions) {
                String index = partition.getFileName().toString().replaceFirst(".*-", "");
                disk.move(partition, other.directory.resolve("surplus-" + number + "-" + index));
            }
        }
        if (Files.exists(deadLetters()) && Files.notExists(other.deadLetters())) {
            disk.move(deadLetters(), other.deadLetters());
        }
        if (Files.exists(delivered()) && Files.notExists(other.delivered())) {
            disk.move(delivered(), other.delivered());
        }
        disk.sync(other.directory);
        if (Files.notExists(deadLetters())) {
            purge();
        }
    }

    private void markRecoveredBelow(int generation) {
        Properties layout = read();
        if (layout.containsKey("partitions") && recoveredBelow(layout) < generation) {
            layout.setProperty(RECOVERED_BELOW, Integer.toString(generation));
            write(layout);
        }
    }

    private static int recoveredBelow(Properties layout) {
        return Integer.parseInt(layout.getProperty(RECOVERED_BELOW, "0"));
    }

    int recoveredGenerations() {
        int below = recoveredBelow(read());
        return (int) surplus().stream()
                .filter(generation -> number(generation.get(0), 1) < below)
                .count();
    }

    /**
     * Raises all generation numbers to make room for adopted ones, because disk format 1 starts at generation 1. The
     * newest is renamed first, so that a crash keeps the order.
     */
    private void renumber(int room) throws IOException {
        int shift = generation(read()) + room;
        write(partitions(), generation(read()) + shift);
        List<List<Path>> generations = new ArrayList<>(surplus());
        Collections.reverse(generations);
        for (List<Path> partitions : generations) {
            for (Path partition : partitions) {
                String name = "surplus-" + (number(partition, 1) + shift) + "-" + number(partition, 2);
                disk.move(partition, directory.resolve(name));
            }
        }
        if (read().containsKey(RECOVERED_BELOW)) {
            markRecoveredBelow(recoveredBelow(read()) + shift);
        }
    }

    private int oldestGeneration() throws IOException {
        return children(SURPLUS).stream()
                .mapToInt(path -> number(path, 1))
                .min()
                .orElse(generation(read()));
    }

    /**
     * Returns the number of the current generation. If the layout file is missing, that is the number after all earlier
     * ones.
     */
    private int generation(Properties layout) throws IOException {
        String stored = layout.getProperty("generation");
        return stored != null
                ? Integer.parseInt(stored)
                : children(SURPLUS).stream()
                        .mapToInt(path -> number(path, 1) + 1)
                        .max()
                        .orElse(FIRST_GENERATION);
    }

    /** A partition of the current generation. */
    Path partition(int index) {
        return directory.resolve(Integer.toString(index));
    }

    /**
     * Claims the directory, and starts a new generation if the partition count differs.
     *
     * @throws StorageException if the directory has another owner or is not writable
     */
    public void prepare(int partitions) {
        prepare(partitions, false);
    }

    /**
     * Whether the messages of one Sparkplug edge node may be in several current partitions, because an earlier release
     * has assigned them by topic alone.
     */
    boolean spreadsEdgeNodes() {
        return exists() && partitions() > 1 && !read().containsKey(SPARKPLUG);
    }

    /** Starts a new generation, as {@link #prepare} does, but with the same partition count. */
    void beginGeneration() {
        prepare(partitions(), true);
    }

    private void prepare(int partitions, boolean alwaysNew) {
        // Disk format 1 tolerated foreign files beside a queue.
        boolean stored = exists();
        mark.claim(child -> stored || isOwn(child));
        try {
            Properties layout = read();
            int generation = generation(layout);
            if (isTaken(generation)) {
                // An interrupted change has used this number, and new messages must be published after that generation.
                write(partitions(), ++generation);
            }
            if (!alwaysNew && Integer.toString(partitions).equals(layout.getProperty("partitions"))) {
                return;
            }
            if (moveToSurplus(generation)) {
                generation++;
            }
            write(partitions, generation, true);
        } catch (IOException e) {
            throw DiskErrors.of("cannot create partitions in", directory, e);
        }
    }

    /**
     * Moves the entries of a shared journal to the partitions' own journals. It identifies the partitions by their
     * directory names, so it must be gone before those change.
     */
    private void splitJournal() {
        new LeftoverJournal(directory, disk).split(unreadable);
    }

    private boolean isTaken(int generation) throws IOException {
        return children(SURPLUS).stream().anyMatch(partition -> number(partition, 1) == generation);
    }

    private boolean moveToSurplus(int generation) throws IOException {
        splitJournal();
        List<Path> present = children(PRESENT);
        for (Path partition : present) {
            Path target = directory.resolve("surplus-" + generation + "-" + partition.getFileName());
            disk.move(partition, target);
        }
        disk.sync(directory);
        return !present.isEmpty();
    }

    /** The partitions of earlier generations, the oldest first, each by index. */
    public List<List<Path>> surplus() {
        try {
            TreeMap<Integer, List<Path>> byGeneration = children(SURPLUS).stream()
                    .sorted(Comparator.comparingInt(path -> number(path, 2)))
                    .collect(Collectors.groupingBy(path -> number(path, 1), TreeMap::new, Collectors.toList()));
            return List.copyOf(byGeneration.values());
        } catch (IOException e) {
            throw DiskErrors.of("cannot read", directory, e);
        }
    }

    /** The directories of the current generation, whether or not they exist. */
    public List<Path> present(int partitions) {
        return IntStream.range(0, partitions).mapToObj(this::partition).toList();
    }

    /** Whether this bridge has a queue here; false if the directory has another owner. */
    boolean exists() {
        // Disk format 1 has no marker files.
        return mark.isSet()
                || mark.isMissing() && Files.isRegularFile(directory.resolve(FILE)) && read().containsKey("partitions");
    }

    /** The partition count of the current generation. */
    public int partitions() {
        String stored = read().getProperty("partitions");
        if (stored != null || Files.notExists(directory)) {
            return stored == null ? 1 : Integer.parseInt(stored);
        }
        return DiskErrors.wrapping("cannot read", directory, () -> children(PRESENT)).stream()
                .mapToInt(path -> Integer.parseInt(path.getFileName().toString()) + 1)
                .max()
                .orElse(1);
    }

    /** An unreadable file counts as missing, so {@link #prepare} starts a new generation. */
    private Properties read() {
        Path file = directory.resolve(FILE);
        return VersionedProperties.parse(Optional.of(new UnreadablePages(disk, 1).read(file)), file.toString(), VERSION)
                .properties();
    }

    /**
     * Deletes the queue, if any, and its directory unless that holds foreign files.
     *
     * @throws StorageException if the deletion is incomplete and has to be retried
     */
    void purge() {
        if (!exists()) {
            if (mark.content().isEmpty()) {
                return;
            }
            throw new StorageException(
                    StorageException.Kind.LOCKED,
                    directory + " was not purged: it has no marker file of this bridge; check queue.base_dir");
        }
        new LeftoverJournal(directory, disk).purge();
        try {
            children(ALL).stream()
                    .filter(child -> DiskLogStore.isPartition(child, disk))
                    .forEach(child -> DiskLogStore.deletePartition(child, disk));
            disk.delete(directory.resolve(FILE + ".new"));
            disk.delete(directory.resolve(FILE));
        } catch (IOException e) {
            throw DiskErrors.of("cannot purge", directory, e);
        }
        mark.remove();
    }

    private static int number(Path surplus, int position) {
        return Integer.parseInt(surplus.getFileName().toString().split("-", 3)[position]);
    }

    private List<Path> children(String names) throws IOException {
        return disk.list(directory).stream()
                .filter(child -> child.getFileName().toString().matches(names))
                .filter(Files::isDirectory)
                .toList();
    }

    /** Renumbers the current generation. */
    private void write(int partitions, int generation) {
        write(partitions, generation, read().containsKey(SPARKPLUG));
    }

    private void write(int partitions, int generation, boolean byEdgeNode) {
        Properties layout = new Properties();
        int recoveredBelow = recoveredBelow(read());
        if (recoveredBelow > 0) {
            layout.setProperty(RECOVERED_BELOW, Integer.toString(recoveredBelow));
        }
        if (byEdgeNode) {
            layout.setProperty(SPARKPLUG, "edge-node");
        }
        layout.setProperty("partitions", Integer.toString(partitions));
        layout.setProperty("generation", Integer.toString(generation));
        write(layout);
    }

    private void write(Properties layout) {
        int version = layout.containsKey(RECOVERED_BELOW) ? VERSION : 1;
        new VersionedProperties(version, layout).write(new DiskCatalog(directory, disk), FILE);
    }
}
