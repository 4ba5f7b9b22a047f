package dev.mqttdq.store.partition;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Tracks the messages that a newer one with the same key has superseded while they were dispatched to a reader. After a
 * restart, only that newer message shows that they are outdated. So when it leaves the log, they are dropped with it.
 * Not thread-safe; owned by the partition's thread.
 */
final class SupersededMessages {

    private final DispatchedMessages dispatched;
    private final Map<Long, Set<Long>> byNewest = new HashMap<>();

    SupersededMessages(DispatchedMessages dispatched) {
        this.dispatched = dispatched;
    }

    /** Records that a message has replaced another, and with it those that the other had superseded. */
    void replaced(long outdated, long newest) {
        Set<Long> older = new HashSet<>(takeOlderThan(outdated));
        older.add(outdated);
        if (retainDispatched(older)) {
            byNewest.put(newest, older);
        }
        if (byNewest.size() > 2 * dispatched.size()) {
            byNewest.values().removeIf(offsets -> !retainDispatched(offsets));
        }
    }

    /** Returns whether any is left. */
    private boolean retainDispatched(Set<Long> offsets) {
        offsets.removeIf(offset -> dispatched.get(offset) == null);
        return !offsets.isEmpty();
    }

    /** Removes the messages that this one has superseded. Some may no longer be dispatched. */
    Set<Long> takeOlderThan(long newest) {
        return byNewest.isEmpty() ? Set.of() : Objects.requireNonNullElse(byNewest.remove(newest), Set.of());
    }
}
