package dev.mqttdq.store;

import org.jspecify.annotations.Nullable;

/** A failure of the storage engine. */
public class StorageException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public enum Kind {
        /** No space left, or less than the reserve; clears when space is freed. */
        FULL,
        /** Stored bytes are not what was written. */
        CORRUPT,
        /** The queue was closed. */
        CLOSED,
        /** A newer version wrote data in a format that this one does not know. The data must not be changed. */
        NEWER,
        /** The directory is in use by another process or queue, or does not belong to this service. */
        LOCKED,
        /** The record exceeds the maximum size. */
        TOO_LARGE,
        /** Any other I/O error. */
        IO
    }

    private final Kind kind;

    public StorageException(Kind kind, String message) {
        this(kind, message, null);
    }

    public StorageException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /**
     * The error for data that a newer version wrote.
     *
     * @param what describes the data, with its format version if that is known
     * @param known the latest format that this version supports
     */
    public static StorageException newer(String what, int known) {
        return new StorageException(
                Kind.NEWER,
                what + " was written by a newer version of mqtt-dq; this version supports up to format " + known
                        + ". Run the newer version; nothing was changed");
    }
}
