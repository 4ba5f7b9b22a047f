package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.WireClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What dialogs and guides say, and how long names and numbers are shown. */
@Tag("slow")
class PageDetailsIT {

    private static final String DEVICE = "pump_station_north";

    @Test
    void namesConsequencesAndHidesNothing(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        int port = Ports.free();
        String configuration = """
                remotes.cloud.server = "127.0.0.1:%d"
                listener {
                  address = "127.0.0.1", port = %d, users.%s = "{noop}secret"
                  rules = [{ allow = true, topics = ["$queue/commands/devices/${username}/#"] }]
                }
                """.formatted(Ports.free(), port, DEVICE);
        try (ServiceProcess service = ServiceProcess.builder("page-details", directory)
                .config(configuration)
                .start()
                .awaitReady()) {
            for (String queue : List.of(
                    "'name': 'results', 'topic_filter': 'results/#'",
                    "'name': 'failed', 'topic_filter': 'failed/#'",
                    "'name': 'jobs', 'topic_filter': 'jobs/#', 'outcome_queue': 'results', 'dead_letter_queue': 'failed'")) {
                String body = ("{'source': 'listener', 'is_lastvalue': false, " + queue + "}").replace('\'', '"');
                assertThat(service.queues().send("POST", "/queues", body).statusCode())
                        .isEqualTo(200);
            }
            // A save leaves a version to restore.
            assertThat(service.exchange(service.authorized(service.restRequest("/config"))
                                    .header("Content-Type", "application/json")
                                    .method(
                                            "PATCH",
                                            BodyPublishers.ofString("{\"traffic\": {\"count_topics\": true}}")))
                            .statusCode())
                    .isEqualTo(200);
            try (WireClient connected = WireClient.connected(
                    port,
                    connect -> connect.clientId("greenhouse_sensor")
                            .keepAlive(0)
                            .username(DEVICE)
                            .password("secret".getBytes(StandardCharsets.UTF_8)))) {
                Browser.run("details.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> "");
            }
        }
    }
}
