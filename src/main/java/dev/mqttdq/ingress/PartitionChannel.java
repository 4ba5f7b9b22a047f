package dev.mqttdq.ingress;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StreamKeys;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.channel.AbstractMessageChannel;
import org.springframework.integration.router.AbstractMessageRouter;
import org.springframework.integration.router.RecipientListRouter;
import org.springframework.messaging.Message;

/**
 * A partition as a message channel. It appends those messages of a batch whose topics belong to it. Sending does not
 * block; each {@link Arrival} is notified when it is durable. Thread-safe.
 */
public final class PartitionChannel extends AbstractMessageChannel {

    private final int index;
    private final int partitions;
    private final Consumer<List<Arrival>> store;

    private PartitionChannel(int index, int partitions, Consumer<List<Arrival>> store) {
        this.index = index;
        this.partitions = partitions;
        this.store = store;
    }

    /**
     * Passes all messages to an intake.
     *
     * @param intake returns whether it accepts a message; only then does it call the listener
     */
    public PartitionChannel(BiPredicate<ApplicationMessage, AppendListener> intake) {
        this(
                0,
                1,
                arrivals -> arrivals.forEach(arrival -> {
                    if (!intake.test(arrival.message(), arrival)) {
                        arrival.skip();
                    }
                }));
    }

    /**
     * Creates a channel for each partition, in the same order.
     *
     * @param streams gives the {@linkplain StreamKeys stream ID} of a partition; null without batching
     * @param distinctTimes whether each message of a topic now needs its own millisecond
     */
    public static List<PartitionChannel> of(
            List<? extends PartitionQueue> partitions,
            IntFunction<@Nullable String> streams,
            BooleanSupplier distinctTimes) {
        DistinctTimes times = new DistinctTimes();
        UnaryOperator<ApplicationMessage> stamp =
                message -> distinctTimes.getAsBoolean() ? times.stamp(message) : message;
        return IntStream.range(0, partitions.size())
                .mapToObj(index -> new PartitionChannel(
                        index,
                        partitions.size(),
                        arrivals -> append(arrivals, partitions.get(index), streams.apply(index), stamp)))
                .toList();
    }

    private static void append(
            List<Arrival> arrivals,
            PartitionQueue queue,
            @Nullable String stream,
            UnaryOperator<ApplicationMessage> stamp) {
        queue.append(arrivals.stream()
                .map(arrival -> new Append(
                        stamp.apply(arrival.message()), StreamKeys.withStream(arrival.key(), stream), arrival))
                .toList());
    }

    /** Sends a batch to each partition that owns one of its topics. */
    public static AbstractMessageRouter router(List<PartitionChannel> partitions) {
        RecipientListRouter router = new RecipientListRouter();
        partitions.forEach(partition -> router.addRecipient(
                partition, message -> arrivals(message).stream().anyMatch(partition::isOwn)));
        return router;
    }

    private static List<Arrival> arrivals(Message<?> message) {
        return ((Arrival.Batch) message.getPayload()).all();
    }

    private boolean isOwn(Arrival arrival) {
        return OrderKey.partition(arrival.message().topic(), partitions) == index;
    }

    @Override
    protected boolean doSend(Message<?> message, long timeout) {
        List<Arrival> all = arrivals(message);
        store.accept(partitions == 1 ? all : all.stream().filter(this::isOwn).toList());
        return true;
    }
}
