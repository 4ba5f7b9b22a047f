package dev.mqttdq.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributeView;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file that is replaced atomically, so that a reader finds the old or the new content even after a power failure. The
 * last {@value #KEPT} versions are kept beside it as {@code <name>.<number>.bak}; the highest number is the latest.
 */
public final class VersionedFile {

    static final int KEPT = 10;

    private static final String CONFIG_MAP_DATA = "..data";

    private final Path path;
    private final Disk disk;

    public VersionedFile(Path path) {
        this(path, Disk.REAL);
    }

    public VersionedFile(Path path, Disk disk) {
        this.path = path;
        this.disk = disk;
    }

    /** Why the file cannot be replaced and where to change it instead; empty if it is writable. */
    public Optional<String> obstacle() {
        if (Files.exists(path.resolveSibling(CONFIG_MAP_DATA), LinkOption.NOFOLLOW_LINKS)) {
            return Optional.of(path + " is mounted from a ConfigMap or Secret: change it there");
        }
        if ((Files.exists(path) && !Files.isWritable(path)) || !isInWritableDirectory()) {
            return Optional.of(path + " is not writable for this service: edit the file at its source");
        }
        return Optional.empty();
    }

    /** When each kept version was replaced, by number; empty if they cannot be listed. */
    public Map<Integer, Instant> versions() {
        Map<Integer, Instant> times = new TreeMap<>();
        try {
            for (Map.Entry<Integer, Path> version : versions(target()).entrySet()) {
                FileTime changed = (FileTime) Files.getAttribute(version.getValue(), "unix:ctime");
                times.put(version.getKey(), changed.toInstant());
            }
        } catch (IOException | UnsupportedOperationException e) {
            return times;
        }
        return times;
    }

    /** The content of a version; empty if it does not exist. */
    public Optional<String> version(int number) {
        try {
            return Optional.of(Files.readString(backup(target(), number)));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /**
     * Whether the directory in which the file would be replaced is writable. If the path is a symbolic link, that is
     * the directory of its target, because the target is replaced and not the link.
     */
    private boolean isInWritableDirectory() {
        try {
            return Files.isWritable(directory(target()));
        } catch (IOException danglingLink) {
            return false;
        }
    }

    private Path target() throws IOException {
        return Files.isSymbolicLink(path) ? path.toRealPath() : path;
    }

    /** Replaces the content, or leaves the old one on failure. The directory must exist. */
    public void replace(String text) throws IOException {
        Path target = target();
        NavigableMap<Integer, Path> before = versions(target);
        Path kept = Files.exists(target) ? keep(target, before) : null;
        try {
            if (kept != null) {
                disk.force(kept);
            }
            createLike(target, AtomicFile.temporary(target));
            AtomicFile.replace(disk, target, StandardCharsets.UTF_8.encode(text), true);
        } catch (IOException e) {
            if (kept != null) {
                disk.delete(kept);
            }
            throw e;
        }
        disk.sync(directory(target));
        while (before.size() >= KEPT) {
            disk.delete(before.pollFirstEntry().getValue());
        }
    }

    /** Gives the new version the permissions of the old one before it has any content. */
    private void createLike(Path target, Path fresh) throws IOException {
        disk.delete(fresh);
        Files.createFile(fresh, PrivateFiles.ofFile());
        PosixFileAttributeView view = Files.getFileAttributeView(fresh, PosixFileAttributeView.class);
        if (view != null && Files.exists(target)) {
            view.setPermissions(Files.getPosixFilePermissions(target));
        }
    }

    private static Path keep(Path target, NavigableMap<Integer, Path> versions) throws IOException {
        int number = versions.isEmpty() ? 1 : versions.lastKey() + 1;
        return Files.copy(target, backup(target, number), StandardCopyOption.COPY_ATTRIBUTES);
    }

    private static Path backup(Path target, int number) {
        return target.resolveSibling(target.getFileName() + "." + number + ".bak");
    }

    private NavigableMap<Integer, Path> versions(Path target) throws IOException {
        Pattern name = Pattern.compile(Pattern.quote(String.valueOf(target.getFileName())) + "\\.(\\d{1,9})\\.bak");
        TreeMap<Integer, Path> versions = new TreeMap<>();
        for (Path file : disk.list(directory(target))) {
            Matcher matcher = name.matcher(String.valueOf(file.getFileName()));
            if (matcher.matches()) {
                versions.put(Integer.parseInt(matcher.group(1)), file);
            }
        }
        return versions;
    }

    private static Path directory(Path file) {
        Path directory = file.toAbsolutePath().getParent();
        return directory == null ? file : directory;
    }
}
