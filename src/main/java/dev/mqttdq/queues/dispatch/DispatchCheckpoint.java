package dev.mqttdq.queues.dispatch;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.catalog.Catalog;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records in the catalog the offset up to which a queue has dispatched the messages of each priority, and the time of
 * that <i>mark</i>. After a restart, an unsettled message before the mark is flagged as a redelivery, unless it is a
 * delayed message that was not due yet at that time. The mark is not fsynced: it survives a crash of the process, but a
 * power failure may lose the last seconds. Confined to the queue's loop.
 */
public final class DispatchCheckpoint {

    private static final Logger log = LoggerFactory.getLogger(DispatchCheckpoint.class);

    /**
     * The first eight bytes of the stored mark: "mqdqsnt" and the format version 2. Version 1 stores neither these nor
     * {@link #legacyEnd}.
     */
    private static final long MAGIC = 0x6d716471736e7402L;

    private static final int PRIORITIES = 10;
    private static final int VERSION_1_BYTES = (1 + PRIORITIES) * Long.BYTES;
    private static final int BYTES = 2 * Long.BYTES + VERSION_1_BYTES;

    private final Catalog catalog;
    private final String key;

    /** The highest mark that was stored in format version 1. Messages before it keep their old form of message ID. */
    private final long legacyEnd;

    private final long[] previousRun = new long[PRIORITIES];
    private final long previousRunMillis;
    private final long[] reached;
    private @Nullable ToIntFunction<ApplicationMessage> priority;

    public DispatchCheckpoint(Catalog catalog, String key, @Nullable ToIntFunction<ApplicationMessage> priority) {
        this.catalog = catalog;
        this.key = key;
        this.priority = priority;
        ByteBuffer stored = ByteBuffer.wrap(read());
        boolean current = stored.limit() == BYTES && stored.getLong() == MAGIC;
        long storedLegacyEnd = current ? stored.getLong() : 0;
        ByteBuffer content = stored.remaining() == VERSION_1_BYTES ? stored : ByteBuffer.allocate(VERSION_1_BYTES);
        previousRunMillis = content.getLong();
        content.asLongBuffer().get(previousRun);
        reached = previousRun.clone();
        legacyEnd = current ? storedLegacyEnd : Arrays.stream(previousRun).max().orElse(0);
    }

    private byte[] read() {
        try {
            return catalog.read(key).orElse(new byte[0]);
        } catch (StorageException e) {
            log.warn("{}; messages delivered before the restart are not marked as redeliveries", e.getMessage());
            return new byte[0];
        }
    }

    /**
     * The part of {@code mqtt-dq-id} after the queue's ID. Offsets repeat after a backup is restored, so the arrival
     * time is added. A message that an earlier release may have delivered keeps the ID it had then.
     */
    String messageId(long offset, ApplicationMessage message) {
        return offset < legacyEnd
                ? Long.toString(offset)
                : offset + "-" + Long.toString(message.arrivedAtMillis(), Character.MAX_RADIX);
    }

    public void setPriority(@Nullable ToIntFunction<ApplicationMessage> other) {
        if (!Objects.equals(other, priority)) {
            priority = other;
            Arrays.fill(reached, Arrays.stream(reached).max().orElse(0));
        }
    }

    private int priority(ApplicationMessage message) {
        return priority == null ? 0 : priority.applyAsInt(message);
    }

    /** Whether an earlier run may have delivered this unsettled message. */
    boolean mayHaveDelivered(StoredMessage stored) {
        ApplicationMessage message = stored.message();
        return stored.offset() < previousRun[priority(message)]
                && message.heldUntilMillis() <= Math.max(message.arrivedAtMillis(), previousRunMillis);
    }

    /** Advances the mark before a batch is dispatched. */
    void advance(List<StoredMessage> batch, long nowMillis) {
        boolean changed = false;
        for (StoredMessage stored : batch) {
            int level = priority(stored.message());
            // A delayed message needs a write even if the offset does not advance, because the time of the mark decides
            // whether it counts as delivered.
            changed |= stored.offset() >= reached[level]
                    || stored.message().heldUntilMillis() > stored.message().arrivedAtMillis();
            reached[level] = Math.max(reached[level], stored.offset() + 1);
        }
        if (!changed && priority == null) {
            return;
        }
        ByteBuffer bytes =
                ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(legacyEnd).putLong(nowMillis);
        bytes.asLongBuffer().put(reached);
        try {
            catalog.write(key, bytes.array(), Catalog.Durability.BEST_EFFORT);
        } catch (StorageException e) {
            // Keep delivering. Without the mark, a redelivery after a restart is merely not flagged as one.
            log.debug("Cannot write {}", key, e);
        }
    }
}
