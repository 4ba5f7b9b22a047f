package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueueSettings.DispatchStrategy;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.ScriptedLoop;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.MemoryQueue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/** A dispatcher on scripted time, over a store without a disk, with subscribers that do as they are told. */
public final class DispatchFixture {

    static final Duration INTERVAL = Duration.ofMillis(100);

    private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    final ScriptedLoop loop = new ScriptedLoop();
    final MemoryQueue store = new MemoryQueue();
    final Dispatcher.Counters counters = new Dispatcher.Counters();
    final List<DeadLetter> deadLetters = new ArrayList<>();
    final Dispatcher dispatcher;
    private MessageQueueSettings settings = settings(DispatchStrategy.ROUND_ROBIN, 10, -1);
    private Instant now = START;

    DispatchFixture() {
        this(Path.of("target", "sent-marks", UUID.randomUUID().toString()));
    }

    /** @param mark how far messages were handed out by an earlier run */
    DispatchFixture(Path mark) {
        dispatcher = new Dispatcher(
                settings,
                store,
                new Dispatcher.Context(
                        loop,
                        () -> now,
                        new Random(7),
                        (letter, kept) -> {
                            deadLetters.add(letter);
                            kept.run();
                        },
                        "q",
                        new DispatchCheckpoint(
                                new DiskCatalog(mark.resolveSibling(".")),
                                mark.getFileName().toString(),
                                null)),
                counters);
    }

    static MessageQueueSettings settings(DispatchStrategy strategy, int window, int maxDeliveries) {
        return settings(Map.of(
                "lastValue",
                false,
                "dispatchStrategy",
                strategy,
                "consumerMaxInflight",
                window,
                "redispatchInterval",
                INTERVAL,
                "maxDeliveries",
                maxDeliveries));
    }

    /** Of a queue that takes everything. */
    public static MessageQueueSettings settings(Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(more);
        all.put("name", "q");
        all.put("topicFilter", new TopicFilter("#"));
        return TestSettings.of(MessageQueueSettings.class, all);
    }

    void reconfigure(DispatchStrategy strategy, int window, int maxDeliveries) {
        settings = settings(strategy, window, maxDeliveries);
        dispatcher.reconfigure(settings);
        loop.run();
    }

    void expectAnswersWithin(Duration timeout) {
        settings = settings(Map.of("lastValue", false, "ackTimeout", timeout, "maxDeliveries", 2));
        dispatcher.reconfigure(settings);
        loop.run();
    }

    /** Lets time pass, on both clocks. */
    void pass(Duration duration) {
        now = now.plus(duration);
        loop.advance(duration);
    }

    void publish(int messages) {
        IntStream.range(0, messages).forEach(i -> publish(MessageProperties.NONE));
    }

    void publishExpiring(long seconds) {
        publish(MessageProperties.NONE.withMessageExpiry(seconds));
    }

    private void publish(MessageProperties properties) {
        byte[] payload = "payload".getBytes(StandardCharsets.UTF_8);
        store.append(new ApplicationMessage("t", payload, Qos.AT_LEAST_ONCE, false, now.toEpochMilli(), properties));
        loop.run();
    }

    /** The groups whose devices lose their connection when another client subscribes. */
    public static List<String> displacedGroups(
            MessageQueueSettings queue, List<String> groups, QueueTopic topic, Set<QueueTopic.Scope> scopes) {
        record Device(String clientId, Set<QueueTopic.Scope> scopes, List<String> displaced) implements Subscriber {
            @Override
            public void displace() {
                displaced.add(clientId);
            }

            @Override
            public OfferResult offer(Delivery delivery, Runnable onCapacity) {
                return OfferResult.NO_ROOM;
            }
        }
        Dispatcher dispatcher = new DispatchFixture().dispatcher;
        dispatcher.reconfigure(queue);
        List<String> displaced = new ArrayList<>();
        for (String group : groups) {
            QueueTopic own = QueueTopic.ofPlain("q", queue.filterOf(group)).orElseThrow();
            dispatcher.attach(new Consumer(own, new Device(group, Set.of(QueueTopic.Scope.ONE_GROUP), displaced)));
        }
        dispatcher.attach(new Consumer(topic, new Device("other", scopes, displaced)));
        return displaced;
    }

    Client client(String name) {
        return new Client(name);
    }

    /** A client with one subscription; attached from the beginning. */
    final class Client implements Subscriber {

        private final String name;
        final Consumer consumer;
        final List<Delivery> received = new ArrayList<>();
        int capacity = Integer.MAX_VALUE;
        LongPredicate tooLarge = offset -> false;
        int refused;
        Runnable onCapacity = () -> {};
        private int answered;

        private Client(String name) {
            this.name = name;
            consumer = new Consumer(QueueTopic.parse("$queue/q").orElseThrow(), this);
            dispatcher.attach(consumer);
            loop.run();
        }

        @Override
        public String clientId() {
            return name;
        }

        @Override
        public OfferResult offer(Delivery delivery, Runnable onCapacity) {
            if (tooLarge.test(delivery.offset())) {
                refused++;
                return OfferResult.TOO_LARGE;
            }
            if (capacity == 0) {
                this.onCapacity = onCapacity;
                return OfferResult.NO_ROOM;
            }
            capacity--;
            received.add(delivery);
            return OfferResult.SENT;
        }

        /** Offsets received, in order. */
        List<Long> offsets() {
            return received.stream().map(Delivery::offset).toList();
        }

        /** The attempt that the last delivery was. */
        int lastAttempt() {
            return received.get(received.size() - 1).attempt();
        }

        void acknowledge(long offset) {
            answer(offset, true);
        }

        /** Answers the last time that it got this message. */
        private void answer(long offset, boolean consumed) {
            received.stream()
                    .filter(delivery -> delivery.offset() == offset)
                    .reduce((earlier, later) -> later)
                    .orElseThrow()
                    .onResponse()
                    .accept(consumed ? 0 : 0x80);
            loop.run();
        }

        void acknowledgeAll() {
            List.copyOf(received).forEach(delivery -> delivery.onResponse().accept(0));
            loop.run();
        }

        /** Acknowledges the first that it has not answered here before, if there is one. */
        void acknowledgeNext() {
            if (answered < received.size()) {
                received.get(answered++).onResponse().accept(0);
                loop.run();
            }
        }

        void reject(long offset) {
            answer(offset, false);
        }

        /** Answers all that it has now and has not answered here before: acknowledges these, rejects the others. */
        void answer(LongPredicate acknowledged) {
            List<Delivery> had = List.copyOf(received.subList(answered, received.size()));
            answered = received.size();
            had.forEach(delivery -> {
                if (acknowledged.test(delivery.offset())) {
                    acknowledge(delivery.offset());
                } else {
                    reject(delivery.offset());
                }
            });
        }

        void ready(int messages) {
            capacity = messages;
            dispatcher.unblock(consumer);
            loop.run();
        }

        void end() {
            dispatcher.detach(consumer, CloseCause.LOST);
            loop.run();
        }
    }
}
