package dev.mqttdq.lifecycle;

import dev.mqttdq.message.Labelled;
import dev.mqttdq.store.LogId;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How far the drain of this instance is.
 *
 * @param bridges those that are drained or being drained, by name; none while serving
 * @param queues the same for message queues
 */
public record DrainReport(State state, List<Remains> bridges, List<Remains> queues) {

    public DrainReport {
        bridges = List.copyOf(bridges);
        queues = List.copyOf(queues);
    }

    public Stream<Remains> all() {
        return Stream.concat(bridges.stream(), queues.stream());
    }

    /**
     * <pre>
     * SERVING ──drain──▶ DRAINING ──deadline──▶ EXPIRED
     *    ▲                  │                      │
     *    │all resumed       └─────▶ DRAINED ◀──────┘nothing remains any more
     * </pre>
     */
    public enum State implements Labelled {
        /** Nobody asked for it, or every bridge was resumed and there are no message queues. */
        SERVING,
        DRAINING,
        /** Nothing remains. */
        DRAINED,
        /** Something remains, and the deadline is over. */
        EXPIRED
    }

    /**
     * What is left of a bridge or message queue whose instance goes away.
     *
     * @param directory which keeps what remains
     * @param remaining messages on disk without an end
     * @param sessionEnded whether the local broker has forgotten the session, all that it held being stored
     * @param reason why something is left; null when nothing is
     */
    public record Remains(
            String name,
            LogId directory,
            long remaining,
            boolean sessionEnded,
            @Nullable String reason) {

        /** Whether nothing is left, neither on disk nor at the local broker. */
        public boolean drained() {
            return sessionEnded && remaining == 0;
        }
    }
}
