package dev.mqttdq.ingress;

import dev.mqttdq.ingress.direct.BatchResult;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The adapter for the built-in MQTT listener as a source. There is no session to keep: while this flow is not attached
 * to the listener, the listener makes its publishers wait. The listener also bounds the memory and sends the
 * acknowledgements.
 */
final class ListenerAdapter extends SourceAdapter implements PublishTarget {

    /**
     * How long a drain waits before it looks at the pending messages, because the listener may have looked this flow up
     * just before it was detached.
     */
    private static final Duration DRAIN_POLL = Duration.ofMillis(10);

    private final ListenerSources sources;
    private final InstantSource messageClock;
    private final EnqueueCounter enqueued;
    private final SourceMonitor monitor;

    /** The arrival time of each incomplete batch, oldest first. */
    private final Map<BatchResult, Long> pending = Collections.synchronizedMap(new LinkedHashMap<>());

    /** Whether messages waited for room in the queue at the last check. */
    private volatile boolean blocking;

    /** Whether the flow is started. This and the following fields are guarded by this. */
    private boolean started;

    /** Null unless the flow is draining. Completes when the listener has handed over the last messages and wills. */
    private @Nullable CompletableFuture<?> leaving;

    private boolean attached;

    ListenerAdapter(
            LocalSubscription subscription,
            InboundFlow.Context context,
            EnqueueCounter enqueued,
            SourceMonitor monitor) {
        super(subscription, context.sessions(), context.runtime(), enqueued, monitor);
        sources = context.flows().listenerSources();
        messageClock = context.runtime().messageClock();
        this.enqueued = enqueued;
        this.monitor = monitor;
    }

    @Override
    public boolean takes(String topic) {
        return subscription.wanted().takes(topic);
    }

    @Override
    public boolean blocks(TopicFilters filters) {
        return blocking && subscription.wanted().filter().overlaps(filters);
    }

    @Override
    public synchronized CompletableFuture<BitSet> store(List<InboundPublish> publishes) {
        if (!attached) {
            return CompletableFuture.failedFuture(stopped());
        }
        long nowNanos = loop.nanoTime();
        long arrivedAtMillis = messageClock.millis();
        BatchResult result = new BatchResult(publishes.size());
        pending.put(result, nowNanos);
        result.future().whenComplete((rejected, failure) -> pending.remove(result));
        List<Arrival> accepted = new ArrayList<>(publishes.size());
        long bytes = 0;
        int unacknowledged = 0;
        for (int i = 0; i < publishes.size(); i++) {
            InboundPublish publish = publishes.get(i);
            if (publish.qos() != Qos.AT_MOST_ONCE) {
                unacknowledged++;
            }
            if (filter.accepts(publish, false)) {
                ApplicationMessage message = publish.message(arrivedAtMillis);
                bytes += message.weight();
                accepted.add(new Published(this, message, result, i, nowNanos));
            } else {
                result.complete(i, true);
            }
        }
        window.add(accepted, bytes, unacknowledged);
        return result.future();
    }

    private static StorageException stopped() {
        return new StorageException(StorageException.Kind.CLOSED, "it has stopped");
    }

    private record Published(
            ListenerAdapter adapter, ApplicationMessage message, BatchResult result, int index, long sinceNanos)
            implements Arrival {

        @Override
        public @Nullable String key() {
            return null;
        }

        @Override
        public void stored() {
            result.complete(index, true);
            adapter.enqueued.stored(message, Duration.ofNanos(adapter.loop.nanoTime() - sinceNanos));
        }

        @Override
        public void skip() {
            result.complete(index, false);
        }

        @Override
        public void failed(StorageException reason) {
            if (reason.kind() == StorageException.Kind.TOO_LARGE) {
                adapter.enqueued.warn(message.topic(), reason.getMessage());
                skip();
            } else {
                result.fail(reason);
            }
        }
    }

