package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.status.Pause;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator ends the back-off of a long outage, in virtual time. */
@Tag("slow")
@Tag("ci")
class RetryNowScenariosTest {

    private static final String BRIDGE = "bridges.b { filter_topic = \"data/#\", remote_topic = \"${topic}\" }\n";
    private static final String UP = "bridges.b.remote = cloud";
    private static final String DOWN = "bridges.b { source = cloud, remote = local }";

    private GatewaySite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new GatewaySite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    /** Returns just after an attempt, with the longest back-off ahead. */
    private void beginOutage(String settings) throws IOException {
        site.start(BRIDGE + settings);
        site.run(ofSeconds(2));
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofMinutes(5));
        awaitAttempt();
        site.run(ofSeconds(1));
    }

    private void awaitAttempt() {
        int before = site.connectionAttempts;
        assertThat(site.scheduler.runUntil(() -> site.connectionAttempts > before, ofMinutes(2)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {UP, DOWN, UP + ", remotes.cloud.connections = 1", DOWN + ", remotes.cloud.clientid = d"})
    void resumeConnectsAtOnce(String settings) throws IOException {
        beginOutage(settings);
        site.uplink.setState(Link.State.UP);

        site.operations().resume("b");
        site.run(ofSeconds(2));

        assertThat(site.bridge("b").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void anUnreachableRemoteGetsOneAttemptForAllConnections() throws IOException {
        beginOutage(UP + ", remotes.cloud.connections = 4");
        int before = site.connectionAttempts;

        site.operations().resume("b");
        site.run(ofSeconds(30));

        assertThat(site.connectionAttempts - before).isOne();
    }

    @Test
    void theLimitAgainstBansStillApplies() throws IOException {
        site.gateway.admission = (version, clientId) -> BrokerGateway.Admission.NOT_AUTHORIZED;
        site.start(BRIDGE + DOWN + ", remotes.cloud.max_connects_per_minute = 3");

        for (int request = 0; request < 100; request++) {
            site.operations().resume("b");
            site.run(ofMillis(500));
        }

        assertThat(site.gateway.connects).hasSize(3);
    }

    @Test
    void aRetryLeavesTheBridgePaused() throws IOException {
        beginOutage(UP);
        site.operations().pause("b", Pause.UNATTRIBUTED);
        site.uplink.setState(Link.State.UP);

        site.operations().retry("b");
        site.run(ofSeconds(2));

        assertThat(site.bridge("b").paused()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {UP + ", bridges.b.pool_size = 1", UP, DOWN})
    void theStatusNamesTheNextAttempt(String settings) throws IOException {
        beginOutage(settings);
        Instant announced = site.bridge("b").link().nextAttemptAt();

        awaitAttempt();

        assertThat(announced).isCloseTo(site.scheduler.clock().instant(), within(2, ChronoUnit.SECONDS));
    }

    @Test
    void aConnectedBridgeHasNoNextAttempt() throws IOException {
        beginOutage(UP);

        site.uplink.setState(Link.State.UP);
        site.run(ofMinutes(2));

        assertThat(site.bridge("b").link().nextAttemptAt()).isNull();
    }
}
