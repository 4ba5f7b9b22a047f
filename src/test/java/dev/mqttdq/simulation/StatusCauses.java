package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.Fault.BATCH_LIMIT;
import static dev.mqttdq.simulation.Fault.DENIED_TOPIC;
import static dev.mqttdq.simulation.Fault.LEASE_LOSS;
import static dev.mqttdq.simulation.Fault.PAUSE;

import dev.mqttdq.batch.Receipt;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The faults that justify each status of a bridge. A status that blames anything else would mislead the operator. */
final class StatusCauses {

    /** A silent link is noticed after a keep-alive, and a status may describe the last five minutes. */
    private static final Duration MEMORY = Duration.ofMinutes(8);

    private static final Duration RECEIPT_RECOVERY = Duration.ofSeconds(10);
    private static final String NO_RECEIPTS = "The receiver does not confirm the batches";
    private static final Map<Pattern, Predicate<Fault>> CAUSES = new LinkedHashMap<>();

    static {
        // A power failure can leave a page unreadable.
        add("cannot store messages", fault -> fault.affectsStorage() || fault == LEASE_LOSS || fault.cutsPower());
        add(
                "Expected bridge workers are missing(?!: cannot read)",
                fault -> fault.affectsStorage() || fault == LEASE_LOSS);
        add(
                "Expected bridge workers are missing: cannot read",
                fault -> fault.affectsStorage() || fault == LEASE_LOSS || fault.cutsPower());
        add("No instance runs this bridge", fault -> fault == LEASE_LOSS || fault.affectsStorage());
        add("Paused by an operator", fault -> fault == PAUSE);
        add("The remote refuses some messages", fault -> fault == DENIED_TOPIC || fault == BATCH_LIMIT);
        add("same credentials|data directory", fault -> false);
        add("refused the subscription", fault -> false);
        add("Messages run in a loop", fault -> false);
        add("Draining for scale-down", fault -> false);
        add("Cluster aggregation is partial", fault -> false);
        add("The connection to the remote is unstable", StatusCauses::closesConnections);
        add(NO_RECEIPTS, fault -> true);
        add("the remote has acknowledged none", fault -> true);
    }

    private final World world;
    /** By route, when the remote last held back a receipt behind the messages of an inbound bridge. */
    private final Map<String, Long> receiptDelayedAtNanos = new HashMap<>();

    StatusCauses(World world) {
        this.world = world;
    }

    private static void add(String regex, Predicate<Fault> causes) {
        CAUSES.put(Pattern.compile(regex), causes);
    }

    private static boolean closesConnections(Fault fault) {
        return !fault.name().startsWith("CONSUMER") && fault != PAUSE && fault != Fault.REPLAY && fault != DENIED_TOPIC;
    }

    /** Call it once a second for each route. */
    void check(String route, String status) {
        long now = world.scheduler.nanoTime();
        if (isReceiptQueued(route)) {
            receiptDelayedAtNanos.put(route, now);
        }
        List<String> unexplained = CAUSES.entrySet().stream()
                .filter(cause ->
                        cause.getKey().matcher(status).find() && !world.ledger.faults.within(MEMORY, cause.getValue()))
                .map(cause -> cause.getKey().pattern())
                .toList();
        Long delayedAt = receiptDelayedAtNanos.get(route);
        boolean delayed = unexplained.equals(List.of(NO_RECEIPTS))
                && delayedAt != null
                && now - delayedAt < RECEIPT_RECOVERY.toNanos();
        world.ledger.reach.count(
                Reach.Invariant.STATUS_CAUSE, delayed ? "a receipt waited behind inbound messages" : null);
        world.ledger.require(unexplained.isEmpty() || delayed, "no fault explains the status %s", status);
    }

    private boolean isReceiptQueued(String route) {
        if (!world.scenario.route(route).batched() || world.scenario.bridge(route) == null) {
            return false;
        }
        String topic = Receipt.topic(world.scenario.bridge(route).batch().topic());
        return world.remote.sessions.values().stream()
                .flatMap(session -> session.queued.stream())
                .anyMatch(queued -> queued.message().topic().equals(topic));
    }
}
