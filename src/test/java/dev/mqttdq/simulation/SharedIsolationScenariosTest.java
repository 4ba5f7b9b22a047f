package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.PublishingSite.DENIED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.simulation.PublishingSite.Outbound;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Poison messages on connections that several connectors share, in virtual time. */
@Tag("slow")
@Tag("ci")
class SharedIsolationScenariosTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration SLOW = Duration.ofMillis(300);
    private static final int TOPICS = 24;

    @ParameterizedTest
    @CsvSource({"1, 20, 0", "2, 20, 0", "1, 20, 50", "2, 20, 50", "1, 300, 50", "2, 300, 50"})
    void eightDeniedTopicsDelayTheOthersOnlyBriefly(int connections, int roundTripMillis, int intervalMillis) {
        try (PublishingSite site = new PublishingSite(1, Duration.ofMillis(roundTripMillis))) {
            Outbound bridge = site.start(bridge("a", connections));
            for (int i = 0; i < 480; i++) {
                append(bridge, i);
                if (i % 60 == 1) {
                    bridge.append(DENIED + i / 60, i, Qos.AT_LEAST_ONCE);
                }
                site.run(Duration.ofMillis(intervalMillis));
            }

            site.runUntil(
                    "all allowed messages arrive",
                    Duration.ofSeconds(roundTripMillis > 20 ? 45 : 20),
                    () -> site.broker.accepted.size() == 480);

            // A message is dead-lettered only after another one was accepted.
            for (int i = 480; i < 880 && bridge.dropped().size() < 8; i++) {
                append(bridge, i);
                site.run(Duration.ofSeconds(1));
            }
            assertThat(bridge.dropped()).hasSize(8).allMatch(topic -> topic.startsWith(DENIED));
            assertInOrder(site);
        }
    }

    /** With fewer attempts, a message can be a dead letter before its topic is parked, as the manual states. */
    @ParameterizedTest
    @ValueSource(ints = {-1, Disconnect.CLOSES_FOR_SUSPICION + 1})
    void aDeniedTopicLeavesConnectsForTheOthers(int maxPublishRetries) {
        try (PublishingSite site = new PublishingSite(1, Duration.ofMillis(60))) {
            Outbound bridge = site.start(
                    bridge("a", 1).link(Map.of("max_connects_per_minute", 14)).maxPublishRetries(maxPublishRetries));
            for (int i = 0; i < 600; i++) {
                append(bridge, i);
                site.run(Duration.ofMillis(100));
                if (i % 3 == 0) {
                    bridge.append(DENIED + 1, i, Qos.AT_LEAST_ONCE);
                }
                site.run(Duration.ofMillis(900));
                assertThat(site.broker.accepted).hasSizeGreaterThan(i - 10);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 1", "2, 0", "2, 1", "2, 2"})
    void twoBridgesRecoverFromOnePoisonMessageAndLinkCuts(int connections, int seed) {
        try (PublishingSite site = new PublishingSite(seed, SLOW)) {
            List<Outbound> bridges =
                    List.of(site.start(bridge("a", connections)), site.start(bridge("b", connections)));
            for (int i = 0; i < 2_400; i++) {
                append(bridges.get(i % 2), i);
                if (i == 200) {
                    bridges.get(0).append(DENIED + seed, i, Qos.AT_LEAST_ONCE);
                }
                if (site.random.nextInt(250) == 0) {
                    site.link.cut();
                }
                site.run(Duration.ofMillis(25));
            }

            site.runUntil(
                    "all allowed messages arrive", Duration.ofSeconds(20), () -> site.broker.accepted.size() == 2_400);
            assertThat(site.broker.connections).isLessThan(60);
            assertThat(bridges.get(0).dropped()).isSubsetOf(DENIED + seed);
            assertThat(bridges.get(1).dropped()).isEmpty();
            assertInOrder(site);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 1", "2, 2", "2, 3"})
    void aFlappingLinkCausesNoDeadLetter(int connections, int seed) {
        try (PublishingSite site = new PublishingSite(seed, SLOW)) {
            List<Outbound> bridges =
                    List.of(site.start(bridge("a", connections)), site.start(bridge("b", connections)));
            for (int i = 0; i < 600; i++) {
                append(bridges.get(i % 2), i);
                if (site.random.nextInt(8) == 0) {
                    site.link.cut();
                }
                site.run(Duration.ofMillis(250));
            }

            site.runUntil("all messages arrive", MINUTE.multipliedBy(3), () -> site.broker.accepted.size() == 600);
            assertThat(bridges)
                    .allSatisfy(bridge -> assertThat(bridge.dropped()).isEmpty());
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "1, 10", "2, 5", "3, 7", "4, 12"})
    void twoPoisonMessagesTimeOutBesideRareOthersOnASlowLink(int seed, int intervalSeconds) {
        try (PublishingSite site = new PublishingSite(seed, SLOW.multipliedBy(2))) {
            Outbound bridge = site.start(bridge("a", 1));
            bridge.append(DENIED + 0, 0, Qos.AT_LEAST_ONCE);
            bridge.append(DENIED + 1, 1, Qos.AT_LEAST_ONCE);
            for (int i = 0; i * intervalSeconds < 400 && bridge.dropped().size() < 2; i++) {
                site.run(Duration.ofSeconds(intervalSeconds));
                bridge.append("ok/1", i, Qos.AT_LEAST_ONCE);
            }

            assertThat(bridge.dropped()).containsExactlyInAnyOrder(DENIED + 0, DENIED + 1);
        }
    }

    @Test
    void theRetriesOfAnotherBridgeDoNotLengthenTheReconnectDelay() {
        try (PublishingSite site = new PublishingSite(1, Duration.ofMillis(20))) {
            Outbound failing = site.start(bridge("a", 1).hangUpTimeout(Duration.ZERO));
            Outbound bystander = site.start(bridge("b", 1));
            failing.append(DENIED + 1, 0, Qos.AT_LEAST_ONCE);
            site.runUntil(
                    "it fails repeatedly",
                    MINUTE.multipliedBy(10),
                    () -> site.broker.connections > 12 && bystander.connectors().isConnected());

            failing.connectors().pause(true);
            site.run(Duration.ofSeconds(2));
            site.link.cut();
            append(bystander, 0);

            site.runUntil("it arrives", Duration.ofSeconds(5), () -> site.broker.accepted.size() == 1);
        }
    }

    @Test
    void theStatusShowsThatMessagesAreSentOneAtATime() {
        try (PublishingSite site = new PublishingSite(1, SLOW)) {
            Outbound bridge = site.start(bridge("a", 1));
            for (int i = 0; i < 480; i++) {
                append(bridge, i);
            }
            for (int close = 0; close < Disconnect.CLOSES_FOR_SUSPICION; close++) {
                site.runUntil("it is connected", MINUTE, bridge.connectors()::isConnected);
                site.run(SLOW.dividedBy(3));
                site.link.cut();
                site.run(SLOW.dividedBy(3));
            }

            site.runUntil(
                    "it is reported",
                    MINUTE,
                    () -> bridge.connectors().snapshots().stream()
                            .allMatch(connector -> connector.cause() == Cause.POISON_SUSPECTED
                                    && connector.problem().contains("one at a time")));
            site.runUntil("all is settled", MINUTE, () -> bridge.queued() == 0);
            assertThat(bridge.connectors().snapshots()).allMatch(connector -> connector.problem() == null);
        }
    }

    @Test
    void aRemoteThatDeniesEverythingIsRetriedWithBackOff() {
        try (PublishingSite site = new PublishingSite(1, Duration.ofMillis(20))) {
            Outbound bridge = site.start(bridge("a", 1));
            for (int i = 0; i < 200; i++) {
                bridge.append(DENIED + i % TOPICS, i, Qos.AT_LEAST_ONCE);
            }
            site.run(MINUTE.multipliedBy(10));
            int connections = site.broker.connections;
            site.run(MINUTE.multipliedBy(5));

            assertThat(site.broker.connections - connections).isLessThanOrEqualTo(30);
            assertThat(bridge.dropped()).as("after one and two timeouts").hasSize(2);
        }
    }

    private static BridgeSettingsBuilder bridge(String name, int connections) {
        return BridgeSettingsBuilder.to(1)
                .name(name)
                .clientidPrefix(name + "-")
                .connections(4)
                .partitions(4)
                .sharedConnections(connections);
    }

    private static void append(Outbound bridge, int number) {
        bridge.append("ok/" + number % TOPICS, number, Qos.AT_LEAST_ONCE);
    }

    private static void assertInOrder(PublishingSite site) {
        assertThat(site.broker.accepted.stream()
                        .map(message -> message.split(" "))
                        .collect(Collectors.groupingBy(
                                parts -> parts[0],
                                Collectors.mapping(parts -> Integer.valueOf(parts[1]), Collectors.toList())))
                        .values())
                .allSatisfy(numbers -> assertThat(numbers).isSorted());
    }
}
