package dev.mqttdq.store;

import org.jspecify.annotations.Nullable;

/** Why the disk could not do what it was asked to. */
public class StorageException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public enum Kind {
        /** No space left, or less than the reserve; passes by itself when there is space again. */
        FULL,
        /** Stored bytes are not what was written. */
        CORRUPT,
        /** The queue was closed. */
        CLOSED,
        /** A later version of the service has written what this one cannot know; it must stay as it is. */
        NEWER,
        /** The directory is another's: in use by a process or another queue of this one, or not this service's at all. */
        LOCKED,
        /** The record is larger than a partition takes. */
        TOO_LARGE,
        /** Anything else the operating system said. */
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
     * The refusal of what a later version of the service has written.
     *
     * @param what it is, with its layout where that is known
     * @param known the latest layout of it that this version knows
     */
    public static StorageException newer(String what, int known) {
        return new StorageException(
                Kind.NEWER,
                what + " was written by a newer version of mqtt-dq; this version supports up to format " + known
                        + ". Run the newer version; nothing was changed");
    }
}
