package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.RetainedMessages;
import dev.mqttdq.ingress.session.RetainedReplay;
import dev.mqttdq.ingress.session.SessionContext;
import dev.mqttdq.ingress.session.SessionHandover;
import dev.mqttdq.ingress.session.SourceSession;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.RenewedFiles;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.messaging.support.GenericMessage;

/**
 * The Spring Integration endpoint at the start of an {@link InboundFlow}. It connects a {@link SourceSession} to a {@link Receiver}.
 *
 * <p>A QoS 1 or 2 message is acknowledged only after it is stored, in the order of arrival. The broker redelivers those that were
 * unacknowledged when the connection closed or the process exited; a QoS 0 message that was not stored by then is lost, as MQTT allows.
 * Messages are passed on in the broker's order. Their memory is bounded at every QoS: at the limit, the socket is no longer read.
 *
 * <p>Any thread may call, except where a method says otherwise. Messages pass on the connection's thread, and the session runs on the
 * loop.
 */
public final class IngressAdapter extends MessageProducerSupport {

    private static final Logger log = LoggerFactory.getLogger(IngressAdapter.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration DRAIN_POLL = Duration.ofMillis(10);

    /** One idle poll is not enough, because the connection may still hold decoded messages. */
    private static final int EXTRA_IDLE_POLLS = 2;

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final EventLoop loop;
    private final MessageFilter filter;
    private final CommitWindow window;
    private final Receiver receiver;
    private final SessionHandover sessions;
    private final RepeatedWarning slowStorage;
    private volatile Duration enqueueTimeout = Duration.ofSeconds(5);

    /**
     * @param budget bounds the messages that are received and not yet stored
     * @param monitor keeps warnings and counts beyond the life of this adapter
     */
    public IngressAdapter(
            LocalSubscription subscription,
            SessionStore store,
            ClientRuntime runtime,
            ReceiveBudget budget,
            EnqueueCounter enqueued,
            SourceMonitor monitor) {
        this.subscription = subscription;
        loop = runtime.loop();
        slowStorage = new RepeatedWarning(loop::nanoTime);
        context = SessionContext.of(subscription, store, runtime, budget, monitor);
        filter = new MessageFilter(subscription, store, enqueued, monitor, runtime);
        window = new CommitWindow(
                loop,
                subscription.source().receiveMaximum(),
                batch -> sendMessage(new GenericMessage<>(new Arrival.Batch(batch))));
        receiver = new Receiver(context, filter, enqueued, this::session, window);
        sessions = new SessionHandover(subscription, context, receiver);
    }

    private SourceSession session() {
        return sessions.session();
    }

    /** The messages are spread over partitions, so topics do not keep their order among each other. Call it before the start. */
    public void expectSeveralPartitions() {
        filter.expectSeveralPartitions();
    }

    /** Ends a pending reconnect back-off. */
    public void connectNow() {
        loop.execute(() -> session().connectNow());
    }

    /** Call it before the start. */
    public void setRetainedPolicy(RetainedReplay.Policy policy) {
        context.retained().setPolicy(policy);
    }

    /** Requests the retained messages of the filters that the policy restores. Does nothing while disconnected. */
    public void requestRetained(RetainedReplay.Request request) {
        loop.execute(() -> session().requestRetained(request));
    }

    /** Whether the broker has yet to answer the last {@link #requestRetained}. Call it on the loop. */
    public boolean isAwaitingReplay() {
        return session().isAwaitingReplay();
    }

    /** Call it on the loop. */
    public RetainedMessages.Epoch epoch() {
        return context.retained().epoch();
    }

    public IngressState state() {
        IngressState now = sessions.state();
        String problem = now.subscribed() && filter.isLooping()
                ? "messages come back that were forwarded max_hops times before"
                : now.problem();
        return new IngressState(
                now.connected(),
                now.subscribed(),
                problem,
                now.presence(),
                context.monitor().warnings());
    }

    /** Completes when the broker first grants the subscription. No later message is missed. */
    public CompletableFuture<Void> subscribed() {
        return sessions.subscribed().copy();
    }

    /** The number of messages received so far, over all connections. */
    public long arrivals() {
        return receiver.arrivals();
    }

    /**
     * Unsubscribes, stores the broker's backlog for this session, and then ends the session. This has no timeout and continues across
     * reconnects; {@link IngressState#presence} reports the progress. It may be called before the start, and repeatedly.
     */
    public void leave() {
        loop.execute(() -> sessions.setLeaving(true));
    }

    /** Cancels {@link #leave} at any stage, and subscribes again. */
    public void stay() {
        loop.execute(() -> sessions.setLeaving(false));
    }

    /**
     * Applies the settings that need no new session.
     *
     * @param enqueueTimeout how long a message may wait for storage before a warning is logged
     * @param storeQos0 whether QoS 0 messages are stored; evaluated for each of them
     */
    public void reconfigure(Duration enqueueTimeout, BooleanSupplier storeQos0) {
        this.enqueueTimeout = enqueueTimeout;
        filter.storeQos0If(storeQos0);
    }

    /** Collects messages for up to this long before they are stored. Call it before the start. */
    public void setCommitInterval(Duration interval) {
        window.setInterval(interval);
    }

    @Override
    protected void doStart() {
        context.monitor().clearConditions();
        RenewedFiles.watch(
                subscription.source(), context.runtime(), () -> session().reconnect());
        loop.execute(() -> {
            sessions.start();
            scheduleCheck();
        });
    }

    @Override
    protected void doStop() {
        window.setInterval(Duration.ZERO);
        loop.execute(sessions::stop);
    }

    /** Stops reading, waits until all received messages are stored, and disconnects. Never call it on the loop. */
    void drain(Duration timeout) throws InterruptedException {
        context.budget().shut();
        window.setInterval(Duration.ZERO);
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        CompletableFuture<Void> idle = new CompletableFuture<>();
        var unused = acknowledged
                .thenCompose(any -> disconnect())
                .thenRun(() -> loop.execute(() -> completeWhenIdle(idle, 0)));
        loop.execute(() -> completeWhenIdle(acknowledged, EXTRA_IDLE_POLLS));
        try {
            loop.await(idle, timeout);
        } finally {
            // Ends the polling, because a queue keeps its loop for the next flow.
            acknowledged.cancel(false);
            idle.cancel(false);
        }
    }

    private CompletableFuture<?> disconnect() {
        SubscribingConnection connection = session().connection();
        return connection == null ? CompletableFuture.completedFuture(null) : receiver.receiveUntilClosed(connection);
    }

    private void completeWhenIdle(CompletableFuture<Void> result, int pollsLeft) {
        boolean idle = receiver.isIdle();
        if (idle && pollsLeft == 0) {
            result.complete(null);
        } else if (!result.isDone()) {
            loop.schedule(DRAIN_POLL, () -> completeWhenIdle(result, idle ? pollsLeft - 1 : EXTRA_IDLE_POLLS));
        }
    }

    /** Polls, so that slow storage is reported while a message is waiting and not only afterwards. */
    private void scheduleCheck() {
        loop.schedule(CHECK_INTERVAL, () -> {
            if (session().connection() != null) {
                receiver.oldestSinceNanos().ifPresent(this::warnIfSlow);
            }
            if (isRunning()) {
                session().check();
                scheduleCheck();
            }
        });
    }

    private void warnIfSlow(long sinceNanos) {
        Duration waited = Duration.ofNanos(loop.nanoTime() - sinceNanos);
        if (waited.compareTo(enqueueTimeout) >= 0) {
            slowStorage.warn(suppressed -> log.warn(
                    "mqtt_dq_enqueue_timeout: bridge={} a message has waited {} ms for the disk; it is not lost and is"
                            + " acknowledged when it is stored",
                    subscription.bridge(),
                    waited.toMillis()));
        }
    }
}
