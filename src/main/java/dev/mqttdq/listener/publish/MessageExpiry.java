package dev.mqttdq.listener.publish;

import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.concurrent.TimeUnit;

/** Counts the time that a message waits in memory against its Message Expiry Interval (MQTT 5.0 section 3.3.2.3.3). */
final class MessageExpiry {

    private MessageExpiry() {}

    /**
     * Whether the message has expired while it waited. A wait of less than a second never expires a message, so the
     * receiver decides what an interval of 0 means.
     */
    static boolean hasPassed(InboundPublish publish, long waitedNanos) {
        Long interval = publish.properties().messageExpiry();
        return interval != null && TimeUnit.NANOSECONDS.toSeconds(waitedNanos) >= Math.max(1, interval);
    }

    /** The message with its remaining interval. That is 0 if it has expired, which makes a bridge or queue drop it. */
    static InboundPublish deduct(InboundPublish publish, long waitedNanos) {
        Long interval = publish.properties().messageExpiry();
        long waited = TimeUnit.NANOSECONDS.toSeconds(waitedNanos);
        if (interval == null || waited <= 0) {
            return publish;
        }
        return publish.withProperties(publish.properties().withMessageExpiry(Math.max(0, interval - waited)));
    }
}
