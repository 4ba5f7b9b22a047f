package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running service gets another configuration: what changes, and above all what does not. */
class ReconfigurationIT {

    private static final String[] TOPICS =
            IntStream.range(0, 6).mapToObj(topic -> "site/" + topic).toArray(String[]::new);

    @TempDir
    static Path directory;

    /** Has no bridge between two tests. */
    private static InProcessService service;

    private TestBroker local;
    private TestBroker remote;
    private TcpProxy toA;
    private TcpProxy toB;
    private Publisher publisher;

    @BeforeAll
    static void startService() {
        service = InProcessService.start(directory, "");
    }

    @AfterAll
    static void stopService() {
        service.close();
    }

    @BeforeEach
    void startBrokers() {
        local = TestBroker.started();
        remote = TestBroker.started();
        toA = TcpProxy.to(remote);
        toB = TcpProxy.to(remote);
        publisher = Publisher.to(local);
    }

    @AfterEach
    void stopBrokers() {
        service.reconfigure(config());
        BridgeOperations bridges = service.bean(BridgeOperations.class);
        bridges.orphans().forEach(orphan -> bridges.purgeOrphans(orphan.bridge()));
        awaitNotedSessions(0);
        publisher.close();
        toA.close();
        toB.close();
        remote.close();
        local.close();
    }

    @Test
    @Tag("slow")
    void changesOneBridgeUnderLoadWithoutAffectingTheOther() {
        // With a fixed number of connections, a further one can only be a reconnect.
        String other = bridge("b", "b/${topic}", "connect_on_demand = false");
        toA.refuse();
        start(bridge("a", "old/${topic}", ""), other);
        try (Subscriber atRemote = Subscriber.to(remote, "old/#", "new/#", "b/#")) {
            service.status().awaitOk("b");
            publisher.publishEach(400, 1, TOPICS);
            service.status().await("a", stats -> stats.buffered() == 2400);
            service.status().awaitClosed("b");
            int connectionsOfB = toB.connections();

            publisher.publishEach(100, 1, TOPICS);
            Reload reload = service.reconfigure(config(bridge("a", "new/${topic}", "buffer_pool_size = 7"), other));

            assertThat(reload.outcome()).isIn(Reload.Outcome.APPLIED, Reload.Outcome.UNCHANGED);
            service.status().await("a", stats -> stats.enqueue() >= 3000);
            toA.accept();
            publisher.publishEach(50, 1, TOPICS);
            atRemote.awaitDistinct(6600);

            assertThat(atRemote.log().arrivals())
                    .noneMatch(arrival -> arrival.topic().startsWith("old/"));
            assertThat(atRemote.log().outOfOrder()).isEmpty();
            assertThat(toB.connections()).isEqualTo(connectionsOfB);
            assertThat(service.status().awaitClosed("a").drop()).isZero();
            assertThat(service.status().awaitClosed("b").enqueue()).isEqualTo(3300);
            await("surplus partitions are gone")
                    .untilAsserted(() -> assertThat(queueOf("a").toFile().list())
                            .noneMatch(name -> name.startsWith("surplus"))
                            .contains("6"));
        }
    }

