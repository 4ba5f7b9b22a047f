package dev.mqttdq.api.messages;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageGroups;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.GroupBacklog;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.RecordSize;
import dev.mqttdq.store.StoredMessages;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how much an operator can still add to a partition without making it drop a message. An instance serves one
 * request.
 */
public final class Room {

    /** An upper bound for the size of the record key that a bridge stores with a message. */
    private static final int KEY_BYTES = 128;

    private static final long MAX_MARGIN_BYTES = 64L << 20;

    private final PartitionQueue partition;
    private final PartitionSettings settings;
    private final @Nullable String failure;
    private final Map<String, Long> groupSizes = new HashMap<>();
    private long messages;
    private long recordBytes;
    private long fileBytes;

    /**
     * Measures the free space. All earlier writes of this request must have completed, or they would not be counted.
     */
    public Room(PartitionQueue partition) {
        this.partition = partition;
        settings = partition.settings();
        PartitionSnapshot now = partition.snapshot();
        failure = now.broken() ? "it cannot store: " + now.problem() : null;
        messages = settings.limits().maxMessages() - now.messages();
        recordBytes = settings.limits().maxMessageBytes() - now.liveBytes();
        // The margin is for the overhead of the files, and for the messages that arrive meanwhile.
        fileBytes = now.limitBytes() - Math.min(now.limitBytes() / 8, MAX_MARGIN_BYTES) - now.diskShare();
    }

    /** Reserves room for a message. Returns null, or else the limit that it would exceed. */
    public @Nullable String claim(ApplicationMessage message) {
        // Check the group's limit first, so that a message that it refuses does not use up the room of other groups.
        String problem = failure != null ? failure : claimInGroup(message);
        if (problem != null) {
            return problem;
        }
        long bytes = RecordSize.HEADER_BYTES + RecordSize.bound(message, null);
        messages--;
        recordBytes -= bytes;
        fileBytes -= bytes + KEY_BYTES;
        if (messages < 0) {
            return "it has reached limits.max_message_count";
        }
        if (recordBytes < 0) {
            return "it has reached limits.max_message_bytes";
        }
        if (fileBytes < 0) {
            return "a partition is close to its size limit (queue.max_total_bytes)";
        }
        return null;
    }

    private @Nullable String claimInGroup(ApplicationMessage message) {
        if (settings.groupLevels() == 0 || settings.limits().maxGroupMessages() == Long.MAX_VALUE) {
            return null;
        }
        String group = MessageGroups.of(message.topic(), settings.groupLevels());
        long size = groupSizes.computeIfAbsent(group, this::sizeOf) + 1;
        groupSizes.put(group, size);
        if (size > settings.limits().maxGroupMessages()) {
            return "group " + Printable.of(group) + " has reached limits.max_group_message_count";
        }
        return null;
    }

    private long sizeOf(String group) {
        return StoredMessages.answer(partition.groups(new GroupQuery(group, "", GroupQuery.Order.NAME, 1))).stream()
                .filter(first -> first.group().equals(group))
                .mapToLong(GroupBacklog::messages)
                .sum();
    }
}
