package dev.mqttdq.store.kafka.client;

import static dev.mqttdq.config.settings.EngineSettings.Kafka.CLUSTER_DEFAULT;

import dev.mqttdq.config.settings.EngineSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The settings that topics are created with, and those that they must have. The two differ because managed services
 * refuse many settings whose defaults are safe. Immutable.
 */
final class TopicSettings {
    static final String FLUSH = "flush.messages";
    static final String RETENTION = "retention.ms";

    private static final String CLEANUP = "cleanup.policy";
    private static final String MIN_IN_SYNC = "min.insync.replicas";
    private static final String MESSAGE_BYTES = "max.message.bytes";
    private static final String SEGMENT_BYTES = "segment.bytes";
    /** Any other value lets Kafka lose acknowledged records, or store them in a form that this service cannot read. */
    private static final Map<String, String> SAFE =
            Map.of("unclean.leader.election.enable", "false", "compression.type", "producer");

    enum Kind {
        LOG,
        CATALOG,
        HEARTBEATS;

        /**
         * The retention settings. A topic is never created without them, because Kafka's defaults would delete data.
         */
        Map<String, String> retention() {
            return switch (this) {
                case LOG -> Map.of(CLEANUP, "delete", RETENTION, "-1", "retention.bytes", "-1");
                case CATALOG -> Map.of(CLEANUP, "compact");
                case HEARTBEATS -> Map.of(CLEANUP, "delete");
            };
        }
    }

    /**
     * The result of checking a topic's settings.
     *
     * @param unsafe the reasons why the topic must not be used
     * @param warnings guarantees that are weaker than usual or unverified; they name no topic, because most apply to
     *     all topics
     */
    record Verdict(List<String> unsafe, List<String> warnings) {}

    private final Map<String, String> overrides;
    private final Map<String, Integer> minimums;

    TopicSettings(EngineSettings.Kafka settings) {
        overrides = settings.topicOverrides();
        minimums = Map.of(MIN_IN_SYNC, settings.minInSync(), MESSAGE_BYTES, EngineSettings.Kafka.MIN_MESSAGE_BYTES);
    }

    static String flushInterval(boolean fsync) {
        return Long.toString(fsync ? 1 : Long.MAX_VALUE);
    }

    boolean isLeftToCluster(String key) {
        return CLUSTER_DEFAULT.equals(overrides.get(key));
    }

    /** Returns the settings for a cluster that refuses nothing. */
    Map<String, String> preferred(Kind kind) {
        return accepted(kind, any -> true);
    }

    /** The mandatory settings, and each optional one that the cluster accepts beside them. */
    Map<String, String> accepted(Kind kind, Predicate<Map<String, String>> clusterAccepts) {
        Map<String, String> accepted = new HashMap<>(overrides);
        accepted.values().removeIf(CLUSTER_DEFAULT::equals);
        accepted.putAll(kind.retention());
        for (Map.Entry<String, String> setting : optional(kind)) {
            if (!isLeftToCluster(setting.getKey())
                    && accepted.putIfAbsent(setting.getKey(), setting.getValue()) == null
                    && !clusterAccepts.test(Map.copyOf(accepted))) {
                accepted.remove(setting.getKey());
            }
        }
        return accepted;
    }

    /**
     * Returns the optional settings in the order in which they are tried. {@code min.insync.replicas} comes first,
     * because some cluster policies refuse every topic without it. If a key is repeated, its second value is tried only
     * if the first is refused.
     */
    private List<Map.Entry<String, String>> optional(Kind kind) {
        List<Map.Entry<String, String>> all = new ArrayList<>();
        all.add(Map.entry(MIN_IN_SYNC, String.valueOf(minimums.get(MIN_IN_SYNC))));
        all.add(kind == Kind.HEARTBEATS ? Map.entry(RETENTION, "3600000") : Map.entry(FLUSH, flushInterval(true)));
        all.addAll(SAFE.entrySet());
        all.add(Map.entry(MESSAGE_BYTES, String.valueOf(minimums.get(MESSAGE_BYTES))));
        // Use small segments, because Kafka frees space and compacts only in whole segments.
        all.add(Map.entry(SEGMENT_BYTES, Integer.toString(16 << 20)));
        all.add(Map.entry(SEGMENT_BYTES, Integer.toString(64 << 20)));
        return all;
    }

    /** @param reported the topic's effective settings, as far as the cluster reveals them */
    Verdict assess(Kind kind, Map<String, String> reported, boolean fsync) {
        Verdict verdict = new Verdict(new ArrayList<>(), new ArrayList<>());
        for (Map<String, String> exact : List.of(kind.retention(), SAFE)) {
            exact.forEach((key, wanted) -> require(verdict, key, reported.get(key), wanted, wanted::equals));
        }
        minimums.forEach((key, minimum) -> require(
                verdict, key, reported.get(key), "at least " + minimum, value -> Long.parseLong(value) >= minimum));
        String flush = reported.get(FLUSH);
        if (fsync && !isLeftToCluster(FLUSH) && !flushInterval(true).equals(flush)) {
            verdict.warnings()
                    .add((flush == null ? "Kafka does not report " + FLUSH : FLUSH + " is not 1")
                            + ", so a power failure of all replicas may lose acknowledged data; to rely on replication alone, "
                            + acceptance(FLUSH));
        }
        return verdict;
    }

    private void require(Verdict verdict, String key, @Nullable String value, String wanted, Predicate<String> isSafe) {
        if (value != null && !isSafe.test(value)) {
            verdict.unsafe().add(key + " is " + value + " and must be " + wanted);
        } else if (value == null && !isLeftToCluster(key)) {
            verdict.warnings()
                    .add("Kafka does not report " + key + ", which must be " + wanted
                            + "; confirm that with its operator"
                            + (Kind.LOG.retention().containsKey(key) ? "" : ", then " + acceptance(key)));
        }
    }

    private static String acceptance(String key) {
        return "set engine.kafka.topic_settings." + key + " to " + CLUSTER_DEFAULT;
    }
}
