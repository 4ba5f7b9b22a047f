package dev.mqttdq.store.catalog;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Small documents by key: sessions, queue definitions, history. A key is a name, optionally after a group and a slash.
 * Methods may block and throw {@code StorageException}. Thread-safe, but each key may have only one writer, unless all
 * use {@link #update}.
 */
public interface Catalog {

    enum Durability {
        /** Cheap enough for the data path. A power failure may lose or damage the document. */
        BEST_EFFORT,
        /** Atomic, and durable on return. */
        DURABLE,
        /** Durable, and the engine may keep earlier versions for manual recovery. */
        WITH_BACKUPS
    }

    Optional<byte[]> read(String key);

    /** Visits the lines of an appended text, which may be too large to hold in memory. */
    default void readLines(String key, Consumer<String> visitor) {
        read(key)
                .ifPresent(
                        text -> new String(text, StandardCharsets.UTF_8).lines().forEach(visitor));
    }

    /** The sorted keys in a group. */
    List<String> list(String group);

    void write(String key, byte[] document, Durability durability);

    /** Creates an empty document, also on a full disk. Other instances see it on return. */
    default void mark(String key) {
        write(key, new byte[0], Durability.BEST_EFFORT);
    }

    /** Extends a document, with {@link Durability#BEST_EFFORT}. */
    void append(String key, byte[] more);

    /** Makes the appended text of an existing document durable. In a shared catalog this does nothing. */
    default void sync(String key) {}

    /** Does nothing if the key is missing. */
    void delete(String key);

    /** Like {@link #delete}, but no power failure brings the document back. */
    default void deleteDurably(String key) {
        delete(key);
    }

    /** Describes where the document is stored, for messages to the operator. */
    String locate(String key);

    /**
     * Whether other instances write here too. A shared catalog is empty until it has loaded. This instance owns no
     * bridge or queue before that.
     */
    default boolean isShared() {
        return false;
    }

    /** False while a shared catalog may lack documents that were written before this instance started. */
    default boolean isLoaded() {
        return true;
    }

    /** A number that changes when another instance may have written the document. Does not block. */
    default long revision(String key) {
        return 0;
    }

    /**
     * Replaces a document atomically and durably, also among several writers. A shared catalog does not block, keeps
     * the order of calls, and may call the function several times on another thread. An exception from the function
     * fails the result.
     */
    default CompletableFuture<Void> update(String key, Function<Optional<byte[]>, byte[]> change) {
        return CompletableFuture.runAsync(() -> write(key, change.apply(read(key)), Durability.DURABLE), Runnable::run);
    }

    /** Completes once the earlier calls of {@link #update} for an existing document have succeeded or failed. */
    default CompletableFuture<?> flush(String key) {
        return CompletableFuture.completedFuture(null);
    }
}
