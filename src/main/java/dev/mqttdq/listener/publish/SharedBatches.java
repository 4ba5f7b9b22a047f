package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Gives each target one batch for all clients that were read in the same iteration of the event loop. Many clients with
 * one message each then share the hand-over between threads, and the fsync. Confined to the listener's thread.
 */
public final class SharedBatches {

    /** A batch is flushed early at this many clients, so that storing begins while further sockets are read. */
    private static final int MAX_CLIENTS = 256;

    /** Receives the result for the messages of one client, on the listener's thread. */
    interface Listener {

        /** @param rejected the rejected messages, by their index within that client's messages */
        void stored(BitSet rejected, @Nullable Throwable failure);
    }

    private record Part(int from, int to, Listener listener) {}

    private record Batch(List<InboundPublish> publishes, List<Part> parts) {}

    private final TaskLoop loop;
    private final Set<PublishQueue> due = new LinkedHashSet<>();
    private final Map<PublishTarget, Batch> collected = new LinkedHashMap<>();
    private boolean collecting;

    public SharedBatches(TaskLoop loop) {
        this.loop = loop;
    }

    /**
     * Schedules a flush of this queue after the current iteration of the event loop. The queue looks up its targets
     * only during that flush, so a target is unlikely to stop between the lookup and the arrival of the batch.
     */
    public void flushAfterThisIteration(PublishQueue queue) {
        if (due.isEmpty()) {
            loop.execute(this::flushDue);
        }
        due.add(queue);
        if (due.size() >= MAX_CLIENTS) {
            flushDue();
        }
    }

    private void flushDue() {
        List<PublishQueue> queues = List.copyOf(due);
        due.clear();
        collecting = true;
        try {
            queues.forEach(PublishQueue::flush);
        } finally {
            collecting = false;
            storeCollected();
        }
    }

    /** Stores messages in the order of the calls. */
    void store(PublishTarget target, List<InboundPublish> publishes, Listener listener) {
        Batch batch = collected.computeIfAbsent(target, any -> new Batch(new ArrayList<>(), new ArrayList<>()));
        int from = batch.publishes.size();
        batch.publishes.addAll(publishes);
        batch.parts.add(new Part(from, batch.publishes.size(), listener));
        if (!collecting) {
            storeCollected();
        }
    }

    private void storeCollected() {
        collected.forEach((target, batch) -> {
            var unused = write(target, batch.publishes)
                    .whenComplete((rejected, failure) -> loop.execute(() -> complete(batch.parts, rejected, failure)));
        });
        collected.clear();
    }

    /**
     * Stores a batch, and turns an exception into a failed future. If it were thrown, the clients would wait for ever,
     * and the other targets would not get their batches.
     */
    private static CompletableFuture<BitSet> write(PublishTarget target, List<InboundPublish> publishes) {
        try {
            return target.store(publishes);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void complete(List<Part> parts, @Nullable BitSet rejected, @Nullable Throwable failure) {
        for (Part part : parts) {
            part.listener.stored(rejected == null ? new BitSet(0) : rejected.get(part.from, part.to), failure);
        }
    }
}
