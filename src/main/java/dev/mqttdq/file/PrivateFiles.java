package dev.mqttdq.file;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * New files and directories that only the user of the service may read, whatever its umask is. What exists stays as its
 * owner made it. Where a file system knows no such permissions, it decides.
 */
public final class PrivateFiles {

    private static final boolean POSIX =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix");

    private PrivateFiles() {}

    /** Makes a directory, and those above it, where they are missing. */
    public static Path createDirectories(Path directory) throws IOException {
        return Files.createDirectories(directory, only("rwx------"));
    }

    /** What a file is to be created with. */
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
