package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.MessageCounts;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A closed connection proves nothing: it may slow delivery, but must not drop, reorder or blame. */
@Tag("slow")
@Tag("ci")
class HangUpScenariosTest {
    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;
    private static final String DOWN =
            "bridges.down { source = cloud, remote = local, filter_topic = \"cmd/#\", remote_topic = \"${topic}\" }\n";
    private static final String BATCHED =
            "bridges.up.batch { topic = batches/site, receipts = false, max_delay = 100ms }\n";

    private static final String LARGE = "x".repeat(3_000);

    private final Map<String, List<String>> sent = new TreeMap<>();
    private GatewaySite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new GatewaySite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void start(int seed, int latencyMillis, String settings) throws IOException {
        site.random.setSeed(seed);
        site.uplink = new Link(site.scheduler, site.gateway, ofMillis(latencyMillis));
        site.start(UP + settings);
        site.run(ofSeconds(2));
    }

    private void publish(String topic) {
        List<String> values = sent.computeIfAbsent("data/" + topic, any -> new ArrayList<>());
        String value = Integer.toString(values.size());
        values.add(value);
        site.local.retain(1, "data/" + topic, value);
    }

    private void publish(int count, int topics, Duration interval) {
        for (int i = 0; i < count; i++) {
            publish("t" + i % topics);
            site.run(interval);
        }
    }

    private MessageCounts counts() {
        return site.bridge("up").counts();
    }

    private void awaitAllPublished() {
        site.runUntil(
                ofMinutes(10),
                () -> counts().dequeue()
                        == sent.values().stream().mapToInt(List::size).sum());
        assertThat(counts().drop()).isZero();
    }

    private void assertAllArriveInOrder() {
        awaitAllPublished();
        sent.forEach((topic, values) -> {
            assertThat(site.cloud.values(topic).stream().distinct()).isEqualTo(values);
            assertThat(values).endsWith(site.cloud.model.retained.get(topic).text());
        });
    }

    private void hangUpFor(Duration time, String prefix) {
        site.restrictions.hangsUpOn = topic -> topic.startsWith(prefix);
        site.scheduler.after(time, () -> site.restrictions.hangsUpOn = topic -> false);
    }

    private String status(String name) {
        BridgeSnapshot bridge = site.bridge(name);
        return bridge.statusReason() + " " + bridge.advice() + " "
                + bridge.sourceReport().warnings();
    }

    @ParameterizedTest
    @CsvSource({"1, 75", "2, 75", "3, 75", "4, 150", "5, 150", "6, 150"})
    void healthyTopicsFlowBesideDeniedOnesAtADistantRemoteWithCredentials(int seed, int latencyMillis)
            throws IOException {
        hangUpFor(ofMinutes(60), "data/denied");
        start(seed, latencyMillis, "");
        for (int i = 0; i < 960; i++) {
            publish((i % 4 == 0 ? "denied" : "t") + i % 32);
            site.run(ofMillis(20));
        }

        site.runUntil(ofSeconds(45), () -> counts().publish() == 720);
        assertThat(status("up")).doesNotContain("same credentials", "same client ID");
    }

    @Test
    void aHundredDeniedTopicsDoNotStarveAnotherWhileTheyAreDeadLettered() throws IOException {
        hangUpFor(ofMinutes(60), "data/t");
        start(1, 20, "");
        publish(300, 100, Duration.ZERO);
        site.run(ofMinutes(2));

        for (int i = 1; i <= 150; i++) {
            publish("healthy");
            site.run(ofSeconds(7));
            assertThat(counts().publish()).isEqualTo(i);
        }
        assertThat(counts().drop()).isGreaterThan(30);
    }

    @ParameterizedTest
    @CsvSource({"18, 1, 2", "20, 1, 2", "60, 1, 2", "25, 1, 40", "20, 4, 40", "35, 4, 40"})
    void aRemoteThatClosesOnEverythingForAWhileGetsEachTopicInOrder(int seconds, int topics, int count)
            throws IOException {
        start(seconds, 1, "remotes.cloud.username = \"\"");
        hangUpFor(ofSeconds(seconds), "data/");
        publish(count, topics, ofSeconds(seconds).dividedBy(count - 1).plusMillis(10));

        assertAllArriveInOrder();
    }