    @Override
    public synchronized IngressState state() {
        monitor.clientRefused(sources.problems().degrading(subscription.bridge(), loop.nanoTime()));
        List<Warning> warnings = monitor.warnings();
        if (leaving != null) {
            boolean idle = !attached && pending.isEmpty();
            return new IngressState(
                    true,
                    false,
                    idle ? null : "published messages are still being stored",
                    idle ? Presence.LEFT : Presence.LEAVING,
                    warnings);
        }
        boolean open = started && sources.isPortOpen();
        return new IngressState(
                open,
                open,
                open && filter.isLooping() ? MessageFilter.LOOP_PROBLEM : sources.portProblem(),
                Presence.STAYING,
                warnings);
    }

    /**
     * Completes at once. The listener routes by the configuration, so it has already kept the messages for this flow
     * waiting.
     */
    @Override
    public CompletableFuture<Void> subscribed() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public synchronized void leave() {
        if (leaving == null) {
            leaving = sources.beginDrain(subscription.bridge());
            var unused = leaving.thenRun(this::updateAttachment);
        }
    }

    @Override
    public synchronized void stay() {
        leaving = null;
        sources.endDrain(subscription.bridge());
        updateAttachment();
    }

    private synchronized void updateAttachment() {
        attached = started && (leaving == null || !leaving.isDone());
        if (attached) {
            sources.attach(subscription.bridge(), this);
        } else {
            sources.detach(subscription.bridge(), this);
        }
    }

    @Override
    protected synchronized void doStart() {
        monitor.clearConditions();
        started = true;
        if (leaving == null) {
            // Clear a drain that an earlier flow of this name has left behind. If that flow never started, it was never
            // stopped either.
            sources.endDrain(subscription.bridge());
        }
        updateAttachment();
        scheduleCheck();
    }

    private void scheduleCheck() {
        loop.schedule(CHECK_INTERVAL, () -> {
            oldestPendingNanos().ifPresent(this::warnIfSlow);
            blocking = !pending.isEmpty() && isFull();
            if (isRunning()) {
                sources.setFull(subscription.bridge(), blocking);
                reportBlockingFlow();
                reportProgress();
                scheduleCheck();
            }
        });
    }

    private Optional<Long> oldestPendingNanos() {
        return List.copyOf(pending.values()).stream().findFirst();
    }

    /** The listener has no backlog: a publisher keeps each message until it is stored. */
    @Override
    SourceProgress progress() {
        boolean open = state().subscribed();
        return new SourceProgress(open, open ? withStorageLag(Duration.ZERO, oldestPendingNanos()) : null, Set.of());
    }

    private void reportBlockingFlow() {
        String flow =
                sources.blocking(subscription.bridge(), subscription.wanted().filter());
        String queue = flow == null ? null : ListenerSources.queueOf(flow);
        if (queue == null) {
            monitor.publishersBlockedBy(flow);
        } else {
            monitor.publishersBlockedByQueue(queue);
        }
    }

    @Override
    void drain(Duration timeout) throws InterruptedException {
        sources.detach(subscription.bridge(), this);
        window.setInterval(Duration.ZERO);
        CompletableFuture<Void> idle = new CompletableFuture<>();
        loop.schedule(
                DRAIN_POLL,
                () -> CompletableFuture.allOf(List.copyOf(pending.keySet()).stream()
                                .map(BatchResult::future)
                                .toArray(CompletableFuture<?>[]::new))
                        .whenComplete((done, failure) -> idle.complete(null)));
        loop.await(idle, timeout);
    }

    /**
     * Detaches the flow, and fails the messages that are not stored yet. They may never get an outcome, so their
     * publishers have to send them again.
     */
    @Override
    protected synchronized void doStop() {
        started = false;
        sources.endDrain(subscription.bridge());
        updateAttachment();
        window.setInterval(Duration.ZERO);
        List.copyOf(pending.keySet()).forEach(result -> result.fail(stopped()));
    }
}
