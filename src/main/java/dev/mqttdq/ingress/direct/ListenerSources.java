package dev.mqttdq.ingress.direct;

import dev.mqttdq.message.TopicFilters;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The running inbound flows of the bridges and queues that the built-in listener feeds, and the state of the listener
 * that they report. Thread-safe.
 */
public final class ListenerSources {

    /** Marks the flow of a queue. It cannot be confused with a bridge, because no bridge's name has a dot. */
    private static final String QUEUE_PREFIX = "queue.";

    private final Map<String, PublishTarget> byFlow = new ConcurrentHashMap<>();
    private final Set<String> draining = ConcurrentHashMap.newKeySet();
    private final Set<String> full = ConcurrentHashMap.newKeySet();
    private final ClientProblems problems = new ClientProblems();
    private volatile boolean portOpen;
    private volatile @Nullable String portProblem;
    private volatile boolean standby;
    private volatile Supplier<CompletableFuture<?>> beforeDrain = () -> CompletableFuture.completedFuture(null);

    /** The name under which a queue's flow attaches. */
    public static String nameOfQueue(String queue) {
        return QUEUE_PREFIX + queue;
    }

    /** The inverse of {@link #nameOfQueue}; null for the flow of a bridge. */
    public static @Nullable String queueOf(String flow) {
        return flow.startsWith(QUEUE_PREFIX) ? flow.substring(QUEUE_PREFIX.length()) : null;
    }

    public void attach(String name, PublishTarget flow) {
        byFlow.put(name, flow);
    }

    public void detach(String name, PublishTarget flow) {
        if (byFlow.remove(name, flow)) {
            full.remove(name);
        }
    }

    /** Records whether a flow makes publishers wait, so that {@link #blocking} need not visit the others. */
    public void setFull(String name, boolean isFull) {
        if (isFull) {
            full.add(name);
        } else {
            full.remove(name);
        }
    }

    public @Nullable PublishTarget ofBridge(String bridge) {
        return byFlow.get(bridge);
    }

    public @Nullable PublishTarget ofQueue(String queue) {
        return byFlow.get(nameOfQueue(queue));
    }

    /**
     * The name of another flow that {@linkplain PublishTarget#blocks holds up} this one's publishers; null for none.
     */
    public @Nullable String blocking(String name, TopicFilters filters) {
        if (full.isEmpty()) {
            return null;
        }
        return full.stream()
                .filter(other -> {
                    PublishTarget flow = byFlow.get(other);
                    return !other.equals(name) && flow != null && flow.blocks(filters);
                })
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    public void portChanged(boolean open, @Nullable String problem) {
        portProblem = problem;
        portOpen = open;
    }

    public boolean isPortOpen() {
        return portOpen;
    }

    /** Null while the port is open or opening. */
    public @Nullable String portProblem() {
        return portProblem;
    }

    public ClientProblems problems() {
        return problems;
    }

    /**
     * Whether refusals at the listener may keep messages from a bridge. Even a refusal that matches no bridge counts,
     * because it may be due to a wrong filter, or keep the client from publishing to one.
     */
    public boolean bridgesMayMissMessages(long nowNanos) {
        return problems.mayStopPublishers(nowNanos) && byFlow.keySet().stream().anyMatch(flow -> queueOf(flow) == null);
    }

    /** In standby nothing runs, so clients have to use another instance. */
    public void setStandby(boolean standby) {
        this.standby = standby;
    }

    public boolean isStandby() {
        return standby;
    }

    /**
     * Sets the action that disconnects the publishers before a flow is drained.
     *
     * @param closePublishers must not block; completes when the flows have received the last messages and wills
     */
    public void beforeDrain(Supplier<CompletableFuture<?>> closePublishers) {
        beforeDrain = closePublishers;
    }

    /** Completes when the flow may detach. */
    public CompletableFuture<?> beginDrain(String name) {
        draining.add(name);
        return beforeDrain.get();
    }

    public void endDrain(String name) {
        draining.remove(name);
    }

    public boolean isDraining(String name) {
        return draining.contains(name);
    }

    public boolean isAnyDraining() {
        return !draining.isEmpty();
    }
}
