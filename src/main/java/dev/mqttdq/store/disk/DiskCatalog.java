package dev.mqttdq.store.disk;

import dev.mqttdq.file.PrivateFiles;
import dev.mqttdq.file.VersionedFile;
import dev.mqttdq.file.WholeFile;
import dev.mqttdq.store.Catalog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Stores each document as a file; its key is the path below one directory. */
public final class DiskCatalog implements Catalog {

    private final Path root;

    public DiskCatalog(Path root) {
        this.root = root;
    }

    @Override
    public Optional<byte[]> read(String key) {
        return Optional.ofNullable(PartitionDirectory.read(root.resolve(key)));
    }

    @Override
    public List<String> list(String group) {
        Path directory = root.resolve(group);
        if (Files.notExists(directory)) {
            return List.of();
        }
        return PartitionDirectory.list(directory, name -> true).stream()
                .map(file -> group + "/" + file.getFileName())
                .toList();
    }

    @Override
    public void write(String key, byte[] document, Durability durability) {
        Path file = root.resolve(key);
        try {
            switch (durability) {
                case BEST_EFFORT -> writeInPlace(file, document, StandardOpenOption.WRITE);
                case DURABLE -> {
                    PrivateFiles.createDirectoryOf(file);
                    WholeFile.replace(file, ByteBuffer.wrap(document), true, WholeFile::create);
                    WholeFile.sync(file.resolveSibling("."));
                }
                case WITH_BACKUPS -> {
                    PrivateFiles.createDirectoryOf(file);
                    new VersionedFile(file).replace(new String(document, StandardCharsets.UTF_8));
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
            writeInPlace(file, more, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw DiskErrors.of("cannot write", file, e);
        }
    }

    /** Truncates after writing, so that a killed process never leaves an emptied file. */
    private static void writeInPlace(Path file, byte[] bytes, StandardOpenOption mode) throws IOException {
        if (!Files.exists(file)) {
            PrivateFiles.createDirectoryOf(file);
        }
        try (FileChannel channel =
                FileChannel.open(file, Set.of(StandardOpenOption.CREATE, mode), PrivateFiles.ofFile())) {
            ByteBuffer content = ByteBuffer.wrap(bytes);
            while (content.hasRemaining()) {
                channel.write(content);
            }
            channel.truncate(channel.position());
        }
    }

    @Override
    public void delete(String key) {
        PartitionDirectory.delete(root.resolve(key));
    }

    @Override
    public String locate(String key) {
        return root.resolve(key).toString();
    }
}
