package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.CatchUp;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.SessionContext;
import dev.mqttdq.ingress.session.SessionHandover;
import dev.mqttdq.ingress.session.SourceSession;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.retained.RetainedMessages;
import dev.mqttdq.ingress.session.retained.RetainedReplay;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.RenewedFiles;
import dev.mqttdq.status.Completeness.Doubt;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Receives messages from a source broker for the inbound flow. It connects a {@link SourceSession} to a
 * {@link Receiver}.
 *
 * <p>A QoS 1 or 2 message is acknowledged only after it is stored, in the order of arrival. The broker redelivers those
 * that were unacknowledged when the connection closed or the process exited; a QoS 0 message that was not stored by
 * then is lost, as MQTT allows. Messages are passed on in the broker's order. Their memory is bounded at every QoS: at
 * the limit, the socket is no longer read.
 *
 * <p>Any thread may call, except where a method says otherwise. Messages pass on the connection's thread, and the
 * session runs on the loop.
 */
public final class IngressAdapter extends SourceAdapter {

    private static final Duration DRAIN_POLL = Duration.ofMillis(10);

    /**
     * How many further polls must find the flow idle. One idle poll is not enough, because the connection may still
     * hold decoded messages.
     */
    private static final int EXTRA_IDLE_POLLS = 2;

    private final SessionContext context;

    private final Receiver receiver;

    /** The receiver of the current session, and those of previous sessions. */
    private final List<Receiver> receivers = new CopyOnWriteArrayList<>();

    private final SessionHandover sessions;
    private final MoveWatch moveWatch;
    private final SourceLag lag;
    private long undrainedSeconds;

