package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Publication;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Twenty readings a second and a camera share a satellite link of 16 KB/s, with a round trip of 700 ms. */
@Tag("slow")
@Tag("ci")
class PriorityScenariosTest {

    private static final int BYTES_PER_SECOND = 16_000;
    private static final int SECONDS = 120;
    private static final String BRIDGES = """
            bridges.engine { remote = cloud, filter_topic = "engine/#" }
            bridges.camera { remote = cloud, filter_topic = "camera/#" }
            """;
    private static final String ENGINE_FIRST = "bridges.engine.priority = 9\n";

    private final List<Duration> readingDelays = new ArrayList<>();
    private final List<Duration> pictureDelays = new ArrayList<>();
    private ScriptedSite site;
    private int readingsPerTenth = 2;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.uplink =
                new Link(site.scheduler, new SharedWire(site.scheduler, site.cloud, BYTES_PER_SECOND), ofMillis(350));
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public void routed(Publication message) {
                long publishedAt = Long.parseLong(message.text().strip());
                (message.topic().startsWith("engine") ? readingDelays : pictureDelays)
                        .add(Duration.ofNanos(site.scheduler.nanoTime() - publishedAt));
            }
        });
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource({
        "'bridges.engine.priority = 9', 300000, 1",
        "'bridges.engine.priority = 9', 15000, 20",
        "'bridges.engine.priority = 9, remotes.cloud.max_bytes_per_second = 14KB', 300000, 1",
        "'', 300000, 1"
    })
    void picturesDelayNoReading(String settings, int pictureBytes, int cameras) {
        run(settings, pictureBytes, cameras);

        assertThat(readingDelays).hasSize(20 * SECONDS);
        assertThat(percentile(readingDelays, 99)).isLessThan(ofSeconds(1));
        assertThat(pictureDelays).hasSizeGreaterThanOrEqualTo(4 * cameras);
    }

    /** The link's buffer takes a whole picture, and no reading can pass it there. */
    @Test
    void behindADeepBufferAReadingWaitsForTwoPicturesAtMost() {
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(350));
        site.uplink.bytesPerSecond = BYTES_PER_SECOND;

        run(ENGINE_FIRST, 300_000, 1);

        assertThat(readingDelays).hasSizeGreaterThan(20 * (SECONDS - 40));
        assertThat(percentile(readingDelays, 100)).isLessThan(ofSeconds(42));
        assertThat(pictureDelays).hasSizeGreaterThanOrEqualTo(4);
    }

    @Test
    void picturesWithPriorityKeepMostOfTheLinkBesideABacklog() {
        readingsPerTenth = 20;

        run("bridges.camera.priority = 9", 200_000, 1);

        assertThat(pictureDelays).hasSize(SECONDS / 20).allMatch(delay -> delay.compareTo(ofSeconds(20)) < 0);
        assertThat(readingDelays).hasSizeGreaterThan(40 * SECONDS);
    }

    /** Each camera takes a picture every 20 s. */
    private void run(String settings, int pictureBytes, int cameras) {
        site.start(BRIDGES + settings);
        for (int tenth = 0; tenth < 10 * SECONDS; tenth++) {
            for (int camera = 0; camera < cameras && tenth % 200 == 0; camera++) {
                publish("camera/" + camera, pictureBytes);
            }
            for (int reading = 0; reading < readingsPerTenth; reading++) {
                publish("engine/" + (tenth + reading) % 10, 80);
            }
            site.run(ofMillis(100));
        }
        site.run(ofSeconds(2));
    }

    private void publish(String topic, int bytes) {
        site.local.publish(topic, site.scheduler.nanoTime() + " ".repeat(bytes));
    }

    private static Duration percentile(List<Duration> delays, int percent) {
        return delays.stream().sorted().toList().get((delays.size() - 1) * percent / 100);
    }
}
