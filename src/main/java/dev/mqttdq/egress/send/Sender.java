package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.DeliveryOutcomes;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.egress.flow.AckTimeout;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.FlowControl;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.InflightWindow;
import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.RetryPolicy;
import dev.mqttdq.egress.retry.RetrySlots;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ClosePolicy;
import dev.mqttdq.mqtt.client.ClosePolicy.Action;
import dev.mqttdq.mqtt.client.RetryTurns;
import dev.mqttdq.mqtt.client.Workload;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.support.GenericMessage;

/**
 * Fills a connector's {@link InflightWindow} from its partitions, within the limits of {@link FlowControl}. It sends
 * packets into the outbound flow, where the {@code RetryAdvice} handles each result. A subclass decides what a packet
 * carries. A suspected poison message is sent alone; if the connection closes then (a {@link HangUp}), its topic or
 * partition is <i>parked</i> until a retry.
 *
 * <p>Belongs to the connector's loop. Any thread may call {@link #flowStats} and {@link #lastProgressNanos}.
 */
public abstract class Sender<T extends Transmission> implements Workload {

    /** The connector, as its sender sees it. */
    public interface Owner {

        /** The remote has accepted or rejected a packet. */
        void remoteResponded();

        /** A QoS 2 packet has its PUBREC. */
        void linkProgressed();

        boolean suspendSession();

        boolean canAffordHangUp();

        RetryTurns retryTurns();
    }

    /**
     * The parts of a connector that its sender works with.
     *
     * @param pump calls {@link #send}
     */
    public record Parts(
            ConnectorContext context, SerialLoop loop, PartitionFeeds feeds, CoalescedTask pump, Owner owner) {}

    /**
     * Finding a poison message costs up to six connects, so with this many parked topics the connect budget slows the
     * search down.
     */
    private static final int FEW_PARKED_TOPICS = 10;

    private static final DeliveryProblem TRANSIENT_CLOSES = new DeliveryProblem(
            DeliveryProblem.Cause.RATE_LIMITED,
            "the connection closes repeatedly, and the remote accepts such messages later; if it limits the rate, set max_publish_rate");

    protected final ConnectorContext context;
    public final SerialLoop loop;
    protected final PartitionFeeds feeds;
    protected final CoalescedTask pump;
    protected final InflightWindow window;
    protected final LinkShare link;
    protected final FlowControl flow;
    protected final HangUpEvidence hangUps;
    protected final RetrySlots retrySlots;
    private final Owner owner;
    private final AckTimeout ackTimeout;
    private final BackOff retryDelays;
    private final DeliveryOutcomes outcomes;
    private final InterruptedTransfers transfers = new InterruptedTransfers();

    /** The packets that await the remote's response, in the order of sending. */
    protected final Set<T> inflight = new LinkedHashSet<>();

    protected BridgeSettings settings;
    protected Connack limits = Connack.UNLIMITED;
    /** What the {@link ClosePolicy} has decided at the last close. It is reset when the remote responds. */
    private Action lastAction = Action.RESEND;

    /** Whether the settings have changed since the last close, so that a retry is likely to succeed. */
    private boolean reconfigured;

    private int parkedTopics;

    /** Whether the connection was still transferring data at the last {@link #checkAckTimeout}. */
    private boolean transferring;

    private boolean retryFailed;
    private @Nullable DeliveryProblem hangUpProblem;
    private long connectedAt;

    /**
     * The time of the last response or connect. The oldest packet in flight can have been transferring since then at
     * most.
     */
    private long lastResponseAt;

    private long bytesCounted;
    private volatile long lastProgress;
    private volatile FlowStats flowStats = FlowStats.NONE;

    protected Sender(Parts parts, BridgeSettings settings) {
        context = parts.context();
        loop = parts.loop();
        hangUps = context.hangUps();
        retrySlots = hangUps.retrySlots();
        feeds = parts.feeds();
        pump = parts.pump();
        owner = parts.owner();
        this.settings = settings;
        window = new InflightWindow(settings.maxInflight());
        link = context.sending().links().join(settings);
        flow = new FlowControl(window, link, context.rate()::get, now());
        ackTimeout = new AckTimeout(settings.ackTimeout());
        retryDelays = new BackOff(context.runtime().network().random());
        outcomes = new DeliveryOutcomes(settings.name(), context);
        lastProgress = now();
    }

