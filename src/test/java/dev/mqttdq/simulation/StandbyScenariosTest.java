package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.Link.State.REFUSING;
import static dev.mqttdq.simulation.Link.State.UP;
import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.BrokerPolicy.Verdict;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.StandbySite.Server;
import dev.mqttdq.status.Warning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A failover to a standby server and the return, at a round trip of 100 ms. */
@Tag("slow")
@Tag("ci")
class StandbyScenariosTest {

    private static final String EXACT_ID = "remotes.cloud.clientid = boat";
    private static final String MQTT_3 = "remotes.cloud.proto_ver = v4";

    private static final int RESTART_SECONDS = 30;

    @TempDir
    private Path directory;

    private StandbySite boat;
    private Server primary;
    private Server standby;

    private void create(boolean cluster) {
        boat = new StandbySite(directory, cluster, Duration.ofMillis(100));
        primary = boat.primary;
        standby = boat.standby;
    }

    private void startAndFailOver(boolean cluster, String settings) {
        create(cluster);
        boat.start(settings);
        failOver();
    }

    private void failOver() {
        primary.setState(REFUSING);
        boat.run(RESTART_SECONDS + 4);
    }

    /** With a deadline, the primary is tried every three seconds. */
    private void failBothServersForAnHour(Link.State standbyState) {
        create(false);
        boat.start("bridges.down.deadline = 30s");
        primary.setState(REFUSING);
        standby.setState(standbyState);
        boat.run(3_600);
    }

    @Test
    void aStandbyThatAcceptsTcpAndStaysSilentIsCheckedSeldom() {
        failBothServersForAnHour(Link.State.SILENT);
        List<Link.Connection> sockets = new ArrayList<>();
        standby.link.onConnect = sockets::add;

        boat.run(3_600);

        assertThat(sockets).hasSizeBetween(10, 16);
    }

    /** The checks of an unreachable standby cost nearly nothing, and so have no back-off. */
    @ParameterizedTest
    @CsvSource({"SILENT, 380", "REFUSING, 45"})
    void aStandbyThatRecoversDuringALongOutageIsUsed(Link.State state, int seconds) {
        failBothServersForAnHour(state);

        standby.setState(UP);
        boat.run(seconds);

        assertThat(standby.sessionConnects()).isPositive();
    }

    @AfterEach
    void close() {
        boat.close();
    }

    private void assertThatBothDirectionsUse(Server server) {
        String reading = boat.reading();
        String command = server.command();
        boat.run(1);
        assertThat(server.readings).as("%s", boat.site.trace).contains(reading);
        assertThat(boat.commands()).as("%s", boat.site.trace).contains(command);
    }

