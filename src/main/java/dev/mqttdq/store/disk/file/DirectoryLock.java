package dev.mqttdq.store.disk.file;

import dev.mqttdq.file.Disk;
import dev.mqttdq.file.PrivateFiles;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one queue exclusive use of a directory. A file lock excludes other processes, and a set of directories excludes
 * other queues of this process. The set is checked first, because closing a second channel to a file releases the
 * process's lock on it. The file lock is unreliable on network file systems without locks.
 */
public final class DirectoryLock implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryLock.class);

    public static final String FILE = "lock";

    private final Path directory;
    private final Set<Path> inUse;
    /** Closing it releases the lock. */
    private final FileChannel channel;

    private DirectoryLock(Path directory, Set<Path> inUse, FileChannel channel) {
        this.directory = directory;
        this.inUse = inUse;
        this.channel = channel;
    }

    /**
     * Locks the directory, and creates it if it is missing.
     *
     * @param inUse the thread-safe set of directories that this process has locked
     * @throws StorageException of kind LOCKED if it is in use
     */
    public static DirectoryLock acquire(Path directory, Disk disk, Set<Path> inUse) {
        Path file = directory.resolve(FILE);
        return DiskErrors.wrapping("cannot lock", file, () -> {
            disk.createDirectories(directory);
            Path real = directory.toRealPath();
            if (!inUse.add(real)) {
                throw refusal(directory);
            }
            try {
                return new DirectoryLock(real, inUse, lock(directory, file));
            } catch (IOException | RuntimeException e) {
                inUse.remove(real);
                throw e;
            }
        });
    }

    private static FileChannel lock(Path directory, Path file) throws IOException {
        FileChannel channel = FileChannel.open(
                file, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), PrivateFiles.ofFile());
        try {
            if (channel.tryLock() != null) {
                return channel;
            }
        } catch (OverlappingFileLockException e) {
            LOG.debug("this process has locked {}", file, e);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        channel.close();
        throw refusal(directory);
    }

    private static StorageException refusal(Path directory) {
        return new StorageException(
                Kind.LOCKED, "the queue directory " + directory + " is in use by another process or queue");
    }

    @Override
    public void close() {
        PartitionDirectory.release(directory, channel);
        inUse.remove(directory);
    }
}
