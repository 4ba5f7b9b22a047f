package dev.mqttdq.store.disk;

import dev.mqttdq.store.LogStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A disk that knows what a power failure would leave of each partition. The files are real, but nothing is really synced: an fsync
 * records a file's content, and a directory fsync its entries. A power failure keeps, drops or tears everything newer.
 */
public final class SimulatedDisk {

    private static final int PAGE_BYTES = 4096;

    private static final class Inode {
        /** A hard link that keeps the content readable, and the inode number unused, after the file is deleted. */
        private final Path link;

        private byte[] synced = new byte[0];

        Inode(Path link) {
            this.link = link;
        }
    }

    private record Survivor(Inode inode, byte[] content) {}

    private final Path root;
    private final Path links;
    private final Random random;
    private final FaultyDisk disk = new FaultyDisk();
    private final Map<Object, Inode> inodes = new HashMap<>();
    private final Map<Object, Map<String, Inode>> syncedEntries = new HashMap<>();
    /** The content of each partition directory when the process ended; null while it runs. */
    private @Nullable Map<Path, Map<String, Survivor>> survivors;

    private boolean powerFailed;

    private int syncsUntilFailure;
    private Runnable beforeLastSync = () -> {};

    /** @param scratch a directory outside the root, on the same file system */
    public SimulatedDisk(Path root, Path scratch, Random random) {
        this.root = root;
        this.random = random;
        links = scratch;
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeWrite(Path file, long position, ByteBuffer bytes) throws IOException {
                inode(file);
            }

            @Override
            public void beforeForce(Path file) throws IOException {
                if (isAliveAfterCountdown()) {
                    inode(file).synced = Files.readAllBytes(file);
                }
            }

            @Override
            public void beforeDirectorySync(Path directory) throws IOException {
                if (isAliveAfterCountdown()) {
                    syncedEntries.put(key(directory), entries(directory));
                }
            }
        });
    }

    /** For one run of the service. */
    public LogStore logs(InstantSource clock) {
        return new DiskLogStore(clock, disk);
    }

    public void setFull(boolean full) {
        disk.leave(full ? 0 : Long.MAX_VALUE);
    }

    /** While failing, writes are torn and every change reports an I/O error. */
    public void setFailing(boolean failing) {
        if (failing) {
            disk.failFrom(1 + random.nextInt(5), "Input/output error", () -> {});
        } else {
            disk.heal();
        }
    }

    /** Runs an action just before the nth fsync from now, to end the process in the middle of a write. 0 cancels that. */
    public void beforeSync(int nth, Runnable action) {
        syncsUntilFailure = nth;
        beforeLastSync = action;
    }

    private boolean isAliveAfterCountdown() {
        if (survivors == null && syncsUntilFailure > 0 && --syncsUntilFailure == 0) {
            beforeLastSync.run();
        }
        return survivors == null;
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
        Map<Path, Map<String, Survivor>> image = new TreeMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            for (Path directory : all.filter(Files::isDirectory).sorted().toList()) {
                Map<String, Inode> entries = entries(directory);
                if (entries.isEmpty()) {
                    continue;
                }
                if (lossy && random.nextInt(4) > 0) {
                    entries = syncedEntries.getOrDefault(key(directory), Map.of());
                }
                Map<String, Survivor> files = new TreeMap<>();
                for (Map.Entry<String, Inode> entry : entries.entrySet()) {
                    byte[] cached = Files.readAllBytes(entry.getValue().link);
                    files.put(
                            entry.getKey(),
                            new Survivor(entry.getValue(), lossy ? survivor(entry.getValue().synced, cached) : cached));
                }
                image.put(directory, files);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        survivors = image;
    }

    /** The synced content, the cached content, or any mixture of their pages. */
    private byte[] survivor(byte[] synced, byte[] cached) {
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

    /** Replaces the files with the survivors. Close the logs of the dead process first. */
    public void reboot() {
        Map<Path, Map<String, Survivor>> image = Objects.requireNonNull(survivors);
        survivors = null;
        try {
            for (Map.Entry<Path, Map<String, Survivor>> partition : image.entrySet()) {
                Path directory = partition.getKey();
                for (String name : entries(directory).keySet()) {
                    Files.delete(directory.resolve(name));
                }
                Map<Inode, Inode> copies = new HashMap<>();
                for (Map.Entry<String, Survivor> file : partition.getValue().entrySet()) {
                    Survivor survivor = file.getValue();
                    Inode copy = inode(Files.write(directory.resolve(file.getKey()), survivor.content));
                    copy.synced = powerFailed ? survivor.content : survivor.inode.synced;
                    copies.put(survivor.inode, copy);
                }
                if (powerFailed) {
                    syncedEntries.put(key(directory), entries(directory));
                } else {
                    syncedEntries
                            .computeIfAbsent(key(directory), any -> new TreeMap<>())
                            .replaceAll((name, inode) -> copies.getOrDefault(inode, inode));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Inode inode(Path file) throws IOException {
        Object key = key(file);
        Inode known = inodes.get(key);
        if (known == null) {
            known = new Inode(Files.createLink(links.resolve(Integer.toString(inodes.size())), file));
            inodes.put(key, known);
        }
        return known;
    }

    /** The files that were written through this disk, by name. */
    private Map<String, Inode> entries(Path directory) throws IOException {
        Map<String, Inode> entries = new TreeMap<>();
        List<Path> files = PartitionDirectory.list(disk, directory, name -> true);
        for (Path file : files) {
            Inode inode = inodes.get(key(file));
            if (inode != null) {
                entries.put(file.getFileName().toString(), inode);
            }
        }
        return entries;
    }

    private static Object key(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }
}
