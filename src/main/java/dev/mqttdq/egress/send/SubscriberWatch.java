package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.DeliveryOutcomes;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.egress.retry.SubscriberWait;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.RecentTopics;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code subscriber_wait_s} for one connector. It learns which topics have a subscriber, and decides which
 * messages wait for one after a connect. Only the PUBACK of MQTT 5 reports a subscriber. Belongs to the connector's
 * loop.
 */
final class SubscriberWatch {

    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** A topic is sampled at most this often, so that one without a subscriber cannot take every sample. */
    private static final long RESAMPLE_NANOS = Duration.ofHours(1).toNanos();

    private static final int SAMPLED_TOPICS = 64;

    /** A partition stops waiting this long before a message expires, plus the time to send its backlog. */
    private static final long EXPIRY_MARGIN_MILLIS = 5_000;

    private static final long MAX_SENDING_MILLIS = Duration.ofMinutes(2).toMillis();
    private static final double NEARLY_FULL = 0.9;

    private final ConnectorContext context;
    private final CoalescedTask pump;
    private final DeliveryOutcomes outcomes;
    private final BacklogWatch backlogs;
    private final SubscribedTopics subscribed;
    private final SubscriberWait period;
    private final UnheardMessages unheard;
    private final boolean automatic;
    private final boolean hasDeadline;
    private final RecentTopics sampledAtNanos = new RecentTopics(SAMPLED_TOPICS);

    private long nextSampleNanos;
    private boolean reportsSubscribers;

    /** Whether any message has reached a subscriber since the connect. */
    private boolean found;

    /** When the wait of this connection ended with messages waiting; null if it has not. */
    private @Nullable Long failedAtNanos;

    SubscriberWatch(
            Sender.Parts parts,
            BridgeSettings settings,
            Collection<Delivery> inflight,
            DeliveryOutcomes outcomes,
            BacklogWatch backlogs) {
        this.outcomes = outcomes;
        this.backlogs = backlogs;
        context = parts.context();
        pump = parts.pump();
        subscribed = context.sending().subscribedTopics();
        period = new SubscriberWait(settings.subscriberWait());
        automatic = settings.hasAutoSubscriberWait();
        hasDeadline = settings.hasDeadline();
        unheard = new UnheardMessages(inflight);
        nextSampleNanos = parts.loop().nanoTime();
    }

    /** @param moved whether the connector only changed to another connection to the same server */
    void connected(Connack limits, boolean moved, long nowNanos) {
        reportsSubscribers = limits.features().version() == ProtocolVersion.V5;
        period.connected(moved, nowNanos);
        found &= moved;
        if (period.isActive()) {
            failedAtNanos = null;
        }
    }

    void rewound() {
        unheard.clear();
    }

    /** Call it before each turn of sending. */
    void advance(long nowNanos) {
        period.advance(nowNanos);
        if (unheard.isEmpty()) {
            return;
        }
        if (!period.isActive()) {
            failedAtNanos = nowNanos;
            unheard.resumeKeys();
        }
        pump.runWithin(unheard.probe(this::mayWait, nowNanos));
    }

    /** Whether the feed must send nothing now. */
    boolean stops(PartitionFeed feed, long nowNanos) {
        return unheard.stops(feed, nowNanos);
    }

    /** A partition that waits as a whole also delays topics that have a subscriber, and those must lose nothing. */
    private boolean mayWait(PartitionFeed feed) {
        if (!period.isActive() || !feed.ordersAllTopics()) {
            return period.isActive();
        }
        long sendingMillis = Math.min(MAX_SENDING_MILLIS, (long) (1000 * feed.unparked() / DrainPace.MIN_RATE));
        boolean expiresSoon = backlogs.millisUntilExpiry(feed) < EXPIRY_MARGIN_MILLIS + sendingMillis;
        return !hasDeadline && !expiresSoon && !feed.isFilledTo(NEARLY_FULL);
    }

    /** An unknown topic waits only while nothing has found a subscriber since the connect. */
    private boolean expectsSubscriber(String topic) {
        return !automatic || subscribed.contains(topic) || (!found && subscribed.newTopicsNeeded() == 0);
    }

    /**
     * Whether a delivery that has reached no subscriber is retried. The remote keeps a retained message anyway, and the
     * last allowed attempt counts as delivered, so that waiting makes no dead letter.
     */
    boolean waits(Delivery delivery, BridgeSettings settings) {
        OutboundPublish publish = delivery.publish();
        if (publish.qos() != Qos.AT_LEAST_ONCE || publish.retain()) {
            return false;
        }
        if (!mayWait(delivery.feed) || !expectsSubscriber(publish.topic())) {
            return false;
        }
        period.use();
        boolean isLastAttempt = settings.maxPublishRetries() >= 0 && delivery.number() >= settings.maxPublishRetries();
        return !isLastAttempt && !unheard.mayBeOvertaken(delivery);
    }

    /** Holds back a delivery for which {@link #waits} was true. */
    void hold(Delivery delivery, long nowNanos) {
        unheard.add(delivery, nowNanos);
    }

    /** Call it before a delivery is settled. */
    void accepted(Delivery delivery, long nowNanos) {
        unheard.accepted(delivery, overtaken -> {
            outcomes.countNoSubscribers(1);
            outcomes.published(overtaken.feed, overtaken.message, overtaken.sentAtNanos(), overtaken.record());
        });
        // The subscriber of a test message is the probe, which does not return.
        if (reportsSubscribers && delivery.publish().qos() == Qos.AT_LEAST_ONCE && !delivery.isTest()) {
            learn(delivery, nowNanos);
        }
    }

    private void learn(Delivery delivery, long nowNanos) {
        if (!delivery.hadNoSubscribers() && !found) {
            found = true;
            unheard.resumeKeys();
        }
        if (!automatic) {
            return;
        }
        String topic = delivery.publish().topic();
        if (!delivery.hadNoSubscribers()) {
            subscribed.add(topic);
        } else if (!delivery.publish().retain()) {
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

    /**
     * Whether a QoS 0 message is sent with QoS 1, so that the remote reports its subscriber: during the wait, and once
     * a minute for a topic that is not known to have one. Sparkplug prescribes QoS 0.
     */
    boolean needsAcknowledgement(
            StoredMessage stored, OutboundPublish publish, BridgeSettings settings, long nowNanos) {
        boolean mayRaise = automatic && reportsSubscribers && settings.mayRaiseQosForSubscribers();
        if (!mayRaise || publish.retain() || OrderKey.isSparkplug(publish.topic())) {
            return false;
        }
        if (period.isActive()
                && (!found || context.ageMillis(stored) >= DrainPace.LIVE_MILLIS)
                && expectsSubscriber(publish.topic())) {
            return true;
        }
        return nowNanos - nextSampleNanos >= 0 && sample(publish.topic(), nowNanos);
    }

    private boolean sample(String topic, long nowNanos) {
        long sampled = sampledAtNanos.get(topic);
        if (subscribed.contains(topic) || (sampled != RecentTopics.MISSING && nowNanos - sampled < RESAMPLE_NANOS)) {
            return false;
        }
        sampledAtNanos.put(topic, nowNanos);
        nextSampleNanos = nowNanos + SAMPLE_INTERVAL_NANOS;
        return true;
    }
}
