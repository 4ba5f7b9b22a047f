package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.BrokerGateway.Admission.ACCEPT;
import static dev.mqttdq.simulation.BrokerGateway.Admission.BAD_CLIENT_ID;
import static dev.mqttdq.simulation.BrokerGateway.Admission.BAD_VERSION;
import static dev.mqttdq.simulation.BrokerGateway.Admission.NOT_AUTHORIZED;
import static io.netty.handler.codec.mqtt.MqttMessageType.PINGREQ;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static io.netty.handler.codec.mqtt.MqttMessageType.UNSUBSCRIBE;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.BrokerGateway.Admission;
import dev.mqttdq.simulation.BrokerGateway.LoginLimit;
import dev.mqttdq.status.Warning;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** Remotes and proxies with restrictions: what the bridges conclude, how they show it, and when the conclusion ends. */
@Tag("slow")
@Tag("ci")
class LinkScenariosTest {

    private static final String UP =
            "bridges.up { remote = cloud, filter_topic = \"data/#\", remote_topic = \"${topic}\" }\n";
    private static final String DOWN = down("down", "cmd/#");
    private static final String SINGLE = "single_connection";

    private GatewaySite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new GatewaySite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private static String down(String name, String filter) {
        return "bridges.%s { source = cloud, remote = local, filter_topic = \"%s\", remote_topic = \"${topic}\" }%n"
                .formatted(name, filter);
    }

    private @Nullable Warning warning(String bridge, String kind) {
        return site.bridge(bridge).sourceReport().warnings().stream()
                .filter(warning -> warning.kind().equals(kind))
                .findFirst()
                .orElse(null);
    }

    private Warning awaitWarning(Duration limit, String bridge, String kind) {
        site.runUntil(limit, () -> warning(bridge, kind) != null);
        return warning(bridge, kind);
    }

    private void awaitOk(Duration limit, String... bridges) {
        site.runUntil(
                limit,
                () -> Stream.of(bridges).allMatch(name -> site.bridge(name).status() == BridgeStatus.OK));
    }

    private String version(String bridge) {
        return JsonMapper.shared()
                .valueToTree(site.bridge(bridge))
                .path("proto_ver")
                .asString("");
    }

    /** Sends a reading and a command each second, and expects them all. */
    private void assertForwardsBothWays() {
        String topic =
                "/" + site.connectionAttempts + "-" + site.bridge("up").counts().enqueue();
        List<String> payloads =
                IntStream.range(0, 40).mapToObj(Integer::toString).toList();
        for (String payload : payloads) {
            site.local.publish("data" + topic, payload);
            site.cloud.publish("cmd" + topic, payload);
            site.run(ofSeconds(1));
        }
        assertThat(site.cloud.values("data" + topic)).isEqualTo(payloads);
        assertThat(site.local.values("cmd" + topic)).isEqualTo(payloads);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.clientid = device\n"})
    void showsADowngradeUntilMqtt5IsBack(String settings) throws IOException {
        site.gateway.admission = (version, clientId) -> version == 5 ? BAD_VERSION : ACCEPT;
        site.start(settings + UP);

        assertThat(awaitWarning(ofSeconds(10), "up", "protocol_downgraded").message())
                .contains("MQTT 3.1.1");
        assertThat(version("up")).isEqualTo("v4");
        awaitOk(ofSeconds(10), "up");

        site.gateway.admission = (version, clientId) -> ACCEPT;
        site.runUntil(ofMinutes(2), () -> version("up").equals("v5"));
        assertThat(warning("up", "protocol_downgraded")).isNull();
    }

    @Test
    void aConfiguredMqtt311IsNoDowngrade() throws IOException {
        site.start(UP + "bridges.up.proto_ver = v4");

        awaitOk(ofSeconds(10), "up");

        assertThat(version("up")).isEqualTo("v4");
        assertThat(site.bridge("up").sourceReport().warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "SAME_SESSION, false, auto",
        "SAME_SESSION, true, v4",
        "SAME_SESSION, true, auto",
        "SEPARATE_SESSIONS, true, auto"
    })
    void usesOneConnectionIfItsOwnDisplaceEachOther(LoginLimit limit, boolean onDemand, String version)
            throws IOException {
        site.gateway.loginLimit = limit;
        site.start("bridges.up.connect_on_demand = %s, remotes.cloud.proto_ver = %s%n".formatted(onDemand, version)
                + UP
                + DOWN);

        assertThat(awaitWarning(ofSeconds(10), "up", SINGLE).advice()).contains("remotes.cloud.clientid");
        site.run(ofSeconds(10));
        int attempts = site.connectionAttempts;
        assertForwardsBothWays();
        assertThat(site.connectionAttempts).isEqualTo(attempts);
        assertThat(warning("down", SINGLE)).isNotNull();
        assertThat(warning("down", "client_id_conflict")).isNull();
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);

        site.uplink.setState(Link.State.REFUSING);
        site.cloud.publish("cmd/queued", "during the outage");
        site.run(ofSeconds(20));
        site.uplink.setState(Link.State.UP);
        awaitOk(ofMinutes(6), "up", "down");
        assertThat(site.local.values("cmd/queued")).containsExactly("during the outage");
    }

