package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Nothing that the service says, to anybody, holds a password. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
@Tag("ci")
class SecretsIT {

    private static final String[] SECRETS_IN_TEXT = {
        "--mqtt-dq.remotes.cloud.transport=ws",
        "--mqtt-dq.remotes.cloud.path=/mqtt?token=" + RunningService.SECRET,
        "--mqtt-dq.remotes.cloud.ssl.enable=true",
        "--mqtt-dq.remotes.cloud.ssl.certfile=-----BEGIN CERTIFICATE-----\n" + RunningService.SECRET,
        "--mqtt-dq.remotes.cloud.ssl.keyfile=-----BEGIN PRIVATE KEY-----\n" + RunningService.SECRET,
        "--mqtt-dq.remotes.other.server=wss://localhost:1/" + RunningService.SECRET + "/mqtt"
    };

    @Test
    void secretsAreNeverExposed(@TempDir Path data, CapturedOutput output) throws Exception {
        try (RunningService service = new RunningService(data, SECRETS_IN_TEXT)) {
            await().until(() ->
                    service.http().get(PluginApi.BASE + "/status").body().contains("\"status\":\"degraded\""));
            await().until(() -> service.management().get("/actuator/health").statusCode() == 200);
            for (String path : List.of(
                    "/stats",
                    "/stats/to-cloud",
                    "/status",
                    "/metrics",
                    "/bridges",
                    "/bridges/to-cloud/settings",
                    "/config/local",
                    "/config")) {
                assertHarmless(service.http().get(PluginApi.BASE + path));
            }
            for (String path : List.of("/queues", "/queue/declared", "/queues/config")) {
                assertHarmless(service.http().get(PluginApi.ROOT + path));
            }
            for (String path : List.of(
                    "health",
                    "info",
                    "prometheus",
                    "bridges",
                    "bridges/to-cloud",
                    "queues",
                    "metrics",
                    "integrationgraph",
                    "configprops")) {
                assertHarmless(service.management().get("/actuator/" + path));
            }
            assertThat(diagnostics(service)).contains("to-cloud").doesNotContain(RunningService.SECRET);
            assertHarmless(service.management().send("POST", "/actuator/refresh", ""));
            assertThat(service.http()
                            .get(PluginApi.BASE + "/bridges/to-cloud/settings")
                            .body())
                    .contains("\"password\":\"******\"");
        }
        assertThat(output).contains("to-cloud").doesNotContain(RunningService.SECRET, ApiTest.PASSWORD);
    }

    /** The content of all files in the archive. */
    private static String diagnostics(RunningService service) throws IOException, InterruptedException {
        StringBuilder content = new StringBuilder();
        try (ZipInputStream zip =
                new ZipInputStream(new ByteArrayInputStream(service.http().bytes(PluginApi.BASE + "/diagnostics")))) {
            while (zip.getNextEntry() != null) {
                content.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return content.toString();
    }

    private static void assertHarmless(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.uri().getPath()).isEqualTo(200);
        assertThat(response.body())
                .as(response.uri().getPath())
                .isNotEmpty()
                .doesNotContain(RunningService.SECRET, ApiTest.PASSWORD);
    }
}
