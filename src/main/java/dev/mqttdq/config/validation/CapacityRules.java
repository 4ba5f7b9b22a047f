package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;

/**
 * Rejects a configuration that would exhaust the heap or a shared in-flight window, before it stalls the bridges that
 * already run.
 */
final class CapacityRules {

    /** A partition holds several files open, and a connection a socket: no heap makes more of them work. */
    private static final long MAX_OBJECTS = 65_535;

    private CapacityRules() {}

    static void check(Configuration configuration, MemoryBudget budget, Findings findings) {
        long partitions = configuration.queues().declared().size();
        long connections = partitions;
        for (BridgeSettings bridge : configuration.bridges().values()) {
            if (bridge.enable()) {
                partitions += bridge.bufferPoolSize();
                connections += bridge.poolSize() + 1L;
                checkCommitInterval(bridge, configuration, findings);
            }
        }
        long required = MemoryBudget.requiredHeap(partitions, connections);
        String load = partitions + " partitions and " + connections + " connections";
        String remedy = "; lower buffer_pool_size or pool_size";
        if (required > budget.heapBytes()) {
            findings.refuse(
                    "bridges",
                    load + " need a heap of at least " + ((required >> 20) + 1) + " MB, but it has "
                            + (budget.heapBytes() >> 20) + " MB" + remedy + ", or raise -Xmx");
        } else if (Math.max(partitions, connections) > MAX_OBJECTS) {
            findings.refuse("bridges", load + " exceed the maximum of " + MAX_OBJECTS + " each" + remedy);
        }
    }

    /**
     * A session is acknowledged in order, so one bridge's delay would fill the in-flight window with the messages of
     * the others.
     */
    private static void checkCommitInterval(BridgeSettings bridge, Configuration configuration, Findings findings) {
        if (bridge.queue().commitInterval().isZero() || bridge.source().link().clientid() == null) {
            return;
        }
        configuration.bridges().values().stream()
                .filter(other -> other.enable() && !other.name().equals(bridge.name()))
                .filter(other -> other.source().name().equals(bridge.source().name()))
                .findFirst()
                .ifPresent(other -> findings.refuse(
                        "bridges." + bridge.name() + ".queue.commit_interval",
                        "must be 0, because the bridge shares the session of an exact clientid with bridge '"
                                + other.name() + "'"));
    }
}