    @Test
    void aBacklogDoesNotKeepOpeningConnectionsOnDemand() throws IOException {
        site.gateway.loginLimit = LoginLimit.SAME_SESSION;
        site.start(UP + "bridges.up.max_inflight = 1");
        awaitOk(ofSeconds(10), "up");

        IntStream.range(0, 2_000).forEach(i -> site.local.publish("data/" + i % 16, "reading"));

        site.runUntil(ofSeconds(15), () -> {
            assertThat(String.valueOf(site.bridge("up").statusReason())).doesNotContain("client ID");
            return warning("up", SINGLE) != null;
        });
        site.run(ofSeconds(5));
        int attempts = site.connectionAttempts;
        assertThat(site.bridge("up").counts().publish()).isLessThan(2_000);
        site.runUntil(ofMinutes(2), () -> site.bridge("up").counts().publish() == 2_000);
        assertThat(site.connectionAttempts).isEqualTo(attempts);
    }

    @Test
    void aRestartKeepsTheLimitAndWithItTheSession() throws IOException {
        String settings = UP + down("z-starts-last", "cmd/#");
        site.gateway.loginLimit = LoginLimit.SAME_SESSION;
        site.start(settings);
        awaitWarning(ofSeconds(10), "up", SINGLE);
        site.run(ofSeconds(10));
        site.stop();
        site.cloud.publish("cmd/door", "open");
        site.connectionAttempts = 0;

        site.start(settings);
        site.run(ofSeconds(20));

        assertThat(site.local.values("cmd/door")).containsExactly("open");
        assertThat(site.connectionAttempts).isOne();
        assertThat(warning("up", SINGLE)).isNotNull();
    }

    @Test
    void checksTheLimitAgainWithoutEndingTheSession() throws IOException {
        site.gateway.loginLimit = LoginLimit.SAME_SESSION;
        site.start(UP + DOWN + "bridges.up { pool_size = 1, buffer_pool_size = 1 }");
        awaitWarning(ofSeconds(10), "up", SINGLE);
        site.run(ofMinutes(1));
        int sessions = site.cloud.model.sessionsCreated;
        int attempts = site.connectionAttempts;

        site.runUntil(ofHours(1), () -> site.connectionAttempts > attempts);
        site.cloud.publish("cmd/door", "open");
        site.run(ofSeconds(20));

        assertThat(site.local.values("cmd/door")).containsExactly("open");
        assertThat(site.cloud.model.sessionsCreated).isEqualTo(sessions);
        assertThat(warning("up", SINGLE)).isNotNull();
    }

    @Test
    void usesSeparateConnectionsAgainWhenTheLimitIsLifted() throws IOException {
        site.gateway.loginLimit = LoginLimit.SEPARATE_SESSIONS;
        String settings = UP + DOWN + "bridges.up { pool_size = 1, buffer_pool_size = 1 }";
        site.start(settings);
        awaitWarning(ofSeconds(10), "up", SINGLE);
        site.run(ofSeconds(10));

        site.gateway.loginLimit = LoginLimit.NONE;
        site.runUntil(ofMinutes(61), () -> warning("up", SINGLE) == null);
        site.uplink.cut();
        site.run(ofSeconds(10));

        assertThat(site.gateway.openConnections()).isEqualTo(2);
        assertForwardsBothWays();
        site.stop();
        site.start(settings);
        awaitOk(ofSeconds(10), "up", "down");
        assertThat(warning("up", SINGLE)).isNull();
    }

    @Test
    void namesTheRemedyIfSeveralSourceSessionsDisplaceEachOther() throws IOException {
        site.gateway.loginLimit = LoginLimit.SEPARATE_SESSIONS;
        site.start(DOWN + down("other", "other/#"));

        Warning warning = awaitWarning(ofMinutes(2), "down", "connections_displaced");

        assertThat(warning.degraded()).isTrue();
        assertThat(warning.advice()).contains("remotes.cloud.clientid");
        assertThat(warning("down", "client_id_conflict")).isNull();
    }

