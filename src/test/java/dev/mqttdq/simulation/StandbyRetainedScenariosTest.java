package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.Link.State.REFUSING;
import static dev.mqttdq.simulation.Link.State.UP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.StandbySite.Server;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retained values after a switch of servers, and the retained settings of a new site. */
@Tag("slow")
@Tag("ci")
class StandbyRetainedScenariosTest {

    private static final String DOOR = "engine/door";

    @TempDir
    private Path directory;

    private StandbySite boat;
    private Server primary;
    private Server standby;

    @BeforeEach
    void create() {
        boat = new StandbySite(directory, false, Duration.ofMillis(100));
        primary = boat.primary;
        standby = boat.standby;
    }

    @AfterEach
    void close() {
        boat.close();
    }

    private void failOver() {
        primary.setState(REFUSING);
        boat.run(45);
    }

    private void openTheDoorDuringAFailover() {
        boat.site.local.retain(1, DOOR, "closed");
        boat.run(1);
        failOver();
        boat.site.local.retain(1, DOOR, "open");
        boat.run(1);
    }

    private static String door(Server server) {
        return server.broker.model.retained.get(DOOR).text();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aValueThatChangedDuringAFailoverReachesThePrimary(boolean returnsWhileStopped) {
        boat.start("bridges.down.enable = false");
        openTheDoorDuringAFailover();

        if (returnsWhileStopped) {
            boat.restart(() -> primary.setState(UP));
        } else {
            primary.setState(UP);
        }
        boat.run(60);

        assertThat(standby.readings).containsExactly("closed", "open");
        assertThat(door(primary)).isEqualTo("open");
    }

    @Test
    void aStandbyThatIsAddedByAReloadGetsTheValues() {
        boat.start("remotes.cloud.fallback_servers = []");
        boat.edit("remotes.cloud.fallback_servers = [\"" + ScriptedSite.STANDBY + "\"]");

        openTheDoorDuringAFailover();

        assertThat(standby.readings).containsExactly("closed", "open");
    }

    @Test
    void neitherAnOutageNorARestartRepeatsTheValues() {
        boat.start("");
        boat.site.local.retain(1, DOOR, "closed");
        boat.run(5);

        boat.setLink(REFUSING);
        boat.run(60);
        boat.setLink(UP);
        boat.run(90);
        boat.restart(() -> {});
        boat.run(60);

        assertThat(primary.readings).containsExactly("closed");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"restore_retained = false", "arrival_field = time", "site = boat", "remote_topic = engine/door"})
    void someBridgesRestoreNothing(String setting) {
        boat.start("bridges.up { " + setting + " }");
        openTheDoorDuringAFailover();

        primary.setState(UP);
        boat.run(60);

        assertThat(primary.readings).containsExactly("closed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"v5", "v4"})
    void aNewSessionReceivesTheRetainedSettingsOnce(String version) {
        primary.broker.retain(1, "commands/prices", "list 1");
        boat.start("remotes.cloud.proto_ver = " + version);
        boat.setLink(REFUSING);
        boat.run(5);
        boat.setLink(UP);
        boat.restart(() -> {});
        boat.run(30);
        assertThat(boat.commands()).containsExactly("list 1");

        primary.broker.restart();
        primary.broker.retain(1, "commands/prices", "list 2");
        boat.run(30);

        assertThat(boat.commands()).containsExactly("list 1", "list 2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "remotes.cloud.retain_handling = 2",
                "remotes.cloud.session_expiry_s = 0",
                "bridges.down.deadline = 30s",
                "bridges.down.site = boat"
            })
    void someBridgesDoNotRequestThem(String setting) {
        primary.broker.retain(1, "commands/prices", "list 1");

        boat.start(setting);

        assertThat(boat.commands()).isEmpty();
    }

    @Test
    void aQueueDoesNotRequestThem() {
        primary.broker.retain(1, "jobs/1", "job");

        boat.start("queues.declare.jobs { source = cloud, topic_filter = \"jobs/#\" }");

        assertThat(boat.messagesIn("jobs")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"bridges.down.filter_topic = \"commands/+\"", "remotes.cloud.clientid_prefix = other-"})
    void anEditDoesNotBringBackAnOldRetainedMessage(String edit) {
        boat.start("");
        primary.broker.retain(1, "commands/door", "open");
        primary.broker.publish("commands/door", "close");
        boat.run(1);

        boat.edit(edit);
        boat.run(60);

        assertThat(boat.commands()).containsExactly("open", "close");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theStandbysSettingsAreRequestedOnlyIfTheSiteStaysThere(boolean stays) {
        standby.broker.retain(1, "commands/prices", "older list");
        boat.start(stays ? "remotes.cloud.primary_retry_s = 0" : "");

        failOver();

        assertThat(boat.commands()).hasSize(stays ? 1 : 0);
    }
}
