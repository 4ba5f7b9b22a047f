package dev.mqttdq.batch;

import org.jspecify.annotations.Nullable;

/**
 * A payload is not a batch that this release can read. The message names the cause and quotes nothing from the payload.
 */
public final class InvalidBatchException extends Exception {

    private static final long serialVersionUID = 2L;

    private final transient @Nullable BatchHeader header;
    private final long unpackedBytes;

    InvalidBatchException(String cause, @Nullable BatchHeader header, long unpackedBytes, Throwable error) {
        super(cause, error);
        this.header = header;
        this.unpackedBytes = unpackedBytes;
    }

    /**
     * The batch's header, if the fault is in one of its messages. Null if the header is invalid or the data is damaged.
     */
    public @Nullable BatchHeader header() {
        return header;
    }

    /** How much was unpacked before the fault showed. */
    public long unpackedBytes() {
        return unpackedBytes;
    }
}
