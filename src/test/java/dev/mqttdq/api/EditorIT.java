package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The first run and the editor in a real browser, against the whole service and its file. The first bridge has two
 * brokers, the later ones have no remote.
 */
@RequiresPrograms("mosquitto")
@Tag("slow")
class EditorIT {

    private static final String FILE = """
            # Kept by hand so far
            remotes {
              cloud { server = "127.0.0.1:2", username = bridge, password = kept-secret, ssl.enable = true }
              site { server = "127.0.0.1:2", username = bridge, password = old-secret }
            }
            bridges {
              to-cloud { remote = cloud, filter_topic = "devices/#", remote_topic = "fwd/${topic}" }
              plant-north { remote = site, filter_topic = "north/#", remote_topic = "${topic}", pool_size = 1, buffer_pool_size = 1 }
              plant-south { remote = site, filter_topic = "south/#", remote_topic = "${topic}", pool_size = 1, buffer_pool_size = 1 }
              lab { remote = site, filter_topic = "lab/#", remote_topic = "${topic}", enable = false }
            %s
            }
            """;

    @TempDir
    Path directory;

    @BeforeAll
    static void browserIsThere() {
        Browser.assumeThere();
    }

    @Test
    void createsTheFirstBridgeAndSavesTheFileAfterAPreview() throws Exception {
        Path file = directory.resolve("data/mqtt-dq.conf");
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        KeyPairFiles client = authority.issue("site");
        try (Mosquitto local = Mosquitto.builder().user("site", "local-secret").build();
                Mosquitto remote = Mosquitto.builder()
                        .user("bridge", "remote-secret")
                        .tls(authority.issue("localhost"))
                        .clientCertificatesOf(authority.certificate())
                        .build();
                ConfigurableApplicationContext service = start()) {
            local.start();
            remote.start();
            int port = service.getEnvironment().getRequiredProperty("local.server.port", Integer.class);

            Browser.run(
                    "editor.mjs",
                    port,
                    name -> name.equals("first")
                            ? String.join(
                                    "\n",
                                    "localhost:" + remote.tlsPort(),
                                    local.address(),
                                    authority.certificate().toString(),
                                    client.certificate().toString(),
                                    client.key().toString())
                            : FILE.formatted(disabledBridges(200)));
        }

        assertThat(file)
                .content()
                .contains(
                        "# Kept by hand so far",
                        "max_inflight",
                        "48",
                        "kept-secret",
                        "typed-over",
                        "local-secret",
                        "backup.example:1883")
                .containsPattern("receive_maximum ?[:=] ?77")
                .doesNotContain("******", "old-secret", "lab/#", "session_expiry_s", "verify");
    }

    private ConfigurableApplicationContext start() {
        return new SpringApplicationBuilder(MqttDqApplication.class)
                .run(
                        "--server.port=0",
                        "--management.server.port=0",
                        "--spring.cloud.kubernetes.enabled=false",
                        "--mqtt-dq.data-dir=" + directory.resolve("data"),
                        "--spring.security.user.name=" + ApiTest.USER,
                        "--spring.security.user.password=" + ApiTest.PASSWORD);
    }

    private static String disabledBridges(int count) {
        return IntStream.range(0, count)
                .mapToObj(index ->
                        "  site-%03d { remote = site, filter_topic = \"s/%d\", remote_topic = \"up/%d\", enable = false }"
                                .formatted(index, index, index))
                .collect(Collectors.joining("\n"));
    }
}
