package dev.mqttdq.simulation;

import dev.mqttdq.simulation.Reach.Event;
import dev.mqttdq.simulation.Reach.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Demands a cause for each duplicate. A message may be stored once for each time that the source sent it, and each
 * stored copy may be delivered once. A copy is delivered again only on another connection before it is settled, or
 * after a fault undid its settlement.
 */
final class Duplicates {

    private static final int NO_CONNECTION = -1;

    /** A QoS 2 message is delivered with its PUBREL, after three crossings of the slowest link. */
    private static final long TRANSIT_NANOS = Duration.ofSeconds(1).toNanos();

    private static final class Account {
        int mayStore;
        int mayDeliver;
        int undoneSettlements;
        /** The connections of the deliveries that are not settled yet. */
        final List<Integer> inFlight = new ArrayList<>();

        int newestConnection;
        long inTransitUntilNanos;
        /** A delivery before this time was sent by a bridge that has stopped since. */
        long abandonedUntilNanos;

        long settledAt = Long.MIN_VALUE;
    }

    private final Scheduler scheduler;
    private final Reach reach;
    private final Map<Message, Account> accounts = new HashMap<>();

    Duplicates(Scheduler scheduler, Reach reach) {
        this.scheduler = scheduler;
        this.reach = reach;
    }

    private Account of(Message message) {
        return accounts.computeIfAbsent(message, any -> new Account());
    }

    /** The source has sent it, an operator replays it, or an append has failed and will be retried. */
    void mayStoreAgain(Message message) {
        of(message).mayStore++;
    }

    /** Returns false if nothing explains this copy. */
    boolean appending(Message message) {
        return of(message).mayStore-- > 0;
    }

    /** The last queue on its way is storing a copy. */
    void queued(Message message) {
        of(message).mayDeliver++;
    }

    void sent(Message message) {
        of(message).inTransitUntilNanos = scheduler.nanoTime() + TRANSIT_NANOS;
    }

    /**
     * Returns false if nothing explains this delivery.
     *
     * @param connection later connections have higher numbers
     */
    boolean delivered(Message message, int connection) {
        Account account = of(message);
        if (connection < account.newestConnection) {
            reach.exempt(Invariant.NO_DUPLICATE, "it was in transit on an abandoned connection");
            return true;
        }
        reach.checked(Invariant.NO_DUPLICATE);
        boolean sameConnection = connection == account.newestConnection;
        account.newestConnection = connection;
        int awaitedOn = scheduler.nanoTime() < account.abandonedUntilNanos ? NO_CONNECTION : connection;
        account.inTransitUntilNanos = 0;
        account.abandonedUntilNanos = 0;
        for (int i = 0; i < account.inFlight.size(); i++) {
            if (account.inFlight.get(i) != connection) {
                if (account.inFlight.remove(i) == NO_CONNECTION && sameConnection) {
                    reach.exemptChecked(
                            Invariant.NO_DUPLICATE, "its bridge or queue stopped before the acknowledgement");
                }
                account.inFlight.add(awaitedOn);
                reach.occurred(Event.RETRY_AFTER_RECONNECT);
                return true;
            }
        }
        account.inFlight.add(awaitedOn);
        if (account.mayDeliver > 0) {
            account.mayDeliver--;
            return true;
        }
        reach.occurred(Event.DUPLICATE_AFTER_CRASH);
        return account.undoneSettlements-- > 0;
    }

    /** Its unsettled deliveries may be repeated, also on the same connection. */
    void abandonDeliveries(Message message) {
        Account account = of(message);
        account.inFlight.replaceAll(connection -> NO_CONNECTION);
        account.abandonedUntilNanos = account.inTransitUntilNanos;
    }

    void settled(Message message) {
        Account account = of(message);
        account.settledAt = scheduler.nanoTime();
        if (!account.inFlight.isEmpty()) {
            account.inFlight.remove(account.inFlight.size() - 1);
        }
    }

    void settlementMayBeUndone(Message message) {
        Account account = of(message);
        // Each of its copies may have been settled in that time.
        account.undoneSettlements =
                Math.max(account.undoneSettlements, Math.max(message.writes, message.receiverWrites));
    }

    boolean isSettledSince(Message message, long nanoTime) {
        return of(message).settledAt >= nanoTime;
    }

    boolean maySettlementBeUndone(Message message) {
        return of(message).undoneSettlements > 0;
    }
}
