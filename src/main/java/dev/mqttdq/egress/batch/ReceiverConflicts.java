package dev.mqttdq.egress.batch;

import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects that more than one receiving bridge confirms a sender's batches. A <i>receipt</i> carries the receiver's ID,
 * and confirms positions in a <i>stream</i>, the messages of one partition. Two IDs are no proof: a receiver that
 * restarts also gets a new ID, and its old receipts may be late. So the evidence is an earlier receiver that confirms
 * messages which were sent after a later one appeared. Belongs to the connector's loop.
 */
final class ReceiverConflicts {

    private static final int MAX_RECEIVERS = 16;
    private static final long VISIBLE = Duration.ofMinutes(5).toNanos();

    /** The hashes of the IDs, in the order of their appearance. */
    private final Set<Integer> receivers = new LinkedHashSet<>();

    /** The highest position of each stream that had been sent when the latest receiver appeared. */
    private final Map<String, Long> sentBefore = new HashMap<>();

    private int latest;

    /** Whether the latest receiver has confirmed a message that was sent after it appeared, since the last conflict. */
    private boolean latestActive;

    /** The same for any earlier receiver. */
    private boolean earlierActive;

    private @Nullable Long conflictAt;

    /** Returns whether the receipt shows a conflict. */
    boolean observe(Receipt receipt, List<StreamCursor> cursors, long nowNanos) {
        int receiver = Objects.hashCode(receipt.receiver());
        if (receivers.add(receiver)) {
            if (receivers.size() > MAX_RECEIVERS) {
                receivers.remove(receivers.iterator().next());
            }
            latest = receiver;
            latestActive = false;
            earlierActive = false;
            sentBefore.clear();
            cursors.forEach(
                    cursor -> sentBefore.put(Objects.requireNonNullElse(cursor.stream(), ""), cursor.highestSent()));
            return false;
        }
        if (receipt.streams().stream().noneMatch(entry -> confirmsLaterMessage(entry, cursors))) {
            return false;
        }
        // Both must be active. After the sender restarts, a late receipt of an old receiver can be the first with that
        // ID; it then counts as the latest, but sends nothing more.
        latestActive |= receiver == latest;
        earlierActive |= receiver != latest;
        if (!latestActive || !earlierActive) {
            return false;
        }
        latestActive = false;
        earlierActive = false;
        conflictAt = nowNanos;
        return true;
    }

    private boolean confirmsLaterMessage(Receipt.StreamReport entry, List<StreamCursor> cursors) {
        PositionRange stored = entry.stored();
        return stored != null
                && stored.last() > sentBefore.getOrDefault(entry.id(), -1L)
                && cursors.stream()
                        .anyMatch(cursor -> cursor.isAt(entry.id()) && stored.last() <= cursor.highestSent());
    }

    boolean isRecent(long nowNanos) {
        return conflictAt != null && nowNanos - conflictAt < VISIBLE;
    }
}
