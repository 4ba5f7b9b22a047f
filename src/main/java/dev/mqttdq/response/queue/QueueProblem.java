package dev.mqttdq.response.queue;

import dev.mqttdq.response.queue.QueueFinding.Severity;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A queue that needs attention.
 *
 * @param severity Of its most serious finding: {@code critical} or {@code warning}
 * @param problem The same as in the queue's {@code stats}
 */
public record QueueProblem(String queue, String severity, String problem) {

    private static final int MAX_LISTED = 100;

    public static Optional<QueueProblem> of(String queue, QueueStats stats) {
        Severity severity = stats.hasCriticalProblem() ? Severity.CRITICAL : Severity.WARNING;
        return Optional.ofNullable(stats.problem()).map(problem -> new QueueProblem(queue, severity.label(), problem));
    }

    /** Critical ones first. All instances report a queue that has no owner, so repeats are omitted. */
    public static List<QueueProblem> mostSerious(Stream<QueueProblem> all) {
        return all.distinct()
                .sorted(Comparator.comparing((QueueProblem one) -> !one.severity.equals(Severity.CRITICAL.label()))
                        .thenComparing(QueueProblem::queue))
                .limit(MAX_LISTED)
                .toList();
    }
}
