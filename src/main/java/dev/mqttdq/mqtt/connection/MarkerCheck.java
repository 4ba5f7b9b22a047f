package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.SessionMarker;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sets or verifies a {@link SessionMarker}, the subscription that identifies a persistent session, before a new
 * connection is used. An MQTT 5 broker reports on UNSUBSCRIBE whether the subscription existed, which needs no
 * permission to publish. With other brokers, the check publishes an empty message to the marker's topic, and waits for
 * its <i>echo</i>. Belongs to the connection's I/O thread.
 */
final class MarkerCheck {

    private static final int NO_SUBSCRIPTION_EXISTED = 0x11;
    /**
     * How long to wait for the echo after the broker has confirmed the message. It may route the message only after it
     * has answered the ping that follows it.
     */
    private static final long ECHO_GRACE_SECONDS = 1;

    private final SessionMarker marker;
    private final OutboundHandler outbound;
    private final EventExecutor thread;
    private final boolean v5;
    private final Consumer<@Nullable String> result;
    private boolean needsEcho = true;
    private boolean finished;

    /** @param result called once: null if the connection may be used, otherwise the problem */
    MarkerCheck(
            SessionMarker marker,
            OutboundHandler outbound,
            EventExecutor thread,
            boolean v5,
            Consumer<@Nullable String> result) {
        this.marker = marker;
        this.outbound = outbound;
        this.thread = thread;
        this.v5 = v5;
        this.result = result;
    }

    void start(boolean sessionPresent) {
        String expected = marker.expected();
        if (expected == null || !sessionPresent) {
            set(marker.fresh());
        } else if (v5) {
            detectEchoNeed();
            unsubscribe(SessionMarker.ofCheck(expected, marker.checks()), code -> {
                if (needsEcho) {
                    // The echo first uses the topic without the $. HiveMQ closes the connection on a publish to a $
                    // topic, and VerneMQ drops the message.
                    echo(SessionMarker.unreserved(expected), () -> verifyByEcho(expected));
                } else {
                    finish(code == 0 ? null : "the broker has replaced it");
                }
            });
        } else {
            verifyByEcho(expected);
        }
    }

    private void set(String topic) {
        if (!v5) {
            subscribe(topic);
            return;
        }
        detectEchoNeed();
        for (int check = 0; check < SessionMarker.MAX_CHECKS; check++) {
            subscribe(SessionMarker.ofCheck(topic, check), code -> {});
        }
        subscribe(topic, code -> {
            if (needsEcho) {
                subscribe(SessionMarker.unreserved(topic));
            } else {
                finish(null);
            }
        });
    }

    /**
     * Detects brokers that report success for any UNSUBSCRIBE, by unsubscribing from the fresh topic, which was never
     * subscribed. The next request can follow at once, because an echo is assumed to be needed until the response says
     * otherwise.
     */
    private void detectEchoNeed() {
        unsubscribe(marker.fresh(), code -> needsEcho = code != NO_SUBSCRIPTION_EXISTED);
    }

    boolean isFinished() {
        return finished;
    }

    private void verifyByEcho(String expected) {
        echo(expected, () -> finish("the broker has replaced it, or denies access to " + expected));
    }

    private void echo(String topic, Runnable missing) {
        if (finished) {
            return;
        }
        // QoS 0, because the interrupted exchanges may still fill the broker's receive quota.
        outbound.publish(
                new OutboundPublish(topic, new byte[0], Qos.AT_MOST_ONCE, false, MessageProperties.NONE),
                new PublishExchange(() -> {}),
                read -> thread.schedule(missing, ECHO_GRACE_SECONDS, TimeUnit.SECONDS));
    }

    void received(List<InboundPublish> messages) {
        String expected = marker.expected();
        if (expected != null
                && messages.stream()
                        .map(InboundPublish::topic)
                        .anyMatch(
                                topic -> topic.equals(expected) || topic.equals(SessionMarker.unreserved(expected)))) {
            finish(null);
        }
    }

    /**
     * Subscribes, and ends the check successfully even if the broker refuses. The connection can still publish; the
     * session then fails its next verification, and its messages are resent.
     */
    private void subscribe(String topic) {
        subscribe(topic, code -> finish(null));
    }

    /** Subscribes without the No Local option of MQTT 5, so that this client receives its own message. */
    private void subscribe(String topic, IntConsumer reasonCode) {
        outbound.request(id -> Packets.subscribe(id, topic, 0, Qos.AT_MOST_ONCE, 0, false), reasonCode);
    }

    private void unsubscribe(String topic, IntConsumer reasonCode) {
        outbound.request(id -> Packets.unsubscribe(id, List.of(topic)), reasonCode);
    }

    private void finish(@Nullable String problem) {
        if (!finished) {
            finished = true;
            result.accept(problem);
        }
    }
}
