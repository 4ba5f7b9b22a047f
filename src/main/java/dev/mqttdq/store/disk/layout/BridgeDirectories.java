package dev.mqttdq.store.disk.layout;

import static dev.mqttdq.store.disk.log.DiskLogStore.directory;
import static dev.mqttdq.store.disk.log.DiskLogStore.id;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.OrphanQueue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists every directory that holds a bridge's queue, so that <i>orphans</i>, queues that no configured bridge uses, are
 * found wherever {@code queue.base_dir} pointed. Paths inside the data directory are stored relative to it, so that a
 * backup can be restored elsewhere.
 */
public final class BridgeDirectories implements BridgeLogs {

    private static final Logger log = LoggerFactory.getLogger(BridgeDirectories.class);

    static final String FILE = "queue-directories.properties";
    private static final int VERSION = 2;

    private static final long ROOM_FOR_GENERATION = 16 << 20;

    private final Path dataDir;
    private final Disk disk;
    private final Catalog catalog;
    private final UnreadablePages unreadable;

    /** Bridge names by absolute directory. */
    private Map<Path, String> known = new TreeMap<>();

    public BridgeDirectories(Path dataDir, Disk disk) {
        this.dataDir = dataDir;
        this.disk = disk;
        unreadable = new UnreadablePages(disk, UnreadablePages.ATTEMPTS);
        catalog = new DiskCatalog(dataDir, disk);
        VersionedProperties stored = VersionedProperties.read(catalog, FILE, VERSION);
        stored.properties()
                .forEach((directory, bridge) -> known.put(dataDir.resolve(directory.toString()), bridge.toString()));
        if (stored.version() < VERSION) {
            Map.copyOf(known).forEach(this::relocate);
            try {
                save(known);
            } catch (StorageException e) {
                log.warn("{}; the file is migrated at the next start", e.getMessage());
            }
        }
    }

    /**
     * Corrects an absolute path of an earlier format after a backup was restored elsewhere. The queue is then at the
     * longest suffix of that path that exists in the data directory.
     */
    private void relocate(Path stored, String bridge) {
        for (int i = 0; i < stored.getNameCount() && !stored.startsWith(dataDir); i++) {
            Path restored = dataDir.resolve(stored.subpath(i, stored.getNameCount()));
            if (!known.containsKey(restored) && Files.isDirectory(restored) && isQueue(restored)) {
                known.remove(stored);
                known.put(restored, bridge);
                return;
            }
        }
    }

    @Override
    public LogId root(BridgeSettings bridge) {
        return id(bridge.queue().baseDir().resolve(bridge.name()));
    }

    @Override
    public synchronized void register(LogId root, String bridge) {
        update(next -> next.put(directory(root), bridge));
    }

    @Override
    public synchronized Optional<LogId> find(String bridge) {
        List<Path> listed = known.keySet().stream()
                .filter(directory -> bridge.equals(known.get(directory)))
                .toList();

        return listed.stream()
                .filter(directory -> new QueueLayout(directory, disk).exists())
                .findFirst()
                .or(() -> listed.stream().filter(this::isHalfAdopted).findFirst())
                .map(DiskLogStore::id);
    }

    @Override
    public synchronized Set<String> names() {
        return Set.copyOf(known.values());
    }

    /**
     * Whether the directory of a renamed bridge was moved, but a crash or an I/O error prevented the update of its
     * marker file.
     */
    private boolean isHalfAdopted(Path former) {
        QueueLayout before = new QueueLayout(former, disk);
        return Files.notExists(former)
                && known.entrySet().stream()
                        .filter(other -> !OrphanQueue.isOfDisabled(other.getValue()))
                        .anyMatch(other -> hasMarkerOf(other.getKey(), before));
    }

    private boolean hasMarkerOf(Path directory, QueueLayout former) {
        try {
            // The queues that were set aside when a bridge was disabled have the same marker file as that bridge.
            QueueLayout layout = new QueueLayout(directory, disk);
            return layout.hasMarkerOf(former) && !layout.exists();
        } catch (StorageException e) {
            // An unreadable directory must not stop other bridges. Its own bridge reports the cause.
            log.debug("Cannot read the marker of {}", directory, e);
            return false;
        }
    }

