package dev.mqttdq.lifecycle;

import dev.mqttdq.message.Labelled;
import dev.mqttdq.store.LogId;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The progress of this instance's drain.
 *
 * @param bridges the draining and drained bridges, sorted by name; empty while serving
 * @param queues the same for message queues
 */
public record DrainReport(State state, List<Progress> bridges, List<Progress> queues) {

    public DrainReport {
        bridges = List.copyOf(bridges);
        queues = List.copyOf(queues);
    }

    public Stream<Progress> all() {
        return Stream.concat(bridges.stream(), queues.stream());
    }

    /**
     * The state of the drain.
     *
     * <pre>
     * SERVING ──drain──▶ DRAINING ──deadline──▶ EXPIRED
     *    ▲                  │                      │
     *    │all resumed       └─────▶ DRAINED ◀──────┘nothing remains
     * </pre>
     */
    public enum State implements Labelled {
        /** No drain was requested, or every bridge was resumed and there are no message queues. */
        SERVING,
        DRAINING,
        /** No message or session remains. */
        DRAINED,
        /** The deadline has passed before the drain was complete. */
        EXPIRED
    }

    /**
     * The drain progress of one bridge or message queue.
     *
     * @param directory holds the remaining messages
     * @param remaining unsettled messages on disk
     * @param sessionEnded whether all messages of the broker session are stored, and the session is ended
     * @param reason why the drain is incomplete; null if it is complete
     */
    public record Progress(
            String name,
            LogId directory,
            long remaining,
            boolean sessionEnded,
            @Nullable String reason) {

        /** Whether both the disk and the broker session are empty. */
        public boolean drained() {
            return sessionEnded && remaining == 0;
        }
    }
}
