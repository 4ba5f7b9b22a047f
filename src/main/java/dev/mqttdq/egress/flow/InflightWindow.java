package dev.mqttdq.egress.flow;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.time.Duration;
import org.springframework.util.Assert;

/**
 * Limits the unacknowledged messages of one connector. A QoS 0 message takes room only until it is written, although it
 * stays in flight until it is confirmed. Belongs to the connector's loop.
 */
public final class InflightWindow {

    private static final int MIN_READ_AHEAD = 32;
    private static final int MAX_READ_AHEAD = 1_024;
    private static final long PERIOD = Duration.ofMillis(50).toNanos();

    private final int maxInflight;

    // The limits of the current connection.
    private int receiveMaximum;
    private int maxQos2;

    // The messages in flight.
    private int messages;
    private int qos2;
    private int writtenQos0;

    // The recent throughput, which sizes the read-ahead.
    private long periodStart;
    private int completedInPeriod;
    private int completedInLastPeriod;

    /** @param maxInflight 0 for no limit besides the remote's */
    public InflightWindow(int maxInflight) {
        this.maxInflight = maxInflight == 0 ? Integer.MAX_VALUE : maxInflight;
    }

    /** Applies the limits of a new connection. */
    public void open(Connack limits) {
        receiveMaximum = limits.receiveMaximum();
        maxQos2 = limits.maximumOpenQos2();
    }

    /** Whether one more message of any QoS may be sent. */
    public boolean hasRoom() {
        return messages - writtenQos0 < capacity() && qos2 < maxQos2;
    }

    public void add(OutboundPublish publish) {
        Assert.state(hasRoom(), "the in-flight window is exceeded");
        messages++;
        if (publish.qos() == Qos.EXACTLY_ONCE) {
            qos2++;
        }
    }

    public void qos0Written() {
        Assert.state(writtenQos0 < messages, "a written QoS 0 message is not in flight");
        writtenQos0++;
    }

    /** Whether only a confirmation of written QoS 0 messages is missing. */
    public boolean awaitsOnlyConfirmation() {
        return messages > 0 && messages == writtenQos0;
    }

    /** @param written whether {@link #qos0Written} was called for it */
    public void remove(OutboundPublish publish, boolean written) {
        Assert.state(messages > 0, "a message leaves an empty in-flight window");
        messages--;
        if (written) {
            writtenQos0--;
        }
        completedInPeriod++;
        if (publish.qos() == Qos.EXACTLY_ONCE) {
            qos2--;
        }
    }

    public int capacity() {
        return Math.min(maxInflight, receiveMaximum);
    }

    /** Whether a full window has reached the remote's limit or the configured one. */
    public Bottleneck limit() {
        return messages - writtenQos0 >= receiveMaximum || qos2 >= maxQos2
                ? Bottleneck.RECEIVE_MAXIMUM
                : Bottleneck.WINDOW;
    }

    /**
     * How many messages to read from a partition at a time. Each read wakes a store thread, so a fast connection reads
     * more than its window.
     */
    public int readAhead(long now) {
        long elapsed = now - periodStart;
        if (elapsed >= PERIOD || elapsed < 0) {
            completedInLastPeriod = elapsed < 2 * PERIOD ? completedInPeriod : 0;
            completedInPeriod = 0;
            periodStart = now;
        }
        int forWindow = maxInflight == Integer.MAX_VALUE
                ? Math.max(MIN_READ_AHEAD, Math.min(MAX_READ_AHEAD, 2 * messages))
                : maxInflight;
        return Math.max(forWindow, Math.min(MAX_READ_AHEAD, completedInLastPeriod));
    }
}
