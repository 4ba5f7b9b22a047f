package dev.mqttdq.queues;

import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;

/** A client without a connection: it takes everything and, unless told otherwise, acknowledges it. Thread-safe. */
final class QueueClient implements Subscriber, AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final List<Delivery> received = new CopyOnWriteArrayList<>();
    private final Runnable end;
    private volatile boolean silent;

    QueueClient(QueueSubscriptions subscriptions, String topic) {
        QueueTopic parsed = QueueTopic.parse(topic).orElseThrow();
        subscriptions.createIfMissing(parsed).join();
        QueueSubscriptions.Attachment attachment = subscriptions.subscribe(parsed, this);
        end = () -> attachment.close(CloseCause.LOST);
    }

    /** From now on it answers nothing. */
    QueueClient silent() {
        silent = true;
        return this;
    }

    @Override
    public String clientId() {
        return "client";
    }

    @Override
    public OfferResult offer(Delivery delivery, Runnable onCapacity) {
        received.add(delivery);
        if (!silent) {
            delivery.onResponse().accept(0);
        }
        return OfferResult.SENT;
    }

    /** The first words of the payloads, in order of arrival: the publisher's numbers. */
    List<String> numbers() {
        return received.stream()
                .map(delivery -> new String(delivery.message().payload(), StandardCharsets.UTF_8).split(" ", 2)[0])
                .toList();
    }

    /** Waits for so many messages. */
    List<String> await(int messages) {
        Awaitility.await(messages + " messages").atMost(PATIENCE).until(() -> received.size() >= messages);
        return numbers();
    }

    @Override
    public void close() {
        end.run();
    }
}
