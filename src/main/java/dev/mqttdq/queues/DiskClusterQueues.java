package dev.mqttdq.queues;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.queues.registry.QueueRegistry;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Refuses new message queues in a cluster that uses the disk engine, and warns about existing ones. In such a cluster,
 * each instance would store a part of the messages, which only its own consumers could receive. An instance still runs
 * the queues that it already holds, so that their messages can be consumed or exported. Thread-safe.
 */
record DiskClusterQueues(Supplier<Configuration> configurations, QueueRegistry registry) implements RuntimeWarnings {

    static final String REFUSAL =
            "a disk cluster does not support message queues; run them on a separate instance, or use the Kafka engine";

    private static final int MAX_NAMES = 10;

    static boolean isDiskCluster(Configuration configuration) {
        return configuration.cluster().enabled() && !configuration.engine().isKafka();
    }

    /** Returns a problem for each queue that the candidate configuration would add to a disk cluster. */
    static List<Problem> refusals(Configuration candidate, QueueRegistry registry) {
        if (!isDiskCluster(candidate)) {
            return List.of();
        }
        return candidate.queues().declared().values().stream()
                .filter(queue -> registry.find(queue.name()).isEmpty())
                .filter(queue -> Optional.ofNullable(queue.renamedFrom())
                        .flatMap(registry::find)
                        .isEmpty())
                .map(queue -> new Problem("queues.declare." + queue.name(), null, REFUSAL))
                .toList();
    }

    @Override
    public List<String> warnings() {
        Set<String> names = registry.byName().keySet();
        if (names.isEmpty() || !isDiskCluster(configurations.get())) {
            return List.of();
        }
        String listed = names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
                + (names.size() > MAX_NAMES ? ", …" : "");
        return List.of(
                "Queues " + listed + ": " + REFUSAL
                        + ". Move their messages with 'messages export --remove' and 'messages import', and delete the queues at each instance");
    }

    @Override
    public boolean degradesStatus() {
        return !warnings().isEmpty();
    }
}
