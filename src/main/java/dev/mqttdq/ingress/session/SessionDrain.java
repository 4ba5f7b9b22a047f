package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Empties a session before it is ended. It unsubscribes all filters, so that the other members of a share group receive
 * the new messages, and waits until the broker's backlog is stored and acknowledged.
 *
 * <p>No packet marks the end of the backlog, and silence alone could be a hung broker. So UNSUBSCRIBE is repeated: the
 * session is empty when the broker has responded at least twice, and no message arrived from before the last request
 * until the quiet period ends. A new connection starts a new drain. Belongs to the session's loop.
 */
final class SessionDrain {

    private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);

    private static final String UNSAVED = "cannot unsubscribe until the broker sessions are saved";

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final SessionStore store;
    private final Intake intake;
    private final Runnable onDrained;
    private long roundTripNanos;

    SessionDrain(LocalSubscription subscription, SessionContext context, Intake intake, Runnable onDrained) {
        this.subscription = subscription;
        this.context = context;
        store = context.store();
        this.intake = intake;
        this.onDrained = onDrained;
    }

    void begin(Round round) {
        if (!context.move().awaited().isEmpty()) {
            round.schedule(QUIET_PERIOD, () -> begin(round));
            return;
        }
        store.leaving(subscription);
        // Only a session that relies on its stored grants has to wait for the disk.
        if (store.revoke(subscription.clientId(), store.earlierFilters(subscription))
                || !subscription.resubscribingReplays(round.connack().features().version())) {
            unsubscribe(round, true);
        } else {
            round.retry(UNSAVED, BackOff.STEADY, () -> begin(round));
        }
    }

    private void unsubscribe(Round round, boolean first) {
        long arrivalsBefore = intake.arrivals();
        boolean idleBefore = intake.isIdle();
        long sentAtNanos = context.runtime().loop().nanoTime();
        List<String> filters = Stream.concat(
                        subscription.subscribedFilters().stream(), store.earlierFilters(subscription).stream())
                .toList();
        round.connection().unsubscribe(filters, round.<@Nullable RemoteException>onResponse(refusal -> {
            if (refusal != null) {
                String problem =
                        subscription.source().displayName() + " refused to unsubscribe: " + refusal.getMessage();
                round.retry(problem, BackOff.STEADY, () -> unsubscribe(round, true));
                return;
            }
            long tookNanos = context.runtime().loop().nanoTime() - sentAtNanos;
            roundTripNanos = first ? tookNanos : Math.min(roundTripNanos, tookNanos);
            round.schedule(first ? QUIET_PERIOD : quietPeriod(), () -> {
                boolean quiet = intake.arrivals() == arrivalsBefore && idleBefore && intake.isIdle();
                // A flow that is stopping reads nothing, so its silence says nothing about the backlog.
                if (quiet && !first && !context.budget().isShut()) {
                    onDrained.run();
                } else {
                    unsubscribe(round, false);
                }
            });
        }));
    }

    /** After a QoS 2 message, the broker needs one more round trip before it may send the next. */
    private Duration quietPeriod() {
        return Duration.ofNanos(Math.max(QUIET_PERIOD.toNanos(), roundTripNanos * 3 / 2));
    }
}
