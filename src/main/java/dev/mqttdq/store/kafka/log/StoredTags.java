package dev.mqttdq.store.kafka.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.store.engine.MessageTag;
import dev.mqttdq.store.engine.PartitionLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Stores the {@link MessageTag}s of messages in log entries of their own, so that a new owner can rebuild the
 * partition's indexes without reading the payloads. Each tag is the offset (8 bytes), size (4), whether there is a key
 * (1), its hash (16), the arrival of a resent message (8) and the priority (1). Version 2 adds the arrival (8), the end
 * of the delay (8), the expiry interval or -1 (8), and the group's length (4) and UTF-8 bytes.
 */
final class StoredTags {
    private static final int FIXED_BYTES = 66;
    private static final long NO_EXPIRY = -1;
    private static final MessageTag.KeyHash NO_KEY = new MessageTag.KeyHash(0, 0);

    private StoredTags() {}

    /**
     * Adds the format version to a tagger's scheme. Tags of another version then count as another scheme, and are
     * rebuilt from the records.
     */
    static String versioned(String scheme) {
        return "2 " + scheme;
    }

    static byte[] encode(List<Extent> extents, PartitionLog.Tagger tagger) {
        List<MessageTag> tags = new ArrayList<>();
        extents.forEach(extent -> tagger.read(extent.first, extent.end, tags::add));
        ByteBuffer body = ByteBuffer.allocate(tags.stream()
                .mapToInt(tag -> FIXED_BYTES + tag.group().getBytes(UTF_8).length)
                .sum());
        for (MessageTag tag : tags) {
            MessageTag.KeyHash key = Objects.requireNonNullElse(tag.key(), NO_KEY);
            body.putLong(tag.offset()).putInt(tag.bytes()).put((byte) (tag.key() == null ? 0 : 1));
            body.putLong(key.high())
                    .putLong(key.low())
                    .putLong(tag.resentArrival())
                    .put((byte) tag.priority());
            MessageTag.Times times = tag.times();
            body.putLong(times.arrivedAtMillis())
                    .putLong(times.dueMillis())
                    .putLong(Objects.requireNonNullElse(times.expirySeconds(), NO_EXPIRY));
            byte[] group = tag.group().getBytes(UTF_8);
            body.putInt(group.length).put(group);
        }
        return body.array();
    }

    /**
     * Reads the tags of all unsettled messages. For an extent without stored tags, they are derived from its records.
     */
    static void readAll(LogIndex index, EntryLog entries, PartitionLog.Tagger tagger, Consumer<MessageTag> reader) {
        List<MessageTag> tags = new ArrayList<>();
        long loadedTo = 0;
        for (Extent extent : index.extents()) {
            if (extent.tagsTo != loadedTo) {
                tags.clear();
                entries.read(extent.tagsFrom, extent.tagsTo, entry -> decode(ByteBuffer.wrap(entry.body()), tags));
                loadedTo = extent.tagsTo;
            }
            if (tags.isEmpty()) {
                tagger.read(extent.first, extent.end, reader);
            }
            for (MessageTag tag : tags) {
                if (tag.offset() >= extent.first
                        && tag.offset() < extent.end
                        && !index.settled().contains(tag.offset())) {
                    reader.accept(tag);
                }
            }
        }
    }

    static void decode(ByteBuffer body, List<MessageTag> tags) {
        while (body.hasRemaining()) {
            long offset = body.getLong();
            int bytes = body.getInt();
            boolean keyed = body.get() != 0;
            MessageTag.KeyHash key = new MessageTag.KeyHash(body.getLong(), body.getLong());
            long resentArrival = body.getLong();
            int priority = body.get();
            long arrival = body.getLong();
            long due = body.getLong();
            long expiry = body.getLong();
            byte[] group = new byte[body.getInt()];
            body.get(group);
            MessageTag.Times times = new MessageTag.Times(arrival, due, expiry == NO_EXPIRY ? null : expiry);
            tags.add(new MessageTag(
                    offset, bytes, keyed ? key : null, resentArrival, priority, new String(group, UTF_8), times));
        }
    }
}
