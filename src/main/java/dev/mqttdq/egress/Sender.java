package dev.mqttdq.egress;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.egress.flow.AckTimeout;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.FlowControl;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.InflightWindow;
import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.RetryAdvice;
import dev.mqttdq.egress.retry.RetryPolicy;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.OutboundPublish;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.support.GenericMessage;

/**
 * Fills a connector's {@link InflightWindow} from its partitions, within the limits of {@link FlowControl} and {@link PoisonIsolation}.
 * It sends the batches into the outbound flow, where the {@link RetryAdvice} handles each result.
 *
 * <p>Belongs to the connector's loop. Any thread may call {@link #flowStats} and {@link #lastProgressNanos}.
 */
final class Sender implements Delivery.Owner {

    private static final Logger log = LoggerFactory.getLogger(Sender.class);
    private static final Duration SEARCH_CHECK = Duration.ofMillis(50);

    private final ConnectorContext context;
    private final EventLoop loop;
    private final PartitionFeeds feeds;
    private final PoisonIsolation isolation;
    private final CoalescedTask pump;
    private final Runnable onResponse;
    private final InflightWindow window;
    private final LinkShare link;
    private final FlowControl flow;
    private final AckTimeout ackTimeout;
    private final BackOff retryDelays;
    private final DeliveryOutcomes outcomes;

    private BridgeSettings settings;
    private Connack limits = Connack.UNLIMITED;
    private long connectedAt;
    private long bytesCounted;
    private boolean downgradeLogged;
    private volatile long lastProgress;
    private volatile FlowStats flowStats = FlowStats.NONE;

    /**
     * @param pump calls {@link #sendBatch}
     * @param onResponse runs when the remote has accepted or rejected a delivery
     */
    Sender(
            ConnectorContext context,
            EventLoop loop,
            BridgeSettings settings,
            RateLimit bridgeRate,
            PartitionFeeds feeds,
            PoisonIsolation isolation,
            CoalescedTask pump,
            Runnable onResponse) {
        this.context = context;
        this.loop = loop;
        this.settings = settings;
        this.feeds = feeds;
        this.isolation = isolation;
        this.pump = pump;
        this.onResponse = onResponse;
        window = new InflightWindow(settings.maxInflight());
        link = context.sending().links().join(settings);
        flow = new FlowControl(window, link, bridgeRate, now());
        ackTimeout = new AckTimeout(settings.ackTimeout());
        retryDelays = new BackOff(context.runtime().network().random());
        outcomes = new DeliveryOutcomes(settings.name(), context, isolation::removed);
        lastProgress = now();
    }

    void reconfigure(BridgeSettings settings, RateLimit bridgeRate) {
        this.settings = settings;
        flow.setBridgeRate(bridgeRate);
        feeds.forEach(PartitionFeed::intervalChanged);
    }

    /** @param moved whether the connector only changed between its own and the shared connection to the same server */
    void connected(Connack limits, boolean moved) {
        this.limits = limits;
        connectedAt = now();
        bytesCounted = 0;
        downgradeLogged &= moved;
        ackTimeout.restart();
        window.open(limits);
        outcomes.clearRejection();
    }

    /** Counts the retries that a disconnect causes. The deliveries stay in flight until {@link #requeue} or {@link #resume}. */
    void disconnected(RemoteException reason, List<Delivery> inflight) {
        outcomes.countRetries(
                reason.reason() == Reason.TIMEOUT ? Reason.TIMEOUT : Reason.CONNECTION_LOST, feeds.inflightMessages());
        if (reason.isTimeout()) {
            inflight.stream()
                    .mapToInt(delivery -> delivery.publish().payload().length)
                    .max()
                    .ifPresent(ackTimeout::timedOut);
        }
    }

    /** Fails all deliveries in flight, and reads the partitions again from their first unsettled messages. */
    void requeue(PublishFailure failure) {
        feeds.inflight().forEach(delivery -> delivery.complete(failure));
        feeds.forEach(PartitionFeed::rewind);
    }