    /** Sends as much as the limits allow. */
    protected abstract void fill(PublishingConnection connection, ConnectorState state, boolean publishing);

    protected final @Nullable T oldestInflight() {
        return inflight.isEmpty() ? null : inflight.iterator().next();
    }

    /** The messages that were sent and have not left the queue yet. */
    public long inflightMessages() {
        return inflight.size();
    }

    /** Messages read but not sent. */
    public long backlog() {
        return feeds.backlog();
    }

    /** Whether only the flow control keeps a packet from being sent. */
    protected abstract boolean isBacklogged();

    /** Whether it sends less than it could, to find the cause of a failure. */
    public abstract boolean isRestricted();

    /** The reasons for which messages wait although the remote is connected. */
    public final Set<Hold> holds() {
        return feeds.holds();
    }

    /** Whether nothing is in flight. */
    public final boolean isIdle() {
        return inflight.isEmpty() && inflightMessages() == 0;
    }

    /** Whether any message is in flight or waits for the remote, parked or not. */
    protected final boolean isBehind() {
        return !isIdle() || feeds.any(PartitionFeed::isBehind) || isBacklogged();
    }

    @Override
    public final boolean hasMessages() {
        return !isIdle() || feeds.any(PartitionFeed::hasUnparked) || isBacklogged();
    }

    @Override
    public final boolean queuesWhileDisconnected() {
        return settings.queue().storeQos0();
    }

    public final boolean hasQos2Inflight() {
        return inflight.stream().anyMatch(packet -> packet.publish().qos() == Qos.EXACTLY_ONCE);
    }

    /** Returns all messages to the disk. Nothing may be in flight. */
    public abstract void rewind();

    /**
     * Returns the hang-ups of the parked topics or, with batches, of the parked partitions. Forgets those whose message
     * is gone.
     */
    protected abstract Collection<HangUp> parkedHangUps();

    /** Fails the packets that were in flight at the end of a connection, as the {@link ClosePolicy} has decided. */
    protected abstract void interrupt(RemoteException reason, Action action);

    /** Describes the one packet in flight, which was alone on its connection. */
    protected abstract InFlight lonePacket();

    /** Whether the connection ended for no known reason, with one packet of this sender and nothing else in flight. */
    protected final boolean wasAlone(RemoteException reason) {
        Disconnect facts = reason.disconnect();
        return inflight.size() == 1
                && !reason.isBrokerFault()
                && (facts == null ? reason.isTimeout() : facts.hadOneOwnPublish());
    }

    @Override
    public final boolean isTooEarlyForReaction() {
        return inflight.stream()
                .allMatch(packet -> packet.hasPubrec() || link.roundTrip.isLongerThan(now() - packet.sentAtNanos()));
    }

    @Override
    public final boolean hasRecentRecovery() {
        return hangUps.hasRecentRecovery(now());
    }

    @Override
    public final boolean hasFewParkedTopics() {
        return retrySlots.parkedTopics() < FEW_PARKED_TOPICS;
    }

    @Override
    public final boolean suspendSession() {
        // A large message whose transfer must wait for a stable connection is not kept, because a resumed session would
        // repeat it at once.
        return !transfers.closedOnHeld() && owner.suspendSession();
    }

    /**
     * Whether a message may be sent that is likely to close the connection: a suspected poison message, or its retry.
     */
    protected final boolean canAffordHangUp() {
        return reconfigured || (!hangUps.acceptedTopics().holdsRetries(now()) && owner.canAffordHangUp());
    }

    /** Chooses the parked topic or partition to retry now; null for none. */
    protected final <P> @Nullable P nextRetry(Supplier<Map<P, HangUp>> parked) {
        return retrySlots.nextRetry(this, parked, canAffordHangUp(), owner.retryTurns(), now());
    }

    protected final HangUp hungUp(HangUpEvidence.Attempt attempt) {
        HangUp earlier = attempt.earlier();
        retryFailed = earlier != null && !earlier.isUntested();
        return hangUps.hungUp(
                attempt, settings.hangUpTimeout(), settings.queue().deadLetterBytes() > 0, now());
    }

