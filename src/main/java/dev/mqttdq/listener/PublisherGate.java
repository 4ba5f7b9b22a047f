package dev.mqttdq.listener;

import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.access.Refusal;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps publishers away while this instance could not store their messages or wills: during a drain or a shutdown, in
 * standby, and if there is no memory for a will. Confined to the listener's thread, except where a method says
 * otherwise.
 */
final class PublisherGate {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /** Limits the wait for the last messages, so that a destination that is not running does not delay the others. */
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(2);

    private final Sessions sessions;
    private final Supplier<AccessControl> access;
    private final Routing routing;
    private final PublishBudget budget;
    private final TaskLoop loop;
    private boolean shuttingDown;

    PublisherGate(
            Sessions sessions, Supplier<AccessControl> access, Routing routing, PublishBudget budget, TaskLoop loop) {
        this.sessions = sessions;
        this.access = access;
        this.routing = routing;
        this.budget = budget;
        this.loop = loop;
    }

    /** Why an authenticated client may not connect; null if it may. */
    @Nullable
    Refusal refusal(ClientName name, ConnectRequest request) {
        if (name.isInstance()) {
            return null;
        }
        if (shuttingDown) {
            return Refusal.SHUTTING_DOWN;
        }
        Session known = sessions.find(name);
        if (!routing.acceptsClients() || (known != null && known.awaitsEndOfDrain())) {
            return Refusal.DRAINING_OR_IN_STANDBY;
        }
        InboundPublish will = request.will();
        boolean fits = will == null
                || !access.get().allowsPublishing(name, will.topic())
                || budget.hasRoomForWill(
                        routing.destinations(will.topic()), will.message(0).weight());
        return fits ? null : Refusal.NO_MEMORY_FOR_WILL;
    }

    /**
     * Disconnects the publishers if a bridge or queue is being drained. The result completes when their last messages
     * and wills have been handed to their destinations, or after a timeout. Thread-safe.
     */
    CompletableFuture<?> closeForDrain() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            List<Destination> draining = routing.draining();
            if (draining.isEmpty()) {
                done.complete(null);
            } else {
                close(draining::contains, done);
            }
        });
        return done;
    }

    /**
     * Disconnects the publishers before the bridges and queues stop, and completes as {@link #closeForDrain} does.
     * Clients that stay connected can still publish to the local broker. Thread-safe.
     */
    CompletableFuture<?> closeForShutdown() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            if (shuttingDown) {
                done.complete(null);
            } else {
                shuttingDown = true;
                close(destination -> !destination.equals(Destination.LOCAL_BROKER), done);
            }
        });
        return done;
    }

    private void close(Predicate<Destination> stopping, CompletableFuture<Void> done) {
        List<Session> all = sessions.all();
        all.forEach(session -> session.leave(stopping));
        long deadlineNanos = loop.nanoTime() + HANDOVER_TIMEOUT.toNanos();
        loop.pollUntil(
                () -> all.stream().noneMatch(session -> session.publishes().hasUndispatched())
                        || loop.nanoTime() - deadlineNanos >= 0,
                POLL_INTERVAL,
                () -> done.complete(null));
    }
}
