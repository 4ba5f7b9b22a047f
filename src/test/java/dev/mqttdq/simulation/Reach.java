package dev.mqttdq.simulation;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** How much of the traffic each invariant has checked, and which rare events have occurred, in one run or several. */
final class Reach {

    /** With the events that it applies to. */
    enum Invariant {
        /** Each settlement. */
        NO_LOSS(0.95),
        /** Each delivery. */
        NO_DUPLICATE(0.95),
        /** Each first delivery on a route that keeps order. */
        IN_ORDER(0.95),
        /** Each message that the receiver of a batched link stores. */
        RECEIVED_ONCE(0.97),
        /** Each settlement that a checkpoint has recorded. */
        COUNTED(0.99),
        /** Each message in the period of a replay that reports success. */
        REPLAYED(0.95),
        /** Each retained topic at the end of a run, on a route that keeps order. */
        LAST_VALUE(0.95),
        /** Each message of the liveness phase that its faults do not touch. Replaced values are exempt. */
        PROGRESS(0.9),
        /** Each second in which a route has been stuck for a minute. */
        VISIBLE(0.99),
        /** Each status, which may blame only a fault that has occurred. */
        STATUS_CAUSE(0.99);

        /** The share that must be checked. It leaves room for one seed in which an exemption covers most messages. */
        final double minimumShare;

        Invariant(double minimumShare) {
            this.minimumShare = minimumShare;
        }
    }

    /** Events without which a rule of the checker would be dead code. */
    enum Event {
        RETRY_AFTER_RECONNECT,
        DUPLICATE_AFTER_CRASH,
        REDELIVERY_BY_SOURCE,
        REPLACED,
        TOO_OLD,
        OVERFLOW,
        OVERFLOW_WITHOUT_ROOM,
        DEAD_LETTER,
        WRAPPED_PAYLOAD,
        STAMPED_OBJECT,
        NO_SUBSCRIBER,
        LIVE_FIRST,
        GIVEN_UP,
        FAILED_APPEND,
        COMPLETE_REPLAY,
        LONG_PAUSE,
        REPLAY_OF_SEVERAL_PAGES,
        KEY_INDEX_FULL,
        JOURNAL_WRAP,
        SHARED_JOURNAL_WRAP,
        SHARED_JOURNAL_SPLIT,
        WRITE_DURING_FSYNC,
        SEGMENT_DELETED,
        NO_SPACE,
        DIRECTORY_ERROR,
        SENDER_CRASH,
        RECEIVER_CRASH,
        POSITIONS_FROM_KEYS,
        SEVERAL_SENDERS_AT_ONE_RECEIVER,
        ACKNOWLEDGED_TO_DEVICE,
        RESENT_BY_DEVICE,
        STORED_BY_TWO_BRIDGES,
        REBUILD_DURING_WRITE,
        OUTBOUND_REPLACED,
        WILL_STORED,
        LASTING_REFUSED_CLIENT,
        LASTING_POISON_CLIENT,
        LASTING_SLOW_CLIENT,
        LASTING_FLOODING_CLIENT,
        LASTING_SILENT_CLIENT,
        LATE_ACKNOWLEDGEMENT,
        STORED_BY_LISTENER,
        LASTING_FLAPPING_LINK,
        LASTING_POISON_TOPIC,
        LASTING_POISON_ON_EVERY_TOPIC,
        LASTING_DENIED_TOPIC,
        LASTING_MANY_DENIED_TOPICS,
        LASTING_MISSING_SUBSCRIBER,
        LASTING_REPEATED_RESTARTS,
        LASTING_OVERSIZED_BATCH,
        LASTING_OUTAGE,
        LASTING_POISON_WITH_CUTS,
        LASTING_POISON_WITH_OUTAGES,
        LASTING_POISON_WITH_RESIZE,
        LASTING_CUTS_WITH_BANS,
        LASTING_DIRECTORY_FAILURE
    }

    private final Map<Invariant, Long> applied = new EnumMap<>(Invariant.class);
    private final Map<Invariant, Map<String, Long>> exemptions = new EnumMap<>(Invariant.class);
    private final Map<Event, Long> events = new EnumMap<>(Event.class);

    void checked(Invariant invariant) {
        applied.merge(invariant, 1L, Long::sum);
    }

    /** The invariant applies to an event, but would not have noticed a violation. */
    void exempt(Invariant invariant, String reason) {
        checked(invariant);
        exemptChecked(invariant, reason);
    }

    /** Either of these. */
    void count(Invariant invariant, @Nullable String exemption) {
        checked(invariant);
        if (exemption != null) {
            exemptChecked(invariant, exemption);
        }
    }

    /** An exemption for an event that was counted as checked. */
    void exemptChecked(Invariant invariant, String reason) {
        exemptions.computeIfAbsent(invariant, any -> new TreeMap<>()).merge(reason, 1L, Long::sum);
    }

    void occurred(Event event) {
        events.merge(event, 1L, Long::sum);
    }

    void add(Reach other) {
        other.applied.forEach((invariant, count) -> applied.merge(invariant, count, Long::sum));
        other.events.forEach((event, count) -> events.merge(event, count, Long::sum));
        other.exemptions.forEach((invariant, reasons) -> reasons.forEach((reason, count) ->
                exemptions.computeIfAbsent(invariant, any -> new TreeMap<>()).merge(reason, count, Long::sum)));
    }

    double checkedShare(Invariant invariant) {
        long exempt = exemptions.getOrDefault(invariant, Map.of()).values().stream()
                .mapToLong(Long::longValue)
                .sum();
        return applied.containsKey(invariant) ? 1 - (double) exempt / applied.get(invariant) : 0;
    }

    Set<Event> missingEvents() {
        Set<Event> missing = EnumSet.allOf(Event.class);
        missing.removeAll(events.keySet());
        return missing;
    }

    @Override
    public String toString() {
        StringBuilder report = new StringBuilder();
        applied.forEach((invariant, count) -> {
            report.append("%s: %.1f %% of %d checked%n".formatted(invariant, 100 * checkedShare(invariant), count));
            exemptions
                    .getOrDefault(invariant, Map.of())
                    .forEach((reason, exempt) ->
                            report.append("  %.2f %% %s%n".formatted(100.0 * exempt / count, reason)));
        });
        return report.append("Events: ").append(events).toString();
    }
}
