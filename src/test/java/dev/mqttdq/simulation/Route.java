package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.value.Records;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The way of some topics through the service, which is a bridge or a message queue, and the exceptions from the
 * guarantees that its settings choose.
 *
 * @param keepsLatest whether a newer message replaces a queued one
 * @param maxAge zero for no limit
 * @param maxBytes of a partition
 * @param maxMessages of a queue
 * @param repeatsRetained whether retained messages are forwarded again at a subscribe
 * @param ordered false for a queue with several consumers
 * @param liveFirst whether new messages may overtake the backlog of their topic, unless they are retained
 * @param ordersAllTopics whether it has one partition
 * @param hasLateSubscriber whether its destination has no subscriber just after a reconnect
 * @param subscriberWait for how long it waits for that subscriber
 * @param waitsForAllTopics whether that wait also covers the topics that have had no subscriber yet
 * @param host where its bridge or queue runs
 * @param receiver the bridge that unpacks its batches, on a host of the same name; null if it sends none
 */
record Route(
        boolean queue,
        boolean keepsLatest,
        Duration maxAge,
        boolean fsync,
        Duration commitInterval,
        long maxBytes,
        long maxMessages,
        boolean keepsDeadLetters,
        boolean limitsSize,
        boolean repeatsRetained,
        boolean ordered,
        boolean liveFirst,
        boolean receipts,
        boolean ordersAllTopics,
        boolean hasLateSubscriber,
        Duration subscriberWait,
        boolean waitsForAllTopics,
        String host,
        @Nullable String receiver) {

    static Route of(BridgeSettings bridge, boolean limitsSize) {
        return of(bridge, limitsSize, Scenario.MAIN_HOST, null);
    }

    static Route of(BridgeSettings bridge, boolean limitsSize, String host, @Nullable String receiver) {
        StorageSettings queue = bridge.queue();
        return new Route(
                false,
                queue.keep() == StorageSettings.Keep.LATEST
                        || !bridge.topicInterval().isZero(),
                queue.maxAge(),
                queue.sync() == StorageSettings.Sync.ALWAYS,
                queue.commitInterval(),
                queue.whenFull() == StorageSettings.WhenFull.WAIT ? Long.MAX_VALUE : queue.maxTotalBytes(),
                Long.MAX_VALUE,
                queue.deadLetterBytes() > 0,
                limitsSize,
                bridge.restoreRetained() || replaysRetained(bridge.source()),
                true,
                bridge.liveFirst(),
                bridge.batch().receipts(),
                bridge.bufferPoolSize() == 1,
                !bridge.subscriberWait().isZero() && receiver == null,
                bridge.effectiveSubscriberWait(),
                !bridge.hasAutoSubscriberWait(),
                host,
                receiver);
    }

    static Route of(MessageQueueSettings queue, int consumers) {
        return new Route(
                true,
                queue.lastValue(),
                queue.retention(),
                true,
                Duration.ZERO,
                Long.MAX_VALUE,
                queue.waitsWhenFull() ? Long.MAX_VALUE : queue.maxMessages(),
                queue.deadLetterBytes() > 0,
                false,
                false,
                consumers == 1 || queue.hasGroups(),
                false,
                false,
                false,
                false,
                Duration.ZERO,
                false,
                Scenario.MAIN_HOST,
                null);
    }

    Route withLiveFirst() {
        return Records.copy(Route.class, this, Map.of("liveFirst", true));
    }

    boolean keepsOrderOf(Message message) {
        return ordered && (!liveFirst || message.isRetained());
    }

    boolean batched() {
        return receiver != null;
    }

    /** The host that delivers its messages to the destination. */
    String lastHost() {
        return receiver == null ? host : receiver;
    }

    private static boolean replaysRetained(BrokerSettings source) {
        boolean isAuto = source.retainHandling() == BrokerSettings.AUTO_RETAIN_HANDLING;
        return isAuto ? !source.isLocal() : source.retainHandling() != 2;
    }
}
