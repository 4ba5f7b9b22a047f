package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.DeliveryOutcomes;
import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.egress.retry.SubscriberWait;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code subscriber_wait_s} for one connector. It learns which topics have a subscriber, and decides which
 * messages wait for one after a connect. A topic is <i>known</i> if it has had a subscriber before. Only the PUBACK of
 * MQTT 5 reports whether there is one. Belongs to the connector's loop.
 */
final class SubscriberWatch {

    /**
     * After a connect, the response for an unknown topic may arrive before those for the known topics, which decide
     * whether it waits. That decision is postponed for at most this long.
     */
    private static final long FIRST_RESPONSES_NANOS = Duration.ofSeconds(2).toNanos();

    private final ConnectorContext context;
    private final CoalescedTask pump;
    private final PartitionFeeds feeds;
    private final DeliveryOutcomes outcomes;
    private final LinkShare link;
    private final Collection<Delivery> inflight;
    private final SubscribedTopics subscribed;
    private final SubscriberWait period;
    private final Hold reason;
    private final UnheardMessages unheard;
    private final BrokerSettings remote;
    private final boolean automatic;

    private ServerAddress server;
    private boolean reportsSubscribers;
    private long connectedAtNanos;

    /**
     * True from the start, or from the return of all messages to the store, until the next message is sent. That
     * message may belong to a known topic.
     */
    private boolean isStarting;

    /** Whether any of the held topics has had a subscriber before. */
    private boolean holdsKnownTopic;

    /** Whether any message has reached a subscriber since the connect. */
    private boolean found;

    /** When the wait of this connection ended with messages waiting; null if it has not. */
    private @Nullable Long failedAtNanos;

    /**
     * Whether a message has reached no subscriber since then. If not, the subscriber has returned after the last probe,
     * and the wait has succeeded after all.
     */
    private boolean lostAfterWait;

    /** Whether a known topic has missed its subscriber, and no message has found one since. */
    private boolean isSubscriberMissing;

    SubscriberWatch(
            Sender.Parts parts,
            BridgeSettings settings,
            Collection<Delivery> inflight,
            DeliveryOutcomes outcomes,
            LinkShare link) {
        this.inflight = inflight;
        this.outcomes = outcomes;
        this.link = link;
        context = parts.context();
        pump = parts.pump();
        feeds = parts.feeds();
        subscribed = context.sending().subscribedTopics();
        period = new SubscriberWait(settings.effectiveSubscriberWait());
        remote = settings.remote();
        server = remote.broker();
        automatic = settings.hasAutoSubscriberWait();
        reason = settings.remote().isLocal() ? Hold.NO_LOCAL_SUBSCRIBER : Hold.NO_SUBSCRIBER;
        unheard = new UnheardMessages(reason, feeds, inflight);
        rewound();
    }

    Hold reason() {
        return reason;
    }

    /** @param moved whether the connector only changed to another connection to the same server */
    void connected(Connack limits, boolean moved, long nowNanos) {
        reportsSubscribers = limits.features().version() == ProtocolVersion.V5;
        connectedAtNanos = nowNanos;
        ServerAddress current = context.runtime().network().currentServer(remote);
        if (!current.equals(server)) {
            server = current;
            period.restart();
            found = false;
        }
        period.connected(moved, nowNanos);
        // Keep the flag while messages are held. The first subscriber that is found releases all of them, which must
        // not happen again at each reconnect.
        found &= moved || !unheard.isEmpty();
        if (period.isActive()) {
            failedAtNanos = null;
            lostAfterWait = false;
        }
    }

    void rewound() {
        unheard.rewound();
        isStarting = !subscribed.isEmpty();
        link.setAwaitsSubscriber(holdsKnownTopic || isStarting);
    }

    /** Call it before each turn of sending. */
    void advance(long nowNanos) {
        period.advance(!unheard.isEmpty() || lostAfterWait, nowNanos);
        if (isAtUnreadFallback()) {
            period.restart();
        }
        if (unheard.isEmpty()) {
            holdsKnownTopic = false;
            boolean expectsResponses = isStarting ? feeds.any(PartitionFeed::hasUnparked) : !inflight.isEmpty();
            if (found || !period.isActive() || !expectsResponses) {
                link.setAwaitsSubscriber(false);
            }
        } else if (!period.isActive()) {
            failedAtNanos = nowNanos;
            unheard.releaseAll();
        } else if (holdsKnownTopic || expectsSubscriberOfUnknownTopic()) {
            pump.runWithin(unheard.probe(nowNanos));
        } else {
            unheard.releaseAll();
        }
    }

    /**
     * Whether nobody appears to read this fallback server. The automatic wait then has no time limit, because the
     * subscribers of the primary server get the messages after the return.
     */
    private boolean isAtUnreadFallback() {
        boolean isTemporary = !server.equals(remote.broker()) && remote.link().returnsToPrimary();
        return automatic && isTemporary && !subscribed.wasHeardAt(server);
    }

