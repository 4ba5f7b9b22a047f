package dev.mqttdq.store;

import java.util.concurrent.CompletableFuture;

/** Receives the result of an append once, on the partition's thread. It must not block. */
public interface AppendListener {

    /** Completes a future when the message is on disk, or with the reason why it is not. */
    static AppendListener of(CompletableFuture<Void> onDisk) {
        return new AppendListener() {

            @Override
            public void stored() {
                onDisk.complete(null);
            }

            @Override
            public void failed(StorageException reason) {
                onDisk.completeExceptionally(reason);
            }
        };
    }

    /** Like {@link #of}, with the offset of the message. Pass it to the partition itself, without a wrapper. */
    static AppendListener ofOffset(CompletableFuture<Long> onDisk) {
        return new AppendListener() {
            @Override
            public void storedAt(long offset) {
                onDisk.complete(offset);
            }

            @Override
            public void stored() {
                onDisk.completeExceptionally(new IllegalStateException("the partition reported no offset"));
            }

            @Override
            public void failed(StorageException reason) {
                onDisk.completeExceptionally(reason);
            }
        };
    }

    /** The message is on disk (with {@code queue.sync = always}: fsynced). */
    void stored();

    /** Like {@link #stored}, for a listener that needs the offset of the message. */
    default void storedAt(long offset) {
        stored();
    }

    /** The message is not stored and will not be. */
    void failed(StorageException reason);
}
