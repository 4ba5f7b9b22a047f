package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.Link.State.REFUSING;
import static dev.mqttdq.simulation.Link.State.UP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.StandbySite.Server;
import dev.mqttdq.status.Warning;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A session that a bridge or queue leaves at a server, after a return or an edit, is drained before it is ended. */
@Tag("slow")
@Tag("ci")
class FormerSessionScenariosTest {

    private static final String PRIMARY = "127.0.0.1:1884";
    private static final String NO_STANDBY = "remotes.cloud.fallback_servers = []\n";
    private static final String NEW_ADDRESS = "remotes.cloud.server = \"" + ScriptedSite.STANDBY + "\"\n";
    private static final String NEW_SOURCE =
            "remotes.other.server = \"" + ScriptedSite.STANDBY + "\", bridges.down.source = other\n";
    private static final String QUEUE = "queues.declare.jobs { source = cloud, topic_filter = \"jobs/#\" }\n";

    @TempDir
    private Path directory;

    private StandbySite boat;
    private Server primary;
    private Server standby;

    private void start(boolean cluster, int roundTripMillis, String settings) {
        boat = new StandbySite(directory, cluster, Duration.ofMillis(roundTripMillis));
        primary = boat.primary;
        standby = boat.standby;
        primary.broker.maxInflight = 5;
        standby.broker.maxInflight = 5;
        boat.start(settings);
    }

    private void failOver() {
        primary.setState(REFUSING);
        boat.run(45);
    }

    /** Leaves this many commands queued at the standby, and the link down, with the primary repaired. */
    private List<String> queueAtStandby(int count) {
        failOver();
        boat.setLink(REFUSING);
        primary.setState(UP);
        return standby.commands(count);
    }

    private List<String> queueAtPrimary(int count) {
        boat.setLink(REFUSING);
        return primary.commands(count);
    }

    @AfterEach
    void close() {
        boat.close();
    }

    private List<String> warnings() {
        return boat.site.bridge("down").sourceReport().warnings().stream()
                .map(Warning::kind)
                .toList();
    }

