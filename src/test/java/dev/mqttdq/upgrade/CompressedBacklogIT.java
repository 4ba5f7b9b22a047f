package dev.mqttdq.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.InMemory;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.SlowSource;
import dev.mqttdq.testkit.Subscriber;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaged jar stores the backlog of a slow source, and is then killed, rolled back or migrated. */
@Tag("system")
@RequiresPrograms({"mosquitto", "git"})
class CompressedBacklogIT {

    /** The last release without compression. */
    private static final String UNCOMPRESSED_RELEASE = "8abb615a";

    private static final int NOISE_BYTES = 1_000;
    private static final int MAX_MESSAGES = 30_000;

    @TempDir(factory = InMemory.class)
    Path directory;

    private final Mosquitto remote = Mosquitto.started();
    private final int listener = Ports.free();
    private ServiceProcess.Builder service;
    private int stored;

    @BeforeEach
    void configure() {
        service = ServiceProcess.builder("compressed-backlog", directory.resolve("data"))
                .config(config("32MB"));
    }

    @AfterEach
    void stopRemote() {
        remote.close();
    }

    private String config(String limit) {
        return SlowSource.bridgeTo(remote, listener) + "bridges.up.queue.max_total_bytes = " + limit;
    }

    private ServiceProcess startPaused() {
        ServiceProcess started = service.packaged().start().awaitReady();
        started.status().operate("up", "pause");
        return started;
    }

    private void storeUntil(BooleanSupplier condition) {
        try (SlowSource source = new SlowSource(listener, stored, NOISE_BYTES)) {
            while (!condition.getAsBoolean()) {
                assertThat(stored).isLessThan(MAX_MESSAGES);
                source.publish(1);
                stored = source.next();
            }
        }
    }

    private Path partition() {
        return directory.resolve("data/emqx_bridge_mqtt_dq/up/0");
    }

    private List<String> files(String regex) {
        return Stream.of(partition().toFile().list())
                .filter(name -> name.matches(regex))
                .toList();
    }

    private int compressedSegments() {
        return files("\\d+-\\d+\\.seg").size();
    }

    private boolean isCompressing() {
        return !files(".*\\.rewriting").isEmpty();
    }

    private Map<String, ByteBuffer> contents() throws IOException {
        Map<String, ByteBuffer> contents = new TreeMap<>();
        for (String name : files(".*")) {
            contents.put(name, ByteBuffer.wrap(Files.readAllBytes(partition().resolve(name))));
        }
        return contents;
    }

    private void assertAllArriveOnceAndInOrder(ServiceProcess.Builder builder) {
        try (Subscriber cloud = Subscriber.to(remote, "#");
                ServiceProcess started = builder.start().awaitReady()) {
            started.status().operate("up", "resume");

            List<String> arrived = cloud.awaitDistinct(stored).arrivals().stream()
                    .map(Arrival::text)
                    .toList();

            assertThat(arrived).hasSize(stored);
            assertThat(IntStream.range(0, stored))
                    .allMatch(i -> arrived.get(i).equals(SlowSource.payload(i, NOISE_BYTES)));
            assertThat(started.status().awaitClosed("up").drop()).isZero();
        }
    }

    @Test
    @Tag("ci")
    void aKillDuringACompressionLosesNothing() {
        do {
            try (ServiceProcess running = startPaused()) {
                storeUntil(() -> compressedSegments() >= 2 && isCompressing());
                running.kill();
            }
            // The compression may have ended before the kill.
        } while (!isCompressing());

        assertAllArriveOnceAndInOrder(service);
    }

    @Test
    @Tag("upgrades")
    void theFormerReleaseRefusesACompressedBacklogAndChangesNothing() throws IOException {
        try (ServiceProcess running = startPaused()) {
            storeUntil(() -> compressedSegments() == 1);
            running.terminate();
        }
        Map<String, ByteBuffer> before = contents();

        try (ServiceProcess former = service.release(UNCOMPRESSED_RELEASE).start()) {
            await().until(() -> former.log().contains("was written by a newer version"));
        }

        assertThat(contents()).isEqualTo(before);
        assertAllArriveOnceAndInOrder(service.packaged());
    }

    @Test
    @Tag("upgrades")
    void migrateRefusesABacklogThatExceedsItsLimitUncompressed() throws IOException {
        service.config(config("2MB"));
        try (ServiceProcess running = startPaused()) {
            storeUntil(() -> stored == 1_200);
            assertThat(running.status().bridge("up").drop()).isZero();
            running.terminate();
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(output, true, UTF_8);

        int exitCode = new CommandLine(InputStream.nullInputStream(), print, print, name -> null)
                .run(
                        "migrate",
                        Files.writeString(directory.resolve("bridges.conf"), config("2MB"))
                                .toString(),
                        "--mqtt-dq.data-dir=" + directory.resolve("data"),
                        "--mqtt-dq.cluster.secret=shared",
                        "--mqtt-dq.engine.type=kafka",
                        "--mqtt-dq.engine.kafka.bootstrap_servers=127.0.0.1:" + Ports.free());

        assertThat(exitCode).isNotZero();
        assertThat(output.toString(UTF_8)).contains("bridge up would drop messages on Kafka", "above 3MB");
        assertAllArriveOnceAndInOrder(service);
    }
}