    /** Continues the interrupted deliveries on a resumed session. */
    void resume(PublishingConnection connection) {
        send(connection, false, feeds.inflight());
    }

    void close() {
        link.close();
        feeds.forEach(PartitionFeed::close);
    }

    boolean isIdle() {
        return window.size() == 0;
    }

    long nanosSinceConnected() {
        return now() - connectedAt;
    }

    /** The transfer rate that the next connection should assume; it is lowered after a large message has timed out. */
    int minBytesPerSecond() {
        return ackTimeout.minBytesPerSecond();
    }

    FlowStats flowStats() {
        return flowStats;
    }

    /** When a message was last delivered, or none was waiting for the remote; up to a second old. */
    long lastProgressNanos() {
        return lastProgress;
    }

    /** Whether any message in flight has expired since it was sent. */
    boolean hasExpiredInflight() {
        for (Delivery delivery : feeds.inflight()) {
            for (int i = 0; i < delivery.size(); i++) {
                if (outgoing(delivery.message(i)) instanceof Outgoing.Impossible impossible
                        && (impossible.reason() == DropReason.EXPIRED || impossible.reason() == DropReason.TOO_OLD)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the failure if the acknowledgement of the oldest delivery is overdue, or null. Call it periodically. */
    @Nullable
    RemoteException checkAckTimeout(@Nullable PublishingConnection connection) {
        Delivery oldest = feeds.oldestInflight();
        if (!ackTimeout.isOverdue(oldest, connection == null || connection.isTransferring(), now()) || oldest == null) {
            return null;
        }
        return new RemoteException(
                Reason.TIMEOUT,
                "timeout: no acknowledgement from the remote of a message for "
                        + Printable.of(oldest.publish().topic()) + " within "
                        + settings.ackTimeout().toSeconds() + " s");
    }

    /** Waiting for messages, for an operator, or for a rate limit that other connectors use up is not a stall. Call it periodically. */
    void sampleProgress(boolean paused, boolean healthy) {
        boolean heldBack = paused || (flowStats.bottleneck() == Bottleneck.RATE_LIMIT && healthy);
        if (isIdle() && (heldBack || !feeds.any(PartitionFeed::isBehind))) {
            lastProgress = now();
        }
    }

    /** Sends as much as the connector's state and the limits allow, and updates the statistics. */
    void sendBatch(@Nullable PublishingConnection connection, ConnectorState state, boolean paused) {
        link.beginBatch(now());
        boolean publishing = state.isPublishing() && !paused;
        if (connection != null && publishing && isolation.takeTurn(connection, now())) {
            if (isolation.isSearching()) {
                if (isIdle()) {
                    isolation.advance(now());
                }
                pump.runWithin(SEARCH_CHECK);
            }
            fillWindow(connection);
        }
        if (connection != null && window.awaitsOnlyConfirmation() && isBlockedByQos0(state)) {
            connection.confirmQos0();
        }
        accountForBatch(connection, publishing);
    }

    /** Whether sending cannot continue before the written QoS 0 messages are settled. */
    private boolean isBlockedByQos0(ConnectorState state) {
        return !state.isPublishing() || isolation.isActive() || feeds.any(PartitionFeed::awaitsSettlement);
    }

    private void fillWindow(PublishingConnection connection) {
        long now = now();
        boolean onlySuspects = isolation.hasSuspects() && !isolation.isSearching();
        int limit = isolation.window(now);
        List<Delivery> batch = new ArrayList<>();
        int emptyFeeds = 0;
        while (window.size() < limit && flow.hasRoom(now) && emptyFeeds < feeds.size()) {
            PartitionFeed feed = feeds.nextInTurn();
            boolean eligible = !onlySuspects || feed.hasSuspects();
            emptyFeeds = eligible && takeNext(feed, batch, now) ? 0 : emptyFeeds + 1;
        }
        if (!batch.isEmpty()) {
            send(connection, limit == 1, batch);
        }
        if (flow.throttledFor(now) > 0) {
            pump.runWithin(Duration.ofNanos(flow.throttledFor(now)));
        } else {
            feeds.forEach(feed -> feed.replenish(window.readAhead(now())));
        }
    }

    /** Returns whether the feed had a message, sent or not. */
    private boolean takeNext(PartitionFeed feed, List<Delivery> batch, long now) {
        StoredMessage stored = feed.hasNext() && flow.acquire(now) ? isolation.nextAdmitted(feed) : null;
        if (stored == null) {
            return false;
        }
        Outgoing outgoing = outgoing(stored);
        if (outgoing instanceof Outgoing.Impossible impossible) {
            outcomes.drop(feed, stored, impossible.reason(), 0, impossible.detail());
        } else if (outgoing instanceof Outgoing.Send send) {
            OutboundPublish publish = send.publish();
            if (send.lowered()) {
                logDowngrade(publish);
            }
            batch.add(begin(feed, stored, List.of(), publish));
        }
        return true;
    }

    /** Puts messages of a feed in flight, as one packet. The window must have room for it. */
    Delivery begin(PartitionFeed feed, StoredMessage first, List<StoredMessage> following, OutboundPublish publish) {
        window.add(publish);
        Delivery delivery = new Delivery(
                this, feed, first, following, publish, link.send(publish.packetSize(), publish.qos(), now()));
        feed.sent(delivery);
        return delivery;
    }

    private Outgoing outgoing(StoredMessage stored) {
        return Outgoing.of(
                stored.message(),
                settings,
                limits,
                context.runtime().wallClock().millis());
    }

    private void logDowngrade(OutboundPublish publish) {
        if (!downgradeLogged) {
            downgradeLogged = true;
            log.warn(
                    "{}: the remote's limits require a lower QoS or no retain flag; publishing to {} with QoS {} and retain={}",
                    settings.name(),
                    Printable.of(publish.topic()),
                    publish.qos().value(),
                    publish.retain());
        }
    }

    private void send(PublishingConnection connection, boolean alone, List<Delivery> batch) {
        context.outbound().send(new GenericMessage<>(new RemotePublisher.Deliveries(connection, alone, batch)));
    }

    private void accountForBatch(@Nullable PublishingConnection connection, boolean publishing) {
        boolean backlogged = publishing && feeds.any(PartitionFeed::hasNext);
        boolean outOfMemory = publishing && feeds.any(PartitionFeed::isOutOfMemory);
        long written = connection == null ? 0 : connection.bytesSent() - bytesCounted;
        bytesCounted += written;
        context.sending().bytesSent().add(written);
        flow.classify(backlogged, outOfMemory, connection != null && connection.isRateLimited(), now());
        link.endBatch(written, backlogged, now());
        flowStats = connection == null ? FlowStats.NONE : flow.stats();
    }

    @Override
    public void qos0Written() {
        window.qos0Written();
    }

    @Override
    public void leftLink(LinkShare.Sent sent, boolean acknowledged) {
        link.complete(sent, acknowledged && sent.atNanos() - connectedAt >= 0);
        pump.runSoon();
    }

    @Override
    public void completed(Delivery delivery, @Nullable PublishFailure failure) {
        long now = now();
        window.remove(delivery.publish(), delivery.isWrittenQos0());
        if (failure == null) {
            lastProgress = now;
        }
        boolean responded = failure == null || failure.cause().reason() == Reason.REASON_CODE;
        delivery.leaveLink(responded);
        if (responded) {
            onResponse.run();
            isolation.responded(delivery, failure == null, now);
            ackTimeout.acknowledged(delivery.publish().payload().length, now - delivery.sentAtNanos());
        }
        pump.runSoon();
    }

    @Override
    public void runWithLogContext(Runnable task) {
        loop.runNow(task);
    }

    @Override
    public RetryPolicy retryPolicy() {
        return new RetryPolicy(settings.maxPublishRetries(), retryDelays);
    }

    @Override
    public DeliveryOutcomes outcomes() {
        return outcomes;
    }

    private long now() {
        return loop.nanoTime();
    }
}
