package dev.mqttdq.store;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Estimates how many messages of a partition a lower limit would drop. It reads a bounded number of them, so its
 * methods may block and throw {@link StorageException}. Not thread-safe.
 */
public final class DropEstimate {

    /** The timeout for each read, so that a hung disk does not hold up a configuration reload for long. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** One commit can add this much overhead and journal content to the files. */
    private static final long NEARLY_FULL_BYTES = 128 << 10;

    private static final int WINDOWS = 20;
    private static final int WINDOW_MESSAGES = 1_000;
    private static final long WINDOW_BYTES = 1 << 20;

    private final PartitionQueue partition;
    private final PartitionSnapshot stored;

    DropEstimate(PartitionQueue partition) {
        this.partition = partition;
        stored = partition.snapshot();
    }

    public long messages() {
        return stored.messages();
    }

    public long aboveCount(long maxMessages) {
        return Math.max(0, messages() - maxMessages);
    }

    public long aboveRecordBytes(long maxBytes) {
        long bytes = stored.liveBytes();
        return bytes <= maxBytes ? 0 : share(bytes - maxBytes, bytes);
    }

    /**
     * Returns how many messages this limit on the files would drop. That is none in a partition without a size limit,
     * such as one that is left from an earlier partition count.
     */
    public long aboveFileBytes(long maxBytes) {
        if (stored.diskShare() <= maxBytes || stored.limitBytes() == Long.MAX_VALUE) {
            return 0;
        }
        return Math.min(messages() - 1, StoredMessages.answer(partition.countOverflow(maxBytes), TIMEOUT));
    }

    /** Whether this limit drops nothing now, but so little is left that a few more messages may reach it. */
    public boolean nearlyFills(long maxBytes) {
        long left = maxBytes - stored.diskShare();
        boolean isLimited = stored.limitBytes() < Long.MAX_VALUE;
        return isLimited && left >= 0 && left < Math.min(NEARLY_FULL_BYTES, stored.diskShare());
    }

    /**
     * Returns how many messages would be dropped if each topic kept only one message per interval of arrival time, as
     * {@code topic_interval_ms} does.
     */
    public long thinned(Duration interval, InstantSource clock) {
        Map<UUID, ThinnedTopic> topics = new HashMap<>();
        long sampled = sample(message -> topics.computeIfAbsent(hash(message.topic()), any -> new ThinnedTopic())
                .add(message.arrivedAtMillis(), interval.toMillis()));
        long seen = topics.values().stream().mapToLong(topic -> topic.replaced).sum();
        if (sampled == 0 || sampled >= messages()) {
            return seen;
        }
        // With many topics, a sample has too few messages of each. But the age of the backlog bounds the number of
        // intervals, and so the messages that each topic keeps.
        long ageMillis = clock.millis() - AgeClock.corrected(clock, stored.oldestArrivalMillis());
        long intervals = Math.max(0, ageMillis) / interval.toMillis();
        return Math.max(share(seen, sampled), abovePerKey(intervals + 2, ApplicationMessage::topic));
    }

    /**
     * Simulates the interval for one topic. A message that begins an interval passes. A later one is held until a newer
     * one replaces it or it is sent.
     */
    private static final class ThinnedTopic {

        private long endMillis = Long.MIN_VALUE;
        private boolean holds;
        private long replaced;

        void add(long arrivalMillis, long intervalMillis) {
            if (holds && arrivalMillis >= endMillis + intervalMillis) {
                holds = false;
            }
            if (holds) {
                replaced++;
            }
            holds = arrivalMillis < endMillis;
            if (!holds) {
                endMillis = arrivalMillis + intervalMillis;
            }
        }
    }

    /** Keys are counted by their hashes, which bounds the memory whatever their length. */
    private static UUID hash(String key) {
        return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
    }

    private long share(long part, long whole) {
        return (long) Math.ceil((double) messages() * part / Math.max(part, whole));
    }

    /**
     * Returns how many messages are older than this. It assumes that they are in the order of their arrival, and spread
     * evenly over their offsets.
     */
    public long olderThan(Duration age, InstantSource clock) {
        long latest = clock.millis() - age.toMillis();
        long old = leadingOffsets(message -> AgeClock.corrected(clock, message.arrivedAtMillis()) <= latest);
        return old == 0 ? 0 : share(old, leadingOffsets(any -> true));
    }

    /** Returns how many messages would be dropped if each key kept at most this many. */
    public long abovePerKey(long maxMessages, Function<ApplicationMessage, String> key) {
        Map<UUID, Long> counts = new HashMap<>();
        long sampled = sample(message -> counts.merge(hash(key.apply(message)), 1L, Long::sum));
        long seen = counts.values().stream()
                .mapToLong(count -> Math.max(0, count - maxMessages))
                .sum();
        if (sampled == 0 || sampled >= messages()) {
            return seen;
        }
        // The Chao1 estimator infers the unseen keys from those that were seen once and twice.
        double once = Collections.frequency(counts.values(), 1L);
        double keys = counts.size() + once * (once - 1) / (2 * (Collections.frequency(counts.values(), 2L) + 1));
        return Math.max(share(seen, sampled), (long) (messages() - keys * maxMessages));
    }

    public long matching(Predicate<ApplicationMessage> condition) {
        AtomicLong found = new AtomicLong();
        long sampled = sample(message -> found.addAndGet(condition.test(message) ? 1 : 0));
        return found.get() == 0 || sampled >= messages() ? found.get() : share(found.get(), sampled);
    }

    /** Reads all messages of a small backlog, or evenly spread windows of a large one. Returns their number. */
    private long sample(Consumer<ApplicationMessage> reader) {
        long stride = leadingOffsets(any -> true) / WINDOWS;
        boolean readsAll = messages() <= WINDOWS * WINDOW_MESSAGES && stored.liveBytes() <= WINDOWS * WINDOW_BYTES;
        long next = stored.firstOffset();
        long sampled = 0;
        for (int window = 0; window < WINDOWS; window++) {
            long from = readsAll ? next : Math.max(next, stored.firstOffset() + window * stride);
            for (StoredMessage found : read(from, WINDOW_MESSAGES)) {
                reader.accept(found.message());
                next = found.offset() + 1;
                sampled++;
            }
        }
        return sampled;
    }

    /** Finds by exponential search how many offsets at the start have matching messages. */
    private long leadingOffsets(Predicate<ApplicationMessage> matching) {
        long step = 1;
        while (matchesAt(step - 1, matching)) {
            step *= 2;
        }
        long count = step / 2;
        for (step /= 4; step > 0; step /= 2) {
            if (matchesAt(count + step - 1, matching)) {
                count += step;
            }
        }
        return count;
    }

    private boolean matchesAt(long distance, Predicate<ApplicationMessage> matching) {
        return read(stored.firstOffset() + distance, 1).stream()
                .map(StoredMessage::message)
                .anyMatch(matching);
    }

    private List<StoredMessage> read(long offset, int messages) {
        return StoredMessages.answer(partition.browse(offset, messages, WINDOW_BYTES), TIMEOUT);
    }
}
