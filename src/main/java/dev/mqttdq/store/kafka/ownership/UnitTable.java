package dev.mqttdq.store.kafka.ownership;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.store.catalog.VersionedJson;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The catalog document that lists each <i>unit</i>, which is a bridge or a queue, with its slot and topics. Its
 * collections are mutable, but only a private copy may be modified.
 *
 * @param version the format version in which it was read
 * @param units the units, by the location of their root {@link LogId}
 * @param trash topics that no unit refers to any more, and that are yet to be deleted
 */
public record UnitTable(int version, SortedMap<String, Unit> units, SortedSet<String> trash) {
    public static final String KEY = "units.json";
    /**
     * The slot of the <i>pinned</i> units, which must all run on one instance. Its owner is the <i>coordinator</i>,
     * which cleans up for the whole deployment.
     */
    public static final int FIRST_SLOT = 0;

    /** Version 2 adds {@link Generation#recovered}, and is written only while a generation has it. */
    public static final int VERSION = 2;

    /**
     * The entry of one bridge or queue.
     *
     * @param id the prefix of its topics' names; it is never reused, so that a late deletion cannot hit a topic in use
     * @param created how many generations it has had
     * @param generations its sets of partitions, oldest first
     * @param delivered the topic of the messages that are kept for a replay, or of a queue's buffered outcomes
     */
    public record Unit(
            String id,
            int slot,
            int created,
            List<Generation> generations,
            @Nullable String deadLetters,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            String delivered) {

        public String nextTopic() {
            return id + "." + (created + 1);
        }

        public Unit withNextGeneration(int partitions, boolean byEdgeNode) {
            Generation next = new Generation(
                    nextTopic(), IntStream.range(0, partitions).boxed().toList(), byEdgeNode, null);
            return new Unit(
                    id,
                    slot,
                    created + 1,
                    Stream.concat(generations.stream(), Stream.of(next)).toList(),
                    deadLetters,
                    delivered);
        }

        public Unit withLogs(List<Generation> next, @Nullable String nextDeadLetters) {
            return new Unit(id, slot, created, next, nextDeadLetters, delivered);
        }

        public Unit withDelivered(@Nullable String next) {
            return new Unit(id, slot, created, generations, deadLetters, next);
        }

        Unit inSlot(int next) {
            return new Unit(id, next, created, generations, deadLetters, delivered);
        }

        public List<String> topics() {
            return Stream.concat(
                            generations.stream().map(Generation::topic),
                            Stream.concat(Stream.ofNullable(deadLetters), Stream.ofNullable(delivered)))
                    .toList();
        }
    }

    /**
     * One set of partitions, in one topic. A bridge gets a new generation when its number of partitions changes.
     *
     * @param partitions the indexes of the partitions that have not been deleted
     * @param byEdgeNode true if all messages of each Sparkplug edge node are known to be in one partition; earlier
     *     releases omit it
     * @param recovered true if the generation was taken over from a renamed bridge when this bridge had a queue
     *     already; absent otherwise
     */
    public record Generation(
            String topic,
            List<Integer> partitions,
            @Nullable Boolean byEdgeNode,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            Boolean recovered) {

        public Generation asRecovered() {
            return new Generation(topic, partitions, byEdgeNode, true);
        }
    }

    static UnitTable decode(Optional<byte[]> document) {
        if (document.isEmpty()) {
            return new UnitTable(1, new TreeMap<>(), new TreeSet<>());
        }
        JsonNode tree = VersionedJson.read(document.get(), "the Kafka catalog", VERSION);
        return JsonMapper.shared().treeToValue(tree, UnitTable.class);
    }

    byte[] encode() {
        boolean hasRecovered = units.values().stream()
                .flatMap(unit -> unit.generations().stream())
                .anyMatch(generation -> generation.recovered() != null);
        return JsonMapper.shared().writeValueAsBytes(new UnitTable(hasRecovered ? VERSION : 1, units, trash));
    }

    public Set<String> topics() {
        return units.values().stream().flatMap(unit -> unit.topics().stream()).collect(Collectors.toSet());
    }

    /**
     * Whether any unit is placed in this slot. The first slot always counts as in use, because its owner is the
     * coordinator.
     */
    public boolean isInUse(int slot) {
        return slot == FIRST_SLOT || units.values().stream().anyMatch(unit -> unit.slot() == slot);
    }

    public int slotCount() {
        return units.values().stream().mapToInt(Unit::slot).max().orElse(FIRST_SLOT) + 1;
    }

    /**
     * The slot for a new unit: the one with the fewest units, and the lowest of those. Kafka gives each instance the
     * same number of slots, so a slot that has become empty is filled again before a new one is added.
     */
    int leastUsedSlot(int maxSlots) {
        Map<Integer, Long> counts =
                units.values().stream().collect(Collectors.groupingBy(Unit::slot, Collectors.counting()));
        return IntStream.range(0, maxSlots)
                .boxed()
                .min(Comparator.comparingLong(slot -> counts.getOrDefault(slot, 0L)))
                .orElseThrow();
    }
}
