package dev.mqttdq.mqtt.connection;

import dev.mqttdq.mqtt.MqttConnection;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The steps of {@link MqttConnection#finishExchanges}:
 *
 * <ol>
 *   <li>The connection publishes nothing new, and waits for the acknowledgements of its messages in flight.
 *   <li>If it receives messages, it stops reading, and waits until it has stored and acknowledged those that it has.
 *   <li>It then disconnects, and reads the messages in transit until the broker closes the socket.
 * </ol>
 *
 * <p>Belongs to the connection's I/O thread.
 */
final class PlannedClose {

    /** Bounds each wait, because all users of the connection are delayed. The remaining messages are duplicated. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private static final Duration POLL = Duration.ofMillis(10);

    private final BrokerConnection connection;
    private final BrokerPipeline pipeline;
    private final EventLoop thread;
    private final CompletableFuture<Void> finished = new CompletableFuture<>();

    PlannedClose(BrokerConnection connection, BrokerPipeline pipeline, EventLoop thread) {
        this.connection = connection;
        this.pipeline = pipeline;
        this.thread = thread;
    }

    CompletableFuture<Void> finished() {
        return finished;
    }

    void start(boolean receiving) {
        Runnable next = receiving ? this::finishReceiving : this::complete;
        connection.confirmQos0();
        await(() -> connection.window().inflight() == 0, next);
    }

    private void finishReceiving() {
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
