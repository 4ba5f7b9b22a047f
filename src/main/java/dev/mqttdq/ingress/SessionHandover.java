package dev.mqttdq.ingress;

import dev.mqttdq.ingress.IngressState.Presence;
import dev.mqttdq.ingress.SourceMonitor.Kind;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.message.Printable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the active {@link LocalSession}, and moves to a new client ID without loss when {@code clientid_prefix} has changed. The new
 * session subscribes first and then disconnects, so that the broker queues for it while the old one is drained and ended. That keeps
 * the order; messages published while both are subscribed arrive twice. An interrupted handover is repeated at the next start.
 *
 * <p>Belongs to the loop; any thread may call {@link #state} and {@link #subscribed}.
 */
final class SessionHandover {

    private static final Logger log = LoggerFactory.getLogger(SessionHandover.class);
    private static final Duration POLL = Duration.ofMillis(20);

    /** The old ID may be unauthorized by now, or in use by another site. It must not block the new session. */
    private static final int MAX_DISCONNECTS = 3;

    private enum Phase {
        SUBSCRIBING_NEW,
        DRAINING_OLD,
        DONE
    }

    /** Creates a session. Unless it consumes, it acknowledges nothing and the broker keeps its messages. */
    interface SessionFactory {
        LocalSession create(LocalSubscription subscription, boolean consumes);
    }

    private final LocalSubscription target;
    private final Deque<String> oldClientIds;
    private final EventLoop loop;
    private final SourceMonitor monitor;
    private final SessionFactory factory;
    private final CompletableFuture<Void> subscribed = new CompletableFuture<>();
    private volatile LocalSession session;
    private volatile Phase phase;
    private volatile boolean leaving;
    private boolean stopped;

    SessionHandover(
            LocalSubscription subscription,
            LocalSessionNotes notes,
            EventLoop loop,
            SourceMonitor monitor,
            SessionFactory factory) {
        this.loop = loop;
        this.monitor = monitor;
        this.factory = factory;
        target = subscription.withClientId(subscription.targetClientId());
        oldClientIds = new ArrayDeque<>(
                notes.clientIds(target.bridge(), target.source().server()));
        oldClientIds.remove(target.clientId());
        phase = oldClientIds.isEmpty() ? Phase.DONE : Phase.SUBSCRIBING_NEW;
        session = factory.create(target, phase == Phase.DONE);
    }

    LocalSession session() {
        return session;
    }

    IngressState state() {
        boolean done = phase == Phase.DONE;
        IngressState state = session.state();
        return done
                ? state
                : new IngressState(
                        state.connected(), false, state.problem(), leaving ? Presence.LEAVING : Presence.STAYING);
    }

    /** Completes when the broker first grants the subscription. */
    CompletableFuture<Void> subscribed() {
        return subscribed;
    }

    void start() {
        stopped = false;
        var unused = session.subscribed().thenRun(() -> subscribed.complete(null));
        session.start();
        advance();
    }

    void stop() {
        stopped = true;
        session.stop();
    }

    void setLeaving(boolean leave) {
        leaving = leave;
        if (phase == Phase.DONE && leave) {
            session.leave();
        } else if (phase == Phase.DONE) {
            session.stay();
        }
    }

    private void advance() {
        if (stopped || phase == Phase.DONE) {
            return;
        }
        IngressState state = session.state();
        if (phase == Phase.SUBSCRIBING_NEW) {
            if (state.subscribed()) {
                nextSession();
            }
        } else if (state.presence() == Presence.LEFT) {
            oldClientIds.remove();
            nextSession();
        } else if (session.disconnects() >= MAX_DISCONNECTS || (state.connected() && state.problem() != null)) {
            monitor.warn(
                    Kind.HANDOVER_INCOMPLETE,
                    true,
                    "the previous session '%s' could not be drained (%s) and may still hold messages"
                            .formatted(
                                    Printable.of(SessionEntries.clientId(oldClientIds.remove())), state.whyNotLeft()),
                    "Make sure that this client ID is authorized and that no other site uses it, then restart the service");
            nextSession();
        }
        loop.schedule(POLL, this::advance);
    }

    private void nextSession() {
        session.stop();
        String old = oldClientIds.peek();
        session = factory.create(old == null ? target : target.withClientId(old), true);
        phase = old == null ? Phase.DONE : Phase.DRAINING_OLD;
        if (old != null) {
            log.info(
                    "{}: client ID changed to '{}'; draining the previous session '{}'",
                    target.bridge(),
                    Printable.of(target.wireClientId()),
                    Printable.of(SessionEntries.clientId(old)));
        }
        if (old != null || leaving) {
            session.leave();
        }
        session.start();
    }
}
