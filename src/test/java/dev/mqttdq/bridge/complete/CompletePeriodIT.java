package dev.mqttdq.bridge.complete;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Every interface shows the same period. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class CompletePeriodIT {

    private static final int MAX_BYTES_PER_BRIDGE = 70;

    @AutoClose
    private final Mosquitto local = Mosquitto.started();

    @AutoClose
    private final Mosquitto remote = Mosquitto.started();

    private static Instant time(JsonNode bridge, String field) {
        return Instant.parse(bridge.path(field).asString(Instant.EPOCH.toString()));
    }

    private static Instant awaitComplete(ServiceProcess service, String bridge) {
        Instant now = Instant.now();
        await().atMost(Duration.ofMinutes(1))
                .until(() -> time(service.bridge(bridge), "complete_until").isAfter(now));
        return now;
    }

    @Test
    void theApiTheCommandTheMetricsAndTheLastReportShowIt(@TempDir Path directory) {
        String settings = """
                local.server = "%s"
                remotes.hq.server = "%s"
                listener { port = %d, allow_anonymous = true }
                notify { topic = "status", at = [hq], interval_s = 3600 }
                bridges.up { remote = hq, filter_topic = "t/#" }
                bridges.direct { source = listener, remote = hq, filter_topic = "d/#" }
                bridges.latest { remote = hq, filter_topic = "l/#", queue.keep = latest }
                """.formatted(local.address(), remote.address(), Ports.free());
        try (Subscriber reports = Subscriber.to(remote, "status");
                ServiceProcess service = ServiceProcess.builder("complete-period", directory)
                        .inside()
                        .config(settings)
                        .start()
                        .awaitReady()) {
            await().until(() -> service.bridge("up").path("local_connected").asBoolean());
            Publisher.publishAll(local, 3, 1, "t/1");
            awaitComplete(service, "direct");
            Instant covered = awaitComplete(service, "up");
            JsonNode up = service.bridge("up");
            Instant from = time(up, "complete_from");

            assertThat(up.path("publish").asLong()).isEqualTo(3);
            assertThat(up.path("complete_reason").asString()).isEqualTo("new");
            assertThat(up.path("doubts")).isEmpty();
            assertThat(Commands.run(service, "status"))
                    .containsPattern("\nup +" + from + " +\\S+Z +new data directory or bridge\n")
                    .containsPattern("\nlatest +- +- +no claim, because it has queue.keep = latest\n");
            assertThat(service.management("/actuator/prometheus").body())
                    .contains(
                            "mqtt_dq_bridge_complete_from_timestamp_seconds{bridge=\"up\"} "
                                    + (double) from.getEpochSecond(),
                            "mqtt_dq_bridge_complete_until_timestamp_seconds{bridge=\"up\"}",
                            "mqtt_dq_bridge_complete_reason{bridge=\"up\",reason=\"new\"} 1")
                    .doesNotContain("timestamp_seconds{bridge=\"latest\"");

            service.terminate();

            await().until(() -> reports.log().arrivals().stream()
                    .anyMatch(arrival -> arrival.text().contains("offline")));
            List<Arrival> all = reports.log().arrivals();
            JsonNode bridges =
                    JsonMapper.shared().readTree(all.get(all.size() - 2).text()).path("bridges");
            assertThat(bridges.findParents("complete"))
                    .extracting(bridge -> bridge.path("name").asString())
                    .containsExactlyInAnyOrder("up", "direct");
            assertThat(bridges.findValues("complete")).allSatisfy(period -> {
                assertThat(period.path("until").asLong()).isGreaterThanOrEqualTo(covered.getEpochSecond());
                assertThat(",\"complete\":" + period).hasSizeLessThanOrEqualTo(MAX_BYTES_PER_BRIDGE);
            });
        }
    }
}
