package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.Qos;
import dev.mqttdq.simulation.PublishingSite.Outbound;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pings that confirm QoS 0 messages, in virtual time. */
class Qos0ScenariosTest {

    private final PublishingSite site = new PublishingSite(1, Duration.ofMillis(20));
    private final Outbound bridge = site.start(BridgeSettingsBuilder.to(1).ackTimeout(Duration.ofSeconds(2)));
    private int published;

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource({"200, 1, 13", "1000, 1, 13", "5000, 1, 22", "10000, 1, 42", "5000, 3, 36"})
    void aTrickleSharesItsPings(int intervalMillis, int together, int maxPings) {
        trickle(80, Duration.ofMillis(intervalMillis), together);

        site.runUntil("all is settled", Duration.ofSeconds(22), () -> bridge.queued() == 0);
        assertThat(site.broker.pings).isLessThanOrEqualTo(maxPings);
        assertThat(site.broker.accepted).hasSize(published);
        assertThat(site.broker.connections).isOne();
    }

    @ParameterizedTest
    @CsvSource({"200, 1000", "200, 700", "150, 5000", "5000, 1000"})
    void aTrickleThatChangesItsIntervalStillSharesItsPings(int beforeMillis, int afterMillis) {
        trickle(20, Duration.ofMillis(beforeMillis), 1);
        int pings = site.broker.pings;

        trickle(40, Duration.ofMillis(afterMillis), 1);

        assertThat(site.broker.pings - pings).isLessThanOrEqualTo(13);
    }

    @Test
    void aSingleMessageAndABurstAreConfirmedAtOnce() {
        publish();
        site.runUntil("it is settled", Duration.ofMillis(100), () -> bridge.queued() == 0);

        trickle(5, Duration.ofSeconds(5), 1);
        trickle(1, Duration.ZERO, 50);
        site.runUntil("all is settled", Duration.ofMillis(1_100), () -> bridge.queued() == 0);
    }

    @Test
    void aPublisherThatWaitsForEachSettlementDoesNotSlowDown() {
        for (int i = 0; i < 30; i++) {
            publish();
            site.runUntil("it is settled", Duration.ofSeconds(4), () -> bridge.queued() == 0);
            site.run(Duration.ofMillis(150));
        }
    }

    @Test
    void aTrickleOverALinkThatDiedSilentlyIsSentAgain() {
        trickle(5, Duration.ofSeconds(3), 1);
        site.link.setState(Link.State.SILENT);
        site.link.setState(Link.State.UP);
        trickle(3, Duration.ofSeconds(3), 1);

        site.runUntil("all arrive", Duration.ofSeconds(25), () -> site.broker.accepted.size() == published);
    }

    private void trickle(int times, Duration interval, int together) {
        for (int i = 0; i < times; i++) {
            for (int j = 0; j < together; j++) {
                publish();
                site.run(Duration.ofMillis(1));
            }
            site.run(interval);
        }
    }

    private void publish() {
        bridge.append("reading", published++, Qos.AT_MOST_ONCE);
    }
}