    private void assertThatAllArrivedAndTheSessionHasEnded(List<String> commands, Server left) {
        assertThat(boat.commands().stream().distinct())
                .as("%s", boat.site.trace)
                .containsExactlyElementsOf(commands);
        assertThat(left.subscribers()).as("%s", boat.site.trace).isEmpty();
        assertThat(boat.site.bridge("down").status())
                .as(boat.site.bridge("down").statusReason())
                .isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aCutDuringTheDrainLosesNothing() {
        start(false, 100, "");
        standby.link.timePerPacket = Duration.ofMillis(50);
        List<String> commands = queueAtStandby(600);
        boat.setLink(UP);
        boat.site.runUntil(() -> boat.commands().size() > 40);

        boat.setLink(REFUSING);
        boat.run(5);
        boat.setLink(UP);
        boat.run(180);

        assertThatAllArrivedAndTheSessionHasEnded(commands, standby);
        assertThat(standby.broker.clientIds()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSmallWindowOnASlowLinkLosesNothing(boolean discardsOnUnsubscribe) {
        start(false, 600, "remotes.cloud.proto_ver = v4");
        if (discardsOnUnsubscribe) {
            standby.broker.model.queueing.add(ModelBroker.Queueing.DISCARDS_ON_UNSUBSCRIBE);
        }
        // They take longer than any other wait for a backlog lasts.
        List<String> commands = queueAtStandby(6_000);

        boat.setLink(UP);
        boat.run(1_000);

        assertThatAllArrivedAndTheSessionHasEnded(commands, standby);
    }

    @Test
    void aStandbyThatIsReachableLaterThanThePrimaryIsReportedAndThenDrained() throws IOException {
        start(false, 100, "");
        List<String> commands = queueAtStandby(20);
        standby.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);
        boat.kill();
        boat.run(60);
        assertThat(warnings()).contains("session_undrained");
        assertThat(boat.site.bridge("down").status()).isNotEqualTo(BridgeStatus.OK);

        String live = primary.command();
        boat.run(1);
        assertThat(boat.commands()).containsExactly(live);

        standby.setState(UP);
        boat.run(180);
        List<String> all = new ArrayList<>(List.of(live));
        all.addAll(commands);
        assertThatAllArrivedAndTheSessionHasEnded(all, standby);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyASessionThatStaysUndrainedIsADoubt(boolean reachable) {
        start(false, 100, "");
        queueAtStandby(20);
        standby.setState(reachable ? UP : REFUSING);
        boat.setLink(UP);
        boat.run(400);

        assertThat(boat.site.bridge("down").completeness().doubts().containsKey("session_undrained"))
                .isEqualTo(!reachable);
    }

    @Test
    void aStandbyThatNeverReturnsIsGivenUpAfterTheSessionExpiry() {
        start(false, 100, "remotes.cloud.session_expiry_s = 3600");
        queueAtStandby(1);
        standby.setState(REFUSING);
        boat.setLink(UP);
        boat.run(3_500);
        assertThat(warnings()).containsExactly("session_undrained");

        boat.run(300);

        assertThat(warnings()).containsExactly("session_lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.clientid = boat"})
    void theStandbysBacklogArrivesBeforeTheNewerCommandsOfThePrimary(String settings) {
        start(false, 100, settings);
        List<String> commands = new ArrayList<>(queueAtStandby(500));
        commands.addAll(primary.commands(10));

        boat.setLink(UP);
        boat.run(120);

        assertThatAllArrivedAndTheSessionHasEnded(commands, standby);
        assertThat(boat.commands()).doesNotHaveDuplicates();
    }

    @Test
    void bridgesThatShareAClientIdEachGetTheirMessages() {
        start(false, 100, """
                remotes.cloud.clientid = boat
                bridges.prices { source = cloud, remote = local, filter_topic = "prices/#" }
                """);
        List<String> commands = new ArrayList<>(queueAtStandby(0));
        for (int i = 0; i < 100; i++) {
            commands.add(standby.command());
            standby.broker.publish("prices/1", "price " + i);
        }

        boat.setLink(UP);
        boat.run(180);

        assertThatAllArrivedAndTheSessionHasEnded(commands, standby);
        assertThat(boat.site.local.values("prices/#").stream().distinct()).hasSize(100);
    }

    @Test
    void aLateRetainedMessageOverwritesNoNewerOne() {
        start(false, 100, "");
        queueAtStandby(0);
        standby.broker.retain(1, "commands/door", "open");
        standby.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);
        primary.broker.retain(1, "commands/door", "closed");

        standby.setState(UP);
        boat.run(120);

        assertThat(boat.commands()).containsExactly("closed", "open");
        assertThat(boat.site.local.model.retained.get("commands/door").text()).isEqualTo("closed");
    }

    @Test
    void aRetainedMessageThatNothingHasOvertakenKeepsItsFlag() {
        start(false, 100, "");
        queueAtStandby(0);
        standby.broker.retain(1, "commands/door", "open");
        standby.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);

        standby.setState(UP);
        boat.run(120);

        assertThat(boat.site.local.published("commands/door"))
                .extracting(Publication::retain)
                .containsExactly(true);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.clientid = boat", "remotes.cloud.proto_ver = v4"})
    void aClustersSessionIsKeptAndTestedOnlyOnce(String settings) {
        start(true, 100, settings);
        List<String> commands = new ArrayList<>(queueAtStandby(200));
        boat.setLink(UP);
        boat.run(120);
        boat.restart(() -> commands.addAll(primary.commands(5)));
        failOver();
        commands.addAll(standby.commands(5));
        standby.connects.clear();

        primary.setState(UP);
        boat.run(120);
        commands.addAll(primary.commands(5));
        boat.run(1);

        assertThat(boat.commands().stream().distinct()).containsExactlyElementsOf(commands);
        assertThat(standby.connects).as("%s", boat.site.trace).isEmpty();
        assertThat(boat.site.bridge("down").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aClusterThatRefusesAClientIdJustAfterItsTakeoverIsRecognized() {
        start(true, 100, "");
        queueAtStandby(0);
        boat.setLink(UP);
        boat.site.runUntil(() -> primary.sessionConnects() == 2);

        primary.connack = BrokerPolicy.Verdict.CLOSE;
        boat.site.runUntil(() -> primary.sessionConnects() == 3);
        primary.connack = BrokerPolicy.Verdict.ACCEPT;
        int visits = standby.sessionConnects();
        boat.run(60);

        assertThat(boat.site.trace.toString()).contains("shares the session");
        assertThat(standby.sessionConnects()).isEqualTo(visits);
    }

    @Test
    void theDrainEndsOnALinkThatIsSeldomUp() {
        start(false, 100, "remotes.cloud.max_reconnect_delay_s = 1");
        List<String> commands = queueAtStandby(50);

        for (int i = 0; i < 30; i++) {
            boat.setLink(UP);
            boat.run(9);
            boat.setLink(REFUSING);
            boat.run(120);
        }

        assertThat(boat.commands().stream().distinct()).containsExactlyElementsOf(commands);
        assertThat(standby.subscribers()).as("%s", boat.site.trace).isEmpty();
    }

    @Test
    void theDrainEndsAlthoughBothServersKeepDelivering() {
        start(false, 600, "");
        primary.broker.maxInflight = 100;
        standby.broker.maxInflight = 100;
        failOver();
        primary.setState(UP);

        for (int i = 0; i < 7_500; i++) {
            primary.command();
            standby.command();
            boat.site.run(Duration.ofMillis(100));
        }

        assertThat(standby.subscribers()).isEmpty();
    }

    @Test
    void aSwapOfTheServersDuringAFailoverEndsTheFormerPrimarysSession() {
        start(false, 100, "");
        List<String> commands = queueAtPrimary(20);
        primary.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);

        boat.edit(NEW_ADDRESS + "remotes.cloud.fallback_servers = [\"" + PRIMARY + "\"]");
        primary.setState(UP);
        boat.run(120);

        assertThatAllArrivedAndTheSessionHasEnded(commands, primary);
    }

    @Test
    void aNewClientIdDuringAFailoverLeavesNothingAtThePrimary() {
        start(false, 100, "");
        String formerId = primary.subscribers().get(0);
        List<String> commands = queueAtPrimary(20);
        primary.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);

        boat.edit("remotes.cloud.clientid_prefix = other-");
        boat.run(60);
        primary.setState(UP);
        boat.run(300);

        assertThatAllArrivedAndTheSessionHasEnded(commands, standby);
        assertThat(primary.broker.clientIds()).doesNotContain(formerId);
    }

    @Test
    void anUnreachableFormerServerDoesNotEndTheHoldOfAHandover() {
        start(false, 100, "");
        queueAtStandby(0);
        standby.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);
        // The session at the standby now has a client ID that no handover will move any more.
        boat.edit("remotes.cloud.clientid_prefix = second-");
        boat.run(60);
        List<String> commands = new ArrayList<>(queueAtPrimary(500));

        boat.editWhileStopped("remotes.cloud.clientid_prefix = third-");
        boat.setLink(UP);
        boat.site.runUntil(() -> primary.subscribers().size() == 2);
        commands.addAll(primary.commands(10));
        boat.run(120);

        assertThat(boat.commands().stream().distinct()).containsExactlyElementsOf(commands);
    }

    @Test
    void aBridgeThatIsRemovedWithASwapOfTheServersLeavesNoSession() {
        start(false, 100, "bridges.prices { source = cloud, remote = local, filter_topic = \"prices/#\" }");
        assertThat(primary.subscribers()).hasSize(2);

        boat.edit(text -> text.replaceAll("bridges.prices .*", "") + "\n" + NEW_ADDRESS
                + "remotes.cloud.fallback_servers = [\"" + PRIMARY + "\"]");
        boat.run(180);

        assertThat(primary.subscribers()).as("%s", boat.site.trace).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "true, remotes.cloud.clientid = boat", "false, remotes.cloud.clientid = boat"})
    void aNewServerOrSourceDrainsTheOldSession(boolean ofServer, String settings) {
        start(false, 100, NO_STANDBY + settings);
        List<String> commands = queueAtPrimary(200);

        boat.edit(ofServer ? NEW_ADDRESS : NEW_SOURCE);
        boat.run(20);
        boat.setLink(UP);
        boat.run(180);

        assertThatAllArrivedAndTheSessionHasEnded(commands, primary);
        assertThat(standby.command()).isNotNull();
    }

