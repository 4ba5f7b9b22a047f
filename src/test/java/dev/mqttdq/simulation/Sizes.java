package dev.mqttdq.simulation;

import dev.mqttdq.store.partition.PartitionQueues;
import java.util.Random;

/** Limits that are no settings. A run may shrink each, so that its few messages reach it. */
record Sizes(long segmentBytes, long sharedJournalBytes, PartitionQueues.Limits queues) {

    private static final int MAX_TINY_INDEX = 4;

    static Sizes choose(Random random) {
        PartitionQueues.Limits usual = PartitionQueues.Limits.DEFAULT;
        return new Sizes(
                random.nextInt(4) == 0 ? 64 << 10 : Long.MAX_VALUE,
                random.nextInt(4) == 0 ? 2 << 20 : 64 << 10,
                new PartitionQueues.Limits(
                        random.nextInt(3) == 0 ? 1 + random.nextInt(MAX_TINY_INDEX) : usual.indexedKeys(),
                        random.nextInt(4) == 0 ? usual.browsedMessages() : 1 + random.nextInt(10)));
    }

    /** Whether keys and groups have room for only a few entries. */
    boolean hasTinyIndex() {
        return queues.indexedKeys() <= MAX_TINY_INDEX;
    }
}
