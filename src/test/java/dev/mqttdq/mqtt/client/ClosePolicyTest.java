package dev.mqttdq.mqtt.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.ClosePolicy.Action;
import dev.mqttdq.mqtt.client.ClosePolicy.Decision;
import dev.mqttdq.mqtt.client.ClosePolicy.State;
import dev.mqttdq.mqtt.client.Workload.InFlight;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClosePolicyTest {

    private static final BrokerSettings BROKER = ConfigurationSources.hocon("remotes.r.server = \"127.0.0.1:1\"")
            .load()
            .remotes()
            .get("r");
    private static final ConnectionSettings SETTINGS =
            ConnectionSettings.ofPublisher(BROKER, ProtocolVersion.V5, "c", Duration.ZERO);

    private InFlight inFlight = InFlight.NONE;
    private List<String> facts = List.of();
    private Duration usualLifetime = Duration.ofSeconds(1);
    private int closes;
    private long now;

    private final ClosePolicy policy = new ClosePolicy(new BackOff(() -> 0), new Workload() {
        @Override
        public boolean hasMessages() {
            return inFlight != InFlight.NONE || facts.contains("waiting");
        }

        @Override
        public boolean queuesWhileDisconnected() {
            return !facts.contains("dropping");
        }

        @Override
        public InFlight interrupted(RemoteException reason) {
            return inFlight;
        }

        @Override
        public boolean isTooEarlyForReaction() {
            return facts.contains("early");
        }

        @Override
        public int countClose() {
            return facts.contains("alternating") ? 1 : ++closes;
        }

        @Override
        public boolean hasRecentRecovery() {
            return facts.contains("recovery");
        }

        @Override
        public boolean hasFewParkedTopics() {
            return !facts.contains("many");
        }

        @Override
        public boolean suspendSession() {
            return facts.contains("session");
        }

        @Override
        public boolean recordHangUp(RemoteException reason) {
            return facts.contains("conclusive");
        }
    });

    private Decision close(String event) {
        if (event.equals("refused")) {
            return policy.closed(RemoteException.connectRefused(0x87), SETTINGS, false, now);
        }
        policy.connected(now);
        Duration lifetime = facts.contains("lasting") ? Duration.ofSeconds(60) : usualLifetime;
        now += lifetime.toNanos();
        if (facts.contains("acknowledged")) {
            policy.progressed();
        }
        if (event.equals("own")) {
            return policy.closed(RemoteException.ownReconnect("now"), SETTINGS, true, now);
        }
        int code = Integer.decode(event);
        int own = inFlight == InFlight.NONE ? 0 : 1;
        Disconnect disconnect = new Disconnect(
                "c", Disconnect.Closer.PEER, code, Duration.ofMillis(300), lifetime, Duration.ZERO, own, 0, null);
        return policy.closed(RemoteException.disconnected(code).with(disconnect), SETTINGS, true, now);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # times | event | in flight | facts   | state       | delay, ms | action
            1  | 0       | NONE    | -            | IDLE        | 250   | RESEND
            8  | 0       | NONE    | -            | IDLE        | 250   | RESEND
            9  | 0       | NONE    | -            | IDLE        | 57000 | RESEND
            9  | 0       | NONE    | dropping     | IDLE        | 1000  | RESEND
            20 | 0       | NONE    | -            | IDLE        | 57000 | RESEND
            20 | 0       | NONE    | dropping     | IDLE        | 60000 | RESEND
            20 | 0       | NONE    | lasting      | IDLE        | 250   | RESEND
            20 | 0       | NONE    | acknowledged | IDLE        | 250   | RESEND
            10 | 0       | NONE    | waiting      | INTERRUPTED | 2000  | RESEND
            4  | 0       | SEVERAL | -            | INTERRUPTED | 250   | RESEND
            4  | 0       | ALONE   | -            | INTERRUPTED | 250   | RESEND
            14 | 0       | SEVERAL | early        | INTERRUPTED | 250   | RESEND
            7  | 0       | SEVERAL | alternating  | INTERRUPTED | 250   | RESEND
            1  | 0       | SEVERAL | session      | INTERRUPTED | 250   | RESUME
            5  | 0       | SEVERAL | -            | SEARCHING   | 250   | SEND_SINGLY
            15 | 0       | SEVERAL | early        | SEARCHING   | 250   | SEND_SINGLY
            8  | 0       | SEVERAL | alternating  | SEARCHING   | 250   | SEND_SINGLY
            9  | 0       | ALONE   | alternating  | SEARCHING   | 250   | PARK
            1  | 0x95    | SEVERAL | recovery     | SEARCHING   | 250   | SEND_SINGLY
            5  | 0       | ALONE   | session      | SEARCHING   | 250   | RESUME
            5  | 0       | ALONE   | -            | SEARCHING   | 250   | PARK
            5  | 0       | SEVERAL | many         | SUSPECTING  | 250   | SEND_SINGLY
            20 | 0       | ALONE   | recovery     | SUSPECTING  | 250   | RESEND_UNSUSPECTED
            5  | 0       | ALONE   | many         | HUNG_UP     | 250   | PARK
            1  | 0       | RETRY   | early        | HUNG_UP     | 250   | PARK
            1  | 0       | RETRY   | conclusive   | HUNG_UP     | 250   | DEAD_LETTER
            1  | 0x95    | ALONE   | conclusive   | HUNG_UP     | 250   | DEAD_LETTER
            1  | 0x8e    | SEVERAL | -            | DISMISSED   | 1000  | RESEND
            6  | 0x8e    | SEVERAL | -            | DISMISSED   | 32000 | RESEND
            1  | 0x97    | SEVERAL | acknowledged | DISMISSED   | 4000  | RESEND
            9  | own     | SEVERAL | -            | REPLACING   | 500   | RESEND
            1  | refused | NONE    | waiting      | UNREACHABLE | 1000  | RESEND
            9  | refused | NONE    | -            | UNREACHABLE | 60000 | RESEND
            """)
    void decides(int times, String event, InFlight inFlight, String fact, State state, int millis, Action action) {
        this.inFlight = inFlight;
        facts = List.of(fact);
        for (int i = 1; i < times; i++) {
            close(event);
        }

        assertThat(close(event)).isEqualTo(new Decision(state, Duration.ofMillis(millis), action));
    }

    /** Another site with the same client ID takes it back after 550 ms, or after its own wait for a token. */
    @ParameterizedTest
    @CsvSource({
        "2000, acknowledged, 0, INTERRUPTED",
        "2000, -, 0, IDLE",
        "2000, acknowledged, 0x8e, DISMISSED",
        "550, acknowledged, 0, IDLE",
        "9450, acknowledged, 0, IDLE"
    })
    void aCutBetweenTwoMessagesCountsAsAnInterruptionOnAFlappingLink(
            int millis, String fact, String code, State state) {
        usualLifetime = Duration.ofMillis(millis);
        facts = List.of(fact);

        assertThat(close(code).state()).isEqualTo(state);
    }

    @Test
    void aSuspectDoesNotInheritEarlyCloses() {
        inFlight = InFlight.ALONE;
        facts = List.of("early");
        close("0");
        facts = List.of();
        assertThat(Stream.generate(() -> close("0").action()).limit(5)).endsWith(Action.PARK);

        facts = List.of("early");
        assertThat(Stream.generate(() -> close("0").action()).limit(3))
                .containsExactly(Action.RESEND, Action.RESEND, Action.PARK);
    }

    /** With one client ID at two sites, each connection lasts as long as the other site's delay and connect. */
    @Test
    void theLongestDelayDoesNotProveTheOtherSitesConnection() {
        backOffWhileIdle();

        assertThat(policy.remainingDelay(false, now).plusSeconds(2)).isLessThan(ClosePolicy.PROVEN_AFTER);
    }

    private void backOffWhileIdle() {
        for (int i = 0; i < 20; i++) {
            close("0");
        }
        assertThat(policy.remainingDelay(false, now)).hasSeconds(57);
    }

    @Test
    void aMessageEndsTheBackOffOfIdleConnections() {
        backOffWhileIdle();
        facts = List.of("waiting");

        assertThat(policy.remainingDelay(false, now)).hasMillis(250);
    }

    @Test
    void anotherUsersConnectionEndsTheBackOff() {
        backOffWhileIdle();
        assertThat(policy.remainingDelay(true, now)).isZero();

        policy.brokerIsReachable();
        assertThat(policy.remainingDelay(false, now)).isZero();
    }
}
