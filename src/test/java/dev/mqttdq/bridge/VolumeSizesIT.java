package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Default limits on small, large and shared ext4 volumes. Their images are sparse. Needs the right to mount one. */
@Tag("slow")
@Tag("system")
class VolumeSizesIT {

    private static final long MB = 1 << 20;

    /** btrfs commits every 30 s, and the service waits for a minute. */
    private static final Duration BTRFS_PATIENCE = Duration.ofMinutes(3);

    @TempDir
    Path directory;

    private final int port = Ports.free();
    private Path volume;

    private void mount(long bytes) throws Exception {
        mount(bytes, "loop,noinit_itable", "mkfs.ext4", "-q", "-m0", "-E", "lazy_journal_init=1");
    }

    private void mount(long bytes, String options, String... mkfs) throws Exception {
        Path image = directory.resolve("image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(bytes);
        }
        Path point = Files.createDirectory(directory.resolve("volume"));
        assumeTrue(
                Programs.succeeds(Stream.concat(Stream.of(mkfs), Stream.of(image.toString()))
                                .toArray(String[]::new))
                        && Programs.succeeds("mount", "-o", options, image.toString(), point.toString()),
                "cannot mount an image of " + mkfs[0] + " here");
        volume = point;
    }

    @AfterEach
    void unmount() throws Exception {
        if (volume != null) {
            Programs.succeeds("umount", volume.toString());
        }
    }

    @Test
    void deadLettersUseTheRoomOfALargeVolume() throws Exception {
        mount(20_000 * MB);
        leaveFree(5_000 * MB);
        try (TestBroker cloud = TestBroker.started();
                ServiceProcess service = builder(
                                "remotes.away { server = \"%s\", profile = aws-iot-core }".formatted(cloud.address()))
                        .start()
                        .awaitReady()) {
            sendPictures(100, 1_000_000);

            await().until(() -> service.status().bridge("camera").drop() == 100);
            await().until(() -> service.bridge("camera").path("dead_letters").asLong() == 100);
        }
    }

    @Test
    void retentionKeepsAllJobsAsDeadLettersWhileAQuarterIsFree() throws Exception {
        mount(6_000 * MB);
        String jobs = """
                bridges.camera.enable = false
                queues.declare.jobs { source = listener, topic_filter = "camera/#", is_lastvalue = false, dead_letter_limits = true }
                """;
        ServiceProcess.Builder builder = builder(jobs);
        try (ServiceProcess service = builder.start().awaitReady()) {
            sendPictures(600, 200_000);
            leaveFree(volume.toFile().getTotalSpace() * 26 / 100);

            builder.config(config(jobs + "queues.declare.jobs.data_retention_period = 1s"));

            service.queues().await("jobs", counts -> counts.messages() == 0);
            await().untilAsserted(() -> assertThat(
                            ServiceProcess.parse(service.queues().send("GET", "/queue/jobs", ""))
                                    .at("/stats/dead_letters")
                                    .asLong())
                    .isEqualTo(600));
        }
    }

    @Test
    void aSmallVolumeDropsTheOldestAndKeepsStoring() throws Exception {
        mount(300 * MB);
        try (ServiceProcess service = builder("").start().awaitReady()) {
            assertThat(service.bridge("camera").path("limit_bytes").asLong()).isLessThan(300 * MB);

            sendPictures(3_500, 100_000);

            await().untilAsserted(() -> {
                var camera = service.status().bridge("camera");
                assertThat(camera.drop() + camera.buffered()).isEqualTo(3_500);
                assertThat(camera.buffered()).isBetween(1_800L, 2_400L);
                assertThat(camera.reason()).contains("overflow");
            });
        }
    }

    @Test
    void aBacklogGivesWayToAnotherBridgeWhenAProgramFillsTheVolume() throws Exception {
        mount(2_400 * MB);
        try (TestBroker cloud = TestBroker.started();
                Subscriber alarms = Subscriber.to(cloud, "#");
                ServiceProcess service = builder(alarmsTo(cloud)).start().awaitReady()) {
            sendPictures(1_400, 1_000_000);

            leaveFree(0);

            assertDelivers(alarms);
            await().until(() -> free() >= volume.toFile().getTotalSpace() / 21);
            await().untilAsserted(() -> {
                var camera = service.status().bridge("camera");
                assertThat(camera.drop() + camera.buffered()).isEqualTo(1_400);
                assertThat(camera.buffered()).isGreaterThan(1_150);
            });
        }
    }

