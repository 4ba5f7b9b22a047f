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
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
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

    @ParameterizedTest
    @ValueSource(ints = {30, 115, 150})
    void aWaitThatHasSucceededBeginsAnewWithTheNextRestart(int secondsApart) {
        deliverAndLoseTheRemote(PLAIN, "a/1");
        publish("a/1", 10);
        returnFor(10);
        subscribed = topic -> true;
        site.run(ofSeconds(secondsApart - 10));

        loseTheRemote();

        assertThatABacklogWaits();
    }

    @Test
    void aWaitHasSucceededAlsoIfItsSubscriberReturnsAfterTheLastProbe() {
        deliverAndLoseTheRemote(PLAIN + "remotes.cloud.max_reconnect_delay_s = 1", "a/1");
        publish("a/1", 10);
        returnFor(118);
        subscribed = topic -> true;
        site.run(ofSeconds(30));

        loseTheRemote();

        assertThatABacklogWaits();
    }

    @Test
    void aSubscriberThatLeavesJustBeforeItsBrokerGetsTheRestOfAWholeWait() {
        deliverAndLoseTheRemote(PLAIN, "a/1");
        subscribed = topic -> true;
        returnFor(112);
        subscribed = topic -> false;
        publish("a/1", 1);
        site.run(ofSeconds(1));
        loseTheRemote();
        publish("a/1", 10);

        returnFor(30);
        subscribed = topic -> true;
        site.run();

        assertThat(site.bridge("up").counts().noSubscribers()).isZero();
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
        // The probes back off from 2 s to 16 s.
        assertThat(unheardPackets).isBetween(2, 12);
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
        site.run(ofSeconds(17));

        assertThat(site.cloud.values("a/#")).hasSize(3 * topics.length);
    }

    @Test
    void theRepeatsForARuleDoNotGrowWithItsTopics() {
        String[] topics =
                IntStream.range(0, 200).mapToObj(index -> "a/" + index).toArray(String[]::new);
        deliverAndLoseTheRemote(PLAIN, topics);
        List.of(topics).forEach(topic -> publish(topic, 1));

        returnFor(300);

        // Each topic is repeated at the end of the wait, and each of four connections sends ten probes.
        assertThat(unheardPackets - topics.length).isLessThanOrEqualTo(topics.length + 4 * 10);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 10, 30})
    void theRepeatsForARuleDoNotGrowWithTheReconnects(int upSeconds) {
        String[] topics =
                IntStream.range(0, 200).mapToObj(index -> "a/" + index).toArray(String[]::new);
        deliverAndLoseTheRemote(PLAIN + "remotes.cloud.max_reconnect_delay_s = 1", topics);
        List.of(topics).forEach(topic -> publish(topic, 1));

        for (int second = 0; second < 600; second += 2 * upSeconds) {
            site.uplink.setState(Link.State.UP);
            site.run(ofSeconds(upSeconds));
            site.uplink.setState(Link.State.REFUSING);
            site.run(ofSeconds(upSeconds));
        }

        assertThat(site.bridge("up").counts().noSubscribers()).isEqualTo(topics.length);
        assertThat(unheardPackets - topics.length).isLessThan(300);
    }

    @Test
    void anEmqxProfileRepeatsNothingForARule() {
        deliverAndLoseTheRemote(PLAIN + "remotes.cloud.profile = emqx", "a/1");
        publish("a/1", 10);

        returnFor(300);

        assertThat(unheardPackets).isEqualTo(10);
    }

    /** Each alarm has its own topic, and some precede all readings of their partition. */
    @ParameterizedTest
    @ValueSource(strings = {"a/alarm/", "alarm/"})
    void theFirstAlarmEverWaitsWithTheReadings(String prefix) {
        subscribed = "a/1"::equals;
        deliverAndLoseTheRemote(
                PLAIN + "bridges.alarms { remote = cloud, filter_topic = \"alarm/#\", priority = 9 }",
                "a/1",
                "a/debug");
        IntStream.range(0, 20).forEach(index -> publish(prefix + index, 1));
        publish("a/1", 100);

        returnFor(20);
        subscribed = topic -> true;
        site.run();

        assertThat(site.cloud.values(prefix + "#")).hasSize(20);
    }

    @Test
    void aLampThatIsSwitchedOffDoesNotDelayThePump() {
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                return subscribed.test(message.topic()) ? Verdict.ACCEPT : Verdict.NO_SUBSCRIBERS;
            }
        });
        site.begin("bridges.down { source = cloud, remote = local, filter_topic = \"c/#\" }");
        site.run(ofSeconds(5));
        site.cloud.publish("c/lamp", "on");
        site.run(ofSeconds(1));
        subscribed = "c/pump"::equals;

        site.cloud.publish("c/lamp", "dim");
        site.run(ofSeconds(1));
        site.cloud.publish("c/pump", "stop");
        site.run(ofSeconds(1));

        assertThat(site.local.values("c/pump")).containsExactly("stop");
        subscribed = topic -> true;
        site.run();
        assertThat(site.local.values("c/lamp")).containsExactly("on", "dim");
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
    void aMessageThatExpiresBehindAWaitingPartitionIsCounted() {
        deliverAndLoseTheRemote(PLAIN + "bridges.up { buffer_pool_size = 1 }", "a/offline", "a/online");
        subscribed = "a/online"::equals;
        returnFor(10);
        publish("a/offline", 1);
        site.run(ofSeconds(1));

        MqttProperties expiry = new MqttProperties();
        expiry.add(new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, 30));
        site.local.model.route(new Publication("a/online", new byte[1], 1, false, expiry, null), null);
        site.run();

        assertThat(site.bridge("up").counts().dropByReason()).containsExactly(Map.entry("expired", 1L));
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

    /** With QoS 1, the readings would fill the sessions of offline subscribers. */
    @Test
    void qos0StaysQos0() {
        deliverAndLoseTheRemote(PLAIN, "a/1");
        subscribed = any -> true;
        IntStream.range(0, 50)
                .forEach(index -> site.local.model.route(Publication.of("a/" + index, "0", 0, false), null));

        returnFor(300);

        assertThat(site.cloud.qosLevels("#").stream().skip(1)).hasSize(50).containsOnly(0);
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
