package dev.mqttdq.simulation;

import java.util.ArrayDeque;
import java.util.Deque;

/** The most recent events of a run, and a hash of all of them. */
final class Trace {

    private static final int MAX_EVENTS = Integer.getInteger("simulation.trace", 150);
    private static final int MAX_FAULTS = 200;

    private final Scheduler scheduler;
    private final Deque<String> events = new ArrayDeque<>();
    private final Deque<String> faults = new ArrayDeque<>();
    private long hash;
    private int logLines;

    Trace(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    void add(String event) {
        hash = 31 * (31 * hash + scheduler.nanoTime()) + event.hashCode();
        append(events, MAX_EVENTS, event);
    }

    /**
     * A fault or an operator action. These are also listed separately, because they are easily lost among the packets.
     */
    void fault(String event) {
        add("*** " + event);
        append(faults, MAX_FAULTS, event);
    }

    /** Not hashed, because log lines contain the path of the temporary directory. */
    void log(String line) {
        logLines++;
        append(events, MAX_EVENTS, "log: " + line);
    }

    private void append(Deque<String> lines, int limit, String line) {
        if (lines.size() == limit) {
            lines.remove();
        }
        lines.add(scheduler.nanoTime() / 1_000_000 + " ms  " + line);
    }

    int logLines() {
        return logLines;
    }

    long hash() {
        return hash;
    }

    @Override
    public String toString() {
        return "Faults:\n" + String.join("\n", faults) + "\n\nLast events:\n" + String.join("\n", events);
    }
}