    @Test
    void anUnreliableLinkIsNoConnectionLimit() throws IOException {
        site.start(UP + DOWN + "remotes.cloud.max_reconnect_delay_s = 1");

        for (int i = 0; i < 200; i++) {
            site.run(Duration.ofMillis(700 + 37L * (i % 40)));
            site.gateway.closeAll();
            assertThat(warning("up", SINGLE)).isNull();
        }
    }

    @Test
    void showsIgnoredPingsUntilTheRemoteAnswersOne() throws IOException {
        site.gateway.dropped.add(PINGREQ);
        site.start(UP + "bridges.up.remote_qos = 0");
        awaitOk(ofSeconds(10), "up");
        site.local.publish("data/1", "reading");

        assertThat(awaitWarning(ofSeconds(30), "up", "pings_ignored").message()).contains("PINGREQ");
        site.run(ofMinutes(10));
        assertThat(site.connectionAttempts).as("the idle connection stays open").isOne();
        assertThat(warning("up", "pings_ignored")).isNotNull();

        site.gateway.dropped.clear();
        // A busy connection needs no keep-alive pings.
        site.runUntil(ofMinutes(6), () -> {
            site.local.publish("data/1", "reading");
            return warning("up", "pings_ignored") == null;
        });
        assertThat(site.connectionAttempts).isOne();
    }

    /** With a short timeout, the connection ends before an UNSUBSCRIBE is tried. */
    @ParameterizedTest
    @CsvSource({
        "true, ''",
        "true, remotes.cloud.connections = 1",
        "true, remotes.cloud.clientid = device",
        "false, bridges.up.ack_timeout_s = 5",
        "false, bridges.up.keepalive_s = 5"
    })
    void usesQos1WhileNothingElseConfirmsAMessage(boolean dropsUnsubscribe, String setting) throws IOException {
        site.gateway.dropped.add(PINGREQ);
        if (dropsUnsubscribe) {
            site.gateway.dropped.add(UNSUBSCRIBE);
        }
        site.start(UP + "bridges.up.remote_qos = 0\n" + setting);
        awaitOk(ofSeconds(10), "up");
        List<String> payloads =
                IntStream.range(0, 110).mapToObj(Integer::toString).toList();
        payloads.forEach(payload -> site.local.publish("data/1", payload));

        site.runUntil(ofMinutes(2), () -> {
            assertThat(site.bridge("up").connectors())
                    .noneMatch(connector -> String.valueOf(connector.problem()).contains("data/1"));
            return site.bridge("up").counts().publish() == 110;
        });
        assertThat(site.cloud.values("data/1").stream().distinct()).isEqualTo(payloads);
        assertThat(warning("up", "pings_ignored").message()).contains("published with QoS 1");

        site.run(ofMinutes(10));
        site.local.publish("data/2", "after an idle time");
        // Idle connections time out, so the bridge may be in its reconnect back-off.
        site.runUntil(ofSeconds(70), () -> site.bridge("up").counts().publish() == 111);
        assertThat(site.cloud.qosLevels("data/2")).containsExactly(1);

        site.gateway.dropped.clear();
        site.runUntil(ofMinutes(6), () -> {
            site.local.publish("data/1", "keeps the connection busy");
            return warning("up", "pings_ignored") == null;
        });
        site.local.publish("data/3", "reading");
        site.run(ofMinutes(2));
        assertThat(site.cloud.qosLevels("data/3")).containsOnly(0);
        assertThat(site.bridge("up").counts().publish())
                .isEqualTo(site.bridge("up").counts().enqueue());
    }

    @Test
    void keepsQos0OverALinkThatKeepsFallingSilent() throws IOException {
        site.start(UP + "bridges.up { remote_qos = 0, connect_on_demand = false }");
        awaitOk(ofSeconds(10), "up");

        for (int outage = 1; outage <= 4; outage++) {
            int readings = 8 * outage;
            site.gateway.dropped.addAll(List.of(PUBLISH, PINGREQ, UNSUBSCRIBE));
            IntStream.range(0, 8).forEach(topic -> site.local.publish("data/" + topic, "reading"));
            site.run(ofSeconds(25));
            site.gateway.closeAll();
            site.gateway.dropped.clear();
            site.runUntil(ofMinutes(2), () -> site.bridge("up").counts().publish() == readings);
        }

        for (int topic = 0; topic < 8; topic++) {
            assertThat(site.cloud.qosLevels("data/" + topic)).containsOnly(0);
        }
        assertThat(warning("up", "pings_ignored")).isNull();
    }

