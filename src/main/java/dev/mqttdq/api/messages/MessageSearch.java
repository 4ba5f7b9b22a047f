package dev.mqttdq.api.messages;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.messages.MessageQuery.Period;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Searches several partitions at once, and merges them by arrival time. Each partition keeps its own order, so a
 * message that was stored late, such as a resent one, comes late. An instance serves one request, and is not
 * thread-safe.
 */
final class MessageSearch {

    private static final int READ_AT_ONCE = 500;

    /**
     * The most bytes that are read ahead from all partitions together. The same limit applies separately to the results
     * of one call.
     */
    private static final long MAX_BYTES = 4L << 20;

    /**
     * One partition to search.
     *
     * @param index the partition number that appears in the IDs of its messages
     * @param end the first offset that is not searched
     */
    record Source(MessageState state, int index, PartitionQueue partition, long first, long end) {}

    /** @param text the UTF-8 text that the payload must contain */
    record Filter(TopicFilter topic, Period period, String text) {

        boolean selectsAll() {
            return allTopics() && period.equals(Period.ALWAYS) && text.isEmpty();
        }

        /** Here "#" means all messages, although in MQTT it excludes topics that start with "$". */
        private boolean allTopics() {
            return topic.value().equals("#");
        }
    }

    record Match(Source source, Found found, long arrivalMillis) {}

    private final Filter filter;

    /**
     * The UTF-8 bytes of the search text, with one character for each byte, so that a payload can be searched without
     * decoding it as UTF-8.
     */
    private final String textBytes;

    private final List<Lane> lanes = new ArrayList<>();
    private final long bytesPerLane;
    private long scanned;
    private Predicate<String> nearMiss = topic -> false;
    private @Nullable String missedTopic;

    /** @param cursor the cursor of an earlier search in the same sources; null to start at the beginning */
    MessageSearch(List<Source> sources, Filter filter, @Nullable String cursor) {
        this.filter = filter;
        textBytes = latin1(filter.text.getBytes(StandardCharsets.UTF_8));
        bytesPerLane = MAX_BYTES / Math.max(4, sources.size());
        if (cursor == null) {
            for (int number = 0; number < sources.size(); number++) {
                lanes.add(new Lane(number, sources.get(number), sources.get(number).first));
            }
            return;
        }
        int previous = -1;
        for (String text : cursor.split("[.]", -1)) {
            Place place = Place.of(text);
            if (place == null || place.partition() <= previous) {
                throw badRequest("cursor must be the cursor of a previous response");
            }
            previous = place.partition();
            if (previous < sources.size()) {
                lanes.add(new Lane(previous, sources.get(previous), place.offset()));
            }
        }
    }

    /**
     * Returns the next matches. The list can be empty although the search has not reached its end.
     *
     * @param maxScanned ends the call once {@link #scanned} has reached it
     */
    List<Match> next(int limit, long maxScanned) {
        List<Match> found = new ArrayList<>();
        long bytes = 0;
        for (Lane lane = oldest(); lane != null; lane = oldest()) {
            if (lane.matches.isEmpty()) {
                // Read each partition at least once, even beyond the limit, because an unread one could hold the oldest
                // message.
                if (scanned >= maxScanned && lane.isStarted()) {
                    break;
                }
                lane.read();
            } else if (found.size() == limit || bytes >= MAX_BYTES) {
                break;
            } else {
                Match match = lane.take();
                if (match != null) {
                    found.add(match);
                    bytes += match.found.stored().message().weight();
                }
            }
        }
        return found;
    }

    /**
     * Sets a test for the topics that the filter does not match. The first that passes it becomes {@link #missedTopic}.
     */
    void watchFor(Predicate<String> test) {
        nearMiss = test;
    }

    /** The first topic that has passed the test of {@link #watchFor}. */
    @Nullable
    String missedTopic() {
        return missedTopic;
    }

    /** The number of messages that were read so far. */
    long scanned() {
        return scanned;
    }

