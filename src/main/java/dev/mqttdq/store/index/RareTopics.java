package dev.mqttdq.store.index;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.Overtaking;
import dev.mqttdq.store.engine.SettledOffsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Counts the queued messages of each topic, and chooses those of the rare topics to go first. A message is chosen only
 * together with all earlier ones of its topic, so the order per topic holds. Not thread-safe.
 */
final class RareTopics {

    /** A topic with more queued messages is never rare. */
    static final int MAX_RARE_MESSAGES = 100;

    /** Each message that has gone first leaves a gap in the settled offsets, until the history has reached it. */
    private static final int MAX_CHOSEN_LATER = 4_000;

    /** A rare topic may gain one further message in this time, so that it stays rare throughout a long drain. */
    private static final long RARE_INTERVAL_MILLIS = 10_000;

    /** With more topics than this, they contain IDs, and none is rarer than the others. */
    private static final int MAX_TOPICS = 20_000;

    private static final int TOPIC_BYTES = 112;
    private static final int MAX_OFFSETS = 64_000;
    private static final long[] NO_OFFSETS = {};

    private static final class Topic {
        /** Its queued messages, unless it is busy. Some may be settled by now. */
        long[] offsets = NO_OFFSETS;

        int count;
        long lastOffset = -1;
        boolean busy;

        /** Whether all its queued messages are chosen. */
        boolean chosen;

        long chosenSinceMillis;
        int chosenLater;
    }

    private final SettledOffsets settled;
    private final IndexBudget.Account memory;
    private final LongConsumer choose;

    /** By hash code, to bound the memory. Topics that collide count as one, which keeps their order. */
    private final Map<Integer, Topic> topics = new HashMap<>();

    private final Deque<Long> chosenLater = new ArrayDeque<>(0);
    private int offsetCapacity;
    private boolean hasTooManyTopics;

    /** The most queued messages that a rare topic may have; negative while nothing is being chosen. */
    private int threshold = -1;

    RareTopics(SettledOffsets settled, IndexBudget budget, LongConsumer choose) {
        this.settled = settled;
        this.choose = choose;
        memory = budget.new Account();
    }

    /** Call it for every unsettled message, in order. Returns whether the message is chosen. */
    boolean add(long offset, ApplicationMessage message, long nowMillis) {
        Topic topic = topics.get(message.topic().hashCode());
        if (topic == null && makeRoomForTopic()) {
            topic = new Topic();
            topics.put(message.topic().hashCode(), topic);
        }
        if (topic == null) {
            return false;
        }
        boolean hadQueued = hasQueued(topic);
        topic.lastOffset = offset;
        if (!hadQueued) {
            topic.busy = OrderKey.isSparkplug(message.topic());
        }
        if (message.weight() > Overtaking.MAX_RARE_BYTES) {
            markBusy(topic);
        }
        if (!topic.busy) {
            append(topic, offset);
        }
        topic.chosen = !topic.busy && (topic.chosen || !hadQueued) && chooseLater(topic, offset, nowMillis);
        return topic.chosen;
    }

    /** Whether the last message that was added is the only queued one of this topic. */
    boolean hasOnlyOne(String name) {
        Topic topic = topics.get(name.hashCode());
        return topic != null && topic.count == 1;
    }

    private boolean makeRoomForTopic() {
        if (!hasTooManyTopics && !memory.hasRoom(TOPIC_BYTES)) {
            forgetBusiest();
        }
        if (!hasTooManyTopics && (topics.size() == MAX_TOPICS || !memory.hasRoom(TOPIC_BYTES))) {
            hasTooManyTopics = true;
            close();
        }
        if (!hasTooManyTopics) {
            memory.acquire(TOPIC_BYTES);
        }
        return !hasTooManyTopics;
    }

    private boolean hasQueued(Topic topic) {
        if (topic.busy) {
            return topic.lastOffset >= settled.low();
        }
        if (topic.count == MAX_RARE_MESSAGES || settled.contains(topic.lastOffset)) {
            forgetSettled(topic);
        }
        return topic.count > 0;
    }

