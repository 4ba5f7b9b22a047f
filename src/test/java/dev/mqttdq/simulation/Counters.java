package dev.mqttdq.simulation;

import dev.mqttdq.simulation.Reach.Invariant;
import java.util.IdentityHashMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compares the counters of one route, in one process, with what it did. A settlement must count from its checkpoint on.
 * Each unit has counters of its own: a route gets a new one when it is renamed or added again.
 */
final class Counters {

    private static final class Recorded {
        long all;
        long drops;
        long uncompared;
    }

    private final Reach reach;
    private final IdentityHashMap<@Nullable Object, Recorded> byUnit = new IdentityHashMap<>();
    private long unstored;
    private long settled;
    private long settledAfterDelivery;

    Counters(Reach reach) {
        this.reach = reach;
    }

    void sentBySource() {
        unstored++;
    }

    void stored() {
        unstored--;
    }

    void settled(Message message) {
        settled++;
        settledAfterDelivery += mayCountAsDelivered(message) ? 1 : 0;
    }

    private static boolean mayCountAsDelivered(Message message) {
        return message.isPassedOn() || message.dropUndone;
    }

    /** @param unit null for the queue of a removed bridge */
    void recorded(@Nullable Object unit, Message message) {
        Recorded recorded = byUnit.computeIfAbsent(unit, any -> new Recorded());
        recorded.all++;
        recorded.drops += mayCountAsDelivered(message) ? 0 : 1;
        if (message.dropUndone && !message.isPassedOn()) {
            reach.exemptChecked(Invariant.COUNTED, "a crash undid its drop, and a receipt may cover its position");
        }
        recorded.uncompared++;
    }

    /** The process or the run has ended. */
    void end() {
        for (Recorded recorded : byUnit.values()) {
            for (; recorded.uncompared > 0; recorded.uncompared--) {
                reach.exempt(
                        Invariant.COUNTED, "its bridge had no counters to read, or was removed before they were read");
            }
        }
    }

    /** Describes a wrong counter. */
    Optional<String> compare(SimulatedService.Status status) {
        Recorded recorded = byUnit.computeIfAbsent(status.unit(), any -> new Recorded());
        for (; recorded.uncompared > 0; recorded.uncompared--) {
            reach.checked(Invariant.COUNTED);
        }
        long counted = status.published() + status.dropped();
        long most = settled + Math.max(0, unstored) + status.unsettledDrops();
        if (status.published() > settledAfterDelivery) {
            return Optional.of("counts %d messages as delivered instead of %d"
                    .formatted(status.published(), settledAfterDelivery));
        }
        if (status.dropped() < recorded.drops) {
            return Optional.of("counts %d of %d dropped messages".formatted(status.dropped(), recorded.drops));
        }
        return counted < recorded.all || counted > most
                ? Optional.of("counts %d messages instead of %d to %d".formatted(counted, recorded.all, most))
                : Optional.empty();
    }
}