    @Test
    void aChangeToTheListenerDrainsTheOldSessions() {
        start(false, 100, NO_STANDBY + QUEUE);
        List<String> commands = queueAtPrimary(200);
        primary.broker.publish("jobs/1", "job");

        boat.editWhileStopped("""
                listener { port = 1899, allow_anonymous = true }
                bridges.down.source = listener, queues.declare.jobs.source = listener
                """);
        boat.setLink(UP);
        boat.run(180);

        assertThat(boat.commands()).isEqualTo(commands);
        assertThat(boat.messagesIn("jobs")).isOne();
        assertThat(primary.subscribers()).isEmpty();
    }

    @Test
    void aQueueDrainsItsSessionAtTheOldServer() {
        start(false, 100, NO_STANDBY + QUEUE);
        boat.setLink(REFUSING);
        primary.broker.publish("jobs/1", "job");

        boat.edit(NEW_ADDRESS);
        boat.setLink(UP);
        boat.run(180);

        assertThat(boat.messagesIn("jobs")).isOne();
        assertThat(primary.subscribers()).isEmpty();
    }

    @Test
    void aSourceThatIsChangedWhileTheServiceIsStoppedIsDrainedIfItsRemoteIsStillConfigured() {
        start(false, 100, NO_STANDBY);
        List<String> commands = queueAtPrimary(20);

        boat.editWhileStopped(NEW_SOURCE);
        boat.setLink(UP);
        boat.run(180);

        assertThatAllArrivedAndTheSessionHasEnded(commands, primary);
    }

