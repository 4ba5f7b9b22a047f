package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.engine.MessageTag;
import dev.mqttdq.store.engine.PartitionLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Key hashes and priorities in entries of their own, so that a new owner need not read the payloads. Each tag is the
 * offset (8 bytes), size (4), whether there is a key (1), its hash (16), the arrival of a resent message (8) and the
 * priority (1).
 */
final class StoredTags {
    private static final int TAG_BYTES = 38;
    private static final MessageTag.KeyHash NO_KEY = new MessageTag.KeyHash(0, 0);

    private StoredTags() {}

    static byte[] encode(List<Extent> extents, PartitionLog.Tagger tagger) {
        List<MessageTag> tags = new ArrayList<>();
        extents.forEach(extent -> tagger.read(extent.first, extent.end, tags::add));
        ByteBuffer body = ByteBuffer.allocate(tags.size() * TAG_BYTES);
        for (MessageTag tag : tags) {
            MessageTag.KeyHash key = Objects.requireNonNullElse(tag.key(), NO_KEY);
            body.putLong(tag.offset()).putInt(tag.bytes()).put((byte) (tag.key() == null ? 0 : 1));
            body.putLong(key.high())
                    .putLong(key.low())
                    .putLong(tag.resentArrival())
                    .put((byte) tag.priority());
        }
        return body.array();
    }

    /** Falls back to the records of extents that have no stored tags. */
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

    private static void decode(ByteBuffer body, List<MessageTag> tags) {
        while (body.hasRemaining()) {
            long offset = body.getLong();
            int bytes = body.getInt();
            boolean keyed = body.get() != 0;
            MessageTag.KeyHash key = new MessageTag.KeyHash(body.getLong(), body.getLong());
            tags.add(new MessageTag(offset, bytes, keyed ? key : null, body.getLong(), body.get()));
        }
    }
}
