package dev.mqttdq.store.disk.file;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.file.VersionedFile;
import dev.mqttdq.store.catalog.Catalog;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Stores each document as a file; its key is the path below one directory. */
public final class DiskCatalog implements Catalog {

    private final Path root;
    private final Disk disk;

    public DiskCatalog(Path root) {
        this(root, Disk.REAL);
    }

    public DiskCatalog(Path root, Disk disk) {
        this.root = root;
        this.disk = disk;
    }

    @Override
    public Optional<byte[]> read(String key) {
        Path file = root.resolve(key);
        // A file that exists but is inaccessible must fail, and not look absent.
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        return DiskErrors.wrapping("cannot read", file, () -> {
            try (InputStream content = Channels.newInputStream(disk.openForReading(file))) {
                return Optional.of(content.readAllBytes());
            }
        });
    }

    @Override
    public void readLines(String key, Consumer<String> visitor) {
        Path file = root.resolve(key);
        if (Files.notExists(file)) {
            return;
        }
        DiskErrors.run("cannot read", file, () -> {
            try (BufferedReader lines = new BufferedReader(new InputStreamReader(
                    Channels.newInputStream(disk.openForReading(file)), StandardCharsets.UTF_8))) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    visitor.accept(line);
                }
            }
        });
    }

    @Override
    public List<String> list(String group) {
        Path directory = root.resolve(group);
        if (Files.notExists(directory)) {
            return List.of();
        }
        return PartitionDirectory.list(disk, directory, name -> true).stream()
                .map(file -> group + "/" + file.getFileName())
                .toList();
    }

    @Override
    public void write(String key, byte[] document, Durability durability) {
        Path file = root.resolve(key);
        try {
            switch (durability) {
                case BEST_EFFORT -> writeInPlace(file, document, false);
                case DURABLE -> AtomicFile.write(disk, file, ByteBuffer.wrap(document));
                case WITH_BACKUPS -> {
                    disk.createParent(file);
                    new VersionedFile(file, disk).replace(new String(document, StandardCharsets.UTF_8));
                }
            }
        } catch (IOException e) {
            throw DiskErrors.of("cannot write", file, e);
        }
    }

    @Override
    public void append(String key, byte[] more) {
        Path file = root.resolve(key);
        try {
            writeInPlace(file, more, true);
        } catch (IOException e) {
            throw DiskErrors.of("cannot write", file, e);
        }
    }

    @Override
    public void sync(String key) {
        Path file = root.resolve(key);
        DiskErrors.run("cannot write", file, () -> disk.force(file));
    }

    /**
     * Overwrites the file, or appends to it. It truncates only after writing, so that a killed process never leaves an
     * empty file.
     */
    private void writeInPlace(Path file, byte[] bytes, boolean append) throws IOException {
        boolean exists = Files.exists(file);
        if (!exists) {
            disk.createParent(file);
        }
        try (FileChannel channel = exists ? disk.open(file) : disk.create(file)) {
            channel.position(append ? channel.size() : 0);
            ByteBuffer content = ByteBuffer.wrap(bytes);
            while (content.hasRemaining()) {
                channel.write(content);
            }
            channel.truncate(channel.position());
        }
    }

    @Override
    public void delete(String key) {
        Path file = root.resolve(key);
        DiskErrors.run("cannot delete", file, () -> disk.delete(file));
    }

    @Override
    public void deleteDurably(String key) {
        delete(key);
        Path file = root.resolve(key);
        DiskErrors.run("cannot delete", file, () -> disk.syncParent(file));
    }

    @Override
    public String locate(String key) {
        return root.resolve(key).toString();
    }
}
