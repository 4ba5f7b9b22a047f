package dev.mqttdq.lifecycle;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.OrphanQueue;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored queue of a bridge that is not running. Its methods block, and throw {@code StorageException}. An instance
 * is used once, on the bridge manager's thread.
 */
public final class ClosedQueue {

    private static final Logger log = LoggerFactory.getLogger(ClosedQueue.class);

    private final String bridge;
    private final LogId root;
    private final LogStore store;
    private final Function<LogId, CompletableFuture<PartitionQueue>> opener;
    private final Waiter waiter;
    private final BridgeLogs logs;

    /** Whether a log could not be read completely, so that a count may be too low. */
    private boolean unreadable;

    /** @param opener opens a log without limits */
    public ClosedQueue(
            String bridge,
            LogId root,
            Engine engine,
            Function<LogId, CompletableFuture<PartitionQueue>> opener,
            Waiter waiter) {
        this.bridge = bridge;
        this.root = root;
        this.opener = opener;
        this.waiter = waiter;
        store = engine.logs();
        logs = engine.bridgeLogs();
    }

    /** The number of messages in the backlog and among the dead letters. */
    public long messages() {
        return count(logs.layout(root).all());
    }

    /** The number of messages that wait for their delivery. */
    public long backlog() {
        BridgeLogs.Layout layout = logs.layout(root);
        return count(Stream.concat(Stream.of(layout.current()), layout.earlier().stream())
                .flatMap(List::stream)
                .toList());
    }

    public long copies() {
        return count(List.of(logs.delivered(root)));
    }

    /** Whether the queue is known to hold no message, no dead letter and no copy of a delivered message. */
    public boolean isEmpty() {
        return messages() + copies() == 0 && !unreadable;
    }

    /**
     * Keeps the queue of a disabled bridge as an orphan with a dated name. An empty queue is deleted.
     *
     * @param hasSession whether a broker session may still hold messages for the bridge; the queue is then kept even if
     *     it is empty
     * @param beforeRename is called with the orphan's name before the queue is renamed
     */
    public void setAside(Instant now, boolean hasSession, Consumer<String> beforeRename) {
        if (!logs.holdsQueue(root)) {
            logs.delete(root);
            return;
        }
        long queued = backlog();
        long deadLetters = count(List.of(logs.layout(root).deadLetters()));
        boolean hasMessages = queued + deadLetters > 0;
        if (!hasMessages && !hasSession && copies() == 0 && !unreadable) {
            logs.delete(root);
            return;
        }
        String name = unusedName(now);
        beforeRename.accept(name);
        logs.setAside(root, name);
        if (!hasMessages && !unreadable) {
            log.info("{}: disabled in the configuration; its empty queue is set aside as {}", bridge, name);
            return;
        }
        log.warn(
                "{}: disabled in the configuration; its {} queued messages and {} dead letters are set aside as the"
                        + " orphaned queue {}; send them with renamed_from, or delete that queue",
                bridge,
                queued,
                deadLetters,
                name);
    }

    /** A name under which the queue can be set aside. */
    public String unusedName(Instant now) {
        Instant when = now;
        while (logs.find(OrphanQueue.nameOfDisabled(bridge, when)).isPresent()) {
            when = when.plusSeconds(1);
        }
        return OrphanQueue.nameOfDisabled(bridge, when);
    }

    private long count(List<LogId> ids) {
        long messages = 0;
        for (LogId id : ids) {
            if (store.exists(id)) {
                PartitionSnapshot stored = read(id);
                messages += stored.messages();
                unreadable |= stored.broken();
            }
        }
        return messages;
    }

    private PartitionSnapshot read(LogId id) {
        CompletableFuture<PartitionQueue> opening = opener.apply(id);
        waiter.awaitCompletion(opening);
        try (PartitionQueue open = StoreFutures.await(opening)) {
            return open.snapshot();
        }
    }
}