    @Test
    void namesAnIdleTimeoutWhileConnectionsDropRegularly() throws IOException {
        site.gateway.idleTimeout = ofSeconds(30);
        site.start(UP + DOWN);

        site.runUntil(ofMinutes(3), () -> {
            assertThat(warning("down", "client_id_conflict")).isNull();
            return warning("up", "idle_timeout") != null;
        });
        assertThat(warning("down", "idle_timeout").message()).contains("30 s");
        assertThat(warning("down", "idle_timeout").advice()).contains("keepalive_s");
        site.runUntil(
                ofMinutes(2),
                () -> String.valueOf(site.bridge("up").statusReason()).contains("idle timeout"));

        site.gateway.idleTimeout = null;
        site.runUntil(ofMinutes(8), () -> warning("up", "idle_timeout") == null);
    }

    @Test
    void regularCutsOfBusyAndIdleConnectionsAreNoIdleTimeout() throws IOException {
        site.start(UP + DOWN + "remotes.cloud.max_reconnect_delay_s = 1");

        for (int cut = 0; cut < 6; cut++) {
            site.run(ofSeconds(25));
            site.local.publish("data/1", "reading");
            site.run(ofSeconds(1));
            site.gateway.closeAll();
            site.run(ofSeconds(1));
            assertThat(warning("down", "idle_timeout")).isNull();
        }
    }

    @Test
    void aRemoteSourceWithoutADropCounterGetsNoLastingNote() throws IOException {
        site.start(DOWN);

        site.run(ofMinutes(5));

        assertThat(warning("down", "loss_unobservable")).isNull();
    }

    @Test
    void irregularDropsAndOneRestartAreNoIdleTimeout() throws IOException {
        site.start(UP + DOWN + "remotes.cloud.max_reconnect_delay_s = 1");

        for (int seconds : List.of(20, 35, 20, 21, 45, 10)) {
            site.run(ofSeconds(seconds));
            site.gateway.closeAll();
            site.run(ofSeconds(1));
            assertThat(warning("up", "idle_timeout")).isNull();
        }
    }

    @Test
    void closesWithoutAReasonPointToTheBrokersLogAndNameNoCompetitor() throws IOException {
        site.start(DOWN + "remotes.cloud.max_reconnect_delay_s = 1");
        Random jitter = new Random(1);
        int named = 0;

        for (int i = 0; i < 50; i++) {
            site.runUntil(ofSeconds(5), () -> site.bridge("down").localConnected());
            site.run(Duration.ofMillis(3_750 + jitter.nextInt(1_250)));
            site.gateway.closeAll();
            site.run(Duration.ofMillis(100));
            assertThat(warning("down", "client_id_conflict")).isNull();
            named += site.bridge("down").advice().contains("the broker's log") ? 1 : 0;
        }

        assertThat(named).isGreaterThan(40);
    }

    @Test
    void aProxyWithTheTimeoutOfTheKeepAliveClosesNothing() throws IOException {
        site.gateway.idleTimeout = ofSeconds(60);
        site.start(UP + DOWN);

        site.run(ofMinutes(10));

        assertThat(site.connectionAttempts).isEqualTo(2);
    }

    /** As NATS does, which also has no MQTT 5. */
    private void refuseDots() {
        site.gateway.admission =
                (version, clientId) -> version == 5 ? BAD_VERSION : clientId.contains(".") ? BAD_CLIENT_ID : ACCEPT;
    }

    @Test
    void subscribesWithoutADotIfTheBrokerRefusesIt() throws IOException {
        refuseDots();
        site.start(DOWN);
        awaitOk(ofSeconds(10), "down");
        assertThat(warning("down", "client_id_substituted").message()).contains("dq-00000000-cloud_down-");
        site.stop();
        site.cloud.publish("cmd/door", "open");

        site.start(DOWN);

        site.runUntil(ofSeconds(10), () -> site.local.values("cmd/door").equals(List.of("open")));
        assertThat(site.cloud.model.sessionsCreated).isOne();
    }

    @Test
    void keepsASessionWithADotUntilTheBrokerRefusesIt() throws IOException {
        site.start(DOWN);
        awaitOk(ofSeconds(10), "down");
        assertThat(site.cloud.clientIds()).containsExactly("dq-00000000-cloud.down");

        refuseDots();
        site.uplink.cut();

        awaitWarning(ofSeconds(10), "down", "session_lost");
        site.run(ofSeconds(1));
        site.cloud.publish("cmd/door", "open");
        site.runUntil(ofSeconds(10), () -> site.local.values("cmd/door").equals(List.of("open")));
    }

