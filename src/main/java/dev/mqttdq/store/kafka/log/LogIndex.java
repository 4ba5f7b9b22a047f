package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.Block;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Where the <i>unsettled</i> messages of a log, those not yet delivered or dropped, are in Kafka. An <i>entry</i> is
 * one write to Kafka, and an {@link Extent} is a run of entries that is indexed as one unit. A checkpoint stores the
 * index, so an instance that takes over need not read the backlog. Owned by the partition's thread.
 */
final class LogIndex {
    private static final long SLACK_BYTES = 4 << 20;
    private static final int MAX_MERGED_EXTENTS = 16;
    private static final int EXTENTS_TAGGED_TOGETHER = 8;

    private final SettledOffsets settled;
    private final TreeMap<Long, Extent> byOffset = new TreeMap<>();
    private final TreeMap<Long, Extent> byKafkaOffset = new TreeMap<>();
    private final Set<Extent> untagged = new LinkedHashSet<>();
    private long tagScheme;
    private @Nullable Extent growing;
    private long endOffset;
    private long appliedTo;
    private long position;
    private long messages;
    private long bytes;

    LogIndex(SettledOffsets settled) {
        this.settled = settled;
    }

    SettledOffsets settled() {
        return settled;
    }

    long endOffset() {
        return endOffset;
    }

    /**
     * The Kafka offset after the last applied entry, at which recovery from a checkpoint of this index begins to
     * replay. It can be before the checkpoint's own offset, because writes in flight precede a checkpoint in the log
     * but are not part of it.
     */
    long appliedTo() {
        return appliedTo;
    }

    Totals totals() {
        return new Totals(messages, bytes, neededBytes(), bytes, byOffset.size());
    }

    /** The bytes ever written to the log. */
    long position() {
        return position;
    }

    /** The size of the log from {@link #neededFrom} on. */
    long neededBytes() {
        return byKafkaOffset.isEmpty()
                ? 0
                : position - byKafkaOffset.firstEntry().getValue().position;
    }

    /** The Kafka offset below which nothing is needed once this state is in a committed checkpoint. */
    long neededFrom() {
        return byKafkaOffset.isEmpty() ? appliedTo : byKafkaOffset.firstKey();
    }

    /** Called for every entry, after applying its content. */
    void advance(LogEntry entry) {
        appliedTo = entry.to();
        position += entry.storedBytes();
    }

    /** Adds newly appended blocks to the index, and returns the extent that holds them. */
    Extent append(LogEntry entry, List<Block> blocks) {
        Extent extent = growing;
        if (extent == null || extent.messages == 0 || position - extent.position >= Extent.TARGET_BYTES) {
            extent = new Extent(endOffset, entry.from(), position, false);
            add(extent);
            growing = extent;
        }
        for (Block block : blocks) {
            count(extent, block.count(), block.length());
            endOffset = block.endOffset();
        }
        extent.end = endOffset;
        extent.to = entry.to();
        return extent;
    }

    /** Skips messages whose entries are gone, and returns their number. */
    long skipTo(long offset) {
        long skipped = settled.add(endOffset, offset);
        endOffset = offset;
        return skipped;
    }

    /** The extent of an unsettled message. */
    Extent extent(long offset) {
        return byOffset.floorEntry(offset).getValue();
    }

    /** Estimates the size of an extent in Kafka, which is not recorded. */
    long storedBytes(Extent extent) {
        Map.Entry<Long, Extent> next = byKafkaOffset.higherEntry(extent.from);
        long untilNext = (next == null ? position : next.getValue().position) - extent.position;
        // The distance to the next extent overestimates the size if the extents in between are gone. So also bound it
        // by the target size, which covers all entries but the last, plus the estimated size of the messages.
        long content =
                extent.moved ? extent.bytes : extent.bytes / Math.max(1, extent.messages) * (extent.end - extent.first);
        return Math.min(untilNext, Extent.TARGET_BYTES + content);
    }

    /**
     * Settles a message. This is idempotent, because a replay may repeat settlements that the checkpoint already has.
     */
    void settle(long offset, int size) {
        if (offset < endOffset && settled.add(offset, offset + 1) > 0) {
            count(extent(offset), -1, -size);
        }
    }

    /**
     * Settles a range of lost messages within one extent, and returns their number. Their sizes were lost with the
     * records, so they are estimated.
     */
    long lose(long from, long to) {
        Extent extent = extent(from);
        long lost = settled.add(from, to);
        count(extent, -lost, -extent.bytes * lost / extent.messages);
        return lost;
    }