    @Test
    void anOldServerNeverGetsTheNewSettingsAndItsSessionIsReportedAsLost() {
        start(false, 100, NO_STANDBY);
        queueAtPrimary(20);

        boat.editWhileStopped(NEW_ADDRESS);
        primary.connects.clear();
        boat.setLink(UP);
        boat.run(120);

        assertThat(primary.connects).isEmpty();
        assertThat(warnings()).containsExactly("session_lost");
        assertThat(boat.site.bridge("down").status()).isNotEqualTo(BridgeStatus.OK);
    }

    @Test
    void correctingAMistypedAddressLosesNothing() {
        start(false, 100, NO_STANDBY);
        standby.setState(REFUSING);
        boat.editWhileStopped(NEW_ADDRESS);
        List<String> commands = primary.commands(20);
        boat.run(120);

        boat.editWhileStopped("remotes.cloud.server = \"" + PRIMARY + "\"");
        boat.run(30);

        assertThatAllArrivedAndTheSessionHasEnded(commands, standby);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false"})
    void afterARenameANewAddressOfTheSameBrokerResumesTheSession(boolean whileStopped, boolean oldAddressWorks) {
        start(true, 100, NO_STANDBY + QUEUE);
        boat.edit(text -> text.replace("bridges.down {", "bridges.orders { renamed_from = down,")
                .replace("declare.jobs {", "declare.tasks { renamed_from = jobs,"));
        boat.run(10);
        List<String> commands = queueAtPrimary(200);
        primary.broker.publish("jobs/1", "job");

        if (whileStopped) {
            boat.editWhileStopped(NEW_ADDRESS);
        } else {
            boat.edit(NEW_ADDRESS);
        }
        primary.setState(oldAddressWorks ? UP : REFUSING);
        boat.setLink(UP);
        boat.run(180);

        assertThat(boat.commands().stream().distinct()).containsExactlyElementsOf(commands);
        assertThat(boat.messagesIn("tasks")).isPositive();
        assertThat(standby.subscribers()).hasSize(2);
        assertThat(boat.site.bridge("orders").status())
                .as("%s", boat.site.trace)
                .isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aDeadlineEndsTheStandbysSessionUnread() {
        start(false, 100, "bridges.down.deadline = 30s");
        queueAtStandby(20);
        standby.setState(REFUSING);
        boat.setLink(UP);
        boat.run(60);

        standby.setState(UP);
        boat.run(120);

        assertThatAllArrivedAndTheSessionHasEnded(List.of(), standby);
        assertThat(warnings()).contains("session_discarded");
    }
}
