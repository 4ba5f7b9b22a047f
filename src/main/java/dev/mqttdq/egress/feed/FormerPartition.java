package dev.mqttdq.egress.feed;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition from before a rename or a change of {@code buffer_pool_size}. Later partitions must not overtake it on
 * any topic, so they wait entirely while it drains. It is <i>stuck</i> if all its remaining messages have been read and
 * wait for a retry, or if its oldest one has stayed for a while; if the order spans all topics, both must be true. It
 * then <i>lists</i> the topics that it still has, and only those wait. It receives no new messages, so an outdated list
 * is too long, but never too short.
 *
 * <p>Belongs to one loop of its bridge. Any thread may call {@link #isListed}, {@link #holds} and {@link #hasEnded}.
 */
public final class FormerPartition {

    private static final Logger log = LoggerFactory.getLogger(FormerPartition.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final long STUCK_NANOS = Duration.ofSeconds(10).toNanos();

    /**
     * The record that a message was delivered is fsynced within this time after it is written. Before that, a power
     * failure could bring the message back.
     */
    private static final Duration UNTIL_DURABLE = Duration.ofSeconds(2);

    /** A scan reads all remaining messages, so the pause after it is this many times as long as the scan. */
    private static final int PAUSE_PER_SCAN = 20;

    private static final int PAGE_MESSAGES = 1_000;
    private static final long PAGE_BYTES = 1 << 20;

    /** A partition with more topics than this is not listed, so all topics of later partitions wait. */
    private static final int MAX_TOPICS = 50_000;

    private final PartitionQueue queue;
    private final boolean ordersAllTopics;
    private final SerialLoop loop;
    private final Runnable onChange;

    /**
     * The hash codes of order keys, which take at most 200 KB; a collision only delays a topic. Null until the
     * first scan.
     */
    private volatile @Nullable Hashes topics;

    private volatile boolean ended;
    private long firstOffset = -1;
    private long advancedAtNanos;
    private long scannedMessages = -1;

    /** An immutable set of hash codes. */
    private static final class Hashes {
        static final Hashes NONE = new Hashes(new int[0]);

        private final int[] sorted;

        private Hashes(int[] sorted) {
            this.sorted = sorted;
        }

        boolean contains(int hash) {
            return Arrays.binarySearch(sorted, hash) >= 0;
        }

        int size() {
            return sorted.length;
        }

        Hashes with(IntStream hashes) {
            int[] added = hashes.filter(hash -> !contains(hash)).distinct().toArray();
            if (added.length == 0) {
                return this;
            }
            return new Hashes(IntStream.concat(Arrays.stream(sorted), Arrays.stream(added))
                    .sorted()
                    .toArray());
        }
    }

    /** @param onChange runs when it holds fewer topics */
    public FormerPartition(PartitionQueue queue, boolean ordersAllTopics, SerialLoop loop, Runnable onChange) {
        this.queue = queue;
        this.ordersAllTopics = ordersAllTopics;
        this.loop = loop;
        this.onChange = onChange;
    }

    public PartitionQueue queue() {
        return queue;
    }

    /** Whether its topics are listed. Until then, {@link #holds} is true for every topic. */
    boolean isListed() {
        return topics != null;
    }

    boolean holds(String orderKey) {
        Hashes listed = topics;
        return listed == null || listed.contains(orderKey.hashCode());
    }

    /** Checks the partition from now on, and lists its topics whenever it is stuck with fewer messages. */
    public void watch() {
        if (ended) {
            return;
        }
        PartitionSnapshot stored = queue.snapshot();
        long now = loop.nanoTime();
        if (stored.firstOffset() != firstOffset) {
            firstOffset = stored.firstOffset();
            advancedAtNanos = now;
        }
        boolean allRead = stored.buffered() <= stored.deferred();
        boolean headStays = now - advancedAtNanos >= STUCK_NANOS;
        boolean stuck = ordersAllTopics ? allRead && headStays : allRead || headStays;
        if (stuck && !stored.broken() && stored.messages() != scannedMessages) {
            scannedMessages = stored.messages();
            scan(0, Hashes.NONE, now);
        } else {
            loop.schedule(CHECK_INTERVAL, this::watch);
        }
    }

    private void scan(long from, Hashes found, long startedAt) {
        queue.browse(from, PAGE_MESSAGES, PAGE_BYTES)
                .whenComplete((page, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        scanned(page, found, startedAt);
                    } else {
                        // The partition reports its own failure in the status.
                        log.debug("Cannot list the topics of a former partition; retrying", failure);
                        scannedMessages = -1;
                        loop.schedule(pauseAfterScan(startedAt), this::watch);
                    }
                }));
    }

    private void scanned(List<StoredMessage> page, Hashes earlier, long startedAt) {
        Hashes found = earlier.with(page.stream()
                .mapToInt(stored -> OrderKey.of(stored.message().topic()).hashCode()));
        if (ended || found.size() > MAX_TOPICS) {
            loop.schedule(pauseAfterScan(startedAt), this::watch);
        } else if (page.isEmpty()) {
            publishWhenDurable(found, queue.snapshot().messages(), pauseAfterScan(startedAt));
        } else {
            scan(page.get(page.size() - 1).offset() + 1, found, startedAt);
        }
    }

    private Duration pauseAfterScan(long startedAt) {
        return CHECK_INTERVAL.plusNanos(PAUSE_PER_SCAN * (loop.nanoTime() - startedAt));
    }

    /**
     * Publishes the list once it is safe. The scan has skipped delivered messages whose removal may not be on disk yet,
     * and a crash would bring those back.
     */
    private void publishWhenDurable(Hashes found, long unsettled, Duration pause) {
        PartitionSnapshot stored = queue.snapshot();
        boolean written = stored.buffered() + stored.dispatched() <= unsettled;
        loop.schedule(written ? UNTIL_DURABLE : CHECK_INTERVAL, () -> {
            if (ended) {
                return;
            }
            if (written && !queue.snapshot().broken()) {
                topics = found;
                onChange.run();
                loop.schedule(pause, this::watch);
            } else {
                publishWhenDurable(found, unsettled, pause);
            }
        });
    }

    public boolean hasEnded() {
        return ended;
    }

    /** Records that the partition is empty and deleted. */
    public void end() {
        ended = true;
        topics = Hashes.NONE;
        onChange.run();
    }
}
