package dev.mqttdq.ingress.batch;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.PositionSet;
import dev.mqttdq.ingress.batch.PositionDocument.SavedStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Records which messages a bridge has stored from the batches that it receives, so that it can skip duplicates. A
 * <i>stream</i> is the messages of one partition of a sender, a <i>position</i> numbers a message within its stream,
 * and a <i>section</i> is the part of a batch that belongs to one stream. The memory is bounded, and whatever this
 * class forgets can only cause a duplicate. Not thread-safe.
 */
final class StreamPositions {

    static final int MAX_STREAMS = 10_000;

    /** Twice the streams that a sender can use at once. It keeps one site from evicting the others. */
    static final int MAX_STREAMS_PER_TOPIC = 2 * BatchHeader.MAX_STREAMS;

    /**
     * The limit on the total length of all topics. It bounds the memory, because one topic can have 65,535 characters.
     */
    static final int MAX_TOPIC_CHARS = 2 << 20;

    private static final int MAX_RANGES = 16;
    private static final long MAX_IDLE_MILLIS = Duration.ofDays(30).toMillis();
    private static final long MAX_GAP_MILLIS = Duration.ofMinutes(1).toMillis();

    /** One stream of one batch topic. */
    static final class Stream {

        private final String topic;
        private final String id;

        /**
         * The positions of the sections that were stored completely. Only these continue the stream and are confirmed
         * in receipts.
         */
        private PositionSet complete = new PositionSet();

        /**
         * The positions that are stored without the rest of their section: found on disk after a crash, or sent ahead
         * of their turn as a preview to release 0.16.0.
         */
        private PositionSet partial = new PositionSet();

        private long seenAtMillis;

        /** A sender that waits for receipts has declared that it will not send any position below this one again. */
        private long settledBelow;

        /**
         * The number of streams that began on its topic since this one was last used. A high number shows that the
         * sender has restarted and abandoned this stream.
         */
        private int successors;

        /** The time since which every section has lacked its predecessor; null if the last one did not. Not saved. */
        private @Nullable Long gapSinceMillis;

        private Stream(String topic, String id) {
            this.topic = topic;
            this.id = id;
        }

        private SavedStream saved() {
            return new SavedStream(
                    topic, id, seenAtMillis, settledBelow, successors, complete.ranges(), partial.ranges());
        }

        /**
         * Records the arrival of a section whose sender waits for receipts. Returns whether the section shows that the
         * sender has gone on without an earlier message that is missing here.
         */
        boolean awaitsReceipt(BatchHeader.Section section) {
            long first = section.covered().first();
            boolean supersedes = section.after() == null && first > settledBelow && !complete.contains(first - 1);
            if (section.after() == null) {
                settleBelow(first);
            }
            if (isContinuedBy(section)) {
                gapSinceMillis = null;
            } else if (gapSinceMillis == null) {
                gapSinceMillis = seenAtMillis;
            }
            return supersedes;
        }

        void settleBelow(long position) {
            settledBelow = Math.max(settledBelow, position);
        }

        long settledBelow() {
            return settledBelow;
        }

        /** Whether the sender has gone on without this message. Storing it now would put it behind newer ones. */
        boolean isSuperseded(long position) {
            return position < settledBelow;
        }

        /** Whether the sender keeps sending although a gap was reported long ago. */
        boolean ignoresGapReports() {
            return gapSinceMillis != null && seenAtMillis - gapSinceMillis >= MAX_GAP_MILLIS;
        }

        boolean isStored(long position) {
            return complete.contains(position) || partial.contains(position);
        }

        boolean isContinuedBy(BatchHeader.Section section) {
            return section.after() == null || complete.contains(section.after());
        }

        /** Returns the gapless range that now contains the section. */
        PositionRange add(BatchHeader.Section section) {
            complete.add(section.covered());
            PositionRange stored =
                    Objects.requireNonNull(complete.rangeOf(section.covered().last()));
            partial.removeWithin(stored);
            complete.keepHighest(MAX_RANGES);
            return stored;
        }

        void recovered(long position) {
            if (!complete.contains(position)) {
                partial.add(position);
            }
        }
    }