    @Test
    void twoPoisonMessagesInFormerPartitionsHoldUpOnlyTheirTopics() throws IOException {
        hangUpFor(ofMinutes(60), "data/t");
        start(1, 20, "");
        publish(2, 2, ofSeconds(1));
        site.stop();
        start(1, 20, "bridges.up { pool_size = 2, buffer_pool_size = 2 }");
        publish("healthy");

        site.runUntil(ofSeconds(30), () -> counts().publish() == 1);
        assertThat(counts().drop()).isZero();
    }

    @Test
    void aTopicThatIsDeniedForAMinuteLosesNothing() throws IOException {
        start(1, 20, "");
        hangUpFor(ofMinutes(1), "data/t0");
        publish(200, 2, ofMillis(300));

        assertAllArriveInOrder();
    }

    @ParameterizedTest
    @CsvSource({"1, 0x96, 200", "3, 0x96, 200", "1, 0, 500", "3, 0, 500"})
    void batchesUnderARateLimitLoseNothing(int burst, int code, int maxBatches) throws IOException {
        site.restrictions.disconnectCode = code;
        site.restrictions.limitRate(0.5, burst);
        start(burst, 20, BATCHED);
        publish(600, 4, ofMillis(200));

        awaitAllPublished();
        assertThat(site.bridge("up").batches().sent()).isLessThan(maxBatches);
    }

    @ParameterizedTest
    @CsvSource({"90, 1", "110, 1", "110, 4", "170, 4"})
    void aLinkThatIsCutEvery750MillisecondsLosesNothing(int latencyMillis, int topics) throws IOException {
        start(1, latencyMillis, "remotes.cloud.username = \"\"");
        for (int i = 0; i < 200; i++) {
            publish(5, topics, ofMillis(150));
            site.gateway.closeAll();
        }

        assertAllArriveInOrder();
    }

    @ParameterizedTest
    @CsvSource({"0x90, 1", "0x95, 1", "0x99, 1", "0x9a, 1", "0x9b, 1", "0x80, 0", "0x87, 0", "0x97, 0"})
    void onlyADisconnectThatNamesTheDefectDeadLettersAtOnce(int code, int deadLetters) throws IOException {
        site.restrictions.disconnectCode = code;
        hangUpFor(ofMinutes(60), "data/t1");
        start(1, 20, "");
        publish(3, 3, Duration.ZERO);
        site.run(ofSeconds(30));

        assertThat(counts().drop()).isEqualTo(deadLetters);
    }

    @ParameterizedTest
    @CsvSource({
        "false, 1, 1MB, 4",
        "true, 1, 1MB, 4",
        "false, 2, 1MB, 4",
        "false, 1, 0, 1",
        "true, 1, 0, 1",
        "false, 2, 0, 0"
    })
    void twelveTimeoutsOfARemoteThatClosesOnEverythingCostFewMessages(
            boolean batched, int topics, String deadLetterBytes, int dropped) throws IOException {
        start(1, 20, (batched ? BATCHED : "") + "bridges.up.queue.dead_letter_bytes = " + deadLetterBytes);
        hangUpFor(ofMinutes(61), "");
        publish(40, topics, Duration.ZERO);

        site.run(ofSeconds(299));
        assertThat(counts().drop()).isZero();
        site.run(ofMinutes(55));

        assertThat(counts().drop()).isEqualTo(dropped);
        assertThat(status("up")).contains("the connection fails after publishing to");
        site.runUntil(ofMinutes(5), () -> counts().publish() == 40 - dropped);
        sent.keySet()
                .forEach(topic -> assertThat(
                                site.cloud.values(topic).stream().distinct().map(Integer::valueOf))
                        .isSorted());
    }

