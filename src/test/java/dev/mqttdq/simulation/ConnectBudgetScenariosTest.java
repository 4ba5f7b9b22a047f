package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What reconnecting costs at a remote with a round trip of 100 ms, in virtual time. */
@Tag("slow")
@Tag("ci")
class ConnectBudgetScenariosTest {

    private static final String UP =
            "bridges.up { remote = cloud, filter_topic = \"data/#\", remote_topic = \"${topic}\" }\n";
    private static final String DOWN =
            "bridges.down { source = cloud, remote = local, filter_topic = \"cmd/#\", remote_topic = \"${topic}\" }\n";
    private static final int TARGET_PER_MINUTE = 8;

    private GatewaySite site;
    private ConnectWatch connects;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new GatewaySite(directory);
        site.uplink = new Link(site.scheduler, site.gateway, ofMillis(50));
        connects = new ConnectWatch(site.scheduler);
        site.cloud.model.policies.add(0, connects);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void start(String settings) throws IOException {
        site.start(settings);
        site.run(ofSeconds(2));
    }

    private void everySecond(int seconds, IntConsumer step) {
        for (int second = 0; second < seconds; second++) {
            step.accept(second);
            site.run(ofSeconds(1));
        }
    }

    private void publish(int number) {
        site.local.publish("data/live", Integer.toString(number));
    }

    private void flap() {
        site.uplink.onConnect =
                connection -> site.scheduler.after(ofMillis(500 + site.random.nextInt(3_500)), connection::reset);
        site.uplink.cut();
    }

    /** The first two minutes use up the saved connects. */
    private void assertWithinTarget(IntConsumer traffic) {
        everySecond(120, traffic);
        connects.resetPeak();
        everySecond(180, second -> traffic.accept(120 + second));
        assertThat(connects.peakPerMinute()).isBetween(1, TARGET_PER_MINUTE);
    }

    private String status(String name) {
        BridgeSnapshot bridge = site.bridge(name);
        return bridge.statusReason() + ". " + bridge.advice();
    }

