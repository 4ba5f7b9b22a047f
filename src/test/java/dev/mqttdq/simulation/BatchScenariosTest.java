package dev.mqttdq.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.simulation.BatchNetwork.Node;
import dev.mqttdq.status.Warning;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The senders and receivers of batched links as separate processes, in virtual time. */
class BatchScenariosTest {

    private static final String RECEIVER =
            "source = cloud, remote = local, unbatch = true, filter_topic = \"batches/+\", strip_prefix = \"batches/\", remote_topic = \"${topic}\"";
    private static final String LISTENER = RECEIVER + ", batch.listen_only = true";

    private final Random random = new Random(1);
    private BatchNetwork network;

    @BeforeEach
    void create(@TempDir Path directory) {
        network = new BatchNetwork(directory);
    }

    @AfterEach
    void close() {
        network.close();
    }

    private Node sender(String name, String settings) {
        return network.start(name, sending(name) + settings);
    }

    private static String sending(String name) {
        return "remote = cloud, filter_topic = \"d/#\", remote_topic = \"${topic}\", batch { topic = \"batches/%s\", receipts = true }, "
                .formatted(name);
    }

    /** Publishes numbered messages with this many incompressible bytes at once. */
    private List<String> burst(Node site, String topic, int count, int bytes) {
        List<String> payloads = IntStream.range(0, count)
                .mapToObj(number -> number + " " + noise(bytes))
                .toList();
        payloads.forEach(payload -> site.local.publish(topic, payload));
        return payloads;
    }

