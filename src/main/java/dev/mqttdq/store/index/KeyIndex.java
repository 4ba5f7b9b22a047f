package dev.mqttdq.store.index;

import dev.mqttdq.store.engine.MessageTag.KeyHash;
import dev.mqttdq.store.engine.SettledOffsets;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest message of each key, so that older ones can be replaced. Each key takes about 100 bytes whatever its
 * length, because only half of its SHA-256 is kept. That is enough to rule out collisions.
 *
 * <p>Beyond the {@link IndexBudget}, new keys are not indexed. Their messages are all kept and first delivered in
 * order. They are never replaced, so one that a consumer rejects can be redelivered after a newer value. Not
 * thread-safe; owned by the partition's thread.
 */
public final class KeyIndex {

    /** The heap that one key takes. */
    public static final int KEY_BYTES = 112;

    private static final int FEW = 1_000;

    private final Map<KeyHash, Newest> newest = new HashMap<>();
    private final MessageDigest digest;
    private final IndexBudget.Account budget;

    /** The offset of the last message whose key did not fit into the index; -1 if there is none. */
    private long lastUnindexed = -1;

    private long settledSinceCleanup;

    /**
     * @param resentArrival the original arrival time of a resent dead letter; {@link Long#MAX_VALUE} for any other
     *     message
     */
    public record Newest(long offset, int bytes, long resentArrival) {}

    public KeyIndex(IndexBudget shared) {
        budget = shared.new Account();
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /**
     * Adds the last appended message, and returns the message of its key that is now outdated; null if there is none.
     * That is usually the earlier message. It is the added one if that is a resent dead letter, and so older than the
     * queued value.
     */
    public @Nullable Newest put(KeyHash hash, Newest message, SettledOffsets settled) {

        if (!newest.containsKey(hash) && !makeRoom(settled)) {
            lastUnindexed = message.offset();
            return null;
        }
        Newest before = newest.put(hash, message);
        if (before == null) {
            budget.acquire(KEY_BYTES);
        }
        if (before != null && before.resentArrival() > message.resentArrival() && !settled.contains(before.offset())) {
            return newest.put(hash, before);
        }
        return before;
    }

    private boolean makeRoom(SettledOffsets settled) {
        if (!budget.hasRoom(KEY_BYTES) && settledSinceCleanup > newest.size() / 4) {
            removeSettled(settled);
        }
        return budget.hasRoom(KEY_BYTES);
    }

    /** Whether messages may still be queued whose keys did not fit. */
    public boolean isIncomplete(SettledOffsets settled) {
        return lastUnindexed >= settled.low();
    }

    public KeyHash hash(String key) {
        ByteBuffer hash = ByteBuffer.wrap(digest.digest(key.getBytes(StandardCharsets.UTF_8)));
        return new KeyHash(hash.getLong(), hash.getLong());
    }

    /**
     * Called for each settlement. Removes the keys of settled messages once they make up half of the index, so that the
     * amortized cost is constant.
     *
     * @param left the number of unsettled messages
     */
    public void forget(SettledOffsets settled, long left) {
        settledSinceCleanup++;
        if (newest.size() > FEW + 2 * left) {
            removeSettled(settled);
        }
    }

    private void removeSettled(SettledOffsets settled) {
        int before = newest.size();
        newest.values().removeIf(known -> settled.contains(known.offset()));
        budget.release((long) KEY_BYTES * (before - newest.size()));
        settledSinceCleanup = 0;
    }

    /** Removes all keys, and returns their memory to the budget. */
    public void clear() {
        budget.releaseAll();
        newest.clear();
    }
}