    /** Updates the retry pacing and the status. Call it periodically, and after a disconnect. */
    public final void sampleHangUps() {
        transfers.forgetGone();
        Collection<HangUp> parked = parkedHangUps();
        retrySlots.countParked(parked.size() - parkedTopics);
        parkedTopics = parked.size();
        if (retrySlots.parkedTopics() == 0) {
            hangUps.acceptedTopics().clear();
        }
        hangUpProblem = parked.stream()
                .max(Comparator.comparingLong(HangUp::lastNanos))
                .map(hangUp -> new DeliveryProblem(DeliveryProblem.Cause.POISON_SUSPECTED, hangUp.description()))
                .orElse(null);
    }

    /** How closed connections are delaying messages; null if they are not. */
    public @Nullable DeliveryProblem closeProblem() {
        if (hangUpProblem != null) {
            return hangUpProblem;
        }
        boolean closesAreTransient = lastAction == Action.RESEND_UNSUSPECTED && isBehind();
        return DeliveryProblem.moreUrgent(
                feeds.problem(Hold.INTERRUPTED), closesAreTransient ? TRANSIENT_CLOSES : null);
    }

    /** Why messages are not delivered although the connection works; null if there is no such problem. */
    public abstract @Nullable DeliveryProblem problem();

    public void reconfigure(BridgeSettings settings) {
        this.settings = settings;
        reconfigured = true;
        retrySlots.release(now());
        feeds.forEach(PartitionFeed::settingsChanged);
    }

    /** @param moved whether the connector only changed between its own and the shared connection to the same server */
    public void connected(Connack limits, boolean moved) {
        this.limits = limits;
        connectedAt = now();
        lastResponseAt = connectedAt;
        transfers.updateHolds(connectedAt);
        bytesCounted = 0;
        ackTimeout.restart();
        window.open(limits);
        if (retryFailed) {
            // Start the pause between retries now. On a slow link, the reconnect may have used up the time that was
            // meant for the other topics.
            retryFailed = false;
            retrySlots.postpone(now());
        }
    }

    /** Counts the retries that a close causes. The packets stay in flight until {@link #disconnected}. */
    @Override
    public final InFlight interrupted(RemoteException reason) {
        hangUps.closed(reason, now());
        reconfigured = false;
        outcomes.countRetries(
                reason.reason() == Reason.TIMEOUT ? Reason.TIMEOUT : Reason.CONNECTION_LOST, inflightMessages());
        if (reason.isTimeout()) {
            inflight.stream()
                    .mapToInt(packet -> packet.publish().payload().length)
                    .max()
                    .ifPresent(ackTimeout::timedOut);
        }
        Transmission oldest = oldestInflight();
        long attemptNanos = oldest == null ? 0 : Math.min(now() - oldest.sentAtNanos(), now() - lastResponseAt);
        transfers.closed(oldest, attemptNanos, nanosSinceConnected(), now());
        if (oldest == null || transfers.isExplainedByLink()) {
            return InFlight.NONE;
        }
        return wasAlone(reason) ? lonePacket() : InFlight.SEVERAL;
    }

    public final void disconnected(RemoteException reason, Action action) {
        lastAction = action;
        if (action != Action.RESUME) {
            interrupt(reason, action);
        }
        if (action == Action.PARK && transfers.closedOnHeld()) {
            // The message must wait for a stable connection in the store, where it takes no memory.
            requeue(reason);
        }
    }

    /** Fails all packets in flight, and reads the partitions again from their first unsettled messages. */
    public final void requeue(RemoteException reason) {
        PublishFailure failure = new PublishFailure(PublishFailure.Kind.INTERRUPTED, reason);
        List.copyOf(inflight).forEach(packet -> packet.complete(failure));
        rewind();
    }

    /** Continues the interrupted packets on a resumed session. */
    public final void resume(PublishingConnection connection) {
        transmit(connection, false, List.copyOf(inflight));
    }

    public final void close() {
        link.close();
        feeds.forEach(PartitionFeed::close);
    }

    public final long nanosSinceConnected() {
        return now() - connectedAt;
    }

    /** The transfer rate that the next connection should assume; it is lowered after a large message has timed out. */
    public final int minBytesPerSecond() {
        return ackTimeout.minBytesPerSecond();
    }

    public final FlowStats flowStats() {
        return flowStats;
    }

    /** When a message was last delivered, or none was waiting for the remote; up to a second old. */
    public final long lastProgressNanos() {
        return lastProgress;
    }

    /** Whether any message that a resumed session would continue has expired since it was sent. */
    public boolean hasExpiredInflight() {
        return false;
    }

