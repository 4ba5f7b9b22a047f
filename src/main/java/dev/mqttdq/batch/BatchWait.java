package dev.mqttdq.batch;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.UserProperty;
import java.time.Duration;
import java.util.List;

/**
 * Measures how long a batch has waited at brokers, without comparing clocks. The batch has a Message Expiry Interval,
 * which each broker reduces, and a user property that repeats the original value.
 */
public final class BatchWait {

    /** The most that the two properties add to a packet. */
    public static final int PROPERTY_BYTES = 32;

    private static final String SENT_EXPIRY = "mqtt-dq-expiry";

    /**
     * If the interval has shrunk by this much or more, the batch has not really waited that long: a broker has lowered
     * the interval to its own maximum.
     */
    private static final Duration LONGEST_WAIT = Duration.ofDays(365);

    /**
     * The expiry interval of a batch. It is very long, because the batch may also hold messages without an expiry, and
     * so must not expire itself.
     */
    private static final Duration EXPIRY = LONGEST_WAIT.multipliedBy(2);

    /** AWS IoT Core keeps no message for longer, and lowers a longer interval to this. */
    private static final Duration EXPIRY_AT_AWS = Duration.ofDays(7);

    private BatchWait() {}

    /** The properties of a batch that holds a message with an expiry. */
    public static MessageProperties properties(boolean atAws) {
        long seconds = (atAws ? EXPIRY_AT_AWS : EXPIRY).toSeconds();
        return MessageProperties.NONE
                .withMessageExpiry(seconds)
                .withUserProperties(List.of(new UserProperty(SENT_EXPIRY, Long.toString(seconds))));
    }

    /** The seconds that a received batch has waited, at brokers and since its arrival. */
    public static long secondsOf(ApplicationMessage batch, long nowMillis) {
        Long left = batch.properties().messageExpiry();
        long atBrokers = left == null ? 0 : batch.properties().number(SENT_EXPIRY) - left;
        if (atBrokers < 0 || atBrokers >= LONGEST_WAIT.toSeconds()) {
            atBrokers = 0;
        }
        return atBrokers + Math.max(0, nowMillis - batch.arrivedAtMillis()) / 1000;
    }
}