    @Test
    @Tag("slow")
    void aChangeOfTheTemplateNeedsNoReconnect() {
        start(bridge("a", "old/${topic}", ""));
        try (Subscriber atRemote = Subscriber.to(remote, "#")) {
            int connections = awaitConnected();
            publisher.publishEach(10, 1, TOPICS);
            atRemote.awaitDistinct(60);

            service.reconfigure(config(bridge("a", "new/${topic}", "remote_qos = 0, max_publish_retries = 3")));
            publisher.publishEach(10, 1, TOPICS);

            atRemote.awaitDistinct(120);
            assertThat(atRemote.log().arrivals("new/site/0")).hasSize(10).allMatch(arrival -> arrival.qos() == 0);
            assertThat(toA.connections()).isEqualTo(connections);
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aFileWithTwoErrorsChangesNothingAndReportsBoth() {
        start(bridge("a", "a/${topic}", ""));
        try (Subscriber atRemote = Subscriber.to(remote, "a/#")) {
            int connections = awaitConnected();

            Reload reload = service.reconfigure(config(bridge("a", "a/${topic}", "pool_size = 0, colour = blue")));

            assertThat(reload.outcome()).isEqualTo(Reload.Outcome.REJECTED);
            assertThat(reload.problems())
                    .extracting(Problem::key)
                    .containsExactlyInAnyOrder("bridges.a.pool_size", "bridges.a.colour");
            assertThat(service.bean(ConfigurationService.class).state().isRejected())
                    .isTrue();
            publisher.publishEach(5, 1, TOPICS);
            atRemote.awaitDistinct(30);
            assertThat(toA.connections()).isEqualTo(connections);
        }
    }

    @Test
    @Tag("slow")
    void disablingSetsTheQueueAsideAndEndsTheLocalSession() {
        toA.refuse();
        start(bridge("a", "a/${topic}", ""));
        publisher.publishEach(20, 1, TOPICS);
        service.status().await("a", stats -> stats.buffered() == 120);

        service.reconfigure(config(bridge("a", "a/${topic}", "enable = false")));

        assertThat(queueOf("a")).doesNotExist();
        BridgeStats disabled = service.status().bridge("a");
        assertThat(disabled.status()).isEqualTo("disabled");
        assertThat(disabled.drop()).isZero();
        assertThat(disabled.enqueue()).isZero();
        assertThat(disabled.dequeue()).isZero();
        awaitNotedSessions(0);
        publisher.publishEach(20, 1, TOPICS);
        assertThat(publisher.awaitAcknowledged()).isZero();

        service.reconfigure(config(bridge("a", "a/${topic}", "")));
        toA.accept();
        service.status().await("a", stats -> stats.status().equals("ok"));
        try (Subscriber atRemote = Subscriber.to(remote, "a/#")) {
            publisher.publishEach(1, 1, TOPICS);
            atRemote.awaitDistinct(6);
            service.status().await("a", stats -> stats.publish() == 6 && stats.dequeue() == stats.enqueue());
        }
    }

    @Test
    @Tag("slow")
    void aRemovedBridgeKeepsItsQueueUntilItIsAddedAgain() {
        toA.refuse();
        start(bridge("a", "a/${topic}", ""), bridge("b", "b/${topic}", ""));
        publisher.publishEach(20, 1, TOPICS);
        service.status().await("a", stats -> stats.buffered() == 120);

        service.reconfigure(config(bridge("b", "b/${topic}", "")));

        assertThat(service.bean(BridgeOperations.class).orphans())
                .extracting(OrphanQueue::bridge, OrphanQueue::directory)
                .containsExactly(org.assertj.core.groups.Tuple.tuple("a", DiskLogStore.id(queueOf("a"))));
        awaitNotedSessions(1);

        service.reconfigure(config(bridge("a", "again/${topic}", ""), bridge("b", "b/${topic}", "")));
        assertThat(service.bean(BridgeOperations.class).orphans()).isEmpty();
        try (Subscriber atRemote = Subscriber.to(remote, "again/#")) {
            toA.accept();
            atRemote.awaitDistinct(120);
            assertThat(atRemote.log().outOfOrder()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void anOrphanCanBePurged() {
        toA.refuse();
        start(bridge("a", "a/${topic}", ""));
        publisher.publishEach(5, 1, TOPICS);
        service.status().await("a", stats -> stats.buffered() == 30);
        service.reconfigure(config(bridge("b", "b/${topic}", "")));

        assertThat(service.bean(BridgeOperations.class).orphanedMessages("a")).isEqualTo(30);
        service.bean(BridgeOperations.class).purgeOrphans("a");

        assertThat(queueOf("a")).doesNotExist();
        assertThat(service.bean(BridgeOperations.class).orphans()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aFilterChangeSubscribesTheNewAndUnsubscribesTheOld() {
        start(bridge("a", "a/${topic}", ""));
        try (Subscriber atRemote = Subscriber.to(remote, "a/#")) {
            awaitConnected();

            service.reconfigure(config(bridge("a", "a/${topic}", "").replace("site/#", "other/#")));
            service.status().await("a", stats -> stats.status().equals("ok"));
            publisher.publishEach(5, 1, "site/0", "other/0");

            atRemote.awaitDistinct(5);
            BridgeStats closed = service.status().awaitClosed("a");
            assertThat(closed.enqueue()).isEqualTo(5);
            assertThat(atRemote.log().arrivals())
                    .allMatch(arrival -> arrival.topic().equals("a/other/0"));
        }
    }

    @Test
    @Tag("slow")
    void aPausedBridgeQueuesMessagesAndDeliversThemOnResume() {
        start(bridge("a", "a/${topic}", ""));
        try (Subscriber atRemote = Subscriber.to(remote, "a/#")) {
            int connections = awaitConnected();
            service.bean(BridgeOperations.class).pause("a", Pause.UNATTRIBUTED);

            publisher.publishEach(10, 1, TOPICS);
            service.status().await("a", stats -> stats.queued() == 60);
            service.reconfigure(config(bridge("a", "a/${topic}", "keepalive_s = 30")));
            service.status()
                    .await("a", stats -> stats.queued() == 60 && stats.status().equals("ok"));
            assertThat(service.bean(BridgeOperations.class).bridges()).allMatch(bridge -> bridge.pause() != null);
            assertThat(atRemote.log().size()).isZero();

            service.bean(BridgeOperations.class).resume("a");
            atRemote.awaitDistinct(60);
            assertThat(toA.connections()).isGreaterThan(connections);
        }
    }

    @Test
    @Tag("slow")
    void refreshesWithoutAChangeTouchNothing() {
        start(bridge("a", "a/${topic}", ""));
        int connections = awaitConnected();
        ConfigurationService configurations = service.bean(ConfigurationService.class);
        BridgeOperations snapshots = service.bean(BridgeOperations.class);

        for (int i = 0; i < 100; i++) {
            assertThat(configurations.reload().join().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
            assertThat(snapshots.bridges()).extracting(BridgeSnapshot::name).containsExactly("a");
            assertThat(snapshots.bridges().get(0).connectors()).hasSize(2);
        }

        assertThat(toA.connections()).isEqualTo(connections);
    }

    private void start(String... bridges) {
        service.reconfigure(config(bridges));
        awaitSubscribed();
    }

    /** Before that, the local broker keeps nothing for us. */
    private static void awaitSubscribed() {
        await("all bridges are subscribed")
                .atMost(Duration.ofSeconds(60))
                .until(() -> service.bean(BridgeOperations.class).bridges().stream()
                        .filter(BridgeSnapshot::enabled)
                        .allMatch(bridge -> bridge.localConnected()));
    }

    private int awaitConnected() {
        service.status().await("a", stats -> stats.status().equals("ok"));
        return toA.connections();
    }

    private String config(String... bridges) {
        return """
                local { server = "%s" }
                remotes { a { server = "%s" }, b { server = "%s" } }
                bridges { %s }
                """.formatted(local.address(), toA.address(), toB.address(), String.join("\n", bridges));
    }

    private static String bridge(String name, String template, String more) {
        return """
                %s { remote = %s, filter_topic = "site/#", pool_size = 2, remote_topic = "%s", proto_ver = v5
                     %s }""".formatted(name, name, template, more);
    }

    private Path queueOf(String bridge) {
        return directory.resolve("data/emqx_bridge_mqtt_dq").resolve(bridge);
    }

    private void awaitNotedSessions(int count) {
        Path notes = directory.resolve("data/local-sessions.properties");
        await("unneeded sessions are ended").atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            List<String> lines = Files.readAllLines(notes);
            assertThat(lines.stream().filter(line -> line.startsWith("dq-"))).hasSize(count);
        });
    }
}
