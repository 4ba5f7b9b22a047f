package dev.mqttdq.store.kafka.log;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** One Kafka partition, as its only writer sees it. Failures are {@link StorageException}s. */
public interface EntryLog {
    /**
     * Commits an entry. Writes complete in order, on any thread. A write that has failed may have been stored
     * nevertheless, so all later ones fail too.
     */
    CompletableFuture<LogEntry> write(LogEntry.Type type, byte[] body);

    /** Reads the committed entries of {@code [from, to)} that still exist. Blocks. */
    void read(long from, long to, Consumer<LogEntry> reader);

    /**
     * Like {@link #read(long, long, Consumer)}, for a range of about this many bytes. Knowing the size avoids fetching
     * the records after the range.
     */
    default void read(long from, long to, long expectedBytes, Consumer<LogEntry> reader) {
        read(from, to, reader);
    }

    /** Whether a quota delays requests. */
    default boolean isThrottled() {
        return false;
    }

    /** The first Kafka offset that has not been deleted. Blocks. */
    long startOffset();

    CompletionStage<Void> trim(long before);

    /** Throws if another instance may have taken over. */
    void requireOwned();

    void close(long storedBytes);
}