    private volatile Duration deadline = Duration.ZERO;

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
        this(subscription, store, runtime, budget, enqueued, monitor, null);
    }

    /** @param output the adapter whose flow receives the messages; null for this one's own */
    IngressAdapter(
            LocalSubscription subscription,
            SessionStore store,
            ClientRuntime runtime,
            ReceiveBudget budget,
            EnqueueCounter enqueued,
            SourceMonitor monitor,
            @Nullable SourceAdapter output) {
        super(subscription, store, runtime, enqueued, monitor, output);
        context = SessionContext.of(subscription, store, runtime, budget, monitor, move(), () -> deadline);

        receiver = new Receiver(context, filter, enqueued, this::session, window);
        receivers.add(receiver);
        sessions = new SessionHandover(subscription, context, receiver, (previousContext, previousSession) -> {
            Receiver previous = new Receiver(previousContext, filter, enqueued, previousSession, window);
            receivers.add(previous);
            return previous;
        });
        lag = new SourceLag(subscription.source());
        moveWatch = new MoveWatch(context, new CatchUp(subscription, context, receiver));
    }

    private SourceSession session() {
        return sessions.session();
    }

    /** Reports that another connection to the source broker has just succeeded. */
    public void brokerIsReachable() {
        loop.execute(() -> session().brokerIsReachable());
    }

    /** Whether the next connect is delayed by the connect budget, which limits how often a client ID reconnects. */
    public boolean waitsForBudget() {
        return session().waitsForBudget();
    }

    @Override
    public Optional<Duration> untilNextAttempt() {
        return session().untilNextAttempt();
    }

    /** Sets which retained messages are stored and restored. */
    public void setRetainedPolicy(RetainedReplay.Policy policy) {
        context.retained().setPolicy(policy);
    }

    /** Makes each new session request the retained messages. Call it before the start. */
    public void requestRetainedInNewSessions() {
        context.retained().setWantedInNewSession(true);
    }

    /**
     * Sets the bridge's {@code deadline}. Unless it is zero, the sessions then establish the age of each message (see
     * {@code SourceDeadline}). Call it before the start.
     */
    public void setDeadline(Duration deadline) {
        this.deadline = deadline;
    }

    /** Requests the retained messages of the filters that the policy restores. Does nothing while disconnected. */
    public void requestRetained(RetainedReplay.Request request) {
        loop.execute(() -> session().requestRetained(request));
    }

    /** Whether the broker has yet to answer the last {@link #requestRetained}. Call it on the loop. */
    public boolean isAwaitingReplay() {
        return session().isAwaitingReplay();
    }

    /** Identifies the current period without a gap in the subscriptions. Call it on the loop. */
    public RetainedMessages.Epoch epoch() {
        return context.retained().epoch();
    }

    @Override
    public IngressState state() {
        IngressState now = sessions.state();
        String problem = now.subscribed() && filter.isLooping() ? MessageFilter.LOOP_PROBLEM : now.problem();
        return new IngressState(
                now.connected(),
                now.subscribed(),
                problem,
                now.presence(),
                context.monitor().warnings());
    }

    /** Completes when the broker first grants the subscription. No later message is missed. */
    @Override
    public CompletableFuture<Void> subscribed() {
        return sessions.subscribed().copy();
    }

    /** The number of messages received so far, over all connections. */
    public long arrivals() {
        return receivers.stream().mapToLong(Receiver::arrivals).sum();
    }

    /**
     * Unsubscribes, stores the broker's backlog for this session, and then ends the session. This has no timeout and
     * continues across reconnects; {@link IngressState#presence} reports the progress. It may be called before the
     * start, and repeatedly.
     */
    @Override
    public void leave() {
        loop.execute(() -> sessions.setLeaving(true));
    }

    @Override
    public void retire() {
        loop.execute(sessions::retire);
    }

    /** Cancels {@link #leave} at any stage, and subscribes again. */
    @Override
    public void stay() {
        loop.execute(() -> sessions.setLeaving(false));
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
    @Override
    void drain(Duration timeout) throws InterruptedException {
        context.budget().shut();
        window.setInterval(Duration.ZERO);
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        CompletableFuture<Void> idle = new CompletableFuture<>();
        var unused = acknowledged
                .thenCompose(any -> disconnect())
                .thenRun(() -> loop.execute(() -> completeWhenIdle(idle, 0)));
        loop.execute(() -> {
            receivers.forEach(Receiver::shut);
            completeWhenIdle(acknowledged, EXTRA_IDLE_POLLS);
        });
        try {
            loop.await(idle, timeout);
        } finally {
            // Cancel the futures to end the polling, because a message queue keeps its loop for the next flow.
            acknowledged.cancel(false);
            idle.cancel(false);
        }
    }

    private CompletableFuture<?> disconnect() {
        return CompletableFuture.allOf(
                receivers.stream().map(Receiver::receiveUntilClosed).toArray(CompletableFuture<?>[]::new));
    }

    private void completeWhenIdle(CompletableFuture<Void> result, int pollsLeft) {
        boolean idle = receivers.stream().allMatch(Receiver::isIdle);
        if (idle && pollsLeft == 0) {
            result.complete(null);
        } else if (!result.isDone()) {
            loop.schedule(DRAIN_POLL, () -> completeWhenIdle(result, idle ? pollsLeft - 1 : EXTRA_IDLE_POLLS));
        }
    }

    /**
     * Checks the session once a second. Polling lets slow storage be reported while a message is still waiting, and not
     * only afterwards.
     */
    private void scheduleCheck() {
        loop.schedule(CHECK_INTERVAL, () -> {
            if (session().connection() != null && !receiver.isHolding()) {
                receiver.oldestSinceNanos().ifPresent(this::warnIfSlow);
            }
            if (isRunning()) {
                sessions.check();
                moveWatch.check(sessions);
                reportProgress();
                scheduleCheck();
            }
        });
    }

    @Override
    SourceProgress progress() {
        IngressState now = sessions.state();
        Set<Doubt> doubts = EnumSet.noneOf(Doubt.class);
        if (now.connected() && !now.subscribed() && now.problem() != null) {
            doubts.add(Doubt.FILTER_REFUSED);
        }
        boolean undrained = now.subscribed() && session().hasUndrainedSessions();
        undrainedSeconds = undrained ? undrainedSeconds + 1 : 0;
        boolean isOverdue = undrainedSeconds > SourceSession.USUAL_DRAIN.toSeconds();
        if (isOverdue) {
            doubts.add(Doubt.SESSION_UNDRAINED);
        }
        if (!now.connected() && subscription.source().sessionExpiry().isZero()) {
            doubts.add(Doubt.SESSION_LOST);
        }
        boolean drains = !sessions.isDone() || (undrained && !isOverdue);
        boolean reads = !receiver.isHolding() && !context.budget().isShut();
        if (!now.subscribed() || drains || !reads) {
            lag.interrupted();
            return new SourceProgress(now.subscribed(), null, doubts);
        }
        Duration arrival =
                lag.sample(loop.nanoTime(), receiver.arrivals(), session().keptUpAtNanos());
        return new SourceProgress(
                true, arrival == null ? null : withStorageLag(arrival, receiver.oldestSinceNanos()), doubts);
    }
}
