package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.ConnectorPool;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.feed.RetainedOrder;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.PaceInputs;
import dev.mqttdq.testkit.RemoteSide;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The production connectors of several bridges, publishing from memory to one broker in virtual time. */
final class PublishingSite implements AutoCloseable {
    /** The broker closes the connection on topics that start with this. */
    static final String DENIED = "denied/";

    /** What the broker has seen. */
    static final class Traffic implements BrokerPolicy {
        /** Topic, space and payload of each accepted message, in the order of first arrival. */
        final Set<String> accepted = new LinkedHashSet<>();

        int connections;
        int pings;

        @Override
        public Verdict onConnect(ModelConnection connection) {
            connections++;
            return Verdict.ACCEPT;
        }

        @Override
        public void routed(ModelBroker.Publication message) {
            accepted.add(message.topic() + " " + message.text());
        }

        @Override
        public boolean answersPing() {
            pings++;
            return true;
        }
    }

    /** The sending half of a bridge. */
    record Outbound(ConnectorPool connectors, List<MemoryQueue> partitions) {

        void append(String topic, int number, Qos qos) {
            partitions
                    .get(OrderKey.partition(topic, partitions.size()))
                    .append(new ApplicationMessage(
                            topic, Integer.toString(number).getBytes(UTF_8), qos, false, 0, MessageProperties.NONE));
        }

        long queued() {
            return partitions.stream()
                    .mapToLong(partition -> partition.snapshot().messages())
                    .sum();
        }

        /** The topic of each dropped message. */
        List<String> dropped() {
            List<String> topics = new ArrayList<>();
            partitions.forEach(partition -> partition.settled().forEach((offset, settlement) -> {
                if (!settlement.equals(Settlement.PUBLISHED)) {
                    topics.add(partition.topic(offset));
                }
            }));
            return topics;
        }
    }

    final Random random;
    private final Scheduler scheduler;
    final Traffic broker = new Traffic();
    final Restrictions restrictions;
    final Link link;

    private final Trace trace;
    private final LogCapture logs;
    private final Network network;
    private final RemoteLinks links = new RemoteLinks();

    PublishingSite(long seed, Duration roundTrip) {
        random = new Random(new Random(seed).nextLong());
        scheduler = new Scheduler(random);
        trace = new Trace(scheduler);
        logs = new LogCapture(scheduler, trace);
        restrictions = new Restrictions(scheduler);
        restrictions.hangsUpOn = topic -> topic.startsWith(DENIED);
        link = new Link(scheduler, new ModelBroker("remote", trace::add, broker, restrictions), roundTrip.dividedBy(2));
        network = new Network(new SimulatedPlatform(scheduler, random, port -> link));
    }

    /** Starts a bridge with one partition per connector, and waits until it is connected. */
    Outbound start(BridgeSettingsBuilder builder) {
        BridgeSettings settings = builder.build(Path.of(""));
        List<MemoryQueue> partitions =
                Stream.generate(MemoryQueue::new).limit(settings.poolSize()).toList();
        ConnectorPool pool = new ConnectorPool(
                settings,
                List.of(List.copyOf(partitions)),
                new ClientRuntime(
                        network.ingressLoop(settings.name(), scheduler::nanoTime), network, scheduler.clock()),
                RemoteSide.outbound(),
                new SendingContext(
                        new ConcurrentHashMap<>(),
                        (message, latency) -> {},
                        new DeadLetters(false, 0, false, (any, drops) -> new CompletableFuture<>()),
                        null,
                        links,
                        HoldLimits.of(MemoryBudget.OF_PROCESS),
                        new LongAdder(),
                        new LongAdder(),
                        new LongAdder(),
                        () -> {},
                        () -> true,
                        stats -> {},
                        scheduler.clock(),
                        (stored, how) -> {},
                        (message, added) -> {},
                        new RetainedOrder(HoldLimits.of(MemoryBudget.OF_PROCESS).recentTopics()),
                        PaceInputs.receiving(() -> 0),
                        new LongAdder(),
                        new SubscribedTopics(),
                        topic -> false,
                        topic -> topic));
        pool.start();
        runUntil("it is connected", Duration.ofMinutes(1), pool::isConnected);
        return new Outbound(pool, partitions);
    }

    void run(Duration duration) {
        scheduler.runUntil(() -> false, duration);
    }

    void runUntil(String description, Duration limit, BooleanSupplier condition) {
        assertThat(scheduler.runUntil(condition, limit))
                .withFailMessage(() -> "not within " + limit + ": " + description + "\n" + trace)
                .isTrue();
    }

    @Override
    public void close() {
        network.close();
        logs.close();
    }
}