    @Override
    public synchronized void adopt(LogId root, LogId former) {
        QueueLayout left = new QueueLayout(directory(former), disk);
        new QueueLayout(directory(root), disk, unreadable).adopt(directory(former));
        // If both bridges have dead letters, those of the former one stay listed as an orphan.
        if (!left.exists()) {
            update(next -> next.remove(directory(former)));
        }
    }

    @Override
    public int recoveredGenerations(LogId root) {
        return new QueueLayout(directory(root), disk).recoveredGenerations();
    }

    @Override
    public Layout prepare(LogId root, int partitions) {
        new QueueLayout(directory(root), disk, unreadable).prepare(partitions);
        return layout(root);
    }

    @Override
    public void partitionByEdgeNode(LogId root) {
        QueueLayout layout = new QueueLayout(directory(root), disk, unreadable);
        // Without room for new partitions the bridge could not open, and so never free the volume.
        if (layout.spreadsEdgeNodes() && freeBytes(root) >= ROOM_FOR_GENERATION) {
            layout.beginGeneration();
        }
    }

    @Override
    public Layout layout(LogId root) {
        QueueLayout layout = new QueueLayout(directory(root), disk);
        return new Layout(
                ids(layout.present(layout.partitions())),
                layout.surplus().stream().map(BridgeDirectories::ids).toList(),
                id(layout.deadLetters()));
    }

    @Override
    public LogId delivered(LogId root) {
        return id(new QueueLayout(directory(root), disk).delivered());
    }

    private static List<LogId> ids(List<Path> directories) {
        return directories.stream().map(DiskLogStore::id).toList();
    }

    @Override
    public boolean exists(LogId root) {
        return Files.isDirectory(directory(root));
    }

    @Override
    public boolean holdsQueue(LogId root) {
        return new QueueLayout(directory(root), disk).exists();
    }

    @Override
    public synchronized void setAside(LogId root, String name) {
        Path from = directory(root);
        Path to = from.resolveSibling(name);
        // The new name is listed before the move, so that a crash cannot leave a directory that is not listed.
        update(next -> next.put(to, name));
        try {
            disk.move(from, to);
            disk.syncParent(to);
        } catch (IOException e) {
            if (Files.notExists(to)) {
                update(next -> next.remove(to));
            }
            throw DiskErrors.of("cannot rename " + from + " to", to, e);
        }
        update(next -> next.remove(from));
    }

    @Override
    public synchronized List<OrphanQueue> orphans(Collection<LogId> inUse) {
        Set<Path> used = inUse.stream().map(root -> real(directory(root))).collect(Collectors.toSet());
        return known.entrySet().stream()
                .filter(entry -> !used.contains(real(entry.getKey())) && isQueue(entry.getKey()))
                .map(entry -> new OrphanQueue(entry.getValue(), id(entry.getKey()), bytes(entry.getKey())))
                .toList();
    }

    @Override
    public synchronized void delete(LogId root) {
        new QueueLayout(directory(root), disk).purge();
        update(next -> next.remove(directory(root)));
    }

    @Override
    public long freeBytes(LogId root) {
        return disk.usableBytes(directory(root));
    }

    /**
     * Applies a change to the list. The list in memory changes only after the write, so that a failed change is retried
     * and blocks no other bridge.
     */
    private void update(Consumer<Map<Path, String>> change) {
        Map<Path, String> next = new TreeMap<>(known);
        change.accept(next);
        if (!next.equals(known)) {
            save(next);
        }
    }

    private void save(Map<Path, String> next) {
        Properties stored = new Properties();
        next.forEach((directory, bridge) -> stored.setProperty(
                (directory.startsWith(dataDir) ? dataDir.relativize(directory) : directory).toString(), bridge));
        new VersionedProperties(VERSION, stored).write(catalog, FILE);
        known = next;
    }

    /** Resolves symbolic links, because one directory may have several names. */
    private static Path real(Path directory) {
        try {
            return directory.toRealPath();
        } catch (IOException e) {
            return directory;
        }
    }

    private boolean isQueue(Path directory) {
        try {
            return new QueueLayout(directory, disk).exists();
        } catch (StorageException e) {
            // An unreadable directory may hold a queue.
            return true;
        }
    }

    private static long bytes(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(path -> path.toFile().length())
                    .sum();
        } catch (IOException | UncheckedIOException e) {
            // Files may be created and deleted meanwhile, while the backlog of a broker session is being stored in the
            // orphan.
            log.debug("Cannot measure {}", directory, e);
            return 0;
        }
    }
}
