package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.Delivery;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.poison.PoisonIsolation;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends each message as a packet of its own, within the limits of {@link PoisonIsolation}. */
public final class MessageSender extends Sender implements Delivery.Owner {

    private static final Logger log = LoggerFactory.getLogger(MessageSender.class);

    private static final Duration SEARCH_CHECK = Duration.ofMillis(50);

    private final PoisonIsolation isolation;
    private boolean downgradeLogged;

    /** Whether a copy from {@link PoisonIsolation#borrowedControl} awaits its acknowledgement. */
    private boolean controlInFlight;

    private long controlSentAt;

    public MessageSender(Parts parts, BridgeSettings settings, RateLimit bridgeRate) {
        super(parts, settings, bridgeRate);
        isolation = parts.isolation();
    }

    @Override
    public void connected(Connack limits, boolean moved) {
        super.connected(limits, moved);
        downgradeLogged &= moved;
        controlInFlight = false;
    }

    @Override
    protected List<Delivery> inflight() {
        return feeds.inflight();
    }

    @Override
    protected @Nullable Delivery oldestInflight() {
        return feeds.oldestInflight();
    }

    @Override
    public long inflightMessages() {
        return feeds.inflightMessages();
    }

    @Override
    public long backlog() {
        return feeds.backlog();
    }

    @Override
    protected boolean isBacklogged() {
        return feeds.any(PartitionFeed::hasNext);
    }

    @Override
    public boolean isRestricted() {
        return isolation.isActive();
    }

    @Override
    public boolean isIdle() {
        return window.size() == 0;
    }

    @Override
    public void rewind() {
        feeds.forEach(PartitionFeed::rewind);
    }

    @Override
    public boolean hasExpiredInflight() {
        long nowMillis = context.runtime().wallClock().millis();
        return feeds.inflight().stream()
                .anyMatch(delivery -> Outgoing.expiry(delivery.message().message(), settings, nowMillis) != null);
    }

    @Override
    protected void fill(PublishingConnection connection, ConnectorState state, boolean publishing) {
        if (publishing) {
            if (isolation.isSearching()) {
                search(connection);
            }
            if (!awaitsControl()) {
                fillWindow(connection);
            }
        }
        if (window.awaitsOnlyConfirmation() && isBlockedByQos0(state)) {
            connection.confirmQos0();
        }
    }

    private void search(PublishingConnection connection) {
        if (flow.throttledFor(now()) > 0) {
            isolation.throttled(now());
        }
        if (isIdle() && !awaitsControl()) {
            StoredMessage copy = isolation.borrowedControl();
            if (copy != null && outgoing(copy, connection) instanceof Outgoing.Send send) {
                sendControl(connection, send.publish());
            } else {
                isolation.advance(now());
            }
        }
        pump.runWithin(SEARCH_CHECK);
    }

    /** The message stays in its partition, and is sent again in its turn. */
    private void sendControl(PublishingConnection connection, OutboundPublish publish) {
        long sentAt = now();
        controlInFlight = true;
        controlSentAt = sentAt;
        connection.publish(publish, new PublishExchange(() -> {}), true, rejection -> {
            controlInFlight = false;
            if (rejection == null) {
                responded(publish, sentAt);
                isolation.controlAccepted(sentAt);
            }
        });
        connection.confirmQos0();
    }

    private boolean awaitsControl() {
        return controlInFlight && now() - controlSentAt < settings.ackTimeout().toNanos();
    }

    /** Whether sending cannot continue before the written QoS 0 messages are settled. */
    private boolean isBlockedByQos0(ConnectorState state) {
        return !state.isPublishing() || isolation.isActive() || feeds.any(PartitionFeed::awaitsSettlement);
    }

    private void fillWindow(PublishingConnection connection) {
        long now = now();
        boolean onlySuspects = isolation.hasSuspects() && !isolation.isSearching();
        int limit = isolation.window(now);
        List<Delivery> deliveries = new ArrayList<>();
        int emptyFeeds = 0;
        while (window.size() < limit && flow.hasRoom(now) && emptyFeeds < feeds.size()) {
            PartitionFeed feed = feeds.nextInTurn();
            boolean eligible = !onlySuspects || feed.hasSuspects();
            emptyFeeds = eligible && takeNext(feed, connection, deliveries, now) ? 0 : emptyFeeds + 1;
        }
        if (!deliveries.isEmpty()) {
            transmit(connection, limit == 1 && isolation.needsWholeConnection(), deliveries);
        }
        if (flow.throttledFor(now) > 0) {
            pump.runWithin(Duration.ofNanos(flow.throttledFor(now)));
        } else {
            feeds.forEach(feed -> feed.replenish(window.readAhead(now())));
        }
    }

    /** Returns whether the feed had a message, sent or not. */
    private boolean takeNext(PartitionFeed feed, PublishingConnection connection, List<Delivery> deliveries, long now) {
        StoredMessage stored = feed.hasNext() && flow.acquire(now) ? isolation.nextAdmitted(feed) : null;
        if (stored == null) {
            return false;
        }
        Outgoing outgoing = outgoing(stored, connection);
        if (outgoing instanceof Outgoing.Impossible impossible) {
            outcomes().drop(feed, stored, impossible.reason(), 0, impossible.detail());
        } else if (outgoing instanceof Outgoing.Send send) {
            OutboundPublish publish = send.publish();
            if (publish.retain()) {
                flow.sentRetained(now);
            }
            if (send.lowered()) {
                logDowngrade(publish);
            }
            deliveries.add(begin(feed, stored, publish));
        }
        return true;
    }

    /** Puts a message of a feed in flight. The window must have room for it. */
    public Delivery begin(PartitionFeed feed, StoredMessage message, OutboundPublish publish) {
        Delivery delivery = new Delivery(this, feed, message, publish, reserve(publish));
        feed.sent(delivery);
        return delivery;
    }

    private Outgoing outgoing(StoredMessage stored, PublishingConnection connection) {
        Outgoing outgoing = Outgoing.of(
                        context.forwarded(stored, settings),
                        settings,
                        limits,
                        context.runtime().wallClock().millis())
                .forKey(stored.key());
        return connection.canConfirmQos0() ? outgoing : outgoing.acknowledged(limits);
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

    @Override
    public void qos0Written() {
        window.qos0Written();
    }

    @Override
    public void completed(Delivery delivery, @Nullable PublishFailure failure) {
        window.remove(delivery.publish(), delivery.isWrittenQos0());
        if (failure == null) {
            progressed();
        }
        delivery.leaveLink(isResponse(failure));
        if (isResponse(failure)) {
            responded(delivery.publish(), delivery.sentAtNanos());
            isolation.responded(delivery, failure == null, now());
        }
        pump.runSoon();
    }

    @Override
    public void runWithLogContext(Runnable task) {
        loop.runNow(task);
    }
}
