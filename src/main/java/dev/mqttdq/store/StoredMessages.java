package dev.mqttdq.store;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets an operator browse and delete the messages of partitions that are in use. Browsing does not affect delivery.
 * Each call reads and holds a bounded amount, and blocks until the disk has responded.
 */
public final class StoredMessages {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final TopicFilter ALL = new TopicFilter("#");
    private static final int READ_AT_ONCE = 500;
    private static final long BYTES_AT_ONCE = 1 << 20;
    /** The most messages that one call scans. */
    private static final int MAX_SCANNED = 50_000;

    /** The most bytes that one call returns. */
    private static final long MAX_BYTES = 4L << 20;

    private final List<PartitionQueue> partitions;

    public StoredMessages(List<PartitionQueue> partitions) {
        this.partitions = List.copyOf(partitions);
    }

    /**
     * The position of a message; as text {@code partition-offset}.
     *
     * @param partition the partition's index in {@link #partitions()}
     */
    public record Place(int partition, long offset) {

        /** Reverses {@link #toString}; null if the text is invalid. */
        public static @Nullable Place of(String text) {
            String[] parts = text.split("-", 2);
            return text.matches("\\d{1,9}-\\d{1,18}")
                    ? new Place(Integer.parseInt(parts[0]), Long.parseLong(parts[1]))
                    : null;
        }

        @Override
        public String toString() {
            return partition + "-" + offset;
        }
    }

    /** A search result. */
    public record Found(Place place, StoredMessage stored) {}

    /** @param next where to continue; null after the last message */
    public record Page(List<Found> found, @Nullable Place next) {}

    /**
     * Searches for messages, in the order of each partition.
     *
     * @param from null to begin
     * @throws StorageException if a disk fails or does not respond
     */
    public Page find(Predicate<ApplicationMessage> wanted, int limit, @Nullable Place from) {
        return find(ALL, wanted, limit, from);
    }

    /** Searches by topic. A filter within one message group reads only that group. */
    public Page findByTopic(TopicFilter filter, int limit, @Nullable Place from) {
        // Here "#" means all messages, although in MQTT it excludes topics that start with "$".
        return find(filter, message -> filter.equals(ALL) || filter.matches(message.topic()), limit, from);
    }

    /** Reads one message; empty if it has left its queue. */
    public Optional<Found> get(Place place) {
        if (place.partition >= partitions.size()) {
            return Optional.empty();
        }
        return answer(partitions.get(place.partition).browse(place.offset, 1, 1)).stream()
                .filter(stored -> stored.offset() == place.offset)
                .map(stored -> new Found(place, stored))
                .findFirst();
    }

    private Page find(TopicFilter scope, Predicate<ApplicationMessage> wanted, int limit, @Nullable Place from) {
        List<Found> found = new ArrayList<>();
        Place next = from == null ? new Place(0, 0) : from;
        long bytes = 0;
        int read = 0;
        while (next.partition < partitions.size() && found.size() < limit && bytes < MAX_BYTES && read < MAX_SCANNED) {
            List<StoredMessage> some =
                    answer(partitions.get(next.partition).search(scope, next.offset, READ_AT_ONCE, BYTES_AT_ONCE));
            read += some.size();
            for (StoredMessage stored : some) {
                if (found.size() == limit) {
                    break;
                }
                next = new Place(next.partition, stored.offset() + 1);
                if (wanted.test(stored.message())) {
                    found.add(new Found(new Place(next.partition, stored.offset()), stored));
                    bytes += stored.message().weight();
                }
            }
            if (some.isEmpty()) {
                next = new Place(next.partition + 1, 0);
            }
        }
        return new Page(found, next.partition < partitions.size() ? next : null);
    }

    /** Returns the partitions, in the order of the indexes that a {@link Place} uses. */
    public List<PartitionQueue> partitions() {
        return partitions;
    }

    /** Creates an estimate for each partition. */
    public List<DropEstimate> estimates() {
        return partitions.stream().map(DropEstimate::new).toList();
    }

    /**
     * Deletes those of the messages that are not dispatched, and returns their number.
     *
     * @throws StorageException if a disk fails or does not respond
     */
    public int delete(List<Place> places) {
        return delete(places, DropReason.DELETED);
    }

    /** Like {@link #delete(List)}, and counts the messages with this reason. */
    public int delete(List<Place> places, DropReason reason) {
        Map<Integer, List<Long>> offsets = places.stream()
                .filter(place -> place.partition < partitions.size())
                .collect(groupingBy(Place::partition, mapping(Place::offset, toList())));
        return offsets.entrySet().stream()
                .mapToInt(entry -> answer(
                        partitions.get(entry.getKey()).settleQueued(entry.getValue(), Settlement.dropped(reason))))
                .sum();
    }

    /**
     * Waits for the result of a request to a partition.
     *
     * @throws StorageException if it fails or times out
     */
    public static <T> T answer(CompletableFuture<T> request) {
        return answer(request, TIMEOUT);
    }

    static <T> T answer(CompletableFuture<T> request, Duration timeout) {
        try {
            return StoreFutures.await(request.orTimeout(timeout.toSeconds(), TimeUnit.SECONDS));
        } catch (CompletionException e) {
            throw new StorageException(StorageException.Kind.IO, "timeout while waiting for the disk", e);
        }
    }
}