    @ParameterizedTest
    @CsvSource({"-1, 7", "3, 1"})
    void aPoisonMessageOnEveryTopicStopsTheBridgeOnlyUntilItsLimit(int retries, int minutes) throws IOException {
        closeOnLargeMessages();
        start(1, 20, "remotes.cloud.proto_ver = v4, bridges.up.max_publish_retries = " + retries);
        List.of("data/t0", "data/t1").forEach(topic -> site.local.publish(topic, LARGE));
        publish(100, 2, ofMillis(100));

        site.runUntil(ofMinutes(minutes), () -> counts().publish() == 100);
        assertThat(counts().drop()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"hang_up_timeout_s = 10", "max_publish_retries = 3", "queue.max_age = 40s"})
    void theClosesOfARetainedPoisonMessageDoNotRestoreIt(String limit) throws IOException {
        closeOnLargeMessages();
        site.local.retain(1, "data/large", LARGE);
        start(1, 20, "bridges.up { restore_retained = true, %s }".formatted(limit));
        publish(240, 4, ofSeconds(1));

        assertThat(counts().drop()).isOne();
        assertThat(site.connectionAttempts).isLessThan(14);
    }

    @Test
    void anAcknowledgementEndsTheBackOffOfOverduePoisonMessages() throws IOException {
        closeOnLargeMessages();
        start(1, 20, "bridges.up.pool_size = 1");
        IntStream.range(0, 5).forEach(topic -> site.local.publish("data/t" + topic, LARGE));
        // Nothing is accepted after the first two dead letters, so the other timeouts are long overdue.
        site.runUntil(ofMinutes(12), () -> counts().drop() == 2);
        publish(5, 5, Duration.ZERO);

        site.runUntil(ofSeconds(50), () -> counts().publish() == 5);
        assertThat(counts().drop()).isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, 15, 25})
    void theSearchForAPoisonMessageBeginsOneMinuteAfterARecovery(int poisonAfterSeconds) throws IOException {
        start(1, 30, "bridges.up.pool_size = 1");
        hangUpFor(ofSeconds(10), "data/");
        publish("recovers");
        awaitAllPublished();
        site.run(ofSeconds(poisonAfterSeconds));
        hangUpFor(ofMinutes(10), "data/poison");
        publish("poison");

        // The closes of that minute have used up the connect budget.
        site.runUntil(ofSeconds(65 + 10 - poisonAfterSeconds), this::hasParkedTopic);
    }

    /** With MQTT 3.1.1, each persistent session costs two tokens. */
    @ParameterizedTest
    @CsvSource({"clean, 10", "persistent, 20"})
    void aHealthyTopicWaitsForOneReconnectAfterTheMinuteOfARecovery(String session, int reconnectSeconds)
            throws IOException {
        String settings = "bridges.up { pool_size = 1, buffer_pool_size = 1, proto_ver = v4, remote_session = %s }";
        start(1, 30, settings.formatted(session));
        publish("healthy");
        awaitAllPublished();
        hangUpFor(ofSeconds(10), "data/");
        publish("recovers");
        awaitAllPublished();
        hangUpFor(ofMinutes(10), "data/poison");
        publish("poison");
        publish("healthy");

        site.runUntil(ofSeconds(62 + reconnectSeconds), () -> counts().publish() == 3);
    }

    /** Each connection may fill its window from another partition. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void theSearchForPoisonMessagesBeginsAfterEightCloses(int seed) throws IOException {
        start(seed, 30, "bridges.up { pool_size = 1, buffer_pool_size = 16, max_inflight = 1 }");
        hangUpFor(ofMinutes(10), "data/");
        publish(200, 100, Duration.ZERO);

        site.runUntil(ofSeconds(30), this::hasParkedTopic);
        assertThat(site.connectionAttempts).isLessThanOrEqualTo(9);
    }

    private boolean hasParkedTopic() {
        return site.bridge("up").connectors().toString().contains("fails after publishing");
    }

    private void closeOnLargeMessages() {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection from, ModelBroker.Publication message, int id, boolean duplicate) {
                return message.payload().length > 2_000 ? Verdict.CLOSE : Verdict.ACCEPT;
            }
        });
    }

    @Test
    void aBatchOnWhichTheRemoteClosesHoldsOnlyItsPartition() throws IOException {
        closeOnLargeMessages();
        start(1, 20, BATCHED);
        site.local.publish("data/large", new BigInteger(40_000, site.random).toString());
        publish(100, 20, ofSeconds(1));
        assertThat(counts().publish()).isBetween(50L, 99L);
        assertThat(counts().drop()).isZero();

        site.runUntil(ofMinutes(5), () -> counts().publish() == 100);
        assertThat(counts().dropByReason()).containsEntry("hung_up", 1L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void resetsSoonAfterEachConnectImposeNoConnectionLimit(int seed) throws IOException {
        start(seed, 20, DOWN);
        site.uplink.onConnect = connection -> site.scheduler.after(ofSeconds(2), connection::reset);
        site.uplink.cut();
        for (int i = 0; i < 240; i++) {
            site.cloud.publish("cmd/door", "open");
            publish(1, 1, ofMillis(250));
            assertThat(status("up")).doesNotContain("single_connection");
        }
    }

    @Test
    void aStoredConnectionLimitIsCheckedSoonAfterTheStart() throws IOException {
        site.gateway.loginLimit = BrokerGateway.LoginLimit.SEPARATE_SESSIONS;
        start(1, 20, DOWN);
        site.run(ofSeconds(20));
        site.stop();
        site.gateway.loginLimit = BrokerGateway.LoginLimit.NONE;
        start(1, 20, DOWN);
        assertThat(status("up")).contains("single_connection");

        site.run(ofMinutes(1));
        site.local.retain(2, "data/exact", "once");
        site.run(ofSeconds(1));
        assertThat(status("up")).doesNotContain("single_connection");
        assertThat(site.cloud.qosLevels("data/exact")).containsExactly(2);
    }

    enum BadLink {
        RESETS,
        STALLS,
        MAXIMUM_AGE,
        CRASHING_BROKER,
        RATE_LIMIT
    }

    @ParameterizedTest
    @EnumSource
    void aBadLinkIsDescribedWithoutBlamingTheCredentialsOrAClone(BadLink fault) throws IOException {
        start(1, 20, DOWN + "remotes.cloud.keepalive_s = 5, bridges.up.ack_timeout_s = 5");
        site.uplink.onConnect = connection -> {
            Duration soon = ofMillis(2_000 + site.random.nextInt(2_000));
            switch (fault) {
                case RESETS -> site.scheduler.after(soon, connection::reset);
                case STALLS -> site.scheduler.after(soon, () -> connection.impair(Link.State.SILENT));
                case MAXIMUM_AGE -> site.scheduler.after(ofSeconds(10), connection::close);
                case CRASHING_BROKER -> site.scheduler.after(soon.multipliedBy(3), site.gateway::closeAll);
                case RATE_LIMIT -> site.restrictions.quota = 10;
            }
        };
        site.uplink.cut();

        for (int i = 0; i < 600; i++) {
            site.cloud.publish("cmd/door", "open");
            publish(1, 1, ofMillis(400));
            assertThat(status("up") + status("down"))
                    .doesNotContain("same credentials", "same client ID", "clone", "data directory");
        }
        assertThat(status("up")).containsPattern("closed \\d+ times in 5 minutes, after \\d+( to \\d+)? s");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    void firstContactThroughABalancerWithThreeOfFourNodesDeadKeepsMqtt5(int seed) throws IOException {
        AtomicInteger turn = new AtomicInteger(seed);
        site.restrictions.reachesDeadNode = () -> (seed < 4 ? turn.getAndIncrement() % 4 : site.random.nextInt(4)) != 0;
        site.restrictions.denies = topic -> true;
        start(seed, 20, "");
        publish(20, 4, ofSeconds(10));
        // By chance, a dozen attempts in a row can reach dead nodes.
        site.runUntil(ofMinutes(15), () -> counts().retriedByReason().containsKey("reason_code"));

        assertThat(counts().publish()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestartKeepsTheVersionOfAServer(boolean acceptedMqtt5) throws IOException {
        Runnable closeOnMqtt5 = () -> site.gateway.admission =
                (version, id) -> version == 5 ? BrokerGateway.Admission.CLOSE : BrokerGateway.Admission.ACCEPT;
        if (!acceptedMqtt5) {
            closeOnMqtt5.run();
        }
        start(1, 20, "");
        site.runUntil(ofMinutes(3), () -> site.bridge("up").status() == BridgeStatus.OK);
        site.stop();

        closeOnMqtt5.run();
        start(1, 20, "");
        site.run(acceptedMqtt5 ? ofMinutes(30) : Duration.ZERO);
        assertThat(status("up")).contains(acceptedMqtt5 ? "set proto_ver = v4" : "protocol_downgraded");
    }
}
