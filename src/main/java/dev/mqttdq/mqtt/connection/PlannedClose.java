package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.Will;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Closes a working connection without losing or duplicating messages. These are the steps of
 * {@link MqttConnection#finishExchanges}:
 *
 * <ol>
 *   <li>The connection publishes nothing new, and waits for the acknowledgements of its messages in flight.
 *   <li>If it leaves for another server, it publishes its will, which DISCONNECT would discard.
 *   <li>If it receives messages, it stops reading, and waits until it has stored and acknowledged those that it has.
 *   <li>It then disconnects, and reads the messages in transit until the broker closes the socket.
 * </ol>
 *
 * <p>Belongs to the connection's I/O thread.
 */
final class PlannedClose {

    /**
     * The limit for each step, because all publishers and subscribers of the connection are delayed. Messages that are
     * still unacknowledged then are duplicated.
     */
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private static final Duration POLL = Duration.ofMillis(10);

    private final BrokerConnection connection;
    private final ConnectionSettings settings;
    private final BrokerPipeline pipeline;
    private final EventLoop thread;
    private final CompletableFuture<Void> finished = new CompletableFuture<>();

    PlannedClose(BrokerConnection connection, ConnectionSettings settings, BrokerPipeline pipeline, EventLoop thread) {
        this.settings = settings;
        this.connection = connection;
        this.pipeline = pipeline;
        this.thread = thread;
    }

    CompletableFuture<Void> finished() {
        return finished;
    }

    /** @param leaving whether the next connection goes to another server */
    void start(boolean leaving) {
        connection.confirmQos0();
        await(() -> connection.window().inflight() == 0, leaving ? this::publishWill : this::finishReceiving);
    }

    /** Publishes the will, because the server that is being left would otherwise keep reporting this site as online. */
    private void publishWill() {
        Will will = settings.will();
        AtomicBoolean answered = new AtomicBoolean(will == null);
        if (will != null) {
            pipeline.outbound.publish(
                    new OutboundPublish(
                            will.topic(), will.payload(), will.qos(), will.retain(), MessageProperties.NONE),
                    new PublishExchange(),
                    refusal -> answered.set(true));
        }
        await(answered::get, this::finishReceiving);
    }

    private void finishReceiving() {
        if (!settings.receiving()) {
            complete();
            return;
        }
        pipeline.inbound.stopReading();
        await(connection::isReadyForLateMessages, () -> {
            var unused = connection.receiveUntilClosed(connection::arrivedLate).thenRun(this::complete);
        });
    }

    private void complete() {
        finished.complete(null);
    }

    private void await(BooleanSupplier condition, Runnable next) {
        poll(condition, next, thread.ticker().nanoTime() + MAX_WAIT.toNanos());
    }

    private void poll(BooleanSupplier condition, Runnable next, long deadlineNanos) {
        if (connection.isClosed()) {
            complete();
        } else if (condition.getAsBoolean() || thread.ticker().nanoTime() - deadlineNanos >= 0) {
            next.run();
        } else {
            var unused =
                    thread.schedule(() -> poll(condition, next, deadlineNanos), POLL.toNanos(), TimeUnit.NANOSECONDS);
        }
    }
}
