package dev.mqttdq.egress.feed;

import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The connectors' view of the rest of the service, for one bridge.
 *
 * @param retries retry counts by {@link Reason#label}; a reason that never occurred is absent
 * @param publishLatency receives each delivered message, and the time from sending to acknowledgement
 * @param deadLetters receives undeliverable messages
 * @param node the name of this instance in a cluster; null otherwise
 * @param exhaustedByCloses counts the messages whose last allowed attempt ended with the connection
 * @param noSubscribers counts the messages that were delivered with the reason code "No matching subscribers"
 * @param subscriberMissed is called for those of them that were expected to have a subscriber
 * @param batches receives the statistics of each batch that is sent
 * @param systemClock for the times that the remote sees
 * @param delivered receives each delivered message, in order per topic
 * @param arrivalFields receives each message that was delivered with {@code arrival_field} set, and whether its payload
 *     could take the field
 * @param sentFirst counts the messages that were delivered ahead of older ones
 * @param excluded whether the stored messages of a topic must no longer be sent
 * @param responseTopics gives the Response Topic that a request has at the remote
 */
public record SendingContext(
        ConcurrentMap<String, Long> retries,
        BiConsumer<ApplicationMessage, Duration> publishLatency,
        DeadLetters deadLetters,
        @Nullable String node,
        RemoteLinks links,
        HoldLimits holdLimits,
        LongAdder bytesSent,
        LongAdder exhaustedByCloses,
        LongAdder noSubscribers,
        Runnable subscriberMissed,
        SendGate gate,
        Consumer<BatchStats> batches,
        InstantSource systemClock,
        BiConsumer<StoredMessage, DeliveryRecord> delivered,
        BiConsumer<ApplicationMessage, Boolean> arrivalFields,
        RetainedOrder retainedOrder,
        DrainPace.Inputs pace,
        LongAdder sentFirst,
        SubscribedTopics subscribedTopics,
        Predicate<String> excluded,
        UnaryOperator<String> responseTopics) {}
