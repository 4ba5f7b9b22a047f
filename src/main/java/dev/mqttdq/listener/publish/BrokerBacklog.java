package dev.mqttdq.listener.publish;

import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The messages of one client that wait for the unreachable local broker. They are unacknowledged, and keep their
 * memory in the {@link PublishBudget}. Confined to the listener's thread.
 */
final class BrokerBacklog {

    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(30);

    /** Sorted by sequence number, because messages that were in flight come back after later ones have been added. */
    private final NavigableSet<QueuedPublish> messages =
            new TreeSet<>(Comparator.comparingLong(entry -> entry.sequence));

    private final TaskLoop loop;
    private final Consumer<String> report;
    private long reportAtNanos;

    /** @param report gets the topic of a waiting message, repeatedly while the outage lasts */
    BrokerBacklog(TaskLoop loop, Consumer<String> report) {
        this.loop = loop;
        this.report = report;
        reportAtNanos = loop.nanoTime();
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    void add(QueuedPublish entry) {
        messages.add(entry);
        if (loop.nanoTime() - reportAtNanos >= 0) {
            reportAtNanos = loop.nanoTime() + REPORT_INTERVAL.toNanos();
            report.accept(entry.publish.topic());
        }
    }

    /** Removes all messages, and returns them, the oldest first. */
    List<QueuedPublish> takeAll() {
        List<QueuedPublish> all = List.copyOf(messages);
        messages.clear();
        return all;
    }

    /**
     * Removes the matching messages, and returns whether there were any. Messages are tested from the oldest on, and
     * each is passed to {@code removed} before the next is tested.
     */
    boolean remove(Predicate<QueuedPublish> which, Consumer<QueuedPublish> removed) {
        int before = messages.size();
        for (Iterator<QueuedPublish> all = messages.iterator(); all.hasNext(); ) {
            QueuedPublish entry = all.next();
            if (which.test(entry)) {
                all.remove();
                removed.accept(entry);
            }
        }
        return messages.size() < before;
    }
}