    /** Both levels are in the order of use, least recent first. */
    private final Map<String, Map<String, Stream>> byTopic = new LinkedHashMap<>(16, 0.75f, true);

    private final Set<Stream> changed = new LinkedHashSet<>();
    private int size;
    private long topicChars;

    /** Creates the stream if it is unknown. The stream counts as changed. */
    Stream stream(String topic, String id, long nowMillis) {
        Map<String, Stream> ofTopic = byTopic.get(topic);
        if (ofTopic == null) {
            ofTopic = new LinkedHashMap<>(4, 0.75f, true);
            byTopic.put(topic, ofTopic);
            topicChars += topic.length();
        }
        Stream stream = ofTopic.get(id);
        if (stream == null) {
            ofTopic.values().forEach(earlier -> earlier.successors++);
            // Reuse the topic string of an earlier stream, so that it is in memory only once.
            stream = new Stream(ofTopic.isEmpty() ? topic : first(ofTopic).topic, id);
            ofTopic.put(id, stream);
            size++;
            evictBeside(stream, ofTopic);
        }
        stream.seenAtMillis = nowMillis;
        stream.successors = 0;
        changed.add(stream);
        return stream;
    }

    private static Stream first(Map<String, Stream> ofTopic) {
        return ofTopic.values().iterator().next();
    }

    private void evictBeside(Stream added, Map<String, Stream> ofTopic) {
        if (ofTopic.size() > MAX_STREAMS_PER_TOPIC) {
            remove(first(ofTopic));
        } else if (size > MAX_STREAMS) {
            remove(highest(stream -> stream.successors, added));
        }
        while (topicChars > MAX_TOPIC_CHARS) {
            remove(highest(stream -> stream.topic.length(), added));
        }
    }

    /** Returns the stream of the highest rank; among equals, the least recently used. */
    private Stream highest(ToIntFunction<Stream> rank, Stream except) {
        Stream found = null;
        for (Map<String, Stream> ofTopic : byTopic.values()) {
            // Only the least recently used stream of a topic is a candidate, because no other has more successors.
            Stream oldest = first(ofTopic);
            if (!oldest.equals(except) && (found == null || rank.applyAsInt(oldest) > rank.applyAsInt(found))) {
                found = oldest;
            }
        }
        return Objects.requireNonNull(found);
    }

    private void remove(Stream stream) {
        Map<String, Stream> ofTopic = Objects.requireNonNull(byTopic.get(stream.topic));
        ofTopic.remove(stream.id);
        changed.remove(stream);
        size--;
        if (ofTopic.isEmpty()) {
            byTopic.remove(stream.topic);
            topicChars -= stream.topic.length();
        }
    }

    /** Replaces the streams with their saved states. */
    void restore(List<SavedStream> saved) {
        List<Stream> restored = new ArrayList<>();
        for (SavedStream state : saved) {
            Stream stream = stream(state.topic(), state.id(), state.seenAt());
            stream.complete = PositionSet.of(state.complete());
            stream.partial = PositionSet.of(state.partial());
            stream.settledBelow = Objects.requireNonNullElse(state.settledBelow(), 0L);
            restored.add(stream);
        }
        for (int index = 0; index < saved.size(); index++) {
            Stream stream = restored.get(index);
            stream.successors = Objects.requireNonNullElse(saved.get(index).successors(), stream.successors);
        }
        changed.clear();
    }

    /** The streams that were used since the last call, or since {@link #takeAll}. */
    List<SavedStream> takeChanged() {
        List<SavedStream> saved = changed.stream().map(Stream::saved).toList();
        changed.clear();
        return saved;
    }

    /** Returns all streams to be saved, and forgets those that have been silent for long. */
    List<SavedStream> takeAll(long nowMillis) {
        List<SavedStream> saved = new ArrayList<>();
        for (Stream stream : byTopic.values().stream()
                .flatMap(ofTopic -> ofTopic.values().stream())
                .toList()) {
            if (nowMillis - stream.seenAtMillis > MAX_IDLE_MILLIS) {
                remove(stream);
            } else {
                saved.add(stream.saved());
            }
        }
        changed.clear();
        return saved;
    }
}
