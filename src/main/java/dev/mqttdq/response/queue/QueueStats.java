package dev.mqttdq.response.queue;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.response.QueueProblem;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The current statistics of a queue. Counters start with the process, and messages found on disk at startup count as
 * enqueued.
 *
 * @param messages Stored messages, including those in flight
 * @param bytes Total size of the stored messages
 * @param bytesOnDisk Total size of the queue's files
 * @param oldestAgeMs Age of the oldest message in milliseconds; 0 if empty
 * @param subscribers Attached subscriptions
 * @param silent Subscriptions that receive nothing, because their filter or the ACL does not fit the queue
 * @param inflight Messages sent but not yet acknowledged
 * @param delivered Deliveries, including redeliveries
 * @param acked Messages acknowledged by consumers
 * @param rejected Deliveries rejected by consumers
 * @param replaced Messages replaced by a newer one with the same key
 * @param expired Messages removed by expiry or retention
 * @param dropped Messages removed by a limit, {@code max_deliveries}, corruption or a missing key
 * @param localConnected Whether the queue is subscribed at the local broker
 * @param problem Any recent loss and the most serious other finding, apart from notices
 * @param deadLetters Dead letters that are kept with this queue
 * @param findings All current conditions, losses first
 * @param deleted Messages that an operator deleted
 * @param tooOld The part of {@code expired} that {@code data_retention_period} removed
 * @param skippedOutcomes Messages that left without a record in the {@code outcome_queue}
 * @param exported Messages that an operator removed after saving them in an export
 * @param resent Dead letters of other queues that an operator sent back to those
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record QueueStats(
        long messages,
        long bytes,
        long bytesOnDisk,
        long oldestAgeMs,
        int subscribers,
        int silent,
        long inflight,
        long enqueued,
        long delivered,
        long acked,
        long rejected,
        long replaced,
        long expired,
        long dropped,
        boolean localConnected,
        @Nullable String problem,
        long deadLetters,
        List<QueueFinding> findings,
        long deleted,
        long tooOld,
        long skippedOutcomes,
        long exported,
        long resent) {

    public boolean hasCriticalProblem() {
        return findings.stream().anyMatch(finding -> finding.has(QueueFinding.Severity.CRITICAL));
    }

    /** The problem, or else the pause, which is no problem but explains why nothing is delivered. */
    public @Nullable String problemOrPause() {
        if (problem != null) {
            return problem;
        }
        return findings.stream()
                .filter(finding -> finding.has(QueueFinding.Kind.PAUSED))
                .map(QueueFinding::message)
                .findFirst()
                .orElse(null);
    }

    public Optional<QueueProblem> asProblemOf(String queue) {
        QueueFinding.Severity severity =
                hasCriticalProblem() ? QueueFinding.Severity.CRITICAL : QueueFinding.Severity.WARNING;
        return Optional.ofNullable(problem).map(text -> new QueueProblem(queue, severity.label(), text));
    }

    /** Whether a consumer hangs, or a message keeps failing. */
    public boolean hasStall() {
        return findings.stream()
                .anyMatch(finding -> finding.has(QueueFinding.Kind.STALLED) || finding.has(QueueFinding.Kind.RETRYING));
    }
}
