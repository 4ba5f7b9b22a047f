package dev.mqttdq.file;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Creates files and directories that only the service's user can read, whatever the umask. Existing ones keep their
 * permissions. File systems without POSIX permissions use their defaults.
 */
public final class PrivateFiles {

    private static final boolean POSIX =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix");

    private PrivateFiles() {}

    /** Creates a directory and its missing parents. */
    public static Path createDirectories(Path directory) throws IOException {
        return Files.createDirectories(directory, only("rwx------"));
    }

    /** The attributes for a new file. */
    public static FileAttribute<?>[] ofFile() {
        return only("rw-------");
    }

    private static FileAttribute<?>[] only(String permissions) {
        return POSIX
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }
}
