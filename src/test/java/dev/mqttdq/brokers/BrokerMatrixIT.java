package dev.mqttdq.brokers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.BrokerProcess;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each broker with its default limits, as source and as remote; {@code docs/install/platforms.md} has the
 * results.
 */
@Tag("system")
@RequiresPrograms("mosquitto")
@Tag("brokers")
class BrokerMatrixIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int BURST = 10_000;
    private static final int DURING_OUTAGE = 2_000;

    /** Below every broker's default limit for an offline session. */
    private static final int AROUND_KILL = 400;

    private static final int ABOVE_OFFLINE_LIMIT = 2_000;

    static Stream<Named<Function<Path, TestBroker>>> brokers() {
        return Stream.of(
                Named.of("mosquitto", BrokerProcess::mosquitto),
                Named.of("HiveMQ CE", directory -> EmbeddedBroker.withDefaultLimits()),
                Named.of("RabbitMQ", BrokerProcess::rabbitMq),
                Named.of("Artemis", BrokerProcess::artemis),
                Named.of("NATS", BrokerProcess::nats));
    }

    @ParameterizedTest
    @MethodSource("brokers")
    void everyMessageArrives(Function<Path, TestBroker> factory, @TempDir Path directory) throws Exception {
        try (TestBroker broker = factory.apply(directory);
                Mosquitto reference = Mosquitto.started();
                TcpProxy toBroker = TcpProxy.to(broker);
                TcpProxy toReference = TcpProxy.to(reference)) {
            broker.start();
            ServiceProcess.Builder builder = ServiceProcess.builder(
                            "matrix-" + broker.port(), directory.resolve("data"))
                    .packaged()
                    .config("""
                    local.server = "%s"
                    remotes { reference.server = "%s", far-broker.server = "%s", far-reference.server = "%s" }
                    bridges.from { remote = far-reference, filter_topic = "from/#", remote_topic = "${topic}" }
                    bridges.to { source = reference, remote = far-broker, filter_topic = "to/#", remote_topic = "${topic}" }
                    """.formatted(
                                    broker.address(), reference.address(), toBroker.address(), toReference.address()));
            try (CountedTraffic from = new CountedTraffic("from", broker, reference);
                    CountedTraffic to = new CountedTraffic("to", reference, broker)) {
                Map<String, CountedTraffic> both = new TreeMap<>(Map.of("from", from, "to", to));
                try (ServiceProcess service = builder.start().awaitReady()) {
                    both.keySet().forEach(service.status()::awaitOk);
                    from.publish(BURST);
                    to.publish(BURST);
                    assertAllArrive("burst", Map.of("to", to), service);
                    // Whether a broker's queue overflows depends on the load of the machine.
                    assertAllArriveOrLossIsNamed("burst", from, service);

                    List.of(toBroker, toReference).forEach(TcpProxy::refuse);
                    from.publish(DURING_OUTAGE);
                    to.publish(DURING_OUTAGE);
                    List.of(toBroker, toReference).forEach(TcpProxy::accept);
                    assertAllArrive("outage", Map.of("to", to), service);
                    assertAllArriveOrLossIsNamed("outage", from, service);

                    to.publish(AROUND_KILL);
                    from.publish(AROUND_KILL);
                    service.kill();
                }
                from.publish(AROUND_KILL);
                to.publish(AROUND_KILL);
                try (ServiceProcess service = builder.start().awaitReady()) {
                    assertAllArrive("kill -9", both, service);
                    service.kill();
                }
                from.publish(ABOVE_OFFLINE_LIMIT);
                try (ServiceProcess service = builder.start().awaitReady()) {
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(
                                            from.missing() == 0
                                                    ? "all arrived"
                                                    : service.status()
                                                            .bridge("from")
                                                            .reason())
                                    .as("%d missing after an overflow at the broker", from.missing())
                                    .containsAnyOf("all arrived", "dropped"));
                }
            }
        }
    }

    /** NATS and Artemis discard the backlog of a filter on UNSUBSCRIBE. Each edit has its own bridge. */
    @ParameterizedTest
    @MethodSource("backlogs")
    void anEditWhileStoppedKeepsTheBacklog(
            Function<Path, TestBroker> factory, int backlog, Duration timeout, @TempDir Path directory)
            throws Exception {
        try (TestBroker broker = factory.apply(directory);
                Mosquitto reference = Mosquitto.started()) {
            broker.start();
            String brokers = """
                    local.server = "%s"
                    remotes { reference.server = "%s", source = ${local} }
                    bridges.prefix.source = source
                    """.formatted(broker.address(), reference.address()) + bridge("prefix", "prefix/#");
            String before = brokers
                    + bridge("widen", "widen/+")
                    + bridge("split", "split/#")
                    + bridge("merge", half("merge", 0))
                    + bridge("merged", half("merge", 1));
            String after = brokers + bridge("widen", "widen/#") + bridge("split", half("split", 0))
                    + bridge("split-off", half("split", 1)) + bridge("merge", "merge/#")
                    + "bridges.merge.renamed_from = merged, remotes.source.clientid_prefix = new-";
            Function<String, ServiceProcess.Builder> service =
                    settings -> ServiceProcess.builder("edits-" + broker.port(), directory.resolve("data"))
                            .packaged()
                            .config(settings);
            try (CountedTraffic widen = new CountedTraffic("widen", broker, reference);
                    CountedTraffic split = new CountedTraffic("split", broker, reference);
                    CountedTraffic merge = new CountedTraffic("merge", broker, reference);
                    CountedTraffic prefix = new CountedTraffic("prefix", broker, reference)) {
                Map<String, CountedTraffic> edits =
                        new TreeMap<>(Map.of("widen", widen, "split", split, "merge", merge, "prefix", prefix));
                try (ServiceProcess first = service.apply(before).start().awaitReady()) {
                    edits.keySet().forEach(first.status()::awaitOk);
                    first.status().awaitOk("merged");
                }
                for (CountedTraffic traffic : edits.values()) {
                    traffic.publish(backlog);
                }
                try (ServiceProcess second = service.apply(after).start().awaitReady()) {
                    assertAllArrive("the edit", edits, second, timeout);
                }
            }
        }
    }

    /** Each broker with a backlog that its default limit allows. */
    static Stream<Arguments> backlogs() {
        return brokers()
                .map(broker -> Arguments.of(
                        broker,
                        List.of("NATS", "Artemis").contains(broker.getName()) ? 5_000 : 900,
                        // NATS can pause for 30 s after each 1,024 messages.
                        broker.getName().equals("NATS") ? Duration.ofMinutes(3) : TIMEOUT));
    }

    private static String bridge(String name, String... filters) {
        return "bridges.%s { remote = reference, filter_topic = [\"%s\"], remote_topic = \"${topic}\" }%n"
                .formatted(name, String.join("\", \"", filters));
    }

    /** The even or the odd topics of a {@link CountedTraffic}. */
    private static String[] half(String prefix, int parity) {
        return IntStream.range(0, CountedTraffic.TOPICS)
                .filter(topic -> topic % 2 == parity)
                .mapToObj(topic -> prefix + "/" + topic)
                .toArray(String[]::new);
    }

    /**
     * Messages may be missing only if the broker never delivered them, and a warning says that it may have dropped
     * some.
     */
    private static void assertAllArriveOrLossIsNamed(String phase, CountedTraffic traffic, ServiceProcess service) {
        await().atMost(Duration.ofMinutes(3)).during(Duration.ofSeconds(3)).untilAsserted(() -> {
            if (traffic.missing() > 0) {
                BridgeStats stats = service.status().bridge("from");
                String context = "%d missing after %s, %s".formatted(traffic.missing(), phase, stats);
                assertThat(stats.enqueue()).as(context).isEqualTo(traffic.arrivals());
                assertThat(service.json("/bridges")
                                .path("bridges")
                                .get(0)
                                .path("warnings")
                                .toString())
                        .as(context)
                        .contains("dropped");
            }
        });
        traffic.forgetMissing();
    }

    private static void assertAllArrive(String phase, Map<String, CountedTraffic> bridges, ServiceProcess service) {
        assertAllArrive(phase, bridges, service, TIMEOUT);
    }

    private static void assertAllArrive(
            String phase, Map<String, CountedTraffic> bridges, ServiceProcess service, Duration timeout) {
        bridges.forEach((bridge, traffic) -> await().atMost(timeout)
                .untilAsserted(() -> assertThat(traffic.missing())
                        .as(
                                "missing after %s at bridge %s, %s",
                                phase, bridge, service.status().bridge(bridge))
                        .isZero()));
    }
}
