package dev.mqttdq.ingress.direct;

import dev.mqttdq.ingress.session.monitor.SourceWarning;
import dev.mqttdq.message.Printable;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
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
    public Optional<SourceWarning> warning(long nowNanos) {
        return Optional.ofNullable(lastUnrouted)
                .filter(last -> nowNanos - last.atNanos < REFUSAL_VISIBLE_NANOS)
                .map(last -> new SourceWarning(
                        "publish_refused",
                        "the listener refused a message for " + Printable.of(last.topic)
                                + ", which no bridge or queue takes",
                        "Add the topic to a filter with source = listener, set local.server, or deny it in the listener's rules",
                        true));
    }
}