    /**
     * The position at which a later search can continue: the next offset of each partition that may still have matches.
     * Null at the end.
     */
    @Nullable
    String cursor() {
        if (oldest() == null) {
            return null;
        }
        return lanes.stream()
                .filter(lane -> !lane.isFinished() || lane.source.state != MessageState.WAITING)
                .map(lane -> new Place(lane.number, lane.nextOffset()).toString())
                .collect(Collectors.joining("."));
    }

    private @Nullable Lane oldest() {
        Lane oldest = null;
        for (Lane lane : lanes) {
            if (!lane.isFinished() && (oldest == null || lane.arrivalMillis() < oldest.arrivalMillis())) {
                oldest = lane;
            }
        }
        return oldest;
    }

    private boolean selects(ApplicationMessage message, long arrivalMillis) {
        if (!filter.period.contains(arrivalMillis)) {
            return false;
        }
        boolean topicMatches = filter.allTopics() || filter.topic.matches(message.topic());
        if (!topicMatches && missedTopic == null && nearMiss.test(message.topic())) {
            missedTopic = message.topic();
        }
        return topicMatches && (textBytes.isEmpty() || latin1(message.payload()).contains(textBytes));
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /**
     * A match that has not been returned yet.
     *
     * @param stored null for a large message, which is read again when it is returned, so that only one is in memory
     */
    private record Pending(
            long offset, long arrivalMillis, @Nullable StoredMessage stored) {}

    /** The progress in one source. */
    private final class Lane {
        final int number;
        final Source source;
        final Deque<Pending> matches = new ArrayDeque<>();
        private long unread;
        private long lastArrivalMillis = Long.MIN_VALUE;
        private boolean exhausted;

        Lane(int number, Source source, long unread) {
            this.number = number;
            this.source = source;
            this.unread = unread;
        }

        boolean isStarted() {
            return lastArrivalMillis != Long.MIN_VALUE;
        }

        boolean isFinished() {
            return exhausted && matches.isEmpty();
        }

        long nextOffset() {
            return matches.isEmpty() ? unread : matches.getFirst().offset;
        }

        long arrivalMillis() {
            return matches.isEmpty() ? lastArrivalMillis : matches.getFirst().arrivalMillis;
        }

        void read() {
            List<StoredMessage> read =
                    StoredMessages.answer(source.partition.search(filter.topic, unread, READ_AT_ONCE, bytesPerLane));
            scanned += read.size();
            for (StoredMessage stored : read) {
                if (stored.offset() >= source.end) {
                    unread = source.end;
                    break;
                }
                unread = stored.offset() + 1;
                lastArrivalMillis = arrivalOf(stored);
                if (selects(stored.message(), lastArrivalMillis)) {
                    boolean large = stored.message().weight() > bytesPerLane;
                    matches.add(new Pending(stored.offset(), lastArrivalMillis, large ? null : stored));
                }
            }
            exhausted = read.isEmpty() || unread >= source.end;
            if (exhausted && source.state == MessageState.WAITING) {
                // Search the other sources again. A message may have left the backlog before it was read, and is then
                // at the end of the dead letters or of the delivered messages.
                lanes.stream()
                        .filter(other -> other.source.state != MessageState.WAITING)
                        .forEach(other -> other.exhausted = false);
            }
        }

        private long arrivalOf(StoredMessage stored) {
            return switch (source.state) {
                case WAITING -> stored.firstArrivalMillis();
                case DEAD -> stored.message().arrivedAtMillis();
                case DELIVERED -> DeliveredMessages.entry(stored).message().arrivedAtMillis();
            };
        }

        /** Removes and returns the next match; null if it had to be read again and has left its partition meanwhile. */
        @Nullable
        Match take() {
            Pending next = matches.removeFirst();
            StoredMessage stored = next.stored;
            if (stored == null) {
                List<StoredMessage> again = StoredMessages.answer(source.partition.browse(next.offset, 1, 1));
                if (again.isEmpty() || again.get(0).offset() != next.offset) {
                    return null;
                }
                stored = again.get(0);
            }
            return new Match(source, new Found(new Place(source.index, next.offset), stored), next.arrivalMillis);
        }
    }
}
