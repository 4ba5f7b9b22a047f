package dev.mqttdq.config.validation;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rejects a configuration that would exhaust the heap or a shared in-flight window, before it stalls the bridges that
 * already run.
 */
public final class CapacityRules {

    /**
     * The most partitions, and the most connections. Each holds open files or a socket, so a larger heap would not make
     * more of them work.
     */
    private static final long MAX_OBJECTS = 65_535;

    /** The live heap of a queue with its broker session and metrics, and its share of one scrape. */
    private static final long QUEUE_BYTES = 64 << 10;

    /**
     * The heap that a declared queue is assumed to need. It counts only an idle queue, because an estimate that is too
     * high would refuse the configuration, which can prevent a start.
     */
    private static final long DECLARED_QUEUE_BYTES = 32 << 10;

    /** The file descriptors of one queue: its lock, its journal, its broker session and one consumer. */
    private static final long QUEUE_DESCRIPTORS = 4;

    /** The fewest file descriptors that are reserved for the JVM, the HTTP ports and open segment files. */
    private static final long RESERVED_DESCRIPTORS = 256;

    /** The most file descriptors that are reserved. They are enough for both HTTP ports under overload. */
    private static final long MAX_RESERVED_DESCRIPTORS = 2_048;

    /**
     * The measured peak memory of an edit, for each value and each character of the file. An edit holds several parsed
     * copies of it.
     */
    private static final long EDIT_BYTES_PER_VALUE = 1_900;

    private static final long EDIT_BYTES_PER_CHARACTER = 8;

    /** Matches one value, roughly. In each format, a comma or a line end follows a value. */
    private static final Pattern VALUE = Pattern.compile("\\w[^,\\r\\n]*");

    private static final String USE_GROUPS = "serve many devices from one queue with group_levels";

    private CapacityRules() {}

    /** Why this process cannot hold this many queues beside its bridges; empty if it can. */
    public static Optional<String> queueProblem(Configuration configuration, int queues) {
        return queueProblem(configuration, queues, MemoryBudget.OF_PROCESS, descriptorLimit());
    }

    /** The limit on the open file descriptors of this process; negative if there is none. */
    private static long descriptorLimit() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
            return unix.getMaxFileDescriptorCount();
        }
        return -1;
    }

    /** The file descriptors that the store, the brokers and HTTP leave for the listener's connections and relays. */
    public static long clientDescriptors(Configuration configuration, int queues) {
        long limit = descriptorLimit();
        return limit < 0 ? Integer.MAX_VALUE : clientDescriptors(configuration, queues, limit);
    }

    static long clientDescriptors(Configuration configuration, int queues, long limit) {
        long reserve = Math.max(RESERVED_DESCRIPTORS, Math.min(limit / 16, MAX_RESERVED_DESCRIPTORS));
        long queuesWithoutConsumers = queues * (QUEUE_DESCRIPTORS - 1);
        // Always leave the clients a quarter. Idle bridges use fewer descriptors than estimated, so the estimate alone
        // must not lock all clients out.
        return Math.max(limit / 4, limit - reserve - bridgeDescriptors(configuration) - queuesWithoutConsumers);
    }

    private static long bridgeDescriptors(Configuration configuration) {
        return enabledBridges(configuration)
                .mapToLong(bridge -> 2L * bridge.bufferPoolSize() + bridge.poolSize() + 1)
                .sum();
    }

    /** @param descriptorLimit negative if there is none */
    static Optional<String> queueProblem(
            Configuration configuration, int queues, MemoryBudget budget, long descriptorLimit) {
        long partitions = enabledBridges(configuration)
                .mapToLong(BridgeSettings::bufferPoolSize)
                .sum();
        long connections = enabledBridges(configuration)
                .mapToLong(bridge -> bridge.poolSize() + 1L)
                .sum();
        long descriptors = RESERVED_DESCRIPTORS + bridgeDescriptors(configuration) + queues * QUEUE_DESCRIPTORS;
        if (descriptorLimit >= 0 && descriptors > descriptorLimit) {
            return Optional.of(String.format(
                    Locale.ROOT,
                    "%d queues need %d file descriptors, but the limit is %d; raise it, or %s",
                    queues,
                    descriptors,
                    descriptorLimit,
                    USE_GROUPS));
        }
        return heapProblem(queues, QUEUE_BYTES, MemoryBudget.requiredHeap(partitions, connections), budget);
    }

    private static Optional<String> heapProblem(int queues, long bytesEach, long otherBytes, MemoryBudget budget) {
        // A quarter of the heap is for message buffers.
        long required = otherBytes + queues * bytesEach * 4 / 3;
        if (queues == 0 || required <= budget.heapBytes()) {
            return Optional.empty();
        }
        return Optional.of(String.format(
                Locale.ROOT,
                "%d queues need a heap of at least %d MB, but it has %d MB; raise -Xmx, or %s",
                queues,
                (required >> 20) + 1,
                budget.heapBytes() >> 20,
                USE_GROUPS));
    }

    /** Why the heap cannot apply this request to this configuration file; empty if it can. Parses neither. */
    public static Optional<String> editProblem(String file, String request, MemoryBudget budget) {
        long ofFile = editBytes(file);
        long ofRequest = editBytes(request);
        // A request mostly repeats the file. A third of the heap stays free for messages and connections.
        long peak = Math.max(ofFile, ofRequest) + Math.min(ofFile, ofRequest) / 2;
        long required = MemoryBudget.requiredHeap(0, 0) + peak * 3 / 2;
        if (required <= budget.heapBytes()) {
            return Optional.empty();
        }
        return Optional.of("is too large to edit through the API: that needs a heap of " + ((required >> 20) + 1)
                + " MB, but it has " + (budget.heapBytes() >> 20)
                + " MB; move its users to listener.password_file, or raise -Xmx");
    }

    private static long editBytes(String text) {
        return VALUE.matcher(text).results().count() * EDIT_BYTES_PER_VALUE + text.length() * EDIT_BYTES_PER_CHARACTER;
    }

    private static Stream<BridgeSettings> enabledBridges(Configuration configuration) {
        return configuration.bridges().values().stream().filter(BridgeSettings::enable);
    }

    static void check(Configuration configuration, MemoryBudget budget, ValidationReport findings) {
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
        Optional<String> tooManyQueues = heapProblem(
                configuration.queues().declared().size(),
                DECLARED_QUEUE_BYTES,
                MemoryBudget.requiredHeap(0, 0),
                budget);
        boolean knowsHeap = findings.mayCheckMachine("the heap size, for " + load);
        if (knowsHeap && tooManyQueues.isPresent()) {
            findings.refuse("queues.declare", tooManyQueues.get());
        } else if (knowsHeap && required > budget.heapBytes()) {
            findings.refuse(
                    "bridges",
                    load + " need a heap of at least " + ((required >> 20) + 1) + " MB, but it has "
                            + (budget.heapBytes() >> 20) + " MB" + remedy + ", or raise -Xmx");
        } else if (Math.max(partitions, connections) > MAX_OBJECTS) {
            findings.refuse("bridges", load + " exceed the maximum of " + MAX_OBJECTS + " each" + remedy);
        }
    }

    /**
     * Refuses {@code queue.commit_interval} for a bridge that shares its source session with another. The messages of a
     * session are acknowledged in order, so this bridge's delay would fill the in-flight window with the messages of
     * the others.
     */
    private static void checkCommitInterval(
            BridgeSettings bridge, Configuration configuration, ValidationReport findings) {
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
