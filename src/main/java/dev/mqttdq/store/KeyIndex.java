package dev.mqttdq.store;

import dev.mqttdq.store.MessageTag.KeyHash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The newest message of each key. Each takes about 100 bytes whatever its length, because only half of its SHA-256 is kept. That is
 * enough to rule out collisions. Not thread-safe; owned by the partition's thread.
 */
final class KeyIndex {

    private static final int FEW = 1_000;

    private final Map<KeyHash, Newest> newest = new HashMap<>();
    private final MessageDigest digest;

    /** @param resentArrival the original arrival time of a resent dead letter; {@link Long#MAX_VALUE} for any other message */
    record Newest(long offset, int bytes, long resentArrival) {}

    KeyIndex() {
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** Adds the last appended message, and returns the outdated one of its key: the earlier one, or a resent message itself. */
    @Nullable
    Newest put(KeyHash hash, Newest message, SettledOffsets settled) {

        Newest before = newest.put(hash, message);
        if (before != null && before.resentArrival() > message.resentArrival() && !settled.contains(before.offset())) {
            return newest.put(hash, before);
        }
        return before;
    }

    KeyHash hash(String key) {
        ByteBuffer hash = ByteBuffer.wrap(digest.digest(key.getBytes(StandardCharsets.UTF_8)));
        return new KeyHash(hash.getLong(), hash.getLong());
    }

    /** Removes settled messages once they make up half of the index, so that the amortized cost is constant. */
    void forget(SettledOffsets settled, long left) {
        if (newest.size() > FEW + 2 * left) {
            newest.values().removeIf(known -> settled.contains(known.offset()));
        }
    }
}
