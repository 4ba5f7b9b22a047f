package dev.mqttdq.bridge.status;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The message counters of a {@link BridgeSnapshot}.
 *
 * @param enqueue Messages accepted, including those found on disk at startup, and without those left in an orphaned
 *     queue
 * @param dequeue Messages settled on disk (published or dropped)
 * @param publish Messages delivered to the remote
 * @param drop Messages dropped or dead-lettered
 * @param dropByReason Drops by reason; reasons that never occurred are absent
 * @param retriedByReason Retries by reason; reasons that never occurred are absent
 * @param arrivalFieldSkipped Non-empty payloads that were delivered unchanged, because they cannot take arrival_field
 * @param noSubscribers Published messages that the remote accepted with the MQTT 5 reason code "No matching
 *     subscribers"
 * @param setAside Messages that are now in the queues which were set aside by disabling the bridge
 * @param sentFirst Messages that live_first has sent ahead of a backlog
 * @param sentFirstInDrain The same, counted only for the current backlog
 */
@JsonNaming(SnakeCaseStrategy.class)
public record MessageCounts(
        long enqueue,
        long dequeue,
        long publish,
        long drop,
        Map<String, Long> dropByReason,
        Map<String, Long> retriedByReason,
        long arrivalFieldSkipped,
        long noSubscribers,
        long setAside,
        long sentFirst,
        long sentFirstInDrain) {

    public static final MessageCounts NONE = new MessageCounts(0, 0, 0, 0, Map.of(), Map.of(), 0, 0, 0, 0, 0);

    public MessageCounts {
        dropByReason = occurred(dropByReason);
        retriedByReason = occurred(retriedByReason);
    }

    private static Map<String, Long> occurred(Map<String, Long> counts) {
        Map<String, Long> byReason = new TreeMap<>(counts);
        byReason.values().removeIf(count -> count == 0);
        return Collections.unmodifiableMap(byReason);
    }

    MessageCounts plus(MessageCounts other) {
        return new MessageCounts(
                enqueue + other.enqueue,
                dequeue + other.dequeue,
                publish + other.publish,
                drop + other.drop,
                sum(dropByReason, other.dropByReason),
                sum(retriedByReason, other.retriedByReason),
                arrivalFieldSkipped + other.arrivalFieldSkipped,
                noSubscribers + other.noSubscribers,
                setAside + other.setAside,
                sentFirst + other.sentFirst,
                sentFirstInDrain + other.sentFirstInDrain);
    }

    static Map<String, Long> sum(Map<String, Long> some, Map<String, Long> others) {
        Map<String, Long> sums = new TreeMap<>(some);
        others.forEach((reason, count) -> sums.merge(reason, count, Long::sum));
        return sums;
    }
}
