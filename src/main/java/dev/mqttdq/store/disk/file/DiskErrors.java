package dev.mqttdq.store.disk.file;

import dev.mqttdq.file.SystemdUnit;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVStoreException;
import org.jspecify.annotations.Nullable;

/** Translates file system and MVStore failures into {@link StorageException}s that name the cause and the remedy. */
public final class DiskErrors {

    private DiskErrors() {}

    @FunctionalInterface
    public interface FileCall<T> {
        T call() throws IOException;
    }

    /** Runs the call and translates its failure with {@link #of}. */
    public static <T> T wrapping(String what, Path file, FileCall<T> call) {
        try {
            return call.call();
        } catch (IOException | UncheckedIOException e) {
            throw of(what, file, e);
        }
    }

    /** Describes a failed file operation in one sentence, with its cause and, for missing permissions, the remedy. */
    public static StorageException of(String what, Path file, Throwable cause) {
        if (cause instanceof MVStoreException store && store.getErrorCode() == DataUtils.ERROR_UNSUPPORTED_FORMAT) {
            return StorageException.newer(file.toString(), 1);
        }
        return new StorageException(kind(cause), what + " " + file + ": " + reason(file, cause), cause);
    }

    private static Kind kind(Throwable failure) {
        if (failure instanceof StorageException known) {
            return known.kind();
        }
        IOException io = ioCause(failure);
        if (io != null) {
            return ioKind(io);
        }
        if (failure instanceof MVStoreException store && store.getErrorCode() == DataUtils.ERROR_FILE_LOCKED) {
            return Kind.LOCKED;
        }
        // MVStore throws exceptions of any type on bytes that it did not write.
        return Kind.CORRUPT;
    }

    private static Kind ioKind(IOException io) {
        if (io instanceof EOFException) {
            return Kind.CORRUPT;
        }
        String reason = String.valueOf(io.getMessage()).toLowerCase(Locale.ROOT);
        return reason.contains("no space left") || reason.contains("quota exceeded") ? Kind.FULL : Kind.IO;
    }

    private static @Nullable IOException ioCause(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof IOException io) {
                return io;
            }
        }
        return null;
    }

    private static String reason(Path file, Throwable failure) {
        IOException io = ioCause(failure);
        if (io instanceof AccessDeniedException) {
            return noAccess(file);
        }
        if (io instanceof FileSystemException fs && fs.getReason() != null) {
            return fs.getReason().startsWith("Read-only") ? readOnly() : fs.getReason();
        }
        Throwable cause = io == null ? failure : io;
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }

    private static String readOnly() {
        if (SystemdUnit.runsThisProcess()) {
            return "the file system is read-only for the service: if the disk is mounted writable, create the directory, "
                    + SystemdUnit.dropIn("ReadWritePaths=<directory>");
        }
        return "the file system is read-only: mount it writable, or choose another directory";
    }

    /**
     * Describes a denied access. It names the nearest file or directory that exists, because that is the one with the
     * wrong owner.
     */
    private static String noAccess(Path file) {
        if (SystemdUnit.runsThisProcess() && file.startsWith("/home")) {
            return "the service has no access to this home directory: check its owner, "
                    + SystemdUnit.dropIn("ProtectHome=read-only and ReadWritePaths=<directory>");
        }
        Path nearest = file.toAbsolutePath();
        while (Files.notExists(nearest) && nearest.getParent() != null) {
            nearest = nearest.getParent();
        }
        String user = System.getProperty("user.name");
        if (user.equals("?")) {
            // A container's user often has only a number.
            user = owner(Path.of("/proc/self"));
        }
        return "user '" + user + "' has no access to " + nearest + ", which belongs to '" + owner(nearest)
                + "': change the owner to '" + user + "' (chown -R), or run the service as its owner";
    }

    private static String owner(Path file) {
        try {
            return Files.getOwner(file).getName();
        } catch (IOException | UnsupportedOperationException e) {
            return "another user";
        }
    }

    @FunctionalInterface
    public interface Change {
        void run() throws IOException;
    }

    /** Like {@link #wrapping}, without a result. */
    public static void run(String action, Path file, Change change) {
        try {
            change.run();
        } catch (IOException e) {
            throw of(action, file, e);
        }
    }
}
