package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.PublishingSite.DENIED;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.message.Qos;
import dev.mqttdq.simulation.PublishingSite.Outbound;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a topic is parked after a hang-up and resumed, in virtual time. */
class ParkingScenariosTest {
    private final PublishingSite site = new PublishingSite(1, ofMillis(20));
    private final BridgeSettingsBuilder settings = BridgeSettingsBuilder.to(1);

    @AfterEach
    void close() {
        site.close();
    }

    private Outbound parkFor(Duration time, int messages) {
        Outbound bridge = site.start(settings);
        IntStream.range(0, messages).forEach(number -> bridge.append(DENIED + 1, number, Qos.AT_LEAST_ONCE));
        site.run(time);
        return bridge;
    }

    private static ConnectorSnapshot connector(Outbound bridge) {
        return bridge.connectors().snapshots().get(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void changingHangUpsAndCutsNeitherLoseNorReorder(int seed) {
        Random random = new Random(seed);
        Outbound bridge = site.start(settings.connections(2).partitions(2).sharedConnections(seed % 2));
        for (int number = 0; number < 300; number++) {
            int topic = random.nextInt(4);
            bridge.append("t" + topic, number, Qos.of(topic % 3));
            switch (random.nextInt(40)) {
                case 0 -> site.restrictions.hangsUpOn = ("t" + topic)::equals;
                case 1 -> site.restrictions.hangsUpOn = any -> topic == 0;
                case 2 -> site.link.cut();
                default -> site.run(ofMillis(random.nextBoolean() ? 0 : random.nextInt(1_500)));
            }
        }
        site.restrictions.hangsUpOn = any -> false;

        site.runUntil("all is settled", ofMinutes(2), () -> bridge.queued() == 0);
        Map<String, List<Integer>> byTopic = site.broker.accepted.stream()
                .collect(Collectors.groupingBy(
                        message -> message.substring(0, 2),
                        Collectors.mapping(message -> Integer.valueOf(message.substring(3)), Collectors.toList())));
        assertThat(site.broker.accepted).hasSize(300);
        assertThat(byTopic.values()).allSatisfy(numbers -> assertThat(numbers).isSorted());
    }

    @Test
    void retriesBackOffUntilAChangedSettingReleasesTheTopic() {
        Outbound bridge = parkFor(ofMinutes(2), 100);
        assertThat(site.broker.connections).isBetween(10, 15);
        assertThat(connector(bridge).backlog()).isEqualTo(100);

        bridge.connectors().reconfigure(settings.remoteTopic("allowed").build(Path.of("")));

        site.runUntil("all is settled", ofMillis(1_500), () -> bridge.queued() == 0);
    }

    @Test
    void anOutageReturnsTheMessagesToTheDiskAndPausesTheTimeout() {
        Outbound bridge = parkFor(ofMinutes(4), 3);
        site.runUntil("it hangs up", ofMinutes(1), () -> !bridge.connectors().isConnected());
        site.link.setState(Link.State.REFUSING);
        site.run(ofMinutes(10));
        assertThat(connector(bridge).backlog()).isZero();
        site.link.setState(Link.State.UP);
        site.runUntil("it is connected", ofMinutes(1), bridge.connectors()::isConnected);
        site.run(ofSeconds(2));

        assertThat(bridge.dropped()).isEmpty();
        site.runUntil("it times out", ofSeconds(70), () -> bridge.queued() == 2);
    }

    @Test
    void deletingTheMessageEndsTheProblem() {
        Outbound bridge = parkFor(ofMinutes(1), 1);
        bridge.connectors().pause(true);
        site.run(ofSeconds(2));
        assertThat(connector(bridge).problem()).contains(DENIED);

        bridge.partitions().get(0).delete(List.of(0L)).join();
        bridge.connectors().pause(false);

        site.runUntil("it is healthy", ofSeconds(2), () -> connector(bridge).problem() == null);
    }

    @Test
    void maxPublishRetriesRemovesSeveralPoisonMessagesOfTheOnlyTopic() {
        settings.maxPublishRetries(2).hangUpTimeout(Duration.ZERO);

        assertThat(parkFor(ofMinutes(2), 3).dropped()).hasSize(3);
    }

    private Outbound reject(String... topics) {
        site.restrictions.denies = List.of(topics)::contains;
        Outbound bridge = site.start(settings.version(ProtocolVersion.V5));
        List.of(topics).forEach(topic -> bridge.append(topic, 0, Qos.AT_LEAST_ONCE));
        site.run(ofMinutes(2));
        return bridge;
    }

    @Test
    void aRejectedTopicStaysInTheStatusAcrossReconnects() {
        Outbound bridge = reject("a");

        for (int cut = 0; cut < 5; cut++) {
            site.link.cut();
            site.run(ofSeconds(2));
            assertThat(connector(bridge).problem()).contains("a was refused");
        }
    }

    @Test
    void aRejectedTopicStaysInTheStatusWhenAnotherIsAccepted() {
        Outbound bridge = reject("a", "b");

        site.restrictions.denies = "b"::equals;
        site.runUntil("one is settled", ofMinutes(2), () -> bridge.queued() == 1);
        site.run(ofSeconds(1));

        assertThat(connector(bridge).problem()).contains("b was refused");
    }

    @Test
    void deletingARejectedMessageEndsTheProblem() {
        Outbound bridge = reject("a");
        bridge.connectors().pause(true);
        site.run(ofSeconds(2));

        bridge.partitions().get(0).delete(List.of(0L)).join();
        bridge.connectors().pause(false);

        site.runUntil("it is healthy", ofSeconds(2), () -> connector(bridge).problem() == null);
    }

    @Test
    void aRejectedTopicIsReportedAlthoughEachRetryCarriesANewerValue() {
        site.restrictions.denies = "a"::equals;
        Outbound bridge = site.start(settings.version(ProtocolVersion.V5).keep(Keep.LATEST));
        for (int number = 0; number < 1_000; number++) {
            bridge.append("a", number, Qos.AT_LEAST_ONCE);
            site.run(ofMillis(10));
        }

        assertThat(connector(bridge).problem()).contains("a was refused");
    }
}
