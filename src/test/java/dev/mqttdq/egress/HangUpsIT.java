package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Remotes that end the connection at a message they do not want, as many cloud services do, and say nothing else about
 * it.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class HangUpsIT {

    private static final int MESSAGES = 1_000;
    private static final int TOPICS = 20;
    private static final int LEVELS = 8;
    private static final int BYTES = 128 * 1024;
    private static final byte[] TEXT = "no".getBytes(StandardCharsets.UTF_8);

    @TempDir
    Path directory;

    private final ScriptedPeer peer = ScriptedPeer.started();

    @AfterEach
    void stop() {
        peer.close();
    }

    /** What a remote hangs up at. */
    @SuppressWarnings("ImmutableEnumChecker") // nobody changes a message or a condition
    enum Taboo {
        RETAINED(message("t/x", TEXT, Qos.AT_LEAST_ONCE, true), Packet::retain),
        EXACTLY_ONCE(message("t/x", TEXT, Qos.EXACTLY_ONCE, false), packet -> packet.qos() == 2),
        MANY_LEVELS(
                message("t/1/2/3/4/5/6/7/8", TEXT, Qos.AT_LEAST_ONCE, false),
                packet -> packet.topic().split("/").length > LEVELS),
        LARGE(message("t/x", new byte[BYTES + 1], Qos.AT_LEAST_ONCE, false), packet -> packet.payload().length > BYTES);

        private final ApplicationMessage message;
        private final Predicate<Packet> hit;

        Taboo(ApplicationMessage message, Predicate<Packet> hit) {
            this.message = message;
            this.hit = hit;
        }

        private static ApplicationMessage message(String topic, byte[] payload, Qos qos, boolean retain) {
            return new ApplicationMessage(
                    topic, payload, qos, retain, InstantSource.system().millis(), MessageProperties.NONE);
        }
    }

    /** @param after so many of the ordinary messages */
    record Case(Taboo taboo, ProtocolVersion version, int after, int connections, int retries) {}

    /** One case for each cause. The simulation varies the position in the backlog and the other settings. */
    static Stream<Case> cases() {
        AtomicInteger turn = new AtomicInteger();
        return Stream.of(Taboo.values()).map(taboo -> {
            int number = turn.getAndIncrement();
            return new Case(
                    taboo,
                    number % 2 == 0 ? ProtocolVersion.V4 : ProtocolVersion.V5,
                    number % 3 * MESSAGES / 2,
                    number % 2 == 0 ? 1 : 4,
                    number / 2 % 2 == 0 ? -1 : 3);
        });
    }

    @ParameterizedTest
    @MethodSource("cases")
    void onlyThePoisonMessageIsDeadLettered(Case which) {
        peer.on(
                PUBLISH,
                exchange ->
                        (which.taboo.hit.test(exchange.packet()) ? Reaction.HANG_UP : Reaction.ANSWER).react(exchange));
        BridgeSettingsBuilder settings = BridgeSettingsBuilder.to(peer.port())
                .version(which.version)
                .connections(which.connections)
                .partitions(4)
                .maxPublishRetries(which.retries)
                .hangUpTimeout(Duration.ofSeconds(1));
        try (RemoteSide bridge = RemoteSide.opened(settings.build(directory), InstantSource.system())) {
            bridge.appendAll(ordinary(0, which.after));
            bridge.append(which.taboo.message);
            bridge.appendAll(ordinary(which.after, MESSAGES));

            bridge.start();

            bridge.awaitDrained();

            assertThat(bridge.counters().publish()).isEqualTo(MESSAGES);
            // The last message is alone from its second attempt on, so its retries end before its timeout begins.
            assertThat(bridge.counters()
                            .drop(which.after == MESSAGES ? DropReason.RETRIES_EXHAUSTED : DropReason.HUNG_UP))
                    .isOne();
            assertThat(bridge.deadLetters().messages())
                    .hasSize(1)
                    .first()
                    .satisfies(dead -> assertThat(dead.topic()).isEqualTo(which.taboo.message.topic()));
        }
        for (int topic = 0; topic < TOPICS; topic++) {
            int own = topic;
            Set<String> seen = new HashSet<>();
            assertThat(peer.received(PUBLISH).stream()
                            .filter(packet -> packet.topic().equals("t/" + own))
                            .map(Packet::text)
                            .filter(seen::add))
                    .containsExactlyElementsOf(IntStream.range(0, MESSAGES)
                            .filter(i -> i % TOPICS == own)
                            .mapToObj(Integer::toString)
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keepsEveryMessageUntilItsTimeoutWhileTheRemoteAcceptsNone(boolean reportsQuota) {
        peer.on(PUBLISH, reportsQuota ? Reaction.bytes(new byte[] {(byte) 0xe0, 2, (byte) 0x97, 0}) : Reaction.HANG_UP);
        try (RemoteSide bridge = RemoteSide.opened(
                BridgeSettingsBuilder.to(peer.port())
                        .maxPublishRetries(reportsQuota ? 2 : -1)
                        .build(directory),
                InstantSource.system())) {
            bridge.appendAll(ordinary(0, reportsQuota ? 1 : 3));
            bridge.start();
            peer.awaitReceived(CONNECT, reportsQuota ? 3 : 7);
            bridge.awaitProblem(reportsQuota ? "quota exceeded" : "the message is retried");
            peer.on(PUBLISH, Reaction.ANSWER);

            assertThat(bridge.awaitDrained().counters().drop()).isZero();
        }
    }

    @Test
    void manyPoisonMessagesDoNotBlockOtherTopics() {
        peer.on(
                PUBLISH,
                exchange -> (exchange.packet().qos() == 2 ? Reaction.HANG_UP : Reaction.ANSWER).react(exchange));
        // Before the first acknowledgement, each connection takes a token of the connect budget.
        BridgeSettingsBuilder settings = BridgeSettingsBuilder.to(peer.port()).link(Map.of("max_reconnect_delay_s", 1));
        try (RemoteSide bridge = RemoteSide.opened(settings.build(directory), InstantSource.system())) {
            bridge.appendAll(IntStream.range(0, 20)
                    .mapToObj(i -> Taboo.message("bad/" + i, TEXT, Qos.EXACTLY_ONCE, false))
                    .toList());
            bridge.appendAll(ordinary(0, 100));
            bridge.start();

            await().atMost(Duration.ofMinutes(1)).until(() -> bridge.counters().publish() == 100);
            assertThat(peer.connections()).as("about one for each topic").isLessThan(40);
            bridge.awaitProblem("remote_qos = 1");
        }
    }

    @Test
    void theOnlyTopicContinuesAfterTheTimeout() {
        peer.on(
                PUBLISH,
                exchange ->
                        (exchange.packet().text().equals("0 ") ? Reaction.HANG_UP : Reaction.ANSWER).react(exchange));
        try (RemoteSide bridge = RemoteSide.opened(
                BridgeSettingsBuilder.to(peer.port())
                        .hangUpTimeout(Duration.ofSeconds(1))
                        .build(directory),
                InstantSource.system())) {
            bridge.appendEach("t", 0, 5, Qos.AT_LEAST_ONCE);
            bridge.start();

            assertThat(bridge.awaitDrained().counters().publish()).isEqualTo(4);
            assertThat(bridge.deadLetters().texts()).containsExactly("0 ");
        }
    }

    @Test
    void reportsAnUnstableConnectionIfTwoMqtt3SitesShareAClientId() {
        try (Mosquitto broker = Mosquitto.started()) {
            BridgeSettingsBuilder settings =
                    BridgeSettingsBuilder.to(broker.port()).version(ProtocolVersion.V4);
            try (RemoteSide one = RemoteSide.started(settings.name("one").build(directory));
                    RemoteSide two = RemoteSide.started(settings.name("two").build(directory))) {
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() -> assertThat(one.connector().problem()
                                        + two.connector().problem())
                                .contains("is unstable: it was closed"));
            }
        }
    }

    private static List<ApplicationMessage> ordinary(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> Taboo.message(
                        "t/" + i % TOPICS,
                        Integer.toString(i).getBytes(StandardCharsets.UTF_8),
                        Qos.AT_LEAST_ONCE,
                        false))
                .toList();
    }

    @Test
    void transientDisconnectsCauseNoDeadLetters() {
        peer.once(PUBLISH, Reaction.HANG_UP).once(PUBLISH, Reaction.HANG_UP).once(PUBLISH, Reaction.CUT);
        BridgeSettingsBuilder settings = BridgeSettingsBuilder.to(peer.port()).maxPublishRetries(3);
        try (RemoteSide bridge = RemoteSide.opened(settings.build(directory), InstantSource.system())) {
            bridge.appendAll(ordinary(0, MESSAGES));
            bridge.start();
            bridge.awaitDrained();

            assertThat(bridge.counters().publish()).isEqualTo(MESSAGES);
        }
    }

    @Test
    void aSingleMissingAcknowledgementIsNotTreatedAsPoison() {
        peer.on(
                PUBLISH,
                exchange -> (exchange.packet().connection() == 1
                                        && exchange.packet().text().equals("3")
                                ? Reaction.SILENCE
                                : Reaction.ANSWER)
                        .react(exchange));
        BridgeSettingsBuilder settings = BridgeSettingsBuilder.to(peer.port()).ackTimeout(Duration.ofSeconds(1));
        try (RemoteSide bridge = RemoteSide.started(settings.build(directory))) {
            bridge.appendAll(ordinary(0, MESSAGES));
            bridge.awaitDrained();

            assertThat(bridge.counters().publish()).isEqualTo(MESSAGES);
            assertThat(bridge.retried("timeout")).isPositive();
        }
    }
}
