package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.reload.ReloadEvent;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.testkit.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Each source ends in a {@link ReloadEvent}, and the properties bean follows. */
@Tag("slow")
@Tag("ci")
class RefreshIT {

    private static final String CONFIG = """
            local.server = "127.0.0.1:5"
            remotes.cloud { server = "127.0.0.1:2", username = site, password = file-secret }
            bridges.up { remote = cloud, filter_topic = ["a/#", "b/#"], remote_topic = "${topic}", max_inflight = %d }
            """;

    private final List<Integer> ports = Ports.free(2);
    private final List<Reload.Outcome> outcomes = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    @Test
    void fileRestAndActuatorShareOneEvent() throws Exception {
        replace("bridges.conf", CONFIG.formatted(1));
        replace("extra.properties", "mqtt-dq.bridges.up.keepalive_s=10");
        try (ConfigurableApplicationContext context = start()) {
            context.addApplicationListener(event -> {
                if (event instanceof ReloadEvent refresh) {
                    outcomes.add(refresh.result().outcome());
                }
            });

            replace("bridges.conf", CONFIG.formatted(2));
            await().until(() -> outcomes.size() == 1);
            assertThat(properties().at("/bridges/up/max_inflight").asInt()).isEqualTo(2);

            send(ports.get(0), "PUT", "/api/v5/plugin_api/emqx_bridge_mqtt_dq/config", CONFIG.formatted(3));
            assertThat(properties().at("/bridges/up/max_inflight").asInt()).isEqualTo(3);

            replace("extra.properties", "mqtt-dq.bridges.up.keepalive_s=20");
            send(ports.get(1), "POST", "/actuator/refresh", "");
            await().until(() -> outcomes.size() == 3);
            assertThat(properties().at("/bridges/up/keepalive_s").asInt()).isEqualTo(20);

            replace("bridges.conf", CONFIG.formatted(-1));
            await().until(() -> outcomes.size() == 4);
            assertThat(outcomes)
                    .containsExactly(
                            Reload.Outcome.APPLIED,
                            Reload.Outcome.APPLIED,
                            Reload.Outcome.APPLIED,
                            Reload.Outcome.REJECTED);

            JsonNode properties = properties();
            assertThat(properties.at("/bridges/up/max_inflight").asInt()).isEqualTo(3);
            assertThat(properties.at("/bridges/up/remote_topic").asString()).isEqualTo("${topic}");
            assertThat(properties.at("/bridges/up/filter_topic/1").asString()).isEqualTo("b/#");
            assertThat(properties.at("/remotes/cloud/password").asString()).isEqualTo(Secret.MASK);
            assertThat(properties.at("/remotes/other/server").asString()).isEqualTo("127.0.0.1:3");
            assertThat(context.getBean(MqttDqProperties.class).current().remotes())
                    .containsOnlyKeys("cloud", "other");
            assertThat(send(ports.get(1), "GET", "/actuator/integrationgraph", ""))
                    .containsPattern("up-out-\\d+-publisher")
                    .doesNotContain("#0", "\"count\"", "successes");
            assertThat(send(ports.get(1), "GET", "/actuator/health", ""))
                    .contains("\"path\":\"" + directory.resolve("data") + "\"");
            assertThat(send(ports.get(1), "GET", "/actuator/configprops", ""))
                    .contains("spring.security")
                    .doesNotContain("file-secret", "argument-secret", "proxy-secret", "cluster-secret", "api-secret");
        }
    }

    private ConfigurableApplicationContext start() {
        return new SpringApplicationBuilder(MqttDqApplication.class)
                .run(
                        "--server.port=" + ports.get(0),
                        "--management.server.port=" + ports.get(1),
                        "--spring.config.additional-location=file:" + directory.resolve("extra.properties"),
                        "--spring.security.user.password=api-secret",
                        "--topic=must-not-be-substituted",
                        "--mqtt-dq.data-dir=" + directory.resolve("data"),
                        "--mqtt-dq.config-file=" + directory.resolve("bridges.conf"),
                        "--mqtt-dq.cluster.secret=cluster-secret",
                        "--mqtt-dq.remotes.other.server=127.0.0.1:3",
                        "--mqtt-dq.remotes.other.username=site",
                        "--mqtt-dq.remotes.other.password=argument-secret",
                        "--mqtt-dq.remotes.other.ssl.enable=false",
                        "--mqtt-dq.remotes.other.proxy=http://user:proxy-secret@127.0.0.1:4");
    }

    private JsonNode properties() throws IOException, InterruptedException {
        return JsonMapper.shared()
                .readTree(send(ports.get(1), "GET", "/actuator/configprops/mqtt-dq", ""))
                .findValue("mqttDqProperties")
                .path("properties");
    }

    private static String send(int port, String method, String path, String body)
            throws IOException, InterruptedException {
        String credentials = Base64.getEncoder().encodeToString("user:api-secret".getBytes(StandardCharsets.UTF_8));
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                                .header("Authorization", "Basic " + credentials)
                                .method(method, BodyPublishers.ofString(body))
                                .build(),
                        BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    private void replace(String file, String text) throws IOException {
        Path written = Files.writeString(directory.resolve("next"), text);
        Files.move(written, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }
}
