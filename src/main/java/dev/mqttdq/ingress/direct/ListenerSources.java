package dev.mqttdq.ingress.direct;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The running flows that the listener feeds, and what they report about it. Thread-safe. */
public final class ListenerSources {

    private static final long REFUSAL_VISIBLE_NANOS = Duration.ofMinutes(5).toNanos();

    private record Unrouted(String topic, long atNanos) {}

    private final Map<String, PublishTarget> byFlow = new ConcurrentHashMap<>();
    private volatile boolean portOpen;
    private volatile @Nullable String portProblem;
    private volatile @Nullable Unrouted lastUnrouted;

    /** The name under which a queue's flow attaches. No bridge's name has a dot. */
    public static String nameOfQueue(String queue) {
        return "queue." + queue;
    }

    public void attach(String name, PublishTarget flow) {
        byFlow.put(name, flow);
    }

    public void detach(String name, PublishTarget flow) {
        byFlow.remove(name, flow);
    }

    public @Nullable PublishTarget ofBridge(String bridge) {
        return byFlow.get(bridge);
    }

    public @Nullable PublishTarget ofQueue(String queue) {
        return byFlow.get(nameOfQueue(queue));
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

    public void unrouted(String topic, long nowNanos) {
        lastUnrouted = new Unrouted(topic, nowNanos);
    }

    /** Many clients ignore a refusal, so each flow shows it: any of them may have the wrong filter. */
    public @Nullable String recentlyUnroutedTopic(long nowNanos) {
        Unrouted last = lastUnrouted;
        return last != null && nowNanos - last.atNanos < REFUSAL_VISIBLE_NANOS ? last.topic : null;
    }
}