    private void forgetSettled(Topic topic) {
        int kept = 0;
        for (int index = 0; index < topic.count; index++) {
            if (!settled.contains(topic.offsets[index])) {
                topic.offsets[kept++] = topic.offsets[index];
            }
        }
        topic.count = kept;
    }

    private void append(Topic topic, long offset) {
        if (topic.count == MAX_RARE_MESSAGES) {
            markBusy(topic);
            return;
        }
        if (topic.count == topic.offsets.length) {
            resize(topic, Math.min(MAX_RARE_MESSAGES, 2 * topic.count + 1));
        }
        topic.offsets[topic.count++] = offset;
        if (offsetCapacity > MAX_OFFSETS || !memory.hasRoom(0)) {
            forgetBusiest();
        }
    }

    private void resize(Topic topic, int capacity) {
        int growth = capacity - topic.offsets.length;
        offsetCapacity += growth;
        memory.acquire((long) growth * Long.BYTES);
        topic.offsets = capacity == 0 ? NO_OFFSETS : Arrays.copyOf(topic.offsets, capacity);
    }

    private void markBusy(Topic topic) {
        topic.busy = true;
        topic.chosen = false;
        topic.count = 0;
        resize(topic, 0);
    }

    /** Frees the offsets of the topics with the most messages, which are at least half of all. */
    private void forgetBusiest() {
        int[] messagesByCount = messagesByCount();
        int kept = highestCountWithin(
                messagesByCount, Arrays.stream(messagesByCount).sum() / 2);
        topics.values().stream().filter(topic -> topic.count > kept).forEach(this::markBusy);
    }

    /** At index n, the messages of all topics that have n. */
    private int[] messagesByCount() {
        int[] messages = new int[MAX_RARE_MESSAGES + 1];
        topics.values().forEach(topic -> messages[topic.count] += topic.count);
        return messages;
    }

    private static int highestCountWithin(int[] messagesByCount, int maxMessages) {
        int messages = 0;
        for (int count = 1; count <= MAX_RARE_MESSAGES; count++) {
            messages += messagesByCount[count];
            if (messages > maxMessages) {
                return count - 1;
            }
        }
        return MAX_RARE_MESSAGES;
    }

    /**
     * Chooses the rare topics, and their further messages from now on. Topics with equal counts are chosen together or
     * not at all, so that topics with IDs keep their order. Does nothing if it is choosing already.
     */
    void beginChoosing(int maxMessages) {
        if (threshold >= 0) {
            return;
        }
        topics.values().forEach(this::forgetSettled);
        chosenLater.clear();
        threshold = highestCountWithin(messagesByCount(), maxMessages);
        for (Topic topic : topics.values()) {
            topic.chosen = !topic.busy && topic.count <= threshold;
            topic.chosenLater = 0;
            if (topic.chosen) {
                Arrays.stream(topic.offsets, 0, topic.count).forEach(choose);
            }
        }
    }

    void endChoosing() {
        threshold = -1;
    }

    private boolean chooseLater(Topic topic, long offset, long nowMillis) {
        if (threshold <= 0) {
            return false;
        }
        while (!chosenLater.isEmpty() && chosenLater.element() < settled.low()) {
            chosenLater.remove();
        }
        if (topic.chosenLater == 0) {
            topic.chosenSinceMillis = nowMillis;
        }
        long allowed = threshold + (nowMillis - topic.chosenSinceMillis) / RARE_INTERVAL_MILLIS;
        if (topic.chosenLater >= allowed || chosenLater.size() == MAX_CHOSEN_LATER) {
            return false;
        }
        topic.chosenLater++;
        chosenLater.add(offset);
        choose.accept(offset);
        return true;
    }

    /** Releases the memory. */
    void close() {
        topics.clear();
        offsetCapacity = 0;
        memory.releaseAll();
    }
}
