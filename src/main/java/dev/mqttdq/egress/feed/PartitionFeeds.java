package dev.mqttdq.egress.feed;

import dev.mqttdq.store.PartitionQueue;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** The partitions of one connector, served round-robin. Belongs to the connector's loop. */
public final class PartitionFeeds {

    private final Function<PartitionQueue, PartitionFeed> factory;
    private List<PartitionFeed> feeds = List.of();
    private int turn;

    public PartitionFeeds(List<PartitionQueue> partitions, Function<PartitionQueue, PartitionFeed> factory) {
        this.factory = factory;
        replace(partitions);
    }

    public void replace(List<PartitionQueue> partitions) {
        feeds.forEach(PartitionFeed::close);
        feeds = partitions.stream().map(factory).toList();
        turn = 0;
    }

    /** A new list after each {@link #replace}. */
    public List<PartitionFeed> all() {
        return feeds;
    }

    public PartitionFeed nextInTurn() {
        PartitionFeed feed = feeds.get(turn);
        turn = (turn + 1) % feeds.size();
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
