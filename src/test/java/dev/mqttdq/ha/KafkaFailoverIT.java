package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.ha.Site.Instance;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.QueueConsumer;
import dev.mqttdq.testkit.SteadyTraffic;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;

/**
 * Three Kafka nodes and three instances under steady traffic. After every fault, nothing is lost and first arrivals are
 * in order.
 */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("kafka")
class KafkaFailoverIT {
    private static final String BASE = Site.bridge("north", "north/#", "")
            + Site.bridge("south", "south/#", "proto_ver = v5, max_inflight = auto") + Site.bridge("west", "west/#", "")
            + """
            queues.declare {
              north { topic_filter = "north/1", is_lastvalue = false }
              south { topic_filter = "south/1", is_lastvalue = false }
              west { topic_filter = "west/1", is_lastvalue = false }
            }
            """;
    private static final List<String> NAMES = List.of("north", "south", "west");
    private static final int UNITS = 6;

    private final ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Map<String, List<QueueConsumer>> consumers = new HashMap<>();
    private KafkaCluster kafka;
    private Site site;
    private Publisher publisher;
    private Subscriber subscriber;
    private SteadyTraffic steady;
    private @Nullable Instance consumingAt;

    private <T extends AutoCloseable> T closing(T resource) {
        resources.push(resource);
        return resource;
    }

    @BeforeAll
    void start(@TempDir Path directory) {
        Programs.require("mosquitto");
        kafka = closing(KafkaCluster.of(3));
        site = closing(new Site(kafka, "failover", directory, 3, BASE));
        proxied().builder.property("mqtt-dq.engine.kafka.bootstrap_servers", kafka.proxiedServers());
        site.startAll();
        site.awaitBalanced(UNITS);
        subscriber = closing(Subscriber.to(site.remote, "#"));
        publisher = closing(Publisher.to(site.local));
        steady = new SteadyTraffic(publisher, subscriber.log(), this::publish);
        traffic.scheduleWithFixedDelay(steady, 0, 400, TimeUnit.MILLISECONDS);
        consumeAt(site.any());
    }

    private Instance proxied() {
        return site.instances.get(2);
    }

    private void publish() {
        publisher.publishEach(2, 1, "north/1", "north/2", "south/1", "south/2", "west/2");
        publisher.publishEach(1, 2, "west/1");
    }

    /** One consumer for each queue at a time, so that the order of arrival is defined. */
    private void consumeAt(Instance instance) {
        if (instance.equals(consumingAt)) {
            return;
        }
        consumingAt = instance;
        // mosquitto_sub acknowledges before it prints, so it is replaced only while it is idle.
        CompletableFuture.runAsync(
                        () -> {
                            if (!consumers.isEmpty()) {
                                publisher.awaitAcknowledged();
                                assertDelivered();
                            }
                            eventually(() -> assertThat(Ports.accepts(instance.listenerPort))
                                    .isTrue());
                            for (String queue : NAMES) {
                                List<QueueConsumer> all = consumers.computeIfAbsent(queue, any -> new ArrayList<>());
                                all.forEach(QueueConsumer::kill);
                                all.add(closing(
                                        QueueConsumer.start(instance.listenerPort, "mqttv5", "$queue/" + queue)));
                            }
                        },
                        traffic)
                .join();
    }

