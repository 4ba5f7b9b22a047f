package dev.mqttdq.listener.publish;

import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Retries the {@link BrokerBacklog}s of all clients together, the oldest message first. The order across clients
 * matters because a device can reconnect with a new client ID. The will of its old connection must not reach the broker
 * after the status message of its new one. Confined to the listener's thread.
 */
public final class BrokerRetry {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private record Retried(PublishQueue queue, QueuedPublish message) {}

    private final TaskLoop loop;
    private final Set<PublishQueue> queues = new LinkedHashSet<>();

    public BrokerRetry(TaskLoop loop) {
        this.loop = loop;
    }

    /**
     * Whether any client has a backlog. While one does, each new message for the broker must join its client's backlog
     * too, or it could overtake older messages.
     */
    boolean isPending() {
        return !queues.isEmpty();
    }

    void include(PublishQueue queue) {
        if (queues.isEmpty()) {
            loop.schedule(INTERVAL, this::retry);
        }
        queues.add(queue);
    }

    private void retry() {
        List<PublishQueue> due = List.copyOf(queues);
        queues.clear();
        List<Retried> all = new ArrayList<>();
        for (PublishQueue queue : due) {
            queue.requeueBacklog().forEach(message -> all.add(new Retried(queue, message)));
        }
        long now = loop.nanoTime();
        all.sort(Comparator.comparingLong(retried -> retried.message.arrivedAtNanos - now));
        all.forEach(retried -> retried.queue.dispatchUpTo(retried.message.sequence));
        due.forEach(PublishQueue::flush);
    }
}
