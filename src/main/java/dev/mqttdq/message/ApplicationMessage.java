package dev.mqttdq.message;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One application message as its source delivered it.
 *
 * @param topic the topic name it was published to, never a filter
 * @param payload may be empty; not copied: callers must not modify it
 * @param arrivedAtMillis wall clock time of arrival, in milliseconds since the epoch
 */
public record ApplicationMessage(
        String topic, byte[] payload, Qos qos, boolean retain, long arrivedAtMillis, MessageProperties properties) {

    /** The user property with the delay, in seconds after arrival, before a message queue delivers the message. */
    public static final String DELAY = "mqtt-dq-delay";

    /** The user property with the time at which a message first reached a bridge. */
    public static final String ARRIVED_AT = "mqtt-dq-arrived-at";

    /** The user property with the publisher's client ID, for No Local. It is stored, and not delivered. */
    public static final String PUBLISHER = "mqtt-dq-publisher";

    /** The Content Type of a record in an {@code outcome_queue}. */
    public static final String OUTCOME_TYPE = "application/vnd.mqtt-dq.outcome+json";

    private static final long MAX_EXPIRY = Integer.MAX_VALUE;

    public boolean hasOutcomeType() {
        return OUTCOME_TYPE.equals(properties.contentType());
    }

    /** Approximate size in memory, in bytes; used to bound in-memory buffers. */
    public int weight() {
        long weight = 128L + payload.length + 2L * topic.length() + properties.weight();
        return (int) Math.min(weight, Integer.MAX_VALUE);
    }

    /**
     * The message with its remaining Message Expiry Interval (MQTT 5.0 section 3.3.2.3.3); empty if it has expired.
     *
     * @param nowMillis wall clock, in milliseconds since the epoch
     */
    public Optional<ApplicationMessage> unexpired(long nowMillis) {
        Long interval = properties.messageExpiry();
        if (interval == null) {
            return Optional.of(this);
        }
        long left = interval - Math.max(0, nowMillis - arrivedAtMillis) / 1000;
        return left <= 0 ? Optional.empty() : Optional.of(withProperties(properties.withMessageExpiry(left)));
    }

    /** The message with a Message Expiry Interval that ends at most this many seconds from now. */
    public ApplicationMessage expiringWithin(long seconds, long nowMillis) {
        long interval = Math.min(seconds, MAX_EXPIRY) + Math.max(0, nowMillis - arrivedAtMillis) / 1000;
        Long own = properties.messageExpiry();
        if (own != null && own <= interval) {
            return this;
        }
        return withProperties(properties.withMessageExpiry(interval));
    }

    /** The message after a wait elsewhere, which counts towards its Message Expiry Interval. */
    public ApplicationMessage afterWaiting(long seconds) {
        Long interval = properties.messageExpiry();
        if (interval == null) {
            return this;
        }
        MessageProperties shortened = properties.withMessageExpiry(Math.max(0, interval - seconds));
        return new ApplicationMessage(topic, payload, qos, retain, arrivedAtMillis, shortened);
    }

    /** The wall-clock time at which its delay ends; its arrival time if it has no valid delay. */
    public long heldUntilMillis() {
        return arrivedAtMillis + 1000L * properties.number(DELAY);
    }

    /** A copy that arrives now: its age restarts, it keeps its remaining expiry, and it is not delayed again. */
    public ApplicationMessage arrivingAt(long nowMillis) {
        List<UserProperty> others = properties.userProperties().stream()
                .filter(property -> !property.key().equals(DELAY))
                .toList();
        // An expired message stays unchanged, so that it is dropped as expired.
        return unexpired(nowMillis)
                .map(left -> new ApplicationMessage(
                        topic,
                        payload,
                        qos,
                        retain,
                        nowMillis,
                        left.properties().withUserProperties(others)))
                .orElse(this);
    }

    /** Adds {@link #ARRIVED_AT}, unless an earlier bridge has. */
    public ApplicationMessage withArrivalProperty(Instant arrival) {
        if (properties.userProperties().stream()
                .anyMatch(property -> property.key().equals(ARRIVED_AT))) {
            return this;
        }
        List<UserProperty> all = new ArrayList<>(properties.userProperties());
        all.add(new UserProperty(ARRIVED_AT, arrival.toString()));
        return withProperties(properties.withUserProperties(all));
    }

    /**
     * The time at which the message first reached a bridge, from its {@link #ARRIVED_AT} property. Returns
     * {@code otherwise} if that is missing or invalid, which is possible because any publisher can set it.
     */
    public long firstArrivalMillis(long otherwise) {
        for (UserProperty property : properties.userProperties()) {
            if (property.key().equals(ARRIVED_AT)) {
                try {
                    return Instant.parse(property.value()).toEpochMilli();
                } catch (DateTimeException | ArithmeticException notATime) {
                    return otherwise;
                }
            }
        }
        return otherwise;
    }

    public ApplicationMessage withPayload(byte[] other) {
        return new ApplicationMessage(topic, other, qos, retain, arrivedAtMillis, properties);
    }

    public ApplicationMessage withProperties(MessageProperties others) {
        return new ApplicationMessage(topic, payload, qos, retain, arrivedAtMillis, others);
    }

    /**
     * The message with its arrival time corrected to its {@linkplain AgeClock#corrected proven age}. If a step of the
     * system clock suggests that it is older still, its Message Expiry Interval is shortened by that difference. Expiry
     * protects against stale commands, so it errs towards the greater age.
     */
    public ApplicationMessage correctedBy(InstantSource clock) {
        ApplicationMessage proven = withProvenAge(clock);
        Long interval = properties.messageExpiry();
        if (interval == null) {
            return proven;
        }
        long stepSeconds = (proven.arrivedAtMillis - AgeClock.presumed(clock, arrivedAtMillis)) / 1000;
        if (stepSeconds <= 0) {
            return proven;
        }
        MessageProperties shortened = properties.withMessageExpiry(Math.max(0, interval - stepSeconds));
        return new ApplicationMessage(topic, payload, qos, retain, proven.arrivedAtMillis, shortened);
    }

    /** Like {@link #correctedBy}, but leaves the Message Expiry Interval unchanged. */
    public ApplicationMessage withProvenAge(InstantSource clock) {
        long corrected = AgeClock.corrected(clock, arrivedAtMillis);
        return corrected == arrivedAtMillis ? this : withArrival(corrected);
    }

    /**
     * Whether this message, as it is stored, has expired only because the system clock stepped. It may really be fresh,
     * so it must become a dead letter instead of being dropped.
     */
    public boolean isExpiredByClockStep(InstantSource clock) {
        long now = clock.millis();
        return correctedBy(clock).unexpired(now).isEmpty()
                && withProvenAge(clock).unexpired(now).isPresent();
    }

    /** A copy with another arrival time, such as that in another clock's time base. */
    public ApplicationMessage withArrival(long millis) {
        return new ApplicationMessage(topic, payload, qos, retain, millis, properties);
    }
}
