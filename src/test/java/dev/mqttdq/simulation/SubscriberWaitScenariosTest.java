package dev.mqttdq.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeFinding;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A remote broker that returns before its subscriber. */
@Tag("slow")
@Tag("ci")
class SubscriberWaitScenariosTest {

    private static final String PLAIN = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            """;
    private static final String WAITING = PLAIN + "bridges.up.subscriber_wait_s = 120\n";

    private ScriptedSite site;
    private Predicate<String> subscribed = topic -> true;
    private int unheardPackets;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                if (subscribed.test(message.topic())) {
                    return Verdict.ACCEPT;
                }
                unheardPackets++;
                return Verdict.NO_SUBSCRIBERS;
            }
        });
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.connections = 1", "bridges.up.max_publish_rate = 50"})
    void aLateSubscriberGetsTheWholeBacklogInOrder(String more) {
        startAndLoseTheRemote(WAITING + more);
        List<String> backlog = publish("a/1", 500);

        returnFor(60);
        subscribed = topic -> true;
        site.run();

        assertThat(site.cloud.values("a/1")).containsExactlyElementsOf(backlog);
        assertThat(site.bridge("up").counts().noSubscribers()).isZero();
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void theStatusNamesTheWait() {
        startAndLoseTheRemote(WAITING);
        publish("a/1", 10);

        returnFor(60);

        assertThat(site.bridge("up").findings()).map(BridgeFinding::kind).containsExactly("awaiting_subscriber");
        assertThat(site.bridge("up").statusReason()).contains("a/1 was received by no subscriber");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "remotes.cloud.connections = 1",
                "bridges.up.remote_qos = 2",
                "bridges.up.batch { topic = b, receipts = false }"
            })
    void aTopicThatNeverHadASubscriberIsOnlyCounted(String more) {
        startAndLoseTheRemote(PLAIN + more);
        publish("a/1", 500);

        returnFor(60);

        assertThat(site.bridge("up").counts().noSubscribers()).isEqualTo(500);
        assertThat(site.bridge("up").counts().publish()).isEqualTo(500);
    }

    @Test
    void aTopicThatNeverHasASubscriberDelaysNoOtherAndIsSettledAfterTheWait() {
        startAndLoseTheRemote(WAITING + "bridges.up { buffer_pool_size = 2, pool_size = 1 }");
        subscribed = "a/heard"::equals;
        publish("a/unheard", 100);
        publish("a/heard", 100);

        returnFor(10);
        assertThat(site.cloud.values("a/heard")).hasSize(100);
        site.run(ofMinutes(3));

        assertThat(site.bridge("up").counts().noSubscribers()).isEqualTo(100);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aFlappingLinkPilesUpNoBacklog() {
        subscribed = topic -> false;
        site.start(WAITING);

        for (int cut = 0; cut < 120; cut++) {
            publish("a/1", 1);
            site.run(ofSeconds(30));
            site.uplink.cut();
        }

        assertThat(site.bridge("up").counts().publish()).isGreaterThan(105);
        assertThat(unheardPackets).isLessThan(120 * 30 / 2);
    }

    @Test
    void timeWithoutAConnectionDoesNotUseUpTheWait() {
        startAndLoseTheRemote(WAITING);
        List<String> backlog = publish("a/1", 10);
        returnFor(20);
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofHours(1));

        returnFor(30);
        subscribed = topic -> true;
        site.run();

        assertThat(site.cloud.values("a/1")).containsExactlyElementsOf(backlog);
    }

    @Test
    void theLastAllowedAttemptMakesNoDeadLetter() {
        startAndLoseTheRemote(WAITING + "bridges.up.max_publish_retries = 3");
        publish("a/1", 1);

        returnFor(60);

        assertThat(unheardPackets).isEqualTo(3);
        assertThat(site.bridge("up").counts().drop()).isZero();
        assertThat(site.bridge("up").counts().noSubscribers()).isOne();
    }

    @Test
    void aRetainedMessageDoesNotWait() {
        startAndLoseTheRemote(WAITING + "bridges.up.restore_retained = false");
        site.local.retain(1, "a/state", "on");

        returnFor(20);

        assertThat(unheardPackets).isOne();
        assertThat(site.bridge("up").counts().publish()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.connections = 1", "bridges.up.connect_on_demand = false"})
    void byDefaultATopicWaitsForTheSubscriberThatItHad(String more) {
        deliverAndLoseTheRemote(PLAIN + more, "a/1");

        assertThatABacklogWaits();
    }

    @Test
    void aWaitThatNoMessageHasUsedBeginsAnewWithTheNextConnect() {
        site.start(WAITING);
        loseTheRemote();

        assertThatABacklogWaits();
    }

    @Test
    void theSubscribersAreKnownAfterAKillDuringTheOutage() throws IOException {
        deliverAndLoseTheRemote(PLAIN, "a/1");

        site.crash();
        site.uplink.setState(Link.State.REFUSING);
        site.start(PLAIN);

        assertThatABacklogWaits();
    }

    @Test
    void theSubscribersAreKnownAfterAStopAndARename() {
        site.start(PLAIN.replace("bridges.up", "bridges.old"));
        site.local.publish("a/1", "heard");
        site.run(ofSeconds(1));

        site.stop();
        loseTheRemote();
        site.start(PLAIN + "bridges.up.renamed_from = old");

        assertThatABacklogWaits();
    }

    @Test
    void theSubscribersOfAnotherServerAreUnknown() {
        deliverAndLoseTheRemote(PLAIN, "a/1");
        publish("a/1", 10);

        site.reload(PLAIN + "remotes.cloud.server = \"127.0.0.1:1999\"");
        returnFor(10);

        assertThat(site.bridge("up").counts().noSubscribers()).isEqualTo(10);
    }

    @Test
    void byDefaultTopicsWithoutASubscriberAreNeitherRepeatedNorDelayed() {
        subscribed = "a/heard"::equals;
        deliverAndLoseTheRemote(PLAIN, "a/heard", "a/unheard");
        subscribed = "a/heard"::equals;
        publish("a/unheard", 100);
        publish("a/heard", 100);

        returnFor(10);

        assertThat(unheardPackets).isEqualTo(101);
        assertThat(site.bridge("up").counts().publish()).isEqualTo(202);
    }

    @Test
    void aTopicThatHasWaitedInVainDoesNotWaitAgain() {
        deliverAndLoseTheRemote(PLAIN, "a/1");
        publish("a/1", 1);
        returnFor(300);
        // One probe every two seconds.
        assertThat(unheardPackets).isBetween(2, 62);
        unheardPackets = 0;

        loseTheRemote();
        publish("a/1", 1);
        returnFor(300);

        assertThat(unheardPackets).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void allTopicsResumeWithinOneProbeOfTheirSubscriber(boolean oneTopicHasAnother) {
        String[] topics = IntStream.range(0, 40).mapToObj(index -> "a/" + index).toArray(String[]::new);
        deliverAndLoseTheRemote(PLAIN + "bridges.up.pool_size = 1", topics);
        subscribed = topic -> oneTopicHasAnother && topic.equals("a/0");
        List.of(topics).forEach(topic -> publish(topic, 2));
        returnFor(70);

        subscribed = topic -> true;
        site.run(ofSeconds(3));

        assertThat(site.cloud.values("a/#")).hasSize(3 * topics.length);
    }

    @Test
    void theRepeatsForARuleDoNotGrowWithItsTopics() {
        String[] topics =
                IntStream.range(0, 200).mapToObj(index -> "a/" + index).toArray(String[]::new);
        deliverAndLoseTheRemote(PLAIN, topics);
        List.of(topics).forEach(topic -> publish(topic, 1));

        returnFor(300);

        // Each topic is repeated at the end of the wait, and each of four connections probes every two seconds.
        assertThat(unheardPackets - topics.length).isLessThanOrEqualTo(topics.length + 4 * 60);
    }

    @Test
    void anAlarmDoesNotWaitForAMissingCollector() {
        deliverAndLoseTheRemote(
                PLAIN + "bridges.up { buffer_pool_size = 2, pool_size = 1 }", "a/1", "a/2", "a/3", "a/4");
        subscribed = "a/alarm"::equals;
        List.of("a/1", "a/2", "a/3", "a/4").forEach(topic -> publish(topic, 10));
        returnFor(10);

        publish("a/alarm", 1);
        site.run(ofSeconds(1));

        assertThat(site.cloud.values("a/alarm")).hasSize(1);
    }

    @Test
    void aPartitionThatWaitsAsAWholeLetsNoOtherTopicExpire() {
        deliverAndLoseTheRemote(PLAIN + "bridges.up { buffer_pool_size = 1 }", "a/offline", "a/online");
        subscribed = "a/online"::equals;
        returnFor(10);
        publish("a/offline", 1);
        site.run(ofSeconds(1));

        MqttProperties expiry = new MqttProperties();
        expiry.add(new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, 30));
        site.local.model.route(new Publication("a/online", new byte[1], 1, false, expiry, null), null);
        site.run();

        assertThat(site.cloud.values("a/online")).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void aSubscriberThatAppearsAmongTheMessagesInFlightGetsThemInOrder(int partitions) {
        deliverAndLoseTheRemote(PLAIN + "bridges.up.buffer_pool_size = " + partitions, "a/1");
        subscribed = topic -> unheardPackets >= 3;
        publish("a/1", 100);

        returnFor(60);

        assertThat(site.cloud.values("a/1").stream().skip(1).map(Integer::valueOf))
                .isSorted()
                .hasSize(97);
        assertThat(site.bridge("up").counts().noSubscribers()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aSparkplugDeathNeverFollowsTheNextBirth(int qosOfBirth) {
        String death = "spBv1.0/plant/NDEATH/edge";
        // The first probe is due before the birth is settled.
        site.uplink = new Link(site.scheduler, site.cloud, Duration.ofMillis(1_500));
        deliverAndLoseTheRemote(PLAIN + "bridges.up.filter_topic = \"#\"", death);
        // The host returns just after the death, which only QoS 1 can report.
        subscribed = topic -> unheardPackets > 0;
        site.local.publish(death, "death");
        site.local.model.route(Publication.of("spBv1.0/plant/NBIRTH/edge", "birth", qosOfBirth, false), null);

        returnFor(60);

        assertThat(site.cloud.values("spBv1.0/#")).endsWith("birth");
    }

    @ParameterizedTest
    @CsvSource({"a/1, '', 1", "a/1, 'bridges.up.remote_qos = at_most_1', 0", "spBv1.0/plant/NDATA/edge, '', 0"})
    void oneQos0MessageAMinuteAsksForItsSubscriber(String topic, String more, int raised) {
        subscribed = any -> true;
        site.start(PLAIN + "bridges.up { filter_topic = \"#\", pool_size = 1 }\n" + more);
        site.run(ofMinutes(5));

        for (int second = 0; second < 50; second++) {
            site.local.model.route(Publication.of(topic + second, "reading", 0, false), null);
            site.run(ofSeconds(1));
        }

        assertThat(site.cloud.qosLevels("#"))
                .hasSize(50)
                .filteredOn(qos -> qos == 1)
                .hasSize(raised);
    }

    private void assertThatABacklogWaits() {
        int before = site.cloud.values("a/1").size();
        List<String> backlog = publish("a/1", 500);

        returnFor(20);
        subscribed = topic -> true;
        site.run();

        assertThat(site.cloud.values("a/1").stream().skip(before)).containsExactlyElementsOf(backlog);
    }

    private void deliverAndLoseTheRemote(String settings, String... topics) {
        site.start(settings);
        site.run(ofMinutes(5));
        List.of(topics).forEach(topic -> site.local.publish(topic, "heard"));
        site.run(ofSeconds(5));
        loseTheRemote();
    }

    /** The wait after the first connect has long ended. */
    private void startAndLoseTheRemote(String settings) {
        site.start(settings);
        site.run(ofMinutes(5));
        loseTheRemote();
    }

    private void loseTheRemote() {
        site.uplink.setState(Link.State.REFUSING);
        subscribed = topic -> false;
        site.run(ofSeconds(5));
    }

    private void returnFor(int seconds) {
        site.run(ofSeconds(5));
        site.uplink.setState(Link.State.UP);
        site.run(ofSeconds(seconds));
    }

    private List<String> publish(String topic, int count) {
        List<String> values =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        values.forEach(value -> site.local.publish(topic, value));
        return values;
    }
}
