package dev.mqttdq.response;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A queue that needs attention.
 *
 * @param severity Of its most serious finding: {@code critical} or {@code warning}
 * @param problem The same as in the queue's {@code stats}
 */
public record QueueProblem(String queue, String severity, String problem) {

    private static final int MAX_LISTED = 100;

    /**
     * Selects the problems to list, critical ones first. Duplicates are removed, because every instance reports a queue
     * that has no owner.
     */
    public static List<QueueProblem> mostSerious(Stream<QueueProblem> all) {
        return all.distinct()
                .sorted(Comparator.comparing((QueueProblem one) -> !one.severity.equals("critical"))
                        .thenComparing(QueueProblem::queue))
                .limit(MAX_LISTED)
                .toList();
    }
}
