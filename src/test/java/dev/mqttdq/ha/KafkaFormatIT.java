package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ha.Site.Instance;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.upgrade.BatchesAndReplay;
import dev.mqttdq.upgrade.SessionsAndCopies;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens a recording of each Kafka format. {@code -Dfixture.record=true} records a format whose file is missing, with
 * the packaged jar or with the commit in {@code -Drecord.release}. Release 423ecbbd wrote format 1, and 691928e9 format
 * 3.
 */
@Tag("system")
@Tag("kafka")
class KafkaFormatIT {
    @ParameterizedTest
    @ValueSource(ints = 1)
    @Tag("upgrades")
    void storedDataOpensWhole(int format, @TempDir Path directory) throws IOException {
        KafkaCluster kafka = KafkaCluster.shared();
        String deployment = "format-" + format;
        Path fixture = Path.of("src/test/upgrade/kafka-" + deployment + ".json.gz");
        try (Site site = new Site(kafka, deployment, directory, 1, Site.bridge("a", "a/#", ""))) {
            if (Boolean.getBoolean("fixture.record") && Files.notExists(fixture)) {
                ServiceProcess.Builder writer = site.instances.get(0).builder;
                writer.packaged();
                Optional.ofNullable(System.getProperty("record.release")).ifPresent(writer::release);
                fillAndKill(site);
                writer.packaged();
                TopicDump.save(kafka, deployment, fixture);
            } else {
                TopicDump.restore(kafka, fixture, deployment, UnaryOperator.identity());
            }
            site.startAll();
            site.awaitBalanced(2);
            Instance instance = site.any();
            assertThat(instance.bridge("a").path("publish").asInt()).isEqualTo(20);
            assertThat(instance.bridge("a").path("paused").asBoolean()).isTrue();
            try (Subscriber subscriber = Subscriber.to(site.remote, "a/#")) {
                instance.send("POST", "/bridges/a/resume", "");
                assertThat(subscriber.awaitDistinct(60).outOfOrder()).isEmpty();
                assertThat(instance.process().status().awaitClosed("a").publish())
                        .isEqualTo(80);
            }
            assertThat(ServiceProcess.parse(
                                    instance.process().queues().send("GET", "/queue/values/messages?topic=v/%2B", ""))
                            .path("messages")
                            .valueStream()
                            .map(message -> message.path("topic").asString() + " " + message.path("size")))
                    .containsExactly("v/old 100", "v/new 600000");
            assertThat(instance.queue("values").at("/stats/messages").asInt()).isEqualTo(22);
            long bytes = instance.queue("values").at("/stats/bytes").asLong();
            Publisher.publishAll(site.local, 1, 1, "v/key/0");
            eventually(
                    () -> assertThat(instance.queue("values").at("/stats/bytes").asLong())
                            .as("the stored key is replaced")
                            .isLessThan(bytes));
            assertThat(instance.process().get("/audit").body()).contains("/bridges/a/pause");
        }
    }

    @Test
    @Tag("upgrades")
    void format2HasUngrantedFiltersAndRestoredCopies(@TempDir Path directory) throws IOException {

        KafkaCluster kafka = KafkaCluster.shared();
        Path fixture = Path.of("src/test/upgrade/kafka-format-2.json.gz");
        if (Boolean.getBoolean("fixture.record") && Files.notExists(fixture)) {
            recordFormat2(kafka, directory, fixture);
        }
        String deployment = "format-2-current";
        try (Site site = new Site(kafka, deployment, directory, 1, "");
                SessionsAndCopies state = new SessionsAndCopies(site.local, site.remote, false);
                Subscriber cloud = Subscriber.to(site.remote, "state/#")) {
            List<String> sessions = new ArrayList<>();
            TopicDump.restore(kafka, fixture, deployment, recorded -> {
                sessions.add(recorded);
                return state.withCurrentPorts(recorded);
            });
            assertThat(sessions).last().asString().contains("? first/", "? second/");
            state.createEmptySessions();
            Instance instance = site.instances.get(0);
            instance.configure(state.config());

            site.startAll();
            site.awaitBalanced(3);

            state.verifySessions(instance.process());
            state.verifyCopies(instance.process(), cloud.log());
            site.assertNoBugIsLogged();
        }
    }

    static List<String> format3AndTheLatestRelease() {
        return List.of("format-3", Releases.LATEST);
    }

    static List<String> olderReleasesWithFormat3() {
        return Releases.olderFrom("691928e9");
    }

    @ParameterizedTest
    @MethodSource("format3AndTheLatestRelease")
    @Tag("upgrades")
    void format3HasBatchedLinksAndKeptMessages(String deployment, @TempDir Path directory) throws IOException {
        verifyBatchedLinksAndKeptMessages(deployment, directory);
    }

