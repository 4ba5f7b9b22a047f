package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
@RequiresPrograms("mosquitto")
class ManyBridgesIT {

    private static final int BRIDGES = 200;

    @Test
    void twoHundredBridgesFitA256MegabyteHeapAnd150Threads(@TempDir Path directory) {
        String bridges = IntStream.range(0, BRIDGES)
                .mapToObj(
                        i -> "bridges.b%d { remote = cloud, filter_topic = \"b%<d/#\", remote_topic = \"${topic}\" }\n"
                                .formatted(i))
                .collect(Collectors.joining());
        String[] topics = IntStream.range(0, BRIDGES * 8)
                .mapToObj(i -> "b" + i % BRIDGES + "/" + i)
                .toArray(String[]::new);
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber cloud = Subscriber.to(remote, "#");
                ServiceProcess service = ServiceProcess.builder("many-bridges", directory.resolve("data"))
                        .packaged()
                        .config(bridges)
                        .property("mqtt-dq.local.server", local.address())
                        .property("mqtt-dq.remotes.cloud.server", remote.address())
                        .start()
                        .awaitReady();
                Publisher publisher = Publisher.to(local)) {
            await().atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> service.json("/stats")
                                    .path("bridges")
                                    .valueStream()
                                    .filter(bridge ->
                                            bridge.path("status").asString().equals("ok"))
                                    .count()
                            == BRIDGES);

            // Large enough to move most partitions from their journal to a segment file.
            publisher.payloadBytes(2_000).publishEach(25, 1, topics);

            await().atMost(Duration.ofMinutes(4)).until(() -> cloud.log().distinct(), count -> count == 40_000);
            assertThat(cloud.log().outOfOrder()).isEmpty();
            assertThat(service.management("/actuator/prometheus")
                            .body()
                            .lines()
                            .filter(line -> line.startsWith("jvm_threads_peak")))
                    .singleElement()
                    .satisfies(line -> assertThat(Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                            .isLessThanOrEqualTo(150));
            assertThat(service.log()).doesNotContain("OutOfMemoryError");
        }
    }
}