    @Test
    void anExactClientIdIsNeverChanged() throws IOException {
        refuseDots();
        site.start(DOWN + "remotes.cloud.clientid = \"device.1\"");

        site.run(ofSeconds(10));

        assertThat(site.gateway.connects)
                .extracting(connect -> connect.payload().clientIdentifier())
                .containsOnly("device.1");
    }

    /** @param how null if the port is closed */
    private void refuse(@Nullable Admission how) {
        site.uplink.setState(how == null ? Link.State.REFUSING : Link.State.UP);
        site.gateway.admission = (version, clientId) -> how;
        site.gateway.closeAll();
    }

    /** mosquitto's bridge makes 6 attempts in 100 s. */
    @ParameterizedTest
    @CsvSource({
        "false, , false", "false, NOT_AUTHORIZED, false", "false, CLOSE, false", "true, , false",
                "true, NOT_AUTHORIZED, false", "true, CLOSE, false",
        "false, , true", "false, NOT_AUTHORIZED, true", "false, CLOSE, true", "true, , true",
                "true, NOT_AUTHORIZED, true", "true, CLOSE, true"
    })
    void aRefusingRemoteGetsAtMostTwelveAttemptsIn100Seconds(boolean onDemand, @Nullable Admission how, boolean wasUp)
            throws IOException {
        site.start((onDemand ? "" : "bridges.up { connect_on_demand = false, proto_ver = v4 }\n") + UP + DOWN);
        if (wasUp) {
            site.run(ofMinutes(2));
            site.connectionAttempts = 0;
        }
        refuse(how);

        site.run(ofSeconds(100));

        assertThat(site.connectionAttempts).isBetween(6, 12);
        assertThat(site.bridge("up").connectors())
                .allSatisfy(connector -> assertThat(connector.problem()).contains("connection"));
        assertThat(site.bridge("up").counts().retriedByReason()).containsKey("connect_failed");
        refuse(ACCEPT);
        if (wasUp && how == Admission.NOT_AUTHORIZED) {
            site.runUntil(
                    ofSeconds(62),
                    () -> site.bridge("up").status() == BridgeStatus.OK
                            && site.bridge("down").localConnected()
                            && warning("down", "resumed_after_refusal") != null);
            awaitOk(ofMinutes(5), "up", "down");
        } else {
            awaitOk(ofSeconds(62), "up", "down");
        }
    }

    @Test
    void aRefusingServerDoesNotDelayTheFailover() throws IOException {
        site.start(UP
                + "remotes.cloud.fallback_servers = [\"127.0.0.1:1\", \"127.0.0.1:%d\"]"
                        .formatted(GatewaySite.REMOTE_PORT)
                + "\nremotes.cloud.server = \"127.0.0.1:2\"");

        // The primary gets 30 s to restart.
        awaitOk(ofSeconds(30 + 4), "up");

        site.uplink.setState(Link.State.REFUSING);
        site.run(ofMinutes(10));
        site.uplink.setState(Link.State.UP);
        awaitOk(ofSeconds(65), "up");
    }

    @Test
    void anEarlierOutageDoesNotKeepConnectorsFromThePrimaryServer() throws IOException {
        site.otherPorts = new Link(site.scheduler, new ScriptedBroker(), Duration.ofMillis(1));
        site.uplink.setState(Link.State.REFUSING);
        site.start(
                UP
                        + "remotes.cloud.fallback_servers = [\"127.0.0.1:1\"]\nbridges.up { pool_size = 16, buffer_pool_size = 16, connect_on_demand = false }");
        site.run(ofMinutes(2));
        site.uplink.setState(Link.State.UP);

        site.otherPorts.cut();
        site.run(ofSeconds(5));

        assertThat(site.gateway.openConnections()).isEqualTo(16);
    }

    @ParameterizedTest
    @EnumSource(names = {"REFUSING", "SILENT"})
    void aBridgeWhoseClientIdIsRefusedDoesNotDelayTheOthers(Link.State outage) throws IOException {
        site.gateway.admission = (version, clientId) -> clientId.contains("banned") ? NOT_AUTHORIZED : ACCEPT;
        site.start(DOWN + UP + "bridges.up { clientid_prefix = banned, pool_size = 8, buffer_pool_size = 8 }");
        awaitOk(ofSeconds(10), "down");
        site.uplink.setState(outage);
        site.run(ofMinutes(10));

        site.uplink.setState(Link.State.UP);

        awaitOk(ofSeconds(92), "down");
    }
}