    /** Each shortage is 70 pictures, and a segment has up to 90. */
    @Test
    void onBtrfsOnlyTheShortageIsDroppedAndNothingMoreUnderASnapshot() throws Exception {
        mount(3_000 * MB, "loop", "mkfs.btrfs", "-q");
        String snapshot = volume.resolve("snapshot").toString();
        try (ServiceProcess service = builder("").start().awaitReady()) {
            sendPictures(1_800, 1_000_000);
            Programs.succeeds("sync", "-f", volume.toString());

            leaveFree(70 * MB);
            await().atMost(BTRFS_PATIENCE).until(() -> free() >= 135 * MB);
            long dropped = service.status().bridge("camera").drop();
            assertThat(dropped).isBetween(1L, 170L);

            assertThat(Programs.succeeds("btrfs", "subvolume", "snapshot", volume.toString(), snapshot))
                    .isTrue();
            leaveFree(70 * MB);
            await().atMost(BTRFS_PATIENCE)
                    .until(() -> service.get("/status").body().contains("freed no space"));
            long underSnapshot = service.status().bridge("camera").drop();
            assertThat(underSnapshot - dropped).isBetween(1L, 170L);
            assertThat(service.json("/status").path("status").asString()).isEqualTo("degraded");

            assertThat(Programs.succeeds("btrfs", "subvolume", "delete", snapshot))
                    .isTrue();
            await().atMost(BTRFS_PATIENCE)
                    .until(() -> !service.get("/status").body().contains("freed no space"));
            assertThat(service.status().bridge("camera").drop()).isEqualTo(underSnapshot);
        }
    }

    @Test
    void disablingABridgeFreesAFullVolume() throws Exception {
        mount(300 * MB);
        try (TestBroker cloud = TestBroker.started();
                Subscriber alarms = Subscriber.to(cloud, "#")) {
            ServiceProcess.Builder builder = builder(alarmsTo(cloud));
            try (ServiceProcess service = builder.start().awaitReady()) {
                sendPictures(1_500, 100_000);
                leaveFree(0);

                builder.config(config(alarmsTo(cloud) + "bridges.camera.enable = false"));

                assertDelivers(alarms);
                await().untilAsserted(() -> {
                    long setAside = service.bridge("camera").path("set_aside").asLong();
                    assertThat(setAside).isBetween(700L, 1_200L);
                    assertThat(service.status().bridge("camera").drop()).isEqualTo(1_500 - setAside);
                });
            }
        }
    }

    private void assertDelivers(Subscriber alarms) {
        try (Publisher sensor = Publisher.to("tcp://127.0.0.1:" + port)) {
            sensor.publishEach(100, 1, "alarm/1");
            alarms.awaitDistinct(100);
        }
    }

    private static String alarmsTo(TestBroker cloud) {
        return """
                remotes.cloud.server = "%s"
                bridges.alarms { source = listener, remote = cloud, filter_topic = "alarm/#", remote_topic = "${topic}" }
                """.formatted(cloud.address());
    }

    private ServiceProcess.Builder builder(String more) {
        return ServiceProcess.builder("volume-sizes", directory.resolve("data"))
                .property("mqtt-dq.data-dir", volume.resolve("data").toString())
                .config(config(more));
    }

    private String config(String more) {
        return """
                listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
                remotes.away.server = "127.0.0.1:1"
                bridges.camera { source = listener, remote = away, filter_topic = "camera/#", remote_topic = "${topic}" }
                """.formatted(port) + more;
    }

    private void sendPictures(int count, int bytes) {
        Random random = new Random(1);
        try (Publisher camera = Publisher.to("tcp://127.0.0.1:" + port)) {
            for (int i = 0; i < count; i++) {
                byte[] picture = new byte[bytes];
                random.nextBytes(picture);
                camera.publish("camera/1", picture, 1, false, new MqttProperties());
                if (i % 10 == 0) {
                    camera.awaitAcknowledged();
                }
            }
            assertThat(camera.awaitAcknowledged()).isZero();
        }
    }

    private long free() {
        return volume.toFile().getUsableSpace();
    }

    /** Another program takes the rest. Asked for more than there is, fallocate takes all and fails. */
    private void leaveFree(long bytes) throws IOException, InterruptedException {
        long wanted = bytes == 0 ? free() + MB : free() - bytes;
        Path file = Files.createTempFile(volume, "other", "");
        Programs.succeeds("fallocate", "-l", Long.toString(wanted), file.toString());
    }
}
