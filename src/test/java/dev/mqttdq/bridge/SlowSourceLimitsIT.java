package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.InMemory;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.SlowSource;
import dev.mqttdq.testkit.TestBroker;
import java.io.File;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Limits count files, whose size for a slow source is far from that of their records. */
@Tag("slow")
class SlowSourceLimitsIT {

    private static final long MEGABYTE = 1 << 20;

    @TempDir(factory = InMemory.class)
    Path directory;

    private final TestBroker remote = TestBroker.started();
    private final int listener = Ports.free();
    private final String base = SlowSource.bridgeTo(remote, listener);

    @AfterEach
    void stopRemote() {
        remote.close();
    }

    private ServiceProcess.Builder service(String settings) {
        return ServiceProcess.builder("slow-source-limits", directory.resolve("data"))
                .config(base + settings)
                .inside();
    }

    private long segmentBytes(String partition) {
        File[] files = directory
                .resolve("data/emqx_bridge_mqtt_dq/up/" + partition)
                .toFile()
                .listFiles();
        return Stream.of(files)
                .filter(file -> file.getName().endsWith(".seg"))
                .mapToLong(File::length)
                .sum();
    }

    @Test
    void theDryRunAnnouncesTheLossOfALowerLimit() {
        ServiceProcess.Builder builder = service("");
        try (ServiceProcess service = builder.start().awaitReady();
                SlowSource source = new SlowSource(listener, 0, 0)) {
            service.status().operate("up", "pause");
            source.publish(6_000);
            String lower = base + "bridges.up.queue.max_total_bytes = 300KB";

            JsonNode losses = ServiceProcess.parse(
                            service.queues().send("PUT", "/plugin_api/emqx_bridge_mqtt_dq/config?dry_run=true", lower))
                    .required("losses");

            assertThat(losses).hasSize(1);
            long forecast = Long.parseLong(losses.get(0).asString().replaceAll(".*about (\\d+) .*", "$1"));
            builder.config(lower);
            await().until(() -> {
                source.publish(1);
                return service.status().bridge("up").drop() > 0;
            });
            assertThat(service.status().bridge("up").drop()).isCloseTo(forecast, withinPercentage(15));
        }
    }

    @Test
    void keptCopiesStayWithinTheLimitAndMakeRoomForTheBacklog() {
        String settings = "bridges.up.queue { max_total_bytes = 1MB, keep_delivered = 1d }";
        try (ServiceProcess service = service(settings).start().awaitReady();
                SlowSource source = new SlowSource(listener, 0, 100)) {
            source.publish(8_000);
            service.status().awaitClosed("up");
            await().untilAsserted(() -> assertThat(segmentBytes("delivered")).isBetween(MEGABYTE / 2, MEGABYTE));

            service.status().operate("up", "pause");
            while (segmentBytes("0") < MEGABYTE / 4 * 3) {
                source.publish(100);
            }

            await().untilAsserted(() ->
                    assertThat(segmentBytes("delivered") + segmentBytes("0")).isLessThan(MEGABYTE + MEGABYTE / 8));
            assertThat(service.status().bridge("up").drop()).isZero();
        }
    }
}
