package dev.mqttdq.store.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.segment.LiveBytes;
import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Makes the packaged service's reads of one page fail with EIO, through a preloaded library. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@RequiresPrograms({"mosquitto", "gcc"})
class UnreadablePageIT {

    private static final int PAYLOAD_BYTES = 200;

    /** The messages of one block, which share a checksum. */
    private static final int BLOCK = 220;

    /** The most messages of one commit, which share a checksum in a journal. They fill more than a page. */
    private static final int COMMIT = 20;

    private final Mosquitto local = Mosquitto.started();
    private final Mosquitto remote = Mosquitto.started();
    private final TcpProxy link = TcpProxy.to(remote);

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        link.close();
        remote.close();
        local.close();
    }

    @Test
    void aSegmentLosesOnlyTheBlocksOnThatPageAndCountsThem() throws Exception {
        ServiceProcess.Builder builder = service("queue { seg_bytes = 512KB, compress = false }");
        try (ServiceProcess service = builder.start().awaitReady()) {
            store(service, 10_000, 10_000);
            service.terminate();
        }
        failReads(builder, ".seg", 800);

        assertTheRestArrives(builder, 10_000, 800, 2 * BLOCK);
    }

    @Test
    void aSharedJournalLosesOnlyTheCommitsOnThatPageAfterACrash() throws Exception {
        ServiceProcess.Builder builder = service("queue.commit_interval = 50ms");
        try (ServiceProcess service = builder.start().awaitReady()) {
            store(service, 400, COMMIT);
            service.kill();
        }
        failReads(builder, "shared-journal", 200);

        assertTheRestArrives(builder, 400, 200, 2 * COMMIT);
    }

    private ServiceProcess.Builder service(String setting) {
        link.refuse();
        return ServiceProcess.builder("unreadable-page", directory.resolve("data"))
                .packaged()
                .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", buffer_pool_size = 1, %s }
                        bridges.up.max_publish_rate = 0
                        """.formatted(local.address(), link.address(), setting));
    }

    /** No commit holds more than {@code step} messages. */
    private void store(ServiceProcess service, int messages, int step) {
        local.awaitSubscribed("up");
        try (Publisher publisher = Publisher.to(local).payloadBytes(PAYLOAD_BYTES)) {
            for (int stored = step; stored <= messages; stored += step) {
                publisher.publishEach(step, 1, "a/b");
                local.awaitAcknowledged("-up", stored);
            }
        }
        service.status().await("up", stats -> stats.enqueue() == messages);
    }

    private void failReads(ServiceProcess.Builder builder, String fileSuffix, int message) throws Exception {
        Path library = directory.resolve("bad-page.so");
        assertThat(Programs.succeeds(
                        "gcc",
                        "-Wall",
                        "-Werror",
                        "-shared",
                        "-fPIC",
                        "-o",
                        library.toString(),
                        "src/test/c/bad-page.c"))
                .isTrue();
        Path file = fileWith(fileSuffix, message);
        builder.env("LD_PRELOAD", library.toString())
                .env("BAD_PAGE_FILE", file.toString())
                .env("BAD_PAGE_OFFSET", Integer.toString(position(file, message)));
    }

    private Path fileWith(String suffix, int message) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(directory.resolve("data"))) {
            files = all.filter(file -> file.toString().endsWith(suffix)).toList();
        }
        for (Path file : files) {
            if (position(file, message) >= 0) {
                return file;
            }
        }
        throw new AssertionError("message " + message + " is in none of " + files);
    }

    private int position(Path file, int message) throws IOException {
        Matcher payload =
                Pattern.compile("(?<!\\d)" + message + " \\.{100}").matcher(Files.readString(file, ISO_8859_1));
        boolean isSegment = file.toString().endsWith(".seg");
        while (payload.find()) {
            if (!isSegment || LiveBytes.contain(file, payload.start(), directory.resolve("scratch"))) {
                return payload.start();
            }
        }
        return -1;
    }

    private void assertTheRestArrives(ServiceProcess.Builder builder, int stored, long unreadable, long maxLost) {
        link.accept();
        try (Subscriber cloud = Subscriber.to(remote, "#");
                ServiceProcess service = builder.start().awaitReady()) {
            BridgeStats stats = service.status().await("up", now -> now.publish() + now.drop() == stored);

            assertThat(stats.drop()).isBetween(1L, maxLost);
            assertThat(stats.status()).isNotEqualTo("ok");
            assertThat(stats.reason()).contains("lost");
            assertThat(cloud.awaitDistinct((int) stats.publish()).firstArrivals("a/b"))
                    .hasSize((int) stats.publish())
                    .isSorted()
                    .contains(0L, stored - 1L)
                    .doesNotContain(unreadable);
        }
    }
}