    @AfterAll
    void stop() throws Exception {
        traffic.shutdownNow();
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @AfterEach
    void recoversCompletely(TestInfo test) {
        kafka.startAll();
        site.startAll();
        site.awaitBalanced(UNITS);
        assertFlowing();
        eventually(() -> assertThat(
                        site.any().process().json("/status").path("status").asString())
                .as("%s", site.any().process().json("/bridges"))
                .isEqualTo("ok"));
        // Only the polls of the broker's drop counter may unsubscribe. The filter is logged on the next line.
        assertThat(site.local.log()).doesNotContainPattern("UNSUBSCRIBE from .*\n\\d+: \t[^$]");
        assertThat(site.local
                        .log()
                        .lines()
                        .filter(line -> line.contains("$share") || line.matches(".* as mqtt-dq.* c1,.*")))
                .isEmpty();
        site.assertNoBugIsLogged();
        System.out.printf(
                "%s: %d messages, %d duplicates so far%n",
                test.getDisplayName(),
                subscriber.log().distinct(),
                subscriber.log().duplicates());
    }

    /** Everything published so far, and some new messages, reach the remote broker and the consumers. */
    private void assertFlowing() {
        assertThat(CompletableFuture.supplyAsync(
                                () -> {
                                    publish();
                                    return publisher.awaitAcknowledged();
                                },
                                traffic)
                        .join())
                .isZero();
        assertDelivered();
    }

    private void assertDelivered() {
        Map<String, Set<Long>> published = publisher.acknowledged();
        eventually(() -> assertThat(subscriber.log().missing(published, topic -> topic))
                .as("lost by bridges")
                .isEmpty());
        assertThat(subscriber.log().outOfOrder()).isEmpty();
        for (String queue : NAMES) {
            eventually(() -> {
                Set<Long> missing = new TreeSet<>(published.getOrDefault(queue + "/1", Set.of()));
                consumed(queue).forEach(missing::remove);
                assertThat(missing).as("lost by queue %s", queue).isEmpty();
            });
            assertThat(consumed(queue)).as("first arrivals of queue %s", queue).isSorted();
        }
    }

    private List<Long> consumed(String queue) {
        return consumers.getOrDefault(queue, List.of()).stream()
                .flatMap(consumer -> consumer.numbers().stream())
                .distinct()
                .toList();
    }

    /** Retries as a client would, because one slow commit suspends a lease. */
    private static void post(Instance instance, String path) {
        eventually(
                () -> assertThat(instance.send("POST", path, "").statusCode()).isEqualTo(204));
    }

    private long brokerLines(String text) {
        return site.local.log().lines().filter(line -> line.contains(text)).count();
    }

    @Test
    void ownerIsKilledAndItsDirectoryDeleted() {
        for (Supplier<Instance> owner :
                List.<Supplier<Instance>>of(() -> site.ownerOfBridge("north"), () -> site.ownerOfQueue("south"))) {
            Instance victim = owner.get();
            consumeAt(site.other(victim));
            // A backlog that only Kafka has.
            post(victim, "/bridges/north/pause");
            eventually(() -> assertThat(victim.bridge("north").path("buffered").asLong()
                            + victim.bridge("north").path("backlog").asLong())
                    .isGreaterThan(20));
            victim.process().kill();
            FileSystemUtils.deleteRecursively(victim.dataDir.toFile());
            site.awaitBalanced(UNITS);
            assertThat(site.any().bridge("north").path("paused").asBoolean()).isTrue();
            post(site.any(), "/bridges/north/resume");
            assertFlowing();
        }
    }

    @Test
    void ownerIsFrozenAndResumed() {
        Instance victim = site.ownerOfBridge("south");
        consumeAt(site.other(victim));
        victim.process().freeze();
        long takeovers;
        try {
            assertFlowing();
            takeovers = brokerLines("already connected");
        } finally {
            victim.process().thaw();
        }
        site.awaitBalanced(UNITS);
        assertFlowing();
        assertThat(brokerLines("already connected"))
                .as("sessions taken from their owner")
                .isEqualTo(takeovers);
    }

    @Test
    void ownerIsCutOffFromKafkaButNotFromMqtt() {
        consumeAt(proxied());
        long before = brokerLines("already connected");
        kafka.proxies().forEach(TcpProxy::blackHole);
        try {
            assertFlowing();
            eventually(() -> assertThat(proxied()
                            .process()
                            .json("/status")
                            .at("/cluster/engine_problems")
                            .toString())
                    .contains(proxied().name, "Kafka is unreachable"));
            eventually(() -> assertThat(proxied().process().log()).contains("cannot write to slot"));
            assertFlowing();
            assertThat(brokerLines("already connected") - before)
                    .as("each session changes hands once")
                    .isLessThanOrEqualTo(UNITS / 3);
        } finally {
            kafka.proxies().forEach(proxy -> {
                proxy.cut();
                proxy.heal();
            });
        }
    }

    /** The hardest case: the owner stays in the group and can claim its slots, but not write to its logs. */
    @Test
    void ownerCannotReachOneKafkaNode() {
        consumeAt(site.other(proxied()));
        Predicate<String> isLog = topic -> topic.matches("failover\\.(bridge|queue)-.*");
        kafka.lead(0, isLog.negate());
        kafka.lead(1, isLog);
        assertFlowing();
        TcpProxy link = kafka.proxies().get(1);
        long begun = System.nanoTime();
        link.blackHole();
        try {
            assertFlowing();
            System.out.printf("Flowing again after %d s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun));
            eventually(() -> assertThat(site.other(proxied())
                            .process()
                            .json("/status")
                            .at("/cluster/engine_problems")
                            .toString())
                    .contains(proxied().name, "cannot reach the running Kafka node 1 at " + link.address())
                    .doesNotContain("other client"));
        } finally {
            link.cut();
            link.heal();
        }
    }

    @Test
    void kafkaNodesAreRestartedOneByOne() {
        for (int node = 0; node < 3; node++) {
            kafka.stop(node);
            assertFlowing();
            kafka.startAll();
        }
    }

    @Test
    void kafkaNodeIsKilled() {
        kafka.killTransactionCoordinator();
        assertFlowing();
    }

    @Test
    void allOfKafkaIsDownForAMinute() {
        kafka.killAll();
        // Leases expire at different moments, and no queue may be missing from a list meanwhile.
        await().atMost(Site.PATIENCE).until(() -> {
            List<List<JsonNode>> lists =
                    site.running().stream().map(Instance::queues).toList();
            assertThat(lists).allSatisfy(queues -> assertThat(queues).hasSize(3));
            return lists.stream().flatMap(List::stream).noneMatch(queue -> queue.has("node"));
        });
        eventually(() -> assertThat(site.any().bridges()).hasSize(3).allSatisfy(bridge -> {
            assertThat(bridge.path("status").asString()).isEqualTo("error");
            assertThat(bridge.path("status_reason").asString()).contains("Kafka is unreachable");
        }));
        HttpResponse<String> refused = site.any().send("GET", "/bridges/north/messages", "");
        assertThat(refused.statusCode()).isEqualTo(503);
        assertThat(refused.headers().firstValue("Retry-After")).isPresent();
        assertThat(site.any().queues())
                .hasSize(3)
                .allMatch(queue -> queue.at("/stats/problem").asString().contains("Kafka is unreachable"));
        long acknowledged = brokerLines("Received PUBACK");
        int published = publisher.acknowledgedCount();
        // A minute of traffic.
        long ticks = steady.ticks();
        eventually(() -> assertThat(steady.ticks() - ticks).isGreaterThan(150));
        assertThat(publisher.acknowledgedCount()).isGreaterThan(published);
        assertThat(brokerLines("Received PUBACK")).isEqualTo(acknowledged);
        assertThat(site.any().process().management("/actuator/health/liveness").statusCode())
                .isEqualTo(200);
    }

    @Test
    void rollingRestartWithAConfigurationChange() {
        for (Instance instance : site.instances) {
            consumeAt(site.other(instance));
            assertThat(instance.process().terminate()).isEqualTo(143);
            instance.configure(BASE + """
                    bridges.north { buffer_pool_size = 2, pool_size = 2 }
                    bridges.west.filter_topic = ["west/#", "east/#"]
                    queues.declare.south.limits.max_message_count = 500000
                    """);
            instance.start().awaitReady();
            site.awaitBalanced(UNITS);
        }
        traffic.execute(() -> publisher.publishEach(5, 1, "east/1"));
        eventually(() -> assertThat(site.any().bridge("north").path("buffers")).hasSize(2));
        eventually(() -> assertThat(site.any()
                        .queue("south")
                        .at("/limits/max_message_count")
                        .asString())
                .isEqualTo("500000"));
        eventually(() -> assertThat(kafka.topics("failover.bridge-north")).hasSize(1));
    }

    @Test
    void scalesFromOneToThreeToOne() {
        consumeAt(site.any());
        scaleToOne();
        site.startAll();
        site.awaitBalanced(UNITS);
        assertFlowing();
        scaleToOne();
    }

    private void scaleToOne() {
        site.instances.subList(1, 3).forEach(one -> one.process().terminate());
        site.awaitBalanced(UNITS);
        assertFlowing();
    }
}