    @Override
    public final boolean isSendingLargeMessage() {
        Transmission oldest = oldestInflight();
        return oldest != null && InterruptedTransfers.isLarge(oldest);
    }

    /** Returns the failure if the acknowledgement of the oldest packet is overdue, or null. Call it periodically. */
    public @Nullable RemoteException checkAckTimeout(@Nullable PublishingConnection connection) {
        Transmission oldest = oldestInflight();
        transferring = connection != null && connection.isTransferring();
        if (!ackTimeout.isOverdue(oldest, connection == null || transferring, now()) || oldest == null) {
            return null;
        }
        String missing = oldest.publish().qos() == Qos.AT_MOST_ONCE
                ? "response from the remote to a ping after QoS 0 messages"
                : "acknowledgement from the remote of a message for "
                        + Printable.of(oldest.publish().topic());
        return new RemoteException(
                Reason.TIMEOUT,
                "timeout: no " + missing + " within " + settings.ackTimeout().toSeconds() + " s");
    }

    /**
     * Updates {@link #lastProgressNanos}; call it periodically. Waiting for messages, for an operator, or for a rate
     * limit that other connectors use up is not a stall. Neither is the transfer of a large message.
     */
    public final void sampleProgress(boolean paused, boolean healthy) {
        Transmission oldest = oldestInflight();
        boolean isMoving = transferring && healthy && oldest != null && InterruptedTransfers.isLarge(oldest);
        boolean heldBack = paused || (flowStats.bottleneck() == Bottleneck.RATE_LIMIT && healthy);
        if (isMoving || (heldBack && isIdle()) || !isBehind()) {
            progressed();
        }
    }

    protected final void progressed() {
        lastProgress = now();
    }

    /** Sends as much as the connector's state and the limits allow, and updates the statistics. */
    public final void send(@Nullable PublishingConnection connection, ConnectorState state, boolean paused) {
        link.beginBatch(now());
        boolean publishing = state.isPublishing() && !paused;
        if (connection != null) {
            fill(connection, state, publishing);
        }
        boolean backlogged = publishing && isBacklogged();
        boolean outOfMemory = publishing && feeds.any(PartitionFeed::isOutOfMemory);
        long written = connection == null ? 0 : connection.bytesSent() - bytesCounted;
        bytesCounted += written;
        context.sending().bytesSent().add(written);
        flow.classify(backlogged, outOfMemory, connection != null && connection.isRateLimited(), now());
        link.endBatch(written, backlogged, now());
        flowStats = connection == null ? FlowStats.NONE : flow.stats();
    }

    protected final void transmit(
            PublishingConnection connection, boolean alone, List<? extends Transmission> packets) {
        context.outbound().send(new GenericMessage<>(new RemotePublisher.Deliveries(connection, alone, packets)));
    }

    final void leftLink(LinkShare.Sent sent, boolean acknowledged) {
        link.complete(sent, acknowledged && sent.atNanos() - connectedAt >= 0);
        pump.runSoon();
    }

    /**
     * Reports a PUBREC as progress of the link, but only while no topic is parked. Otherwise a remote that closes the
     * connection on every PUBREL would cause reconnects without a back-off.
     */
    final void receivedPubrec() {
        if (retrySlots.parkedTopics() == 0) {
            owner.linkProgressed();
        }
    }

    static boolean isResponse(@Nullable PublishFailure failure) {
        return failure == null || failure.cause().reason() == Reason.REASON_CODE;
    }

    /** The packet has left the window; the retry advice decides on its messages next. */
    void completed(Transmission packet, @Nullable PublishFailure failure) {
        inflight.remove(packet);
        if (failure == null) {
            hangUps.accepted(packet.sentAtNanos());
        }
        if (isResponse(failure)) {
            lastAction = Action.RESEND;
            lastResponseAt = now();
            transfers.completed(packet);
            owner.remoteResponded();
            ackTimeout.acknowledged(packet.publish().payload().length, now() - packet.sentAtNanos());
        }
        pump.runSoon();
    }

    protected final RetryPolicy retryPolicy() {
        return new RetryPolicy(settings.maxPublishRetries(), retryDelays);
    }

    public final DeliveryOutcomes outcomes() {
        return outcomes;
    }

    protected final long now() {
        return loop.nanoTime();
    }
}
