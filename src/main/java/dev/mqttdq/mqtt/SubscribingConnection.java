package dev.mqttdq.mqtt;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** The subscribing role of a connection. */
public interface SubscribingConnection extends MqttConnection {

    /**
     * A filter that nobody subscribes to. Unsubscribing from it has no effect, and gets a response from a broker that
     * ignores pings.
     */
    String UNUSED_FILTER = "mqtt-dq/unused";

    /**
     * The assumed number of unacknowledged messages that a broker sends to a client, because MQTT does not announce it.
     * This is RabbitMQ's default, the smallest that we know.
     */
    int ASSUMED_WINDOW = 10;

    /**
     * Subscribes; in MQTT 5 with Retain As Published and No Local.
     *
     * @param identifier the Subscription Identifier, or 0 for none
     */
    void subscribe(String filter, int identifier, Qos qos, int retainHandling, Consumer<Suback> result);

    /** @param result null if the session no longer has any of the filters, otherwise the failure */
    void unsubscribe(List<String> filters, Consumer<@Nullable RemoteException> result);

    /** Sends PUBACK (QoS 1) or PUBREC (QoS 2). Neither is ever sent automatically for a new message. */
    void acknowledge(int packetId, Qos qos);

    /** Sends a PUBACK with a reason code; MQTT 5 only. */
    void respond(int packetId, int reasonCode);

    /** Runs a task on the I/O thread, so that its packets are flushed together. */
    void execute(Runnable task);

    /** Whether every message read from the socket has been passed to the listener. */
    boolean isCaughtUp();

    /** Whether a response may be queued behind incoming data: messages arrived recently, or backpressure is applied. */
    boolean isReceiving();

    /**
     * Sends a PINGREQ, in addition to those of the keep-alive.
     *
     * @param answered runs on the connection's thread, after the messages that the broker sent before its response;
     *     never if the connection ends first
     */
    void ping(Runnable answered);

    /**
     * Like {@link #ping}, and reports how many messages occupied the broker's in-flight window when it responded. A
     * shared connection cannot tell, and never answers.
     */
    default void countInflight(IntConsumer answered) {}

    /** The number of PINGRESPs on this connection. */
    long pingResponses();

    /**
     * Whether the session may have been replaced with an empty one, by an unanswered CONNECT of another publisher or
     * subscriber that shares this connection.
     */
    default boolean isSessionInDoubt() {
        return false;
    }

    /**
     * The other bridges that have stalled the shared session, because they are not running or cannot store their
     * messages; empty if there are none.
     */
    default List<String> blockedBy() {
        return List.of();
    }

    /**
     * Disconnects, and passes on the messages that the broker has sent until then, on the I/O thread. They cannot be
     * acknowledged. Completes when the socket is closed. A shared connection stays open, and completes at once.
     */
    default CompletableFuture<?> receiveUntilClosed(Consumer<InboundPublish> late) {
        return CompletableFuture.completedFuture(null);
    }
}