    private void count(Extent extent, long addedMessages, long addedBytes) {
        extent.messages += addedMessages;
        extent.bytes += addedBytes;
        messages += addedMessages;
        bytes += addedBytes;
        if (extent.messages == 0) {
            remove(extent);
        }
    }

    private void add(Extent extent) {
        if (extent.tagsTo == 0) {
            untagged.add(extent);
        }
        byOffset.put(extent.first, extent);
        byKafkaOffset.put(extent.from, extent);
        messages += extent.messages;
        bytes += extent.bytes;
    }

    private void remove(Extent extent) {
        untagged.remove(extent);
        byOffset.remove(extent.first);
        byKafkaOffset.remove(extent.from);
        messages -= extent.messages;
        bytes -= extent.bytes;
    }

    /**
     * Whether a few old messages retain much of the log, so that they should be moved to the end. The test allows one
     * block header per message, which a moved message may need. Otherwise the log would still be sparse after the move,
     * and moving would never end.
     */
    boolean isSparse() {
        return neededBytes() > 2 * (bytes + messages * Block.HEADER_BYTES) + SLACK_BYTES;
    }

    /**
     * Selects the extents to move: the oldest, and as many of its successors as fit into one extent with it. No further
     * message is appended to them.
     */
    List<Extent> beginMove() {
        growing = null;
        List<Extent> selected = new ArrayList<>();
        long size = 0;
        for (Extent next :
                byOffset.tailMap(byKafkaOffset.firstEntry().getValue().first).values()) {
            size += next.bytes;
            if (!selected.isEmpty() && (size > Extent.TARGET_BYTES || selected.size() == MAX_MERGED_EXTENTS)) {
                break;
            }
            selected.add(next);
        }
        return selected;
    }

    /** Replaces extents by their copy. Some of their messages may have been settled during the write. */
    void finishMove(List<Extent> old, LogEntry copy) {
        Extent merged = new Extent(old.get(0).first, copy.from(), position, true);
        merged.to = copy.to();
        for (Extent extent : old) {
            if (extent.messages > 0) {
                remove(extent);
                merged.end = extent.end;
                merged.messages += extent.messages;
                merged.bytes += extent.bytes;
            }
        }
        if (merged.messages > 0) {
            add(merged);
        }
    }

    List<Extent> extents() {
        return List.copyOf(byOffset.values());
    }

    /**
     * Sets the scheme by which <i>tags</i> are derived: small stored summaries of messages, which save reading them. If
     * it has changed, all stored tags are discarded, and are written again later.
     */
    void useTagScheme(String scheme) {
        long hash =
                UUID.nameUUIDFromBytes(scheme.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
        if (hash != tagScheme) {
            tagScheme = hash;
            for (Extent extent : byOffset.values()) {
                extent.tagsFrom = 0;
                extent.tagsTo = 0;
                untagged.add(extent);
            }
        }
    }

    boolean needsTags() {
        return untagged.size() > EXTENTS_TAGGED_TOGETHER;
    }

    List<Extent> nextUntagged() {
        return untagged.stream()
                .filter(extent -> !extent.equals(growing))
                .limit(EXTENTS_TAGGED_TOGETHER)
                .toList();
    }

    void tagged(List<Extent> extents, LogEntry tags) {
        for (Extent extent : extents) {
            extent.tagsFrom = tags.from();
            extent.tagsTo = tags.to();
            untagged.remove(extent);
        }
    }

    byte[] encode() {
        int settledBytes = settled.encodedBytes();
        ByteBuffer target = ByteBuffer.allocate(
                Integer.BYTES + settledBytes + 4 * Long.BYTES + byOffset.size() * Extent.ENCODED_BYTES);
        settled.encode(target.putInt(settledBytes));
        target.putLong(endOffset).putLong(appliedTo).putLong(position).putLong(tagScheme);
        byOffset.values().forEach(extent -> extent.encode(target));
        return target.array();
    }

    static LogIndex decode(byte[] checkpoint) {
        ByteBuffer source = ByteBuffer.wrap(checkpoint);
        byte[] offsets = new byte[source.getInt()];
        source.get(offsets);
        LogIndex index = new LogIndex(SettledOffsets.decode(offsets));
        index.endOffset = source.getLong();
        index.appliedTo = source.getLong();
        index.position = source.getLong();
        index.tagScheme = source.getLong();
        while (source.hasRemaining()) {
            index.add(Extent.decode(source));
        }
        return index;
    }
}
