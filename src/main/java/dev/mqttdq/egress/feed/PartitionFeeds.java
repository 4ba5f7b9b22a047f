package dev.mqttdq.egress.feed;

import dev.mqttdq.store.PartitionQueue;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@link PartitionFeed}s of one connector's partitions, which are served round-robin. Belongs to the connector's
 * loop.
 */
public final class PartitionFeeds {

    /**
     * One partition to read from.
     *
     * @param ordersAllTopics whether its messages must stay in order across all topics
     * @param predecessors the partitions that are left from earlier partition counts, which this one must not overtake
     *     on any topic
     */
    public record Source(
            PartitionQueue queue,
            boolean ordersAllTopics,
            List<FormerPartition> predecessors,
            BooleanSupplier isDeleted) {}

    private final List<Source> sources;
    private List<PartitionFeed> feeds;
    private int nextIndex;

    public PartitionFeeds(List<Source> partitions, Function<PartitionQueue, PartitionFeed> factory) {
        sources = new ArrayList<>(partitions);
        feeds = partitions.stream()
                .map(source -> factory.apply(source.queue).orderedAs(source))
                .toList();
    }

    /** Removes the feeds of deleted partitions, and resumes the topics that are no longer held back. */
    public void formerPartitionsChanged() {
        List<PartitionFeed> remaining = new ArrayList<>(feeds);
        for (int index = sources.size() - 1; index >= 0; index--) {
            if (sources.get(index).isDeleted.getAsBoolean()) {
                sources.remove(index);
                remaining.remove(index).close();
                nextIndex = 0;
            }
        }
        feeds = List.copyOf(remaining);
        feeds.forEach(PartitionFeed::predecessorsChanged);
    }

    /** Returns the feeds. The list is immutable, and is replaced when a feed is removed. */
    public List<PartitionFeed> all() {
        return feeds;
    }

    public PartitionFeed nextRoundRobin() {
        PartitionFeed feed = feeds.get(nextIndex);
        nextIndex = (nextIndex + 1) % feeds.size();
        return feed;
    }

    public void forEach(Consumer<PartitionFeed> action) {
        feeds.forEach(action);
    }

    public boolean any(Predicate<PartitionFeed> test) {
        for (PartitionFeed feed : feeds) {
            if (test.test(feed)) {
                return true;
            }
        }
        return false;
    }

    /** The reasons for which messages of any partition wait. */
    public Set<Hold> holds() {
        Set<Hold> reasons = EnumSet.noneOf(Hold.class);
        feeds.forEach(feed -> reasons.addAll(feed.holds().reasons()));
        return reasons;
    }

    /** The reported problem of the first of these reasons that has one in any partition; null if none has. */
    public @Nullable DeliveryProblem problem(Hold... reasons) {
        for (Hold why : reasons) {
            for (PartitionFeed feed : feeds) {
                DeliveryProblem problem = feed.holds().problem(why);
                if (problem != null) {
                    return problem;
                }
            }
        }
        return null;
    }

    public boolean isExhausted() {
        return !any(feed -> !feed.isExhausted());
    }

    /** Messages read but not sent. */
    public long backlog() {
        long backlog = 0;
        for (PartitionFeed feed : feeds) {
            backlog += feed.backlog();
        }
        return backlog;
    }
}
