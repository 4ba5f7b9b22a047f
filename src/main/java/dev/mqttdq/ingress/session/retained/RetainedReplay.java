package dev.mqttdq.ingress.session.retained;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.Suback;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request for the retained messages of a source. It distinguishes the <i>copies</i> that the broker sends in
 * response from live messages on the same connection.
 *
 * <p>MQTT 3.1.1 flags exactly the copies. In MQTT 5, live messages keep their retain flag too, so a filter is
 * subscribed with a special identifier for the replay, and with its usual one right afterwards. Without subscription
 * identifiers, and on any later connection, copies count as live messages. The same applies at a broker that cancels
 * the replay on the second SUBSCRIBE. Thread-safe.
 */
public final class RetainedReplay {

    private static final Logger log = LoggerFactory.getLogger(RetainedReplay.class);

    /** Values of the Retain Handling option. */
    private static final int SEND_RETAINED = 0;

    private static final int SEND_NO_RETAINED = 2;

    /** How a bridge restores retained messages. {@link #admit} is called on the connection's thread. */
    public interface Policy {

        Policy NONE = new Policy() {
            @Override
            public boolean restores(TopicFilter filter) {
                return false;
            }

            @Override
            public boolean admit(ApplicationMessage message, boolean copy) {
                return true;
            }
        };

        /** Whether the filter's retained messages are replayed after each connect, and so not when it is subscribed. */
        boolean restores(TopicFilter filter);

        /** Whether a request replays the filter's retained messages. */
        default boolean replays(TopicFilter filter) {
            return restores(filter);
        }

        /** Sees each message before it is stored. Returns false for a copy that is not needed. */
        boolean admit(ApplicationMessage message, boolean copy);
    }

    /**
     * @param key the key with which copies are stored
     * @param legacyKey the same with MQTT 3.1.1
     * @param includeOwn whether to accept copies of messages that this site has published at the source
     */
    public record Request(String key, String legacyKey, boolean includeOwn) {}

    private final Request request;
    private final SubscribingConnection connection;
    private final boolean v5;

    /** The subscription identifiers that mark a copy; empty if the broker supports none. */
    private final Set<Integer> identifiers;

    private final AtomicInteger unanswered;
    private volatile boolean failed;
    private volatile boolean awaitsCopy = true;
    private volatile boolean liveRetainedSeen;

    /** @param mark whether to use the special identifier, if the broker supports it */
    public RetainedReplay(
            Request request,
            SubscribingConnection connection,
            Connack connack,
            List<TopicFilter> filters,
            boolean mark) {
        this.request = request;
        this.connection = connection;
        v5 = connack.features().version() == ProtocolVersion.V5;
        identifiers = mark && v5 && connack.features().subscriptionIdentifiers()
                ? filters.stream().map(SubscriptionIdentifiers::ofReplay).collect(Collectors.toUnmodifiableSet())
                : Set.of();
        unanswered = new AtomicInteger(filters.size() * (identifiers.isEmpty() ? 1 : 2));
    }

    /**
     * Subscribes again to a filter that the session has.
     *
     * @param identifier the filter's usual identifier; 0 for none
     */
    public void subscribe(LocalSubscription subscription, TopicFilter filter, int identifier) {
        Consumer<Suback> result = suback -> {
            if (suback.refusal() != null) {
                // The filter may have kept the special identifier, which then marks live messages too.
                failed = true;
                log.warn(
                        "{}: cannot restore retained messages: {} refuses {}; check its ACL rules",
                        subscription.bridge(),
                        subscription.source().displayName(),
                        Printable.of(filter.value()));
            }
            unanswered.decrementAndGet();
        };
        String onWire = subscription.onWire(filter);
        Qos qos = subscription.source().subscribeQos();
        if (identifiers.isEmpty()) {
            connection.subscribe(onWire, identifier, qos, SEND_RETAINED, result);
        } else {
            // Send both requests back to back in one task, because a retained message that is published between them
            // looks like a copy.
            connection.execute(() -> {
                connection.subscribe(onWire, SubscriptionIdentifiers.ofReplay(filter), qos, SEND_RETAINED, result);
                connection.subscribe(onWire, identifier, qos, SEND_NO_RETAINED, result);
            });
        }
    }

    public boolean isUnansweredOn(@Nullable SubscribingConnection current) {
        return current == connection && unanswered.get() > 0;
    }

    /**
     * Whether the second SUBSCRIBE may have cancelled the replay. A broker without retained messages looks the same.
     */
    public boolean mayBeCancelledOn(@Nullable SubscribingConnection current) {
        return current == connection && !identifiers.isEmpty() && !failed && awaitsCopy;
    }

    /**
     * Stops waiting for a copy, so that the replay is not repeated. Call it when the connection or the session's phase
     * has changed.
     */
    public void abandon() {
        awaitsCopy = false;
    }

    /** Whether the broker has gained a retained message since this request. */
    public boolean hasSeenLiveRetained() {
        return liveRetainedSeen;
    }

    /**
     * Whether a message is a retained copy from this replay. Call it for each application message, and for no other:
     * the broker's retained {@code $SYS} messages would pass for a sign that it has something to replay.
     */
    public boolean isCopy(SubscribingConnection from, InboundPublish publish) {
        if (from != connection || !publish.retain()) {
            return false;
        }
        boolean copy = !v5
                || (!failed && !publish.subscriptions().isEmpty() && identifiers.containsAll(publish.subscriptions()));
        if (copy) {
            awaitsCopy = false;
        } else {
            liveRetainedSeen = true;
        }
        return copy;
    }

    public boolean includesOwn() {
        return request.includeOwn();
    }

    public String key() {
        return v5 ? request.key() : request.legacyKey();
    }
}