    void sent(Delivery delivery) {
        if (isStarting) {
            isStarting = false;
            link.setAwaitsSubscriber(holdsKnownTopic);
        }
        if (!found && period.isActive() && reportsSubscriber(delivery) && isKnown(delivery)) {
            link.setAwaitsSubscriber(true);
        }
    }

    private boolean reportsSubscriber(Delivery delivery) {
        return reportsSubscribers && delivery.publish().qos() == Qos.AT_LEAST_ONCE;
    }

    /**
     * Whether the topic is expected to have a subscriber. If {@code subscriber_wait_s} is set to a number, every topic
     * is.
     */
    private boolean isKnown(Delivery delivery) {
        return !automatic || subscribed.contains(delivery.publish().topic());
    }

    /**
     * An unknown topic waits only while nothing has found a subscriber since the connect, and then in two cases: new
     * topics usually have a subscriber, or known topics wait for theirs. Those may belong to another bridge, because
     * alarms usually have their own.
     */
    private boolean expectsSubscriberOfUnknownTopic() {
        return !found && (subscribed.newTopicsNeeded() == 0 || link.anyAwaitsSubscriber());
    }

    /** Whether it is too early to decide if a delivery that has reached no subscriber {@link #waits}. */
    boolean isUndecided(Delivery delivery, long nowNanos) {
        boolean isEarly = nowNanos - connectedAtNanos < FIRST_RESPONSES_NANOS && period.isActive();
        boolean isOpen = isEarly && !found && unheard.isEmpty();
        return isOpen && subscribed.newTopicsNeeded() > 0 && !isKnown(delivery) && link.anyAwaitsSubscriber();
    }

    /**
     * Whether a delivery that has reached no subscriber is retried. A retained message is not, because the remote keeps
     * it anyway. The last allowed attempt counts as delivered, so that waiting never causes a dead letter.
     */
    boolean waits(Delivery delivery, BridgeSettings settings) {
        OutboundPublish publish = delivery.publish();
        if (publish.qos() != Qos.AT_LEAST_ONCE || publish.retain()) {
            return false;
        }
        if (!period.isActive() || !(isKnown(delivery) || expectsSubscriberOfUnknownTopic())) {
            return false;
        }
        boolean isLastAttempt = settings.maxPublishRetries() >= 0 && delivery.number() >= settings.maxPublishRetries();
        return !isLastAttempt && unheard.canHold(delivery);
    }

    /** Holds back a delivery for which {@link #waits} was true. */
    void hold(Delivery delivery, long nowNanos) {
        boolean isKnown = isKnown(delivery);
        unheard.add(delivery, isKnown, nowNanos);
        if (isKnown) {
            holdsKnownTopic = true;
            link.setAwaitsSubscriber(true);
        }
    }

    /** Call it before a delivery is settled. */
    void accepted(Delivery delivery, long nowNanos) {
        unheard.accepted(delivery, overtaken -> {
            outcomes.countNoSubscribers(1);
            context.sending().subscriberMissed().run();
            outcomes.published(overtaken.feed, overtaken.message, overtaken.sentAtNanos(), overtaken.record());
        });
        // Nothing is learned from a test message, because its subscriber is the test itself, which does not come back.
        if (reportsSubscriber(delivery) && !delivery.isTest()) {
            learn(delivery, nowNanos);
        }
    }

    private void learn(Delivery delivery, long nowNanos) {
        // A topic stops being known after a wait in vain, but its later messages are lost just the same.
        isSubscriberMissing = delivery.hadNoSubscribers() && (isSubscriberMissing || isKnown(delivery));
        if (isSubscriberMissing) {
            context.sending().subscriberMissed().run();
        }
        lostAfterWait |= failedAtNanos != null && delivery.hadNoSubscribers();
        if (!delivery.hadNoSubscribers() && !found) {
            found = true;
            unheard.releaseAll();
        }
        if (!automatic) {
            return;
        }
        String topic = delivery.publish().topic();
        if (!delivery.hadNoSubscribers()) {
            subscribed.add(topic);
            subscribed.setHeardAt(server);
        } else if (!delivery.publish().retain() && server.equals(remote.broker())) {
            // This applies only at the primary server. A topic without a subscriber at a fallback server must still
            // wait at the primary.
            if (hasWaitedInVain(delivery.message, nowNanos)) {
                subscribed.remove(topic);
            }
            subscribed.missed(topic);
        }
    }

    private boolean hasWaitedInVain(StoredMessage message, long nowNanos) {
        return failedAtNanos != null
                && context.ageMillis(message)
                        >= Duration.ofNanos(nowNanos - failedAtNanos).toMillis();
    }
}