    /** Publishes messages that each get a batch of their own. */
    private List<String> trickle(Node site, String topic, int count) {
        List<String> payloads = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            payloads.addAll(burst(site, topic, 1, 8));
            network.run(ofSeconds(2));
        }
        return payloads;
    }

    private String noise(int bytes) {
        byte[] noise = new byte[bytes];
        random.nextBytes(noise);
        return HexFormat.of().formatHex(noise);
    }

    private static List<String> warnings(Node node) {
        return node.bridge().sourceReport().warnings().stream()
                .map(Warning::kind)
                .filter(kind -> !kind.equals("loss_unobservable"))
                .toList();
    }

    private void loseBatchesFor(String receiver) {
        network.cloud.loses = (clientId, message) -> clientId.contains(receiver) && !Receipt.isTopic(message.topic());
    }

    private void loseNothing() {
        network.cloud.loses = (clientId, message) -> false;
    }

    @Test
    void messagesStoredWhileTheBridgeWasRemovedArriveOnceAcrossARestart() {
        Node hub = network.start("hub", RECEIVER);
        Node site = sender("site", "");
        site.stop();
        List<String> sent = burst(site, "d/1", 5, 8);
        site.start("");
        network.run(ofMinutes(1));
        site.stop();
        String returned = "bridges.site { " + sending("site") + " }";
        network.cloud.loses = (clientId, message) -> Receipt.isTopic(message.topic());
        site.start(returned);
        network.runUntil(ofMinutes(1), () -> hub.bridge().counts().publish() == 5);
        site.stop();

        loseNothing();
        site.start(returned);
        network.runUntil(ofMinutes(1), () -> site.bridge().counts().publish() == 5);

        assertThat(hub.local.values("site/#")).isEqualTo(sent);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aFullReceiverNamesTheCauseAtBothEndsAndLeavesRoomForAnotherSite() {
        Node hub = network.start("hub", RECEIVER + ", buffer_pool_size = 1, queue.max_total_bytes = 2MB");
        Node flood = sender("flood", "");
        Node quiet = sender("quiet", "");
        hub.pause();
        List<String> backlog = burst(flood, "d/bulk", 600, 5_000);
        network.run(ofSeconds(5));

        List<String> alarms = trickle(quiet, "d/alarm", 20);
        assertThat(quiet.bridge().counts().publish()).isEqualTo(20);
        network.run(ofMinutes(30));

        assertThat(flood.bridge().statusReason()).contains("its queue is full");
        assertThat(hub.bridge().sourceReport().warnings())
                .extracting(Warning::message)
                .anyMatch(text -> text.contains("the queue is full"));
        assertThat(hub.bridge().batches().discarded()).isPositive();
        long sent = flood.bridge().batches().sent();
        network.run(ofMinutes(30));
        assertThat(flood.bridge().batches().sent() - sent).as("resends").isLessThan(10);

        hub.resume();
        network.runUntil(ofMinutes(10), () -> hub.bridge().counts().publish() == 620);
        assertThat(hub.local.values("flood/#")).isEqualTo(backlog);
        assertThat(hub.local.values("quiet/#")).isEqualTo(alarms);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aSiteWithABacklogDoesNotDelayAnotherWhileTheReceiverDrainsSlowly() {
        Node hub = network.start(
                "hub", RECEIVER + ", buffer_pool_size = 1, queue.max_total_bytes = 1MB, max_publish_rate = 10");
        Node flood = sender("flood", "");
        Node quiet = sender("quiet", "");
        List<String> backlog = burst(flood, "d/bulk", 2_000, 2_000);
        network.run(ofSeconds(20));

        for (int alarm = 1; alarm <= 15; alarm++) {
            burst(quiet, "d/alarm", 1, 2_000);
            network.run(ofSeconds(7));
            assertThat(quiet.bridge().counts().publish()).isEqualTo(alarm);
        }

        assertThat(flood.bridge().counts().publish()).isLessThan(2_000);
        network.runUntil(ofMinutes(5), () -> hub.bridge().counts().publish() == 2_015);
        assertThat(hub.local.values("flood/#")).isEqualTo(backlog);
        assertThat(flood.bridge().batches().messages()).as("sent, with resends").isLessThan(3 * 2_000);
    }

    @Test
    void aListenerStoresWhatItSeesCountsGapsAndNeverConfirms() {
        Node staging = network.start("staging", LISTENER);
        Node site = sender("site", "");
        List<String> seen = new ArrayList<>(trickle(site, "d/1", 3));
        assertThat(network.cloud.published("batches/+/+")).isEmpty();
        assertThat(site.bridge().counts().dequeue()).isZero();

        Node production = network.start("production", RECEIVER);
        network.runUntil(ofMinutes(2), () -> site.bridge().counts().publish() == 3);
        loseBatchesFor("staging");
        trickle(site, "d/1", 1);
        loseNothing();
        seen.addAll(trickle(site, "d/1", 10));

        assertThat(staging.local.values("site/#")).isEqualTo(seen);
        assertThat(staging.bridge().batches().gaps()).isOne();
        assertThat(staging.bridge().statusReason()).contains("is missing, and this receiver only listens");
        assertThat(production.local.values("site/#")).hasSize(14);
        assertThat(List.of(site.bridge().status(), production.bridge().status()))
                .containsOnly(BridgeStatus.OK);
    }

    @Test
    void aRemovedListenerDoesNotConfirmTheRestOfItsSession() {
        Node staging = network.start("staging", LISTENER);
        Node site = sender("site", "");
        staging.stop();
        trickle(site, "d/1", 3);

        staging.start("");
        network.run(ofMinutes(1));
        staging.stop();
        staging.start("bridges.staging { %s }".formatted(LISTENER.replace("batches/", "other/")));

        assertThat(staging.local.values("#")).as("drained from the session").hasSize(3);
        assertThat(site.bridge().counts().dequeue()).isZero();
    }

    @Test
    void twoReceiversThatConfirmAreReportedAtAllEndsAndTheLateOneRejoins() {
        Node production = network.start("production", RECEIVER);
        Node site = sender("site", "");
        trickle(site, "d/1", 3);
        Node staging = network.start("staging", RECEIVER);

        List<String> later = trickle(site, "d/1", 10);

        assertThat(production.local.values("site/#")).hasSize(13);
        assertThat(staging.local.values("site/#")).containsAll(later.subList(1, 10));
        assertThat(staging.bridge().counts().publish()
                        + staging.bridge().batches().discarded())
                .isGreaterThanOrEqualTo(10);
        assertThat(List.of(site, production, staging)).allSatisfy(node -> {
            assertThat(node.bridge().statusReason()).startsWith("More than one receiver confirms");
            assertThat(node.bridge().advice()).contains("batch.listen_only");
        });

        staging.stop();
        network.run(ofMinutes(6));
        trickle(site, "d/1", 1);
        assertThat(List.of(site.bridge().status(), production.bridge().status()))
                .containsOnly(BridgeStatus.OK);
    }

    @Test
    void aRestartedReceiverIsNoSecondOneEvenIfItsReceiptsAreLate() {
        Node hub = network.start("hub", RECEIVER);
        Node site = sender("site", "");
        trickle(site, "d/1", 3);
        List<String> old = network.cloud.values("batches/+/+");
        hub.stop();
        hub.start("bridges.hub { %s }".formatted(RECEIVER));

        for (String receipt : old) {
            trickle(site, "d/1", 2);
            network.cloud.publish(Receipt.topic("batches/site"), receipt);
        }
        trickle(site, "d/1", 1);

        assertThat(site.bridge().counts().publish()).isEqualTo(10);
        assertThat(site.bridge().batches().conflicts()).isZero();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void anOverflowKeepsTheNewestMessagesWhileReceiptsAreOutstanding() {
        Node site = sender("site", "buffer_pool_size = 1, queue.max_total_bytes = 1MB, ack_timeout_s = 120");
        List<String> payloads = new ArrayList<>();
        for (int round = 0; round < 40; round++) {
            payloads.addAll(burst(site, "d/1", 10, 5_000));
            network.run(ofSeconds(1));
        }

        Node hub = network.start("hub", RECEIVER);
        network.runUntil(ofMinutes(10), () -> site.bridge().counts().dequeue() == 400);
        network.run(ofSeconds(5));

        assertThat(hub.local.values("site/#")).containsSubsequence(payloads.subList(360, 400));
        assertThat(site.bridge().counts().drop())
                .isPositive()
                .isEqualTo(400 - hub.local.values("site/#").size());
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void batchesShrinkBelowALimitAboveWhichTheBrokerDropsThemSilently() {
        network.cloud.loses = (clientId, message) -> message.payload().length > 2_000;
        Node hub = network.start("hub", RECEIVER);
        Node site = sender("site", "");

        List<String> payloads = burst(site, "d/1", 1_000, 30);

        network.runUntil(ofMinutes(2), () -> hub.bridge().counts().publish() == 1_000);
        assertThat(hub.local.values("site/#")).isEqualTo(payloads);

        loseNothing();
        network.run(ofHours(1));
        int sent = network.cloud.published("batches/site").size();
        burst(site, "d/1", 2_000, 30);
        network.runUntil(ofMinutes(1), () -> hub.bridge().counts().publish() == 3_000);
        assertThat(network.cloud.published("batches/site").stream().skip(sent))
                .as("batches grow again")
                .anyMatch(batch -> batch.payload().length > 4_000);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aMessageWithoutAReceiptBacksOffAndStaysVisibleWhileOtherPartitionsFlow() {
        network.cloud.loses = (clientId, message) -> message.payload().length > 50_000;
        Node hub = network.start("hub", RECEIVER);
        Node site = sender("site", "buffer_pool_size = 2, hang_up_timeout_s = 0");
        List<String> large = burst(site, "d/1", 1, 100_000);

        String other = IntStream.range(0, 100)
                .mapToObj(number -> "d/" + number)
                .filter(topic -> OrderKey.partition(topic, 2) != OrderKey.partition("d/1", 2))
                .findFirst()
                .orElseThrow();
        List<String> small = new ArrayList<>();
        for (int round = 0; round < 180; round++) {
            small.addAll(burst(site, other, 1, 8));
            network.run(ofSeconds(20));
            if (round >= 10) {
                assertThat(site.bridge().statusReason()).contains("for one message of");
            }
        }

        assertThat(network.cloud.published("batches/site"))
                .filteredOn(batch -> batch.payload().length > 50_000)
                .hasSizeLessThan(25);
        assertThat(hub.local.values("site/#")).startsWith(small.subList(0, 175).toArray(String[]::new));
        loseNothing();
        network.runUntil(
                ofMinutes(6),
                () -> site.bridge().status() == BridgeStatus.OK
                        && hub.bridge().counts().publish() == 181);
        assertThat(hub.local.values("site/d/1")).isEqualTo(large);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    @Tag("slow")
    void aBatchAboveTheReceiversPacketLimitBacksOffAndBlocksOthersOnlyUntilTheTimeout(int partitions) {
        Node hub = network.start("hub", RECEIVER, "remotes.cloud.max_packet_size = 1MB");
        Node site = sender("site", "buffer_pool_size = " + partitions);
        burst(site, "d/large", 1, 1_100_000);
        for (int i = 0; i < 240; i++) {
            site.local.publish("d/" + i % 8, Integer.toString(i));
            network.run(Duration.ofMillis(500));
            if (i > 20) {
                assertThat(site.bridge().status()).isEqualTo(BridgeStatus.PARTIAL);
            }
        }
        assertThat(network.cloud.published("batches/site").stream()
                        .filter(batch -> batch.payload().length > 1 << 20)
                        .count())
                .isLessThanOrEqualTo(5);
        assertThat(site.bridge().counts().drop()).isZero();

        network.runUntil(ofMinutes(4), () -> hub.bridge().counts().publish() == 240);
        assertThat(site.bridge().losses().deadLetters()).isOne();
    }

    @Test
    @Tag("slow")
    void deletingAMessageWithoutAReceiptFreesItsPartitionAtOnce() {
        Node hub = network.start("hub", RECEIVER, "remotes.cloud.max_packet_size = 1MB");
        Node site = sender("site", "");
        burst(site, "d/large", 1, 1_100_000);
        for (int i = 0; i < 240; i++) {
            site.local.publish("d/" + i % 8, Integer.toString(i));
            network.run(Duration.ofMillis(500));
        }

        site.deleteIfFirst("d/large");

        network.runUntil(ofSeconds(5), () -> hub.bridge().counts().publish() == 240);
    }

    /** The message alone exceeds its partition's share of the memory, or of the queue. */
    @ParameterizedTest
    @ValueSource(strings = {"buffer_pool_size = 16", "queue.max_total_bytes = 8MB"})
    @Tag("slow")
    void aLargeMessageWithoutAReceiptTimesOutOnAnOtherwiseIdleLink(String setting) {
        Node hub = network.start("hub", RECEIVER, "remotes.cloud.max_packet_size = 1MB");
        Node site = sender("site", "hang_up_timeout_s = 20, " + setting);
        burst(site, "d/1", 1, 1_100_000);
        burst(site, "d/1", 3, 8);

        network.runUntil(ofMinutes(4), () -> hub.bridge().counts().publish() == 3);
        assertThat(site.bridge().losses().deadLetters()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    @Tag("ci")
    void aMissingOrFullReceiverCausesNoDeadLetter(boolean missing) {
        Node hub = network.start("hub", RECEIVER + ", buffer_pool_size = 1, queue.max_total_bytes = 1MB");
        Node site = sender("site", "hang_up_timeout_s = 10");
        if (missing) {
            hub.stop();
        } else {
            hub.pause();
        }
        burst(site, "d/1", 12, 60_000);
        for (int i = 0; i < 60; i++) {
            burst(site, "d/" + i % 8, 1, 8);
            network.run(ofSeconds(30));
        }

        assertThat(site.bridge().counts().publish()).isLessThan(72);
        assertThat(site.bridge().counts().drop()).isZero();
    }

    @Test
    void aMessageThatTheReceiverRefusesBecomesADeadLetterAtTheSender() {
        Node hub = network.start("hub", RECEIVER, "remotes.cloud.max_packet_size = 1MB");
        Node site = sender("site", "");

        site.local.publish("d/1", "before");
        site.local.publish("d/1", "x".repeat(5 << 20));
        site.local.publish("d/1", "after");
        network.run(ofSeconds(20));

        assertThat(hub.local.values("site/#")).containsExactly("before", "after");
        assertThat(site.bridge().losses().deadLetters()).isOne();
        assertThat(site.bridge().statusReason())
                .contains("invalid_batch", "the receiver cannot unpack", "max_packet_size");
        assertThat(site.bridge().batches().sent()).isLessThan(6);
    }

    @Test
    void aBatchIsSettledOnlyByReceiptsForAllItsStreams() throws InvalidBatchException {
        Node site = sender("site", "buffer_pool_size = 2, batch.max_delay = 1s");
        IntStream.range(0, 20).forEach(number -> site.local.publish("d/" + number, "value"));
        network.run(ofSeconds(3));
        List<BatchHeader.Section> sections = BatchCodec.decode(
                        network.cloud.published("batches/site").get(0).payload(), "", 0, BatchCodec.MIN_UNPACKED_BYTES)
                .header()
                .streams();
        assertThat(sections).hasSize(2);

        confirm(sections.get(0).id(), sections.get(0).covered());
        assertThat(site.bridge().counts().dequeue())
                .as("after one of two receipts")
                .isZero();
        confirm("other", sections.get(1).covered());
        assertThat(site.bridge().counts().dequeue())
                .as("after a receipt for another stream")
                .isZero();
        confirm(sections.get(1).id(), sections.get(1).covered());
        assertThat(site.bridge().counts().publish()).isEqualTo(20);
    }

    private void confirm(String stream, PositionRange stored) {
        Receipt receipt = new Receipt(List.of(new Receipt.StreamReport(stream, stored, null)));
        network.cloud.publish(Receipt.topic("batches/site"), new String(receipt.encode(), StandardCharsets.UTF_8));
        network.run(ofSeconds(1));
    }

    @Test
    void aSenderWithACommitIntervalStoresOncePerInterval() {
        Node site = sender("site", "queue.commit_interval = 2s");
        Set<Long> enqueued = new HashSet<>();

        for (int number = 0; number < 100; number++) {
            site.local.publish("d/1", "value");
            network.run(Duration.ofMillis(100));
            enqueued.add(site.bridge().counts().enqueue());
        }

        assertThat(enqueued).as("the counts in five intervals").hasSizeBetween(5, 7);
    }

    @Test
    void warnsWhileBatchesInflateTheTraffic() {
        network.start("hub", RECEIVER);
        Node site = sender("site", "");

        trickle(site, "d/1", 20);
        assertThat(warnings(site)).containsExactly("batch_overhead");
        assertThat(site.bridge().sourceReport().warnings().get(0).advice()).contains("batch.max_delay");
        assertThat(site.bridge().status()).isEqualTo(BridgeStatus.OK);

        for (int round = 0; round < 20; round++) {
            IntStream.range(0, 30).forEach(number -> site.local.publish("d/1", "{\"temperature\":21.5}"));
            network.run(ofSeconds(2));
        }
        assertThat(warnings(site)).isEmpty();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theSearchForASizeThatTheBrokerAcceptsWaitsOnlyForTheConnectBudget() {
        network.cloud.maxPayloadBytes = 300;
        Node site = network.start(
                "a", sending("a") + "batch.receipts = false", "remotes.cloud.max_reconnect_delay_s = 60\n");

        burst(site, "d/1", 2_000, 16);
        // Nothing was ever accepted, so all but six of the reconnects wait 10 s for a token.
        network.run(ofSeconds(66));

        assertThat(network.cloud.published("batches/a")).isNotEmpty();
    }
}
