package dev.mqttdq.listener;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards what consumers publish to the local broker, in order, over one connection that opens with the first message. Messages that are
 * unacknowledged when it closes are resent on the next one, so they may be duplicated. They are buffered only in memory: the publisher gets
 * its acknowledgement only after the broker's.
 */
final class LocalPublisher implements ConnectionListener<PublishingConnection> {

    private static final Logger log = LoggerFactory.getLogger(LocalPublisher.class);
    private static final int MOST_WAITING = 10_000;
    private static final int ATTEMPTS = 3;
    private static final Duration STOP_GRACE = Duration.ofSeconds(2);

    private final EventLoop loop;
    private final SupervisedConnection session;
    private final Deque<Message> waiting = new ArrayDeque<>();
    private final Set<Message> sent = new LinkedHashSet<>();
    private @Nullable PublishingConnection connection;
    private int window;
    private Runnable onIdle = () -> {};

    private static final class Message {

        private final OutboundPublish publish;
        private final Consumer<@Nullable RemoteException> answer;
        private int attempts;

        Message(OutboundPublish publish, Consumer<@Nullable RemoteException> answer) {
            this.publish = publish;
            this.answer = answer;
        }
    }

    /**
     * @param settings supplies the connection settings before each attempt
     */
    LocalPublisher(Network network, Supplier<ConnectionSettings> settings, LongSupplier nanoTime) {
        Network.IoThread ioThread = network.nextIoThread();
        loop = ioThread.loopOfBridge("queue-listener", "publisher", nanoTime);
        session = SupervisedConnection.publishing(
                new ConnectionLog("queue listener", nanoTime),
                loop,
                ioThread,
                () -> settings.get().negotiatingVersion(),
                new BackOff(network.random()),
                this);
    }

    /**
     * @param answer receives null once the broker has the message, otherwise the failure; must not block
     */
    void publish(OutboundPublish publish, Consumer<@Nullable RemoteException> answer) {
        loop.execute(() -> {
            if (waiting.size() >= MOST_WAITING) {
                answer.accept(new RemoteException(Reason.OTHER, "the backlog for the local broker is full"));
                return;
            }
            waiting.add(new Message(publish, answer));
            session.start();
            send();
        });
    }

    private void send() {
        PublishingConnection present = connection;
        while (present != null && !waiting.isEmpty() && sent.size() < window) {
            Message next = waiting.remove();
            sent.add(next);
            next.attempts++;
            present.publish(next.publish, refusal -> loop.execute(() -> answered(next, refusal)));
        }
        if (waiting.isEmpty() && sent.isEmpty()) {
            onIdle.run();
        }
    }

    private void answered(Message message, @Nullable RemoteException refusal) {
        if (sent.remove(message)) {
            session.proved();
            message.answer.accept(refusal);
            send();
        }
    }

    @Override
    public void connected(PublishingConnection accepted, Connack connack) {
        connection = accepted;
        window = connack.receiveMaximum();
        send();
    }

    @Override
    public void disconnected(RemoteException reason) {
        connection = null;
        List<Message> again = new ArrayList<>(sent);
        sent.clear();
        Collections.reverse(again);
        for (Message message : again) {
            // It may be a poison message, on which the broker would close every connection.
            if (message.attempts >= ATTEMPTS) {
                message.answer.accept(reason);
            } else {
                waiting.addFirst(message);
            }
        }
    }

    /** Waits briefly for the remaining acknowledgements, because nobody would resend a will, and disconnects. */
    void stop() {
        CountDownLatch idle = new CountDownLatch(1);
        loop.execute(() -> {
            onIdle = idle::countDown;
            send();
        });
        try {
            if (!idle.await(STOP_GRACE.toNanos(), TimeUnit.NANOSECONDS)) {
                log.warn("Queue listener: stopping with messages that the local broker has not acknowledged");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        loop.execute(session::stop);
    }
}
