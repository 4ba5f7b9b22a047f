package dev.mqttdq.store.disk.log;

import dev.mqttdq.file.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.h2.store.fs.FileBase;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;
import org.jspecify.annotations.Nullable;

/** A disk that fails from a chosen change on until it is healed: writes are torn then, and nothing is forced. */
public final class FaultyDisk implements Disk {

    private static final String SCHEME = "faulty";
    /** MVStore makes its paths by itself, so they find their disk here. */
    private static final AtomicReference<@Nullable FaultyDisk> CURRENT = new AtomicReference<>();

    private final AtomicInteger changes = new AtomicInteger();
    private volatile int failFrom = Integer.MAX_VALUE;
    private volatile String reason = "No space left on device";
    private final AtomicReference<@Nullable Runnable> onFailure = new AtomicReference<>();
    private volatile long usableBytes = Long.MAX_VALUE;
    private volatile long totalBytes;
    private volatile Watcher watcher = new Watcher() {};

    /** Sees what is about to be done, on the thread that does it. */
    public interface Watcher {
        default void beforeWrite(Path file, long position, ByteBuffer bytes) throws IOException {}

        /** A failing write is about to leave a part of its bytes. */
        default void beforeTornWrite(Path file) throws IOException {}

        /** How many of the bytes a write at a position takes. */
        default int writableBytes(int offered) {
            return offered;
        }

        default void beforeRead(Path file, long position, int length) throws IOException {}

        default void beforeTruncate(Path file, long size) throws IOException {}

        /** A file that is forced to the device is to be written to again. */
        default void beforeOpen(Path file) throws IOException {}

        default void beforeForce(Path file) throws IOException {}

        /** An fsync of the data alone has begun. What is written from now on is not part of it. */
        default void duringDataSync(Path file) {}

        default void beforeDirectorySync(Path directory) throws IOException {}

        default void beforeMove(Path source, Path target) throws IOException {}

        default void beforeDelete(Path path) throws IOException {}
    }

    public FaultyDisk() {
        FilePath.register(new FaultyPath());
        CURRENT.set(this);
    }

    @Override
    public String scheme() {
        // A file is opened right after this call, and a test may have several disks.
        CURRENT.set(this);
        return SCHEME + ":";
    }

    @Override
    public FileChannel create(Path file) throws IOException {
        change();
        return new FaultyChannel(Disk.super.create(file), file, this);
    }

    @Override
    public FileChannel open(Path file) throws IOException {
        watcher.beforeOpen(file);
        return new FaultyChannel(Disk.super.open(file), file, this);
    }

    @Override
    public FileChannel openForReading(Path file) throws IOException {
        return new FaultyChannel(Disk.super.openForReading(file), file, this);
    }

    @Override
    public void force(Path file) throws IOException {
        watcher.beforeForce(file);
    }

    @Override
    public void sync(Path directory) throws IOException {
        watcher.beforeDirectorySync(directory);
    }

    @Override
    public void move(Path source, Path target) throws IOException {
        watcher.beforeMove(source, target);
        Disk.super.move(source, target);
    }

    @Override
    public void delete(Path path) throws IOException {
        watcher.beforeDelete(path);
        Disk.super.delete(path);
    }

    /** Fails if writes are failing, without counting as a change. */
    void requireWorking() throws IOException {
        if (changes.get() >= failFrom) {
            throw failure();
        }
    }

    /** The real volume would make a simulation irreproducible. */
    @Override
    public long usedBytes(Path directory) {
        return 0;
    }

    @Override
    public long totalBytes(Path directory) {
        return totalBytes;
    }

    @Override
    public long usableBytes(Path directory) {
        return usableBytes;
    }

    /** Lets the nth change from now fail, and all after it; runs the action at the first failure, on its thread. */
    void failFrom(int nth, String newReason, Runnable action) {
        reason = newReason;
        onFailure.set(action);
        failFrom = changes.get() + nth;
    }

    /** Shows each change before it is done. */
    public void watch(Watcher newWatcher) {
        watcher = newWatcher;
    }

    /** Tells that so many bytes are left. */
    void leave(long bytes) {
        usableBytes = bytes;
    }

    void resize(long bytes) {
        totalBytes = bytes;
    }

    void heal() {
        failFrom = Integer.MAX_VALUE;
    }

    private boolean fails() {
        return changes.incrementAndGet() >= failFrom;
    }

    private IOException failure() {
        Runnable action = onFailure.getAndSet(null);
        if (action != null) {
            action.run();
        }
        return new IOException(reason);
    }

    private void change() throws IOException {
        if (fails()) {
            throw failure();
        }
    }

    /** MVStore's way to a file of the current disk. */
    public static final class FaultyPath extends FilePathWrapper {
        @Override
        public String getScheme() {
            return SCHEME;
        }

        @Override
        public FileChannel open(String mode) throws IOException {
            FaultyDisk disk = CURRENT.get();
            if (disk == null) {
                throw new IOException("no disk");
            }
            return new FaultyChannel(super.open(mode), Path.of(getBase().toString()), disk);
        }
    }

    private static final class FaultyChannel extends FileBase {
        private final FileChannel channel;
        private final Path file;
        private final FaultyDisk disk;

        FaultyChannel(FileChannel channel, Path file, FaultyDisk disk) {
            this.channel = channel;
            this.file = file;
            this.disk = disk;
        }

        @Override
        public int write(ByteBuffer source) throws IOException {
            disk.change();
            disk.watcher.beforeWrite(file, channel.position(), source.asReadOnlyBuffer());
            return channel.write(source);
        }

        @Override
        public synchronized int write(ByteBuffer source, long position) throws IOException {
            if (disk.fails()) {
                disk.watcher.beforeTornWrite(file);
                channel.write(source.slice(source.position(), source.remaining() / 2), position);
                throw disk.failure();
            }
            disk.watcher.beforeWrite(file, position, source.asReadOnlyBuffer());
            int written = channel.write(
                    source.slice(source.position(), disk.watcher.writableBytes(source.remaining())), position);
            source.position(source.position() + written);
            return written;
        }

        @Override
        public FileChannel truncate(long size) throws IOException {
            disk.change();
            disk.watcher.beforeTruncate(file, size);
            channel.truncate(size);
            return this;
        }

        @Override
        public void force(boolean metaData) throws IOException {
            disk.change();
            disk.watcher.beforeForce(file);
            if (!metaData) {
                disk.watcher.duringDataSync(file);
            }
        }

        @Override
        public int read(ByteBuffer target) throws IOException {
            disk.watcher.beforeRead(file, channel.position(), target.remaining());
            return channel.read(target);
        }

        @Override
        public synchronized int read(ByteBuffer target, long position) throws IOException {
            disk.watcher.beforeRead(file, position, target.remaining());
            return channel.read(target, position);
        }

        @Override
        public long position() throws IOException {
            return channel.position();
        }

        @Override
        public FileChannel position(long newPosition) throws IOException {
            channel.position(newPosition);
            return this;
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public FileLock tryLock(long position, long size, boolean shared) throws IOException {
            return channel.tryLock(position, size, shared);
        }

        @Override
        protected void implCloseChannel() throws IOException {
            channel.close();
        }
    }
}