    private List<String> warnings(String bridge) {
        return boat.site.bridge(bridge).sourceReport().warnings().stream()
                .map(Warning::kind)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "false, ''",
        "true, ''",
        "false, " + MQTT_3,
        "false, " + EXACT_ID,
        "true, " + EXACT_ID,
        "false, remotes.cloud.connections = 1",
        "false, bridges.down.deadline = 30s",
        "true, bridges.down.deadline = 30s"
    })
    void bothDirectionsMoveAndReturn(boolean cluster, String settings) {
        startAndFailOver(cluster, settings);
        assertThatBothDirectionsUse(standby);
        assertThat(warnings("up")).contains("fallback_server");
        assertThat(warnings("down")).contains("fallback_server").doesNotContain("session_lost");

        primary.setState(UP);
        boat.run(60);

        assertThatBothDirectionsUse(primary);
        assertThat(warnings("down")).doesNotContain("fallback_server", "session_lost");
        assertThat(boat.site.bridge("down").status()).isEqualTo(BridgeStatus.OK);
        assertThat(boat.site.trace.toString()).doesNotContain("another client uses");
    }

    @Test
    void aQueueReceivesFromTheStandby() {
        startAndFailOver(false, "queues.declare.jobs { source = cloud, topic_filter = \"jobs/#\" }");

        standby.broker.publish("jobs/1", "job");
        boat.run(1);

        assertThat(boat.messagesIn("jobs")).isOne();
    }

    @Test
    void aPrimaryRetryOfZeroStaysUntilTheStandbyFails() {
        startAndFailOver(false, "remotes.cloud.primary_retry_s = 0");
        primary.setState(UP);
        boat.run(300);
        assertThatBothDirectionsUse(standby);

        standby.setState(REFUSING);
        boat.run(5);

        assertThatBothDirectionsUse(primary);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", MQTT_3, EXACT_ID})
    void aSecondFailoverDeliversNoStaleCommand(String settings) {
        startAndFailOver(false, settings);
        primary.setState(UP);
        boat.run(120);
        standby.command();

        failOver();

        assertThat(boat.commands()).isEmpty();
        assertThatBothDirectionsUse(standby);
    }

    @Test
    void aSessionAtAFailedStandbyIsEndedWhenItIsBackEvenAfterARestart() {
        startAndFailOver(false, "");
        assertThatBothDirectionsUse(standby);
        primary.setState(UP);
        standby.setState(REFUSING);
        boat.run(30);

        boat.restart(() -> standby.setState(UP));
        boat.run(30);

        assertThat(standby.command()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"false, ''", "true, ''", "false, " + EXACT_ID})
    void afterAnOutageTheBacklogGoesToThePrimaryAndTheStandbysCommandsArrive(boolean restart, String settings) {
        startAndFailOver(false, settings);
        standby.broker.maxInflight = 10;
        boat.setLink(REFUSING);
        List<String> kept = Stream.generate(standby::command).limit(1_000).toList();
        String reading = boat.reading();
        primary.setState(UP);
        if (restart) {
            boat.restart(() -> {});
        }
        boat.run(600);

        boat.setLink(UP);
        boat.run(120);

        assertThat(boat.commands()).isEqualTo(kept);
        assertThat(primary.readings).containsExactly(reading);
        assertThat(standby.readings).isEmpty();
    }

    /** The first return falls into the pause between two waits. By the second, the standby has missed every topic. */
    @ParameterizedTest
    @ValueSource(ints = {120, 400})
    void aStandbyWithoutSubscribersDoesNotEndTheWaitAtThePrimary(int secondsAtStandby) {
        create(false);
        boat.start("");
        publishReadings(10);
        standby.hasSubscriber = false;
        failOver();
        publishReadings(secondsAtStandby);

        primary.hasSubscriber = false;
        primary.setState(UP);
        boat.run(35);
        String reading = boat.reading();
        boat.run(10);
        primary.hasSubscriber = true;
        boat.run(30);

        assertThat(primary.readings).contains(reading);
    }

    private void publishReadings(int seconds) {
        for (int i = 0; i < seconds; i++) {
            boat.reading();
            boat.run(1);
        }
    }

    @Test
    void aCheckDoesNotNeedAClientIdOfItsOwn() {
        create(false);
        BrokerPolicy knownIds = new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return connection.clientId.endsWith("-probe") ? Verdict.reject(0x87) : Verdict.ACCEPT;
            }
        };
        primary.broker.model.policies.add(knownIds);
        standby.broker.model.policies.add(knownIds);
        boat.start("");

        failOver();
        assertThatBothDirectionsUse(standby);
        String kept = primary.command();
        primary.setState(UP);
        boat.run(60);

        assertThat(boat.commands()).contains(kept);
        assertThatBothDirectionsUse(primary);
    }

    @Test
    void aStandbyThatIgnoresPingsIsUsed() {
        create(false);
        standby.broker.model.policies.add(new BrokerPolicy() {
            @Override
            public boolean answersPing() {
                return false;
            }
        });
        boat.start("");

        failOver();
        boat.run(10);

        assertThatBothDirectionsUse(standby);
    }

    @Test
    void aFilterThatIsReplacedAtTheStandbyIsAlsoReplacedAtThePrimary() {
        startAndFailOver(false, MQTT_3);
        boat.edit("bridges.down.filter_topic = \"orders/#\"");
        boat.run(60);

        primary.setState(UP);
        boat.run(180);

        assertThat(primary.broker.clientIds().stream().flatMap(id -> primary.broker.filtersOf(id).stream()))
                .containsExactly("orders/#");
    }

    @Test
    void aPrimaryThatHasLostTheSessionGivesANotice() {
        startAndFailOver(false, "");
        primary.broker.restart();
        primary.setState(UP);
        boat.run(60);

        assertThatBothDirectionsUse(primary);
        assertThat(warnings("down")).containsExactly("session_lost");
        assertThat(boat.site.bridge("down").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aCheckThatTakesOverAClustersSessionLeadsToTheReturn() {
        startAndFailOver(true, EXACT_ID);
        boat.setLink(REFUSING);
        primary.link.timePerPacket = Duration.ofMillis(50);
        standby.commands(100);
        String reading = boat.reading();
        primary.setState(UP);
        boat.run(5);

        boat.setLink(UP);
        boat.run(60);

        assertThat(primary.readings).as("%s", boat.site.trace).containsExactly(reading);
    }

    @Test
    void aPrimaryThatRestartsIsNotLeft() {
        create(false);
        boat.start("");

        primary.setState(REFUSING);
        String reading = boat.reading();
        boat.run(20);
        primary.setState(UP);
        boat.run(60);

        assertThat(primary.readings).containsExactly(reading);
        assertThat(standby.connects).allMatch(id -> id.endsWith("-probe"));
    }

    @Test
    void theTimeForARestartDoesNotRunOutDuringAnOutageOfTheLink() {
        create(false);
        boat.start("");
        boat.setLink(REFUSING);
        boat.run(600);
        String reading = boat.reading();

        primary.setState(REFUSING);
        boat.setLink(UP);
        boat.run(25);
        primary.setState(UP);
        boat.run(120);

        assertThat(primary.readings).containsExactly(reading);
    }

    @Test
    void aStandbyThatNobodyReadsDiscardsNothing() {
        create(false);
        boat.start("");
        publishReadings(10);
        standby.hasSubscriber = false;
        failOver();
        List<String> readings = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            readings.add(boat.reading());
            boat.run(10);
        }

        primary.setState(UP);
        boat.run(120);

        assertThat(primary.readings).containsAll(readings);
    }

    @Test
    void aTopicWithoutSubscriberAtAStandbyThatIsReadWaitsOnlyAsLongAsUsual() {
        create(false);
        boat.start("");
        boat.site.local.publish("engine/unread", "known");
        publishReadings(10);
        standby.broker.model.policies.add(0, new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                return message.topic().equals("engine/unread") ? Verdict.NO_SUBSCRIBERS : Verdict.ACCEPT;
            }
        });
        failOver();

        boat.site.local.publish("engine/unread", "unread");
        publishReadings(180);
        boat.run(5);

        assertThat(boat.site.bridge("up").buffered()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPrimaryThatAcceptsConnectionsAndAcknowledgesNothingIsLeft(boolean answersPings) {
        create(false);
        boat.start("");
        primary.ignores = type -> answersPings ? type == PUBLISH : type != CONNECT;

        String reading = boat.reading();
        boat.run(180);

        assertThat(standby.readings).as("%s", boat.site.trace).contains(reading);
    }

    @Test
    void eachFailedReturnDoublesTheWaitForTheNext() {
        create(false);
        boat.start("");
        primary.ignores = type -> type == PUBLISH;

        List<String> readings = new ArrayList<>();
        for (int minute = 0; minute < 120; minute++) {
            readings.add(boat.reading());
            boat.run(60);
        }
        primary.ignores = type -> false;
        boat.run(3_700);

        assertThat(Stream.concat(standby.readings.stream(), primary.readings.stream()))
                .containsAll(readings);
        assertThat(primary.connects).filteredOn(id -> id.endsWith("-probe")).hasSizeBetween(5, 9);
        assertThatBothDirectionsUse(primary);
    }

    @Test
    void aLargeMessageThatTimesOutIsNoFailure() {
        create(false);
        boat.start("");
        primary.ignores = type -> type == PUBLISH;

        boat.site.local.publish("engine/image", "x".repeat(100_000));
        boat.run(900);

        assertThat(standby.connects).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aServerThatSaysUseAnotherServerIsLeftAtOnce(boolean inConnack) {
        create(false);
        boat.start("");
        primary.connack = inConnack ? Verdict.reject(0x9c) : Verdict.ACCEPT;

        ModelConnection subscriber =
                primary.broker.model.sessions.get(primary.subscribers().get(0)).connection;
        subscriber.disconnect(inConnack ? 0 : 0x9c, "maintenance");
        boat.run(4);

        assertThatBothDirectionsUse(standby);
    }

    @Test
    void aStandbyThatRefusesTheLoginIsNamed() {
        create(false);
        boat.start("");
        standby.connack = Verdict.reject(0x87);

        failOver();

        assertThat(boat.site.bridge("up").sourceReport().warnings())
                .filteredOn(warning -> warning.kind().equals("server_failed"))
                .singleElement()
                .extracting(Warning::message)
                .asString()
                .containsPattern("1884 \\(connection failed.* or 127.0.0.1:1885 \\(.*not authorized");
        assertThat(boat.site.trace.toString()).containsPattern("cannot use the server 127.0.0.1:1885 .*not authorized");
    }

    @ParameterizedTest
    @CsvSource({
        "'', false",
        "'remotes.cloud { username = boat, profile = azure-event-grid }', false",
        "'remotes.cloud.username = boat, bridges.up.enable = false', true"
    })
    void aCheckLeavesASessionOnlyIfACleanStartCouldDiscardThatOfABridge(String settings, boolean leavesSession) {
        startAndFailOver(false, settings);

        assertThat(standby.broker.clientIds().stream().anyMatch(id -> id.endsWith("-probe")))
                .isEqualTo(leavesSession);
    }
}
