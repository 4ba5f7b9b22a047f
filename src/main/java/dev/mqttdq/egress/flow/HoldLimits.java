package dev.mqttdq.egress.flow;

import dev.mqttdq.config.value.MemoryBudget;

/**
 * The limits on the bookkeeping for messages that wait while later ones are sent, or that arrive out of order. All
 * bridges share them, so that the memory does not grow with the number of partitions.
 *
 * @param parked the messages that are set aside until their topic is retried
 * @param gaps the runs of such messages between delivered ones, which the store must remember
 * @param intervals the topics that are tracked for {@code topic_interval_ms}
 * @param recentTopics the entries of the {@link RecentTopics} that keep an old message from replacing a retained one
 */
public record HoldLimits(SharedLimit parked, SharedLimit gaps, SharedLimit intervals, SharedLimit recentTopics) {

    /** A reconnect reads the parked messages again, so their number is limited with a large heap too. */
    private static final int PARKED_PER_PARTITION = 50_000;

    private static final int INTERVALS_PER_PARTITION = 20_000;

    public static HoldLimits of(MemoryBudget budget) {
        return new HoldLimits(
                new SharedLimit(budget.parkedMessages(), PARKED_PER_PARTITION),
                new SharedLimit(2 * budget.settlementGaps(), budget.settlementGaps()),
                new SharedLimit(budget.topicIntervals(), INTERVALS_PER_PARTITION),
                new SharedLimit(budget.recentTopics(), Integer.MAX_VALUE));
    }
}