    /** The other site takes the client ID back half a second after it has lost it. */
    @ParameterizedTest
    @CsvSource({"v5, 0x8e", "v4, 0"})
    void anotherSiteWithTheSameClientId(String version, int code) throws IOException {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                site.scheduler.after(ofMillis(550), () -> connection.disconnect(code, "taken over"));
                return Verdict.ACCEPT;
            }
        });
        start(UP + DOWN + "remotes.cloud.proto_ver = %s, bridges.up.proto_ver = %s".formatted(version, version));

        List<String> statuses = new ArrayList<>();

        assertWithinTarget(second -> {
            statuses.add(status("up"));
            publish(second);
            // The other site receives what is published while it has the session.
            if (site.bridge("down").localConnected()) {
                site.cloud.publish("cmd/door", "open");
            }
        });
        assertThat(site.bridge("up").counts().publish()).isGreaterThan(270);
        assertThat(statuses).anyMatch(status -> status.contains("waiting for the connect budget"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.connections = 1", "remotes.cloud.clientid = device"})
    void aRemoteThatClosesAfterConnack(String setting) throws IOException {
        site.uplink.onConnect = connection -> site.scheduler.after(ofMillis(110), connection::close);
        start(UP + DOWN + setting);

        assertWithinTarget(this::publish);

        assertThat(site.bridge("up").counts().drop()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, Integer.MAX_VALUE})
    void aRemoteThatClosesOnEveryPublish(int topics) throws IOException {
        site.restrictions.hangsUpOn = topic -> true;
        start(UP);

        assertWithinTarget(second -> site.local.publish("data/t" + second % topics, "x"));
        site.runUntil(ofMinutes(1), () -> status("up").contains("the connection fails after publishing"));
    }

    @ParameterizedTest
    @CsvSource({"1, 4", "10, 4", "1, 1", "10, 1"})
    void everNewDeniedTopicsDoNotStarveAHealthyOne(int intervalSeconds, int connectors) throws IOException {
        site.restrictions.hangsUpOn = topic -> topic.startsWith("data/denied");
        start(UP + "bridges.up.pool_size = " + connectors);

        everySecond(600, second -> {
            if (second % intervalSeconds == 0) {
                site.local.publish("data/denied" + second, "x");
            }
            publish(second);
            if (second < 180) {
                connects.resetPeak();
            } else {
                assertThat(site.bridge("up").counts().publish()).isGreaterThan(second - 30);
            }
        });

        // A suspicion needs five closes, and the last one costs a token.
        assertThat(connects.peakPerMinute()).isLessThanOrEqualTo(5 * 6);
        assertThat(site.bridge("up").counts().dropByReason().get("hung_up")).isPositive();
        assertThat(site.cloud.values("data/live").stream().distinct().map(Integer::valueOf))
                .isSorted();
    }

    /** Some healthy topics are parked untested, in each of the connectors that share the connection. */
    @Test
    void everyConnectorGetsToTestItsParkedTopics() throws IOException {
        site.restrictions.hangsUpOn = topic -> topic.startsWith("data/denied");
        start(UP);

        everySecond(600, second -> {
            site.local.publish("data/denied" + second % 50, "x");
            site.local.publish("data/live" + second % 20, "x");
        });

        site.runUntil(ofSeconds(10), () -> site.bridge("up").counts().publish() == 600);
    }

    /** The busy bridge has enough parked topics to use every token, and its traffic makes it notice each one first. */
    @ParameterizedTest
    @ValueSource(ints = {0, 300, 600})
    void everyBridgeOnASharedConnectionGetsToRetry(int offsetMillis) throws IOException {
        site.restrictions.hangsUpOn = topic -> topic.contains("denied");
        start(UP + UP.replace("up", "quiet").replace("data", "quiet")
                + "remotes.cloud.connections = 1, bridges.up.pool_size = 1");
        site.run(ofMillis(offsetMillis));
        site.local.publish("quiet/denied", "x");

        for (int number = 0; number < 1_600; number++) {
            site.local.publish("data/denied" + number % 9, "x");
            publish(number);
            site.run(ofMillis(250));
        }

        assertThat(site.bridge("quiet").counts().dropByReason()).containsEntry("hung_up", 1L);
        assertThat(site.bridge("up").counts().dropByReason().get("hung_up")).isPositive();
        assertThat(site.bridge("up").counts().publish()).isGreaterThan(1_550);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.up.queue.keep = latest",
                "bridges.up { remote_session = persistent, remote_qos = 2 }",
                "remotes.cloud.connections = 1",
                "remotes.cloud.max_reconnect_delay_s = 2"
            })
    void theHeadStartWorksWithOtherSettings(String setting) throws IOException {
        site.restrictions.hangsUpOn = topic -> topic.startsWith("data/denied");
        start(UP + "bridges.up.pool_size = 1\n" + setting);

        everySecond(400, second -> {
            if (second % 5 == 4) {
                site.local.publish("data/denied" + second, "x");
            }
            publish(second);
        });

        assertThat(site.cloud.values("data/live").stream().distinct().map(Integer::valueOf))
                .isSorted()
                .anyMatch(number -> number > 370);
    }

    /** A dropped message never waits, so it cannot end a back-off. */
    @Test
    void aBridgeThatDropsQos0WhileDisconnectedBacksOffGradually() throws IOException {
        start(UP + "bridges.up.queue.store_qos0 = false");
        for (int cut = 0; cut < 9; cut++) {
            site.run(ofSeconds(10));
            site.uplink.cut();
        }
        site.run(ofSeconds(3));

        assertThat(site.bridge("up").statusReason()).isNull();
    }

    /** The drop counter has a connection of its own, which follows that of the source session. */
    @ParameterizedTest
    @CsvSource({"'', 8", "remotes.cloud.max_connects_per_minute = 3, 3"})
    void theDropCounterKeepsTheBudget(String setting, int limit) throws IOException {
        List<ModelConnection> readers = new ArrayList<>();
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                if (connection.clientId.contains("-sys-")) {
                    readers.add(connection);
                    site.scheduler.after(ofMillis(500), () -> connection.close("closed by the test"));
                }
                return Verdict.ACCEPT;
            }
        });
        start(DOWN + "remotes.cloud { profile = emqx, watch_drops = true }\n" + setting);

        site.run(ofSeconds(7));

        assertThat(readers).hasSizeBetween(3, limit);
        assertThat(site.bridge("down").localConnected()).isTrue();
    }

    @Test
    void aSubscriberThatWaitsForItsBudgetSaysSoAndHoldsUpNoPublisher() throws IOException {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                if (connection.clientId.endsWith("down")) {
                    site.scheduler.after(ofMillis(10), () -> connection.close("taken over"));
                }
                return Verdict.ACCEPT;
            }
        });
        start(UP + DOWN);
        site.runUntil(ofMinutes(1), () -> status("down").contains("waiting for the connect budget"));

        site.uplink.cut();
        publish(0);

        site.runUntil(ofSeconds(2), () -> site.bridge("up").counts().publish() == 1);
    }

    @ParameterizedTest
    @CsvSource({"v5, 14, 0", "v4, 14, 0", "v5, 0, 1", "v4, 0, 1"})
    void aFlappingLinkToABrokerThatBans(String version, int limit, int bans) throws IOException {
        connects.bans = true;
        site.uplink = new Link(site.scheduler, site.gateway, ofMillis(300));
        start(UP
                + "bridges.up { proto_ver = %s, pool_size = 1 }\n".formatted(version)
                + (limit == 0 ? "" : "remotes.cloud.max_connects_per_minute = " + limit));
        flap();
        List<String> statuses = new ArrayList<>();

        everySecond(1_200, second -> {
            IntStream.range(0, 3).forEach(part -> publish(3 * second + part));
            statuses.add(status("up"));
        });

        assertThat(connects.bansSoFar()).isEqualTo(bans);
        assertThat(site.bridge("up").counts().publish()).isGreaterThan(3_300);
        assertThat(statuses).noneMatch(status -> status.contains("Wrong user name"));
        assertThat(statuses.stream().anyMatch(status -> status.contains("max_connects_per_minute below")))
                .isEqualTo(bans > 0);
    }

    @Test
    void theAdviceForABanDoesNotDenyALoss() throws IOException {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return Verdict.reject(0x8a);
            }
        });
        start(UP + "bridges.up.queue { max_total_bytes = 64KB, seg_bytes = 16KB }");

        everySecond(30, second -> site.local.publish("data/live", "x".repeat(10_000)));

        assertThat(status("up"))
                .startsWith("Messages are being lost")
                .contains("the ban")
                .doesNotContain("kept");
    }

    @Test
    void aRefusedPasswordAfterFewConnectsIsNoBan() throws IOException {
        start(UP);
        site.gateway.admission = (version, clientId) -> BrokerGateway.Admission.NOT_AUTHORIZED;
        site.uplink.cut();
        site.run(ofMinutes(2));

        assertThat(status("up")).contains("Wrong user name").doesNotContain("ban");
    }

    @Test
    void twoDeniedTopicsCauseNoBanAndDelayNoOtherTopicForLong() throws IOException {
        connects.bans = true;
        site.restrictions.hangsUpOn = topic -> topic.startsWith("data/denied");
        start(UP + "remotes.cloud.max_connects_per_minute = 14");

        everySecond(650, second -> {
            site.local.publish("data/denied" + second % 2, "x");
            publish(second);
            if (second > 60) {
                assertThat(site.bridge("up").counts().publish()).isGreaterThan(second - 5);
            }
        });

        assertThat(connects.bansSoFar()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "aws-iot-core, NOT_AUTHORIZED",
        "aws-iot-core, CLOSE",
        "azure-event-grid, NOT_AUTHORIZED",
        "azure-event-grid, ACCEPT"
    })
    void aProviderGetsOneConnectASecond(String profile, BrokerGateway.Admission response) throws IOException {
        List<Long> times = new ArrayList<>();
        site.gateway.admission = (version, clientId) -> {
            times.add(site.scheduler.nanoTime());
            return response;
        };
        site.restrictions.hangsUpOn = topic -> true;
        start(UP + "remotes.cloud { profile = %s, max_reconnect_delay_s = 1 }".formatted(profile));

        everySecond(20, this::publish);

        assertThat(times).hasSizeGreaterThan(8);
        assertThat(IntStream.range(1, times.size()).mapToObj(i -> Duration.ofNanos(times.get(i) - times.get(i - 1))))
                .allMatch(gap -> gap.compareTo(ofSeconds(1)) >= 0);
    }

    /** With MQTT 3.1.1, a persistent session needs one connect to discard its predecessor. */
    @ParameterizedTest
    @CsvSource({"aws-iot-core, 1", "hivemq-cloud, 2"})
    void aPersistentSessionCostsNoConnectAtAProviderWithoutQos2(String profile, int expected) throws IOException {
        start(UP + "bridges.up { remote_session = persistent, proto_ver = v4, pool_size = 1 }\nremotes.cloud.profile = "
                + profile);
        publish(0);

        site.runUntil(ofSeconds(5), () -> site.bridge("up").counts().publish() == 1);
        assertThat(connects.peakPerMinute()).isEqualTo(expected);
    }

    private void publishPoison() {
        site.cloud.maxPayloadBytes = 1_000;
        site.local.publish("data/live", "x".repeat(2_000));
    }

    @Test
    void aPoisonMessageIsDeadLetteredDespiteShortOutages() throws IOException {
        start(UP);
        publishPoison();

        everySecond(420, second -> {
            publish(second);
            site.uplink.setState(second % 240 >= 200 && second % 240 < 203 ? Link.State.REFUSING : Link.State.UP);
        });

        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("hung_up", 1L);
        assertThat(site.bridge("up").counts().publish()).isEqualTo(420);
    }

    @ParameterizedTest
    @CsvSource({"25, true", "25, false", "300, true", "300, false"})
    void aPoisonMessageIsDeadLetteredOnAFlappingLink(int latencyMillis, boolean otherTraffic) throws IOException {
        site.uplink = new Link(site.scheduler, site.gateway, ofMillis(latencyMillis));
        start(UP);
        flap();
        publishPoison();

        everySecond(600, second -> {
            publish(second);
            if (otherTraffic) {
                site.local.publish("data/other", "x");
            }
        });

        assertThat(site.bridge("up").counts().drop()).isOne();
        assertThat(site.cloud.values("data/live").stream().distinct().map(Integer::valueOf))
                .hasSizeGreaterThan(570)
                .isSorted();
    }
}
