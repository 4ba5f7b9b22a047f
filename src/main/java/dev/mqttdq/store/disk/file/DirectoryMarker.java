package dev.mqttdq.store.disk.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.record.Block;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that names the owner and the disk format of a directory. It is the first file written there, and the first
 * read. An unmarked directory is claimed only if it holds nothing but the owner's files.
 *
 * <pre>
 * file  mqttdq.mark, one line of text
 *   mqtt-dq &lt;layout&gt; &lt;version of the service that wrote it&gt; &lt;owner&gt;
 *           &lt;CRC-32C of all before, 8 hex digits&gt;
 * </pre>
 *
 * The syntax of this line never changes. The layout number covers all files in the directory: a release that changes
 * any of them incompatibly must first write a higher number, and older releases then touch nothing. A marker with a
 * wrong checksum or an unreadable page counts as missing.
 */
public final class DirectoryMarker {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryMarker.class);

    public static final String FILE = "mqttdq.mark";
    static final int LAYOUT = 5;

    private static final String FRESH = FILE + AtomicFile.TEMPORARY;

    private static final Pattern LINE = Pattern.compile("(mqtt-dq (\\d{1,9}) (\\S+) (.+) )([0-9a-f]{8})\\n");

    private final Path directory;
    private final String owner;
    private final Disk disk;

    /**
     * Marks the data directory before anything in it is read. If it is not writable, the cause and the remedy are
     * logged, and again by each bridge and queue that needs it.
     *
     * @throws StorageException if it is unreadable or has a newer format, in which case the service must not start
     */
    public static void openDataDirectory(Path directory, Disk disk) {
        DirectoryMarker mark = new DirectoryMarker(directory, "a service", disk);
        mark.requireNobodyElse();
        try {
            // The marker is written at every start, because that is the most reliable test of whether the directory is
            // writable.
            mark.write();
        } catch (StorageException e) {
            LOG.error("{}", e.getMessage());
        }
    }

    /** @param owner in one line, such as {@code bridge to_cloud} */
    public DirectoryMarker(Path directory, String owner, Disk disk) {
        this.directory = directory;
        this.owner = owner;
        this.disk = disk;
    }

    /** Like {@link #claim}, but also takes an unmarked directory that holds other files. */
    public void claimWithAnyContent() {
        claim(any -> true);
    }

    /**
     * Claims the directory for the owner, and creates it if it is missing.
     *
     * @param own whether the owner could have created an entry of an unmarked directory
     * @throws StorageException of kind NEWER if it has a newer format, or LOCKED if it has another owner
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

    /** Replaces the marker of a renamed owner. */
    public void takeOver(DirectoryMarker former) {
        if (names(former)) {
            write();
        }
    }

    /** Whether the file names the owner of another marker. */
    public boolean names(DirectoryMarker other) {
        return other.owner.equals(storedOwner());
    }

    /**
     * Whether the marker names this owner.
     *
     * @throws StorageException of kind NEWER if the directory has a newer format
     */
    public boolean isSet() {
        return owner.equals(storedOwner());
    }

    /** @throws StorageException like {@link #claim}, if the marker names another owner */
    public void requireNobodyElse() {
        String present = storedOwner();
        if (present != null && !present.equals(owner)) {
            throw new StorageException(
                    Kind.LOCKED,
                    directory + " belongs to " + present + ", not to " + owner + "; choose another directory");
        }
    }

    /**
     * Deletes the marker and the directory after the owner has deleted its files. Both stay if there are foreign files.
     */
    public void remove() {
        List<Path> left = content();
        if (!left.isEmpty()) {
            LOG.warn("Keeping directory {}, which contains files that mqtt-dq did not create: {}", directory, left);
            return;
        }
        for (Path path : List.of(directory.resolve(FRESH), directory.resolve(FILE), directory)) {
            DiskErrors.run("cannot delete", path, () -> disk.delete(path));
        }
    }

    public boolean isMissing() {
        return read() == null;
    }

    private @Nullable String storedOwner() {
        Stored stored = read();
        return stored == null ? null : stored.owner();
    }

    private record Stored(int layout, String owner) {}

    /** Null if the file is missing or corrupt. */
    private @Nullable Stored read() {
        byte[] bytes = new UnreadablePages(disk, 1).read(directory.resolve(FILE));
        Matcher line = LINE.matcher(new String(bytes, UTF_8));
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

    void write() {
        String version = Objects.requireNonNullElse(
                DirectoryMarker.class.getPackage().getImplementationVersion(), "development");
        String text = "mqtt-dq " + LAYOUT + " " + version + " " + owner + " ";
        try {
            AtomicFile.write(disk, directory.resolve(FILE), UTF_8.encode(text + checksum(text) + "\n"));
            // The directory may have been created or renamed by a process that was killed before it could fsync the
            // parent.
            disk.syncParent(directory);
        } catch (IOException e) {
            throw DiskErrors.of("cannot write to", directory, e);
        }
    }

    private static String checksum(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        return String.format(Locale.ROOT, "%08x", Block.crc(bytes, 0, bytes.length));
    }

    /** All entries except the marker. */
    public List<Path> content() {
        return Files.notExists(directory)
                ? List.of()
                : PartitionDirectory.list(disk, directory, name -> !name.equals(FILE) && !name.equals(FRESH));
    }
}
