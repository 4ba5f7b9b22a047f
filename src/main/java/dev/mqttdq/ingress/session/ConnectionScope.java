package dev.mqttdq.ingress.session;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The requests that a session makes on one connection in one {@link SessionPhase}. When either changes, the scope is
 * cancelled, and its late responses and timers are ignored. Belongs to the session's loop.
 */
final class ConnectionScope {

    private static final Logger log = LoggerFactory.getLogger(ConnectionScope.class);

    /** Receives the outcome of the requests. */
    interface Listener {

        void progressed(boolean subscribed, @Nullable String problem);

        /** The connection has to be replaced. */
        void renew(RemoteException reason);
    }

    private final String bridge;
    private final TaskLoop loop;
    private final SubscribingConnection connection;
    private final Connack connack;
    private final Listener listener;
    private @Nullable String loggedProblem;
    private boolean hasProblem;
    private boolean cancelled;

    ConnectionScope(
            String bridge, TaskLoop loop, SubscribingConnection connection, Connack connack, Listener listener) {
        this.bridge = bridge;
        this.loop = loop;
        this.connection = connection;
        this.connack = connack;
        this.listener = listener;
    }

    SubscribingConnection connection() {
        return connection;
    }

    Connack connack() {
        return connack;
    }

    boolean isV5() {
        return connack.features().version() == ProtocolVersion.V5;
    }

    void cancel() {
        cancelled = true;
    }

    /** Wraps a response handler, so that it runs on the loop unless the scope is cancelled by then. */
    <T extends @Nullable Object> Consumer<T> onResponse(Consumer<T> handler) {
        return response -> loop.execute(() -> {
            if (!cancelled) {
                handler.accept(response);
            }
        });
    }

    /** Runs a task after a delay, unless the scope is cancelled by then. */
    void schedule(Duration delay, Runnable task) {
        loop.schedule(delay, () -> {
            if (!cancelled) {
                task.run();
            }
        });
    }

    /** Unsubscribes, and runs one of the two handlers on the loop. */
    void unsubscribe(List<String> filters, Runnable done, Consumer<RemoteException> refused) {
        connection.unsubscribe(filters, this.<@Nullable RemoteException>onResponse(refusal -> {
            if (refusal == null) {
                done.run();
            } else {
                refused.accept(refusal);
            }
        }));
    }

    void reportSubscribed() {
        hasProblem = false;
        listener.progressed(true, null);
    }

    void reportProblem(String problem) {
        hasProblem = true;
        listener.progressed(false, problem);
    }

    boolean hasProblem() {
        return hasProblem;
    }

    /** Reports a refusal, and repeats the request after the delay. Only a changed problem is logged as a warning. */
    void retry(String problem, Duration delay, Runnable request) {
        log.atLevel(problem.equals(loggedProblem) ? Level.DEBUG : Level.WARN)
                .log("{}: {}; retrying in {} s", bridge, problem, delay.toSeconds());
        loggedProblem = problem;
        reportProblem(problem);
        schedule(delay, request);
    }

    /** Replaces the connection. */
    void fail(RemoteException reason) {
        listener.renew(reason);
    }
}
