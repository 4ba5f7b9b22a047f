package dev.mqttdq.store.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.Block;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that says whose a directory is, and in which layout: the first thing that is written there and the first that is
 * read. A directory without it is taken over only where it holds nothing but what its owner would have written.
 *
 * <pre>
 * file  mqttdq.mark, one line of text
 *   mqtt-dq &lt;layout&gt; &lt;version of the service that wrote it&gt; &lt;owner&gt; &lt;CRC-32C of all before, 8 hex digits&gt;
 * </pre>
 *
 * This line stays as it is in all versions to come. The layout is that of all files in the directory: a version that writes
 * any of them in a way that this one would misunderstand must write a mark with a higher number before. An older version then
 * touches nothing. With a wrong checksum it is damaged, and as good as none.
 */
public final class DirectoryMarker {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryMarker.class);

    static final String FILE = "mqttdq.mark";
    static final int LAYOUT = 4;

    private static final String FRESH = FILE + AtomicFile.TEMPORARY;

    private static final Pattern LINE = Pattern.compile("(mqtt-dq (\\d{1,9}) (\\S+) (.+) )([0-9a-f]{8})\\n");

    private final Path directory;
    private final String owner;
    private final Disk disk;

    /**
     * Marks the directory of the service's notes, before anything in it is read. Where it cannot be written to, the log says
     * why and what to do, and so will each bridge and queue that needs it.
     *
     * @throws StorageException where it cannot be read, or a later version has written there: nothing must be begun then
     */
    static void openDataDirectory(Path directory, Disk disk) {
        DirectoryMarker mark = new DirectoryMarker(directory, "a service", disk);
        mark.requireNobodyElse();
        try {
            // Each time: nothing else tells so surely whether it can be written to.
            mark.write();
        } catch (StorageException e) {
            LOG.error("{}", e.getMessage());
        }
    }

    /** @param owner in one line, such as {@code bridge to_cloud} */
    public DirectoryMarker(Path directory, String owner) {
        this(directory, owner, Disk.REAL);
    }

    public DirectoryMarker(Path directory, String owner, Disk disk) {
        this.directory = directory;
        this.owner = owner;
        this.disk = disk;
    }

    /**
     * Makes the directory the owner's, and makes it where it is missing.
     *
     * @param own whether something in a directory without a mark is what the owner would have made
     * @throws StorageException of kind NEWER where a later version has written there, of kind LOCKED where it is somebody else's
     */
    public void claim(Predicate<Path> own) {
        requireNobodyElse();
        Stored stored = read();
        if (stored != null) {
            if (stored.layout() < LAYOUT) {
                write();
            }
            return;
        }
        content().stream().filter(own.negate()).findFirst().ifPresent(foreign -> {
            throw new StorageException(
                    Kind.LOCKED,
                    directory + " cannot be used for " + owner + ": it contains '" + foreign.getFileName()
                            + "', which mqtt-dq did not create; remove it or choose another directory");
        });
        write();
    }

    /** Makes the directory the owner's where it is that of another one, who has this name now. */
    void takeOver(DirectoryMarker former) {
        if (names(former)) {
            write();
        }
    }

    /** Whether the file names the owner of another marker. */
    boolean names(DirectoryMarker other) {
        return other.owner.equals(storedOwner());
    }

    /**
     * Whether the directory is the owner's.
     *
     * @throws StorageException of kind NEWER where a later version has written there
     */
    boolean isSet() {
        return owner.equals(storedOwner());
    }

    /** @throws StorageException as {@link #claim} does, where there is another mark */
    void requireNobodyElse() {
        String present = storedOwner();
        if (present != null && !present.equals(owner)) {
            throw new StorageException(
                    Kind.LOCKED,
                    directory + " belongs to " + present + ", not to " + owner + "; choose another directory");
        }
    }

    /**
     * Deletes the mark with its directory, from which all that the owner has made is gone. Where something else is left, both
     * stay.
     */
    void remove() {
        List<Path> left = content();
        if (!left.isEmpty()) {
            LOG.warn("Keeping directory {}, which contains files that mqtt-dq did not create: {}", directory, left);
            return;
        }
        for (Path path : List.of(directory.resolve(FRESH), directory.resolve(FILE), directory)) {
            DiskErrors.run("cannot delete", path, () -> disk.delete(path));
        }
    }

    boolean isMissing() {
        return read() == null;
    }

    private @Nullable String storedOwner() {
        Stored stored = read();
        return stored == null ? null : stored.owner();
    }

    private record Stored(int layout, String owner) {}

    /** Null if the file is missing or corrupt. */
    private @Nullable Stored read() {
        byte[] bytes = PartitionDirectory.read(directory.resolve(FILE));
        Matcher line = LINE.matcher(bytes == null ? "" : new String(bytes, UTF_8));
        if (!line.matches() || !checksum(line.group(1)).equals(line.group(5))) {
            return null;
        }
        int layout = Integer.parseInt(line.group(2));
        if (layout > LAYOUT) {
            throw StorageException.newer(
                    directory + " (layout " + layout + ", by mqtt-dq " + line.group(3) + ")", LAYOUT);
        }
        return new Stored(layout, line.group(4));
    }

    /** Writes it, also in the place of an older one. */
    void write() {
        String version = Objects.requireNonNullElse(
                DirectoryMarker.class.getPackage().getImplementationVersion(), "development");
        String text = "mqtt-dq " + LAYOUT + " " + version + " " + owner + " ";
        try {
            AtomicFile.write(disk, directory.resolve(FILE), UTF_8.encode(text + checksum(text) + "\n"));
            // The directory may have been created or renamed by a process that was killed before it could do this.
            disk.syncParent(directory);
        } catch (IOException e) {
            throw DiskErrors.of("cannot write to", directory, e);
        }
    }

    private static String checksum(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        return "%08x".formatted(Block.crc(bytes, 0, bytes.length));
    }

    /** All in the directory but the mark. */
    List<Path> content() {
        return Files.notExists(directory)
                ? List.of()
                : PartitionDirectory.list(disk, directory, name -> !name.equals(FILE) && !name.equals(FRESH));
    }
}
