package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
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
 * @param silent Subscriptions whose filter differs from the queue's
 * @param inflight Messages sent but not yet acknowledged
 * @param delivered Deliveries, including redeliveries
 * @param acked Messages acknowledged by consumers
 * @param rejected Deliveries rejected by consumers
 * @param replaced Messages replaced by a newer one with the same key
 * @param expired Messages removed by expiry or retention
 * @param dropped Messages removed by a limit, {@code max_deliveries}, corruption or a missing key
 * @param localConnected Whether the queue is subscribed at the local broker
 * @param problem The most serious storage, session or filter problem, if any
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
        @Nullable String problem) {

    public static final String DROPPING_AT_LIMITS =
            "messages are being lost: the queue has reached limits.max_message_count or limits.max_message_bytes,"
                    + " so its oldest messages are dropped";

    public static final String DROPPING_DEAD_LETTERS =
            "messages are being lost: the dead letters have reached dead_letter_bytes, so the oldest are dropped";

    /** False for a queue that only enforces its limits. Its drops have an alert of their own, which is not critical. */
    public boolean hasCriticalProblem() {
        return problem != null && !problem.equals(DROPPING_AT_LIMITS) && !problem.equals(DROPPING_DEAD_LETTERS);
    }
}
