package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.LossReport;
import dev.mqttdq.simulation.ModelBroker.Publication;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the status and the log say about losses and lasting faults. */
class LossScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            """;

    private static final String SMALL = UP + "bridges.up.queue { max_total_bytes = 64KB, seg_bytes = 16KB }";
    private static final int MAX_LINES_IN_AN_HOUR = 20;

    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void aFullQueueComesFirstAmongSeveralProblems() {
        site.start(SMALL);
        site.uplink.setState(Link.State.REFUSING);
        site.local.restart();
        site.run(ofSeconds(30));
        assertThat(site.bridge("up").statusReason())
                .startsWith("Possible message loss at the source: the local broker no longer has the session")
                .contains(". All connector slots are disconnected");

        publish(100);
        site.pause("up", true);

        BridgeSnapshot bridge = site.bridge("up");
        assertThat(bridge.status()).isEqualTo(BridgeStatus.DISCONNECTED);
        assertThat(bridge.statusReason())
                .startsWith("Messages are being lost: overflow (the queue has reached queue.max_total_bytes")
                .contains(". All connector slots are disconnected");
        assertThat(bridge.advice())
                .startsWith("Raise queue.max_total_bytes")
                .contains("reachable")
                .doesNotContain("on disk");
        site.run(ofSeconds(20));
        assertThat(site.bridge("up").statusReason()).startsWith("Messages were lost: overflow (the queue reached");
        site.run(ofMinutes(5));
        assertThat(site.bridge("up").statusReason()).startsWith("All connector slots are disconnected");
    }

    private void rejectEveryMessage() {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                return Verdict.reject(135);
            }
        });
    }

    @Test
    void deadLettersThatAreDroppedAtTheirLimitAreALoss() {
        rejectEveryMessage();
        site.start(UP + "bridges.up { max_publish_retries = 1, queue.dead_letter_bytes = 64KB }");
        publish(2);
        assertThat(site.bridge("up").statusReason()).startsWith("Some messages could not be delivered and are kept");

        publish(10);

        assertThat(site.bridge("up").statusReason())
                .startsWith("Messages are being lost: the dead letters have reached queue.dead_letter_bytes");
        site.run(ofMinutes(5));
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void evictedDeadLettersAreCountedAcrossARebuild() {
        String settings = UP + "bridges.up { max_publish_retries = 1, queue.dead_letter_bytes = 64KB }\n";
        rejectEveryMessage();
        site.start(settings);
        publish(12);
        assertThat(site.bridge("up").losses().evictedDeadLetters()).isPositive();

        site.reload(settings + "bridges.up.queue.seg_bytes = 1MB");
        publish(12);

        LossReport losses = site.bridge("up").losses();
        assertThat(losses.evictedDeadLetters()).isEqualTo(24 - losses.deadLetters());
    }

    @Test
    void aMessageQueueReportsDroppedDeadLetters() {
        site.start("""
                queues.declare.q {
                  topic_filter = "a/#", is_lastvalue = false, limits.max_message_count = 2
                  dead_letter_limits = true, dead_letter_bytes = 64KB
                }
                """);
        publish(5);
        assertThat(queueProblem()).contains("kept as dead letters").doesNotContain("lost");

        publish(10);

        assertThat(queueProblem()).startsWith("messages are being lost").contains("dead_letter_bytes");
    }

    @Test
    void aRejectedMessageIsNotBlamedOnASlowLink() {
        rejectEveryMessage();
        site.start(UP);

        publish(1);

        for (int second = 0; second < 300; second += 10) {
            site.run(ofSeconds(10));
            assertThat(site.bridge("up").statusReason()).contains("135");
            assertThat(site.bridge("up").advice()).contains("ACL").doesNotContain("slow link");
        }
    }

    @Test
    void aMessageQueueReportsDropsAtItsLimit() {
        site.start("queues.declare.q { topic_filter = \"a/#\", is_lastvalue = false, limits.max_message_count = 2 }");

        publish(5);

        assertThat(queueProblem()).startsWith("messages are being lost").contains("limits.max_message_count");
        site.run(ofMinutes(5));
        assertThat(queueProblem()).isNull();
    }

    private String queueProblem() {
        return site.queues.operations().find("q").orElseThrow().stats().problem();
    }

    @Test
    @Tag("slow")
    void aFullQueueInAnOutageLogsFewLines() {
        site.start(SMALL);
        int before = site.trace.logLines();
        site.uplink.setState(Link.State.REFUSING);

        for (int round = 0; round < 360; round++) {
            publish(8);
            site.run(ofSeconds(9));
        }

        assertThat(site.bridge("up").counts().drop()).isGreaterThan(2_000);
        assertThat(site.trace.logLines() - before).as("%s", site.trace).isBetween(3, MAX_LINES_IN_AN_HOUR);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 30, 150})
    @Tag("slow")
    void aFlappingLinkLogsFewLinesAndNeverBlamesTheVersion(int maxSeconds) {
        site.start(UP + "bridges.up.proto_fallback = true");
        int before = site.trace.logLines();
        long end = site.scheduler.nanoTime() + ofMinutes(60).toNanos();
        Random random = new Random(maxSeconds);

        while (site.scheduler.nanoTime() < end) {
            site.local.publish("a/1", "x");
            site.uplink.setState(Link.State.REFUSING);
            site.run(ofMillis(random.nextInt(maxSeconds * 1_000)));
            site.uplink.setState(Link.State.UP);
            site.run(ofMillis(500 + random.nextInt(maxSeconds * 1_000)));
            assertThat(String.valueOf(site.bridge("up").statusReason())).doesNotContain("proto_ver");
        }

        assertThat(site.trace.logLines() - before).as("%s", site.trace).isBetween(3, MAX_LINES_IN_AN_HOUR);
    }

    /**
     * Both sessions receive the values of the overlap. The older ones were replaced, and so arrive for the first time.
     */
    @Test
    void aChangedClientIdRepeatsTheOverlapAndEndsWithTheLatestValue() {
        String inbound = """
                remotes.cloud { clientid = %s, proto_ver = v4 }
                bridges.down { source = cloud, remote = local, filter_topic = "c/#", remote_topic = "${topic}", queue.keep = latest }
                """;
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public int window(int requested) {
                return 5;
            }
        });
        site.start(inbound.formatted("old"));
        site.stop();

        site.begin(inbound.formatted("new"));
        for (int value = 0; value < 1_000; value++) {
            site.cloud.publish("c/1", Integer.toString(value));
            site.run(ofMillis(10));
        }
        site.run();

        List<Integer> values =
                site.local.values("c/1").stream().map(Integer::valueOf).toList();
        assertThat(values).last().isEqualTo(999);
        assertThat(IntStream.range(1, values.size()).filter(i -> values.get(i) < values.get(i - 1)))
                .as("%s", values)
                .hasSize(1);
    }

    private void publish(int count) {
        IntStream.range(0, count).forEach(number -> site.local.publish("a/" + number, "x".repeat(10_000)));
        site.run(ofSeconds(1));
    }
}