    @ParameterizedTest
    @MethodSource("olderReleasesWithFormat3")
    @Tag("upgrades")
    void theRecordingsOfOlderReleasesOpenToo(String release, @TempDir Path directory) throws IOException {
        verifyBatchedLinksAndKeptMessages(release, directory);
    }

    private static void verifyBatchedLinksAndKeptMessages(String deployment, Path directory) throws IOException {
        KafkaCluster kafka = KafkaCluster.shared();
        Path fixture = Path.of("src/test/upgrade/kafka-" + deployment + ".json.gz");
        try (Site site = new Site(kafka, deployment, directory, 1, BatchesAndReplay.BRIDGES);
                Subscriber destination = Subscriber.to(site.local, "hq/#")) {
            if (Boolean.getBoolean("fixture.record") && Files.notExists(fixture)) {
                ServiceProcess.Builder writer = site.instances.get(0).builder;
                Optional.ofNullable(System.getProperty("record.release")).ifPresent(writer::release);
                site.startAll();
                site.awaitBalanced(2);
                BatchesAndReplay.fill(site.any().process(), site.local);
                site.any().process().kill();
                writer.packaged();
                TopicDump.save(kafka, deployment, fixture);
            } else {
                TopicDump.restore(kafka, fixture, deployment, UnaryOperator.identity());
            }
            site.startAll();
            site.awaitBalanced(2);

            BatchesAndReplay.verify(site.any().process(), destination);

            site.assertNoBugIsLogged();
        }
    }

    private static void recordFormat2(KafkaCluster kafka, Path directory, Path fixture) throws IOException {
        try (Site site = new Site(kafka, "format-2", directory, 1, "");
                SessionsAndCopies state = new SessionsAndCopies(site.local, site.remote, false)) {
            site.instances.get(0).configure(state.config());
            site.startAll();
            site.awaitBalanced(3);
            ServiceProcess service = site.any().process();
            state.fill(service);
            // The catalog keeps the order of writes, so the sessions are stored when this returns.
            site.any().send("POST", "/bridges/first/pause", "");
            site.any().send("POST", "/bridges/first/resume", "");
            service.kill();
            TopicDump.save(kafka, "format-2", fixture);
        }
    }

    @Test
    @Tag("upgrades")
    void instancesOfTheLatestReleaseUpgradeOneByOneWithABacklog(@TempDir Path directory) {
        String bridges = Site.bridge("a", "a/#", "") + Site.bridge("b", "b/#", "");
        try (Site site = new Site(KafkaCluster.shared(), "rolling", directory, 2, bridges);
                Publisher publisher = Publisher.to(site.local);
                Subscriber subscriber = Subscriber.to(site.remote, "#")) {
            site.instances.forEach(instance -> instance.builder.release(Releases.LATEST));
            site.startAll();
            site.awaitBalanced(2);
            List<String> names = List.of("a", "b");
            names.forEach(name -> site.any().send("POST", "/bridges/" + name + "/pause", ""));

            for (Instance instance : site.instances) {
                publisher.publishEach(50, 1, "a/1", "b/1");
                instance.process().terminate();
                instance.builder.packaged();
                instance.start().awaitReady();
                site.awaitBalanced(2);
            }

            for (String name : names) {
                assertThat(site.any().bridge(name).path("paused").asBoolean()).isTrue();
                site.any().send("POST", "/bridges/" + name + "/resume", "");
            }
            assertThat(subscriber.awaitDistinct(200).outOfOrder()).isEmpty();
            site.assertNoBugIsLogged();
        }
    }

    /**
     * The old value makes the queue move records, and the large ones are split and tagged, so the recording has every
     * kind of entry.
     */
    private static void fillAndKill(Site site) {
        site.startAll();
        ServiceProcess service = site.any().process();
        service.queues().create("values", "v/#", "\"data_retention_period\": \"36500d\"");
        site.awaitBalanced(2);
        try (Publisher publisher = Publisher.to(site.local).payloadBytes(100)) {
            publisher.publishEach(10, 1, "a/1", "a/2", "v/old");
            service.status().await("a", stats -> stats.publish() == 20);
            site.any().send("POST", "/bridges/a/pause", "");
            publisher.publishEach(30, 1, "a/1", "a/2");
            publisher.payloadBytes(600_000).publishEach(60, 1, "v/new");
            eventually(() -> assertThat(
                            site.any().queue("values").at("/stats/replaced").asInt())
                    .isEqualTo(68));
            IntStream.range(0, 20).forEach(key -> publisher.publish("v/key/" + key, 1));
            eventually(() -> assertThat(
                            site.any().queue("values").at("/stats/messages").asInt())
                    .isEqualTo(22));
        }
        service.kill();
    }
}
