package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two cameras and default limits on a real file system. Needs the right to mount one, and its size in memory. */
@Tag("slow")
@Tag("system")
class AutomaticLimitsIT {

    private static final long MEGABYTE = 1 << 20;

    /** Three quarters of it exceed the guaranteed size of two partitions. */
    private static final long VOLUME = 3_200 * MEGABYTE;

    private static final int PICTURE = 1_000_000;
    private static final List<String> BRIDGES = List.of("a", "b");

    @TempDir
    Path volume;

    @TempDir
    Path elsewhere;

    private final int port = Ports.free();
    private final byte[] picture = new byte[PICTURE];

    @BeforeEach
    void mount() throws Exception {
        new Random(1).nextBytes(picture);
        assumeTrue(
                Programs.succeeds("mount", "-t", "tmpfs", "-o", "size=" + VOLUME, "tmpfs", volume.toString()),
                "cannot mount a tmpfs here");
    }

    @AfterEach
    void unmount() throws Exception {
        Programs.succeeds("umount", volume.toString());
    }

    @Test
    void backlogsFillThreeQuartersAndOutlastAnotherProgram() throws IOException {
        ServiceProcess.Builder builder =
                ServiceProcess.builder("automatic", elsewhere.resolve("data")).config(config(""));
        long kept;
        try (ServiceProcess service = builder.start().awaitReady()) {
            send(1_200);
            assertThat(dropped(service)).as("with room").isZero();
            assertThat(service.bridge("a").path("limit_bytes").asLong()).isGreaterThan(1_200L * PICTURE);

            send(200);
            assertThat(free()).isBetween(VOLUME / 4 - 200 * MEGABYTE, VOLUME / 4 + 100 * MEGABYTE);
            kept = awaitQueued(service, 2_400, 2_530);

            occupy(400 * MEGABYTE);
            send(50);
            kept = awaitQueued(service, kept - 4, kept + 4);
            service.kill();
        }
        try (ServiceProcess service = builder.start().awaitReady()) {
            send(50);
            kept = awaitQueued(service, kept - 6, kept + 10);

            // A write of the service would take some of the measured space.
            service.freeze();
            occupy(free());
            service.thaw();
            await().until(() -> free() >= VOLUME / 20);
            // A twentieth is 168 pictures, and a segment up to 105. The oldest segments are partly dropped already.
            kept = awaitQueued(service, kept - 280, kept - 1);
            service.kill();
        }
        try (ServiceProcess service = builder.start().awaitReady()) {
            awaitQueued(service, kept, kept + 6);

            builder.config(config("bridges.b.queue.max_total_bytes = 200MB"));
            await().until(() -> free() > 800 * MEGABYTE);
            send(5);
            assertThat(service.status().bridge("a").buffered()).isGreaterThan(1_070);
        }
    }

    @Test
    void deadLettersExceedTheirGuaranteedSizeAlsoAcrossARestart() {
        try (TestBroker cloud = TestBroker.started()) {
            ServiceProcess.Builder builder = ServiceProcess.builder("automatic-dead", volume.resolve("data"))
                    .config(config("""
                            remotes.away { server = "%s", profile = aws-iot-core }
                            queues.declare.jobs { source = listener, topic_filter = "a/#", limits.max_message_count = 1, dead_letter_limits = true }
                            """.formatted(cloud.address())));
            try (ServiceProcess service = builder.start().awaitReady()) {
                send(100);
                awaitDeadLetters(service);
                service.terminate();
            }
            try (ServiceProcess service = builder.start().awaitReady()) {
                awaitDeadLetters(service);
            }
        }
    }

    private static void awaitDeadLetters(ServiceProcess service) {
        await().untilAsserted(() -> {
            assertThat(service.bridge("a").path("dead_letters").asLong()).isEqualTo(100);
            assertThat(ServiceProcess.parse(service.queues().send("GET", "/queue/jobs", ""))
                            .at("/stats/dead_letters")
                            .asLong())
                    .isEqualTo(99);
        });
    }

    private String config(String more) {
        return """
                listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
                remotes.away.server = "127.0.0.1:1"
                bridges.a { source = listener, remote = away, filter_topic = "a/#", remote_topic = "${topic}", queue.base_dir = "%2$s" }
                bridges.b { source = listener, remote = away, filter_topic = "b/#", remote_topic = "${topic}", queue.base_dir = "%2$s" }
                """.formatted(port, volume) + more;
    }

    private void send(int picturesEach) {
        try (Publisher camera = Publisher.to("tcp://127.0.0.1:" + port)) {
            for (int i = 0; i < picturesEach; i++) {
                BRIDGES.forEach(bridge -> camera.publish(bridge + "/1", picture, 1, false, new MqttProperties()));
                if (i % 10 == 0) {
                    camera.awaitAcknowledged();
                }
            }
            assertThat(camera.awaitAcknowledged()).isZero();
        }
    }

    private static long dropped(ServiceProcess service) {
        return BRIDGES.stream()
                .mapToLong(name -> service.status().bridge(name).drop())
                .sum();
    }

    private static long awaitQueued(ServiceProcess service, long min, long max) {
        await().untilAsserted(() -> assertThat(queued(service)).isBetween(min, max));
        return queued(service);
    }

    private static long queued(ServiceProcess service) {
        return BRIDGES.stream()
                .mapToLong(name -> service.status().bridge(name).buffered())
                .sum();
    }

    private long free() {
        return volume.toFile().getUsableSpace();
    }

    private void occupy(long bytes) throws IOException {
        try (OutputStream other =
                Files.newOutputStream(volume.resolve("other"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (long left = bytes; left > 0; left -= PICTURE) {
                other.write(picture, 0, (int) Math.min(left, PICTURE));
            }
        }
    }
}
