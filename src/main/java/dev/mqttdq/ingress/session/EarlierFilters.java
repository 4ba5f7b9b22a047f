package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unsubscribes the filters of an earlier configuration. Those that the broker does not confirm stay stored, and are
 * retried on the next connection. Belongs to the session's loop.
 */
final class EarlierFilters {

    private static final Logger log = LoggerFactory.getLogger(EarlierFilters.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    /** Bounds the duplicates of steady traffic, which cannot be told from a backlog. */
    private static final Duration MAX_GROUP_OVERLAP = Duration.ofSeconds(30);
    /** On a slow link, a backlog pauses for a round trip after each window, and for two with QoS 2. */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(5);

    private final LocalSubscription subscription;
    private final SessionStore store;
    private final ReceiveBudget budget;
    private final Intake intake;
    private final TopicMove move;
    private final List<String> filters;

    /** @param filters as they appear in SUBSCRIBE */
    EarlierFilters(LocalSubscription subscription, SessionContext context, Intake intake, List<String> filters) {
        this.subscription = subscription;
        store = context.store();
        budget = context.budget();
        move = context.move();
        this.intake = intake;
        this.filters = filters;
    }

    boolean isEmpty() {
        return filters.isEmpty();
    }

    /** Call it only after the current filters are granted, or messages that match both would be missed. */
    void remove(Round round) {
        boolean remoteGroup =
                !subscription.source().isLocal() && filters.stream().anyMatch(filter -> filter.startsWith("$share/"));
        awaitQuiet(round, remoteGroup ? MAX_GROUP_OVERLAP : Duration.ZERO);
    }

    /**
     * Some brokers queue per share group and discard that queue with its last member, so a remote's old group is
     * drained first.
     */
    private void awaitQuiet(Round round, Duration left) {
        if (left.compareTo(Duration.ZERO) <= 0) {
            unsubscribe(round);
            return;
        }
        long before = intake.arrivals();
        boolean idleBefore = intake.isIdle();
        round.schedule(QUIET_PERIOD, () -> {
            boolean silent = intake.arrivals() == before;
            boolean blocked =
                    budget.held() > 0 || !round.connection().blockedBy().isEmpty();
            if (budget.isShut() || (silent && blocked)) {
                // The silence says nothing about the backlog.
                awaitQuiet(round, left);
            } else if (silent && idleBefore && intake.isIdle()) {
                unsubscribe(round);
            } else {
                awaitQuiet(round, left.minus(QUIET_PERIOD));
            }
        });
    }

    private void unsubscribe(Round round) {
        if (filters.isEmpty()) {
            store.confirmOnly(subscription);
            return;
        }
        if (!store.mayUnsubscribe() || !move.awaited().isEmpty() || !store.revoke(subscription.clientId(), filters)) {
            round.schedule(POLL, () -> unsubscribe(round));
            return;
        }
        round.connection().unsubscribe(filters, round.<@Nullable RemoteException>onResponse(refusal -> {
            if (refusal == null) {
                store.confirmOnly(subscription);
            } else {
                log.warn(
                        "{}: {} refused to unsubscribe {}: {}",
                        subscription.bridge(),
                        subscription.source().displayName(),
                        Printable.of(String.join(", ", filters)),
                        refusal.getMessage());
            }
        }));
    }
}
