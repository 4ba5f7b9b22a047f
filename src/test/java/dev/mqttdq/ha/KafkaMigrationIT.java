package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.ha.Site.Instance;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.UserShell;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Migrates the directory of each release with the manual's command. */
@Tag("system")
@Tag("kafka")
class KafkaMigrationIT {
    private static final String CONFIG = Site.bridge("a", "a/#", "pool_size = 1");

    @TempDir
    Path directory;

    private static String documented(String language, String containing) throws IOException {
        return ManualPage.read(Path.of("docs/operations/kafka.md")).blocks(language).stream()
                .filter(block -> block.contains(containing))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void anInterruptedMigrationResumesWithoutLossOrDuplicates() throws Exception {
        KafkaCluster kafka = KafkaCluster.shared();
        String migrate = documented("sh", "migrate").strip();
        writeProperties(kafka, "migrated");
        try (Site site = new Site(kafka, "migrated", directory, 1, CONFIG + "bridges.a.buffer_pool_size = 2");
                UserShell shell = new UserShell(directory, Map.of());
                Publisher publisher = Publisher.to(site.local).payloadBytes(40_000)) {
            Instance instance = site.instances.get(0);
            instance.builder.property(
                    "mqtt-dq.data-dir", directory.resolve("data").toString());
            ServiceProcess.Builder disk = diskService("migrated-disk").release("a2d9aea");
            configureDisk(site, 1);
            site.remote.stop();
            try (ServiceProcess old = disk.start().awaitReady()) {
                fill(site, old, publisher);
                assertThat(shell.run("! " + migrate)).contains("Cannot migrate", "another process");
            }
            publisher.publishEach(10, 1, "a/1", "jobs");
            assertThat(instance.start().awaitExit()).isOne();
            assertThat(instance.process().log()).contains("Run 'mqtt-dq migrate'");

            try (UserShell interrupted = new UserShell(directory, Map.of())) {
                Path output = Files.createFile(directory.resolve("first.txt"));
                interrupted.startJobs(migrate + " > first.txt 2>&1 &\n");
                await().atMost(Site.PATIENCE)
                        .untilAsserted(() -> assertThat(output).content().contains("of 2000 messages"));
            }
            instance.builder.property("mqtt-dq.data-dir", instance.dataDir.toString());
            instance.start();
            eventually(() -> assertThat(Ports.accepts(instance.process().managementPort()))
                    .isTrue());
            eventually(
                    () -> assertThat(instance.bridge("a").path("status_reason").asString())
                            .contains("migration to Kafka is incomplete"));
            assertThat(shell.run(migrate))
                    .contains("2000 messages, resumed after", "Copied 2025 messages", "Migration complete");

            site.awaitBalanced(2);
            assertThat(instance.send("POST", "/bridges/a/pause", "").statusCode())
                    .isEqualTo(204);
            site.remote.start();
            try (Subscriber subscriber = Subscriber.to(site.remote, "a/#")) {
                instance.send("POST", "/bridges/a/resume", "");
                assertThat(subscriber.awaitDistinct(2_030).outOfOrder()).isEmpty();
                assertThat(subscriber.log().duplicates()).isZero();
            }
            eventually(() -> assertThat(
                            instance.queue("jobs").at("/stats/messages").asInt())
                    .isEqualTo(3));
            eventually(() -> assertThat(ServiceProcess.parse(
                                    instance.process().queues().send("GET", "/queue/jobs/messages?state=dead", ""))
                            .path("messages"))
                    .hasSize(12));

            assertThat(shell.run(migrate)).contains("already migrated");
            try (ServiceProcess refused = disk.packaged().start()) {
                assertThat(refused.awaitExit()).isOne();
                assertThat(refused.log()).contains("was migrated to Kafka");
            }
            Files.delete(directory.resolve("data/migration.properties"));
            assertThat(shell.run("! " + migrate)).contains("are running; stop them first");
            instance.process().terminate();
            assertThat(shell.run("! " + migrate)).contains("already holds other data");
            assertReturnToDisk(site, disk);
        }
    }

    private void writeProperties(KafkaCluster kafka, String deployment) throws IOException {
        Files.writeString(
                directory.resolve("application.properties"),
                documented("properties", "engine.type").replaceFirst("kafka-0.*", kafka.servers())
                        + "mqtt-dq.engine.name=" + deployment + "\nmqtt-dq.engine.kafka.replication_factor=1\n");
    }

    @Test
    void backlogAndSessionsOfTheFirstReleaseContinue() throws Exception {
        KafkaCluster kafka = KafkaCluster.shared();
        writeProperties(kafka, "first");
        try (Site site = new Site(kafka, "first", directory, 1, CONFIG);
                UserShell shell = new UserShell(directory, Map.of());
                Publisher publisher = Publisher.to(site.local)) {
            configureDisk(site, 1);
            site.remote.stop();
            try (ServiceProcess old =
                    diskService("first-disk").release("9966f4f").start().awaitReady()) {
                old.queues().createRegular("jobs", "jobs", "");
                publisher.publishEach(20, 1, "a/1", "jobs");
                old.status().await("a", stats -> stats.enqueue() == 20);
                old.queues().await("jobs", counts -> counts.messages() == 20);
                old.terminate();
            }
            publisher.publishEach(10, 1, "a/1", "jobs");
            assertThat(shell.run(documented("sh", "migrate"))).contains("Copied 40 messages");
            site.remote.start();
            try (Subscriber subscriber = Subscriber.to(site.remote, "a/#")) {
                site.startAll();
                assertThat(subscriber.awaitDistinct(30).outOfOrder()).isEmpty();
                eventually(() -> assertThat(
                                site.any().queue("jobs").at("/stats/messages").asInt())
                        .isEqualTo(30));
            }
        }
    }

    @Test
    void aMigratedBacklogWaitsForTheSubscriberThatItsTopicHad() throws Exception {
        KafkaCluster kafka = KafkaCluster.shared();
        writeProperties(kafka, "awaited");
        try (Site site = new Site(kafka, "awaited", directory, 1, CONFIG);
                UserShell shell = new UserShell(directory, Map.of());
                Publisher publisher = Publisher.to(site.local)) {
            configureDisk(site, 1);
            try (ServiceProcess old = diskService("awaited-disk").start().awaitReady();
                    Subscriber early = Subscriber.to(site.remote, "a/#")) {
                eventually(
                        () -> assertThat(old.bridge("a").path("local_connected").asBoolean())
                                .isTrue());
                publisher.publishEach(1, 1, "a/1");
                early.awaitSize(1);
                old.status().await("a", stats -> stats.publish() == 1);
                site.remote.kill();
                publisher.publishEach(20, 1, "a/1");
                old.status().await("a", stats -> stats.enqueue() == 21);
                old.terminate();
            }
            assertThat(shell.run(documented("sh", "migrate"))).contains("Copied 20 messages");

            site.remote.start();
            site.startAll();

            eventually(() -> assertThat(site.any().bridge("a").toString()).contains("awaiting_subscriber"));
            try (Subscriber late = Subscriber.to(site.remote, "a/#")) {
                eventually(() -> assertThat(late.log().distinct()).isEqualTo(20));
            }
        }
    }

    /** Its limit is unknown while it is an orphan, and Kafka counts the compressed backlog in full. */
    @Test
    void aCompressedOrphanIsRecoveredWholeUnderItsFormerLimit() throws Exception {
        KafkaCluster kafka = KafkaCluster.shared();
        writeProperties(kafka, "orphan");
        String limited = CONFIG + "bridges.a { buffer_pool_size = 1, queue.max_total_bytes = 2MB }";
        try (Site site = new Site(kafka, "orphan", directory, 1, limited);
                UserShell shell = new UserShell(directory, Map.of());
                Publisher publisher = Publisher.to(site.local).payloadBytes(2_000)) {
            Path file = directory.resolve("bridges.conf");
            configureDisk(site, 1);
            site.remote.stop();
            try (ServiceProcess old = diskService("orphan-disk").start().awaitReady()) {
                eventually(
                        () -> assertThat(old.bridge("a").path("local_connected").asBoolean())
                                .isTrue());
                publisher.publishEach(2_000, 1, "a/1");
                old.status().await("a", stats -> stats.enqueue() == 2_000);
                old.terminate();
            }
            WholeFile.write(file, "bridges {}");

            assertThat(shell.run(documented("sh", "migrate"))).contains("Copied 2000 messages");

            site.startAll();
            eventually(() -> assertThat(
                            site.any().bridge("a").path("local_connected").asBoolean())
                    .isTrue());
            publisher.publishEach(1, 1, "a/1");
            eventually(() ->
                    assertThat(site.any().bridge("a").path("buffered").asInt()).isEqualTo(2_001));
        }
    }

    private void assertReturnToDisk(Site site, ServiceProcess.Builder disk) throws IOException {
        site.remote.stop();
        Path classes = directory.resolve("classes.txt");
        try (ServiceProcess back = disk.jvmOption("-Xlog:class+load:file=" + classes + "::filecount=0")
                .start()
                .awaitReady()) {
            assertThat(back.status().bridge("a").enqueue())
                    .as("nothing was deleted")
                    .isEqualTo(2_020);
            back.terminate();
        }
        assertThat(Files.readAllLines(classes))
                .isNotEmpty()
                .filteredOn(line -> line.contains("org.apache.kafka") || line.contains("store.kafka"))
                .isEmpty();
    }

    private ServiceProcess.Builder diskService(String name) {
        return ServiceProcess.builder(name, directory.resolve("data"))
                .property(
                        "mqtt-dq.config-file", directory.resolve("bridges.conf").toString());
    }

    private void configureDisk(Site site, int partitions) {
        WholeFile.write(
                directory.resolve("bridges.conf"),
                CONFIG
                        + """
                local.server = "%s"
                remotes.far.server = "%s"
                queues.listener.port = %d
                bridges.a.buffer_pool_size = %d
                """.formatted(
                                        site.local.address(),
                                        site.remote.address(),
                                        site.instances.get(0).listenerPort,
                                        partitions));
    }

    /** Two generations of a bridge, and a queue with dead letters. */
    private void fill(Site site, ServiceProcess old, Publisher publisher) {
        old.queues()
                .createRegular("jobs", "jobs", "\"dead_letter_limits\": true, \"limits\": {\"max_message_count\": 3}");
        publisher.publishEach(5, 1, "jobs");
        publisher.publishEach(1_000, 1, "a/1", "a/2");
        old.status().await("a", stats -> stats.enqueue() == 2_000);
        configureDisk(site, 2);
        eventually(() -> assertThat(old.json("/stats/a").at("/bridge/buffers")).hasSize(3));
        publisher.publishEach(10, 1, "a/1", "a/2");
        old.status().await("a", stats -> stats.enqueue() == 2_020);
    }
}
