package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.UserShell;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The production file between two brokers that have the manual's ACLs. */
class ProductionGuideIT {

    private static final ManualPage PRODUCTION = ManualPage.read(Path.of("docs/production.md"));
    private static final ManualPage BROKER = ManualPage.read(Path.of("docs/install/local-broker.md"));
    private static final String PASSWORD = "secret";

    @TempDir
    Path directory;

    @Test
    void theFileDoesNotCapLiveTraffic() {
        assertThat(ConfigFactory.parseString(PRODUCTION.blocks("hocon").get(0))
                        .hasPath("bridges.to-cloud.max_publish_rate"))
                .isFalse();
    }

    @Test
    void theBrokersExpiryDoesNotShortenTheSession() {
        Matcher days = Pattern.compile("persistent_client_expiration (\\d+)d").matcher(BROKER.text());
        assertThat(days.find()).isTrue();

        assertThat(ConfigFactory.parseString(PRODUCTION.blocks("hocon").get(0)).getLong("local.session_expiry_s"))
                .isBetween(
                        Duration.ofDays(3).toSeconds(),
                        Duration.ofDays(Long.parseLong(days.group(1))).toSeconds());
    }

    @Test
    @Tag("slow")
    @RequiresPrograms({"bash", "mosquitto", "mosquitto_pub", "mosquitto_sub"})
    void theChecklistAndTheRestartTestPassWithTheDocumentedAcls() throws Exception {
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        String[] steps = ManualPage.read(Path.of("docs/install/systemd.md"))
                .section("Test a restart")
                .blocks("sh")
                .get(0)
                .split("systemctl (stop|start) mqtt-dq\n", -1);
        assertThat(steps).hasSize(3);
        assertThat(steps[0]).isEqualTo(PRODUCTION.blocks("sh").get(0));
        try (Mosquitto local = Mosquitto.builder()
                        .user("mqtt-dq", PASSWORD)
                        .acl(acl(BROKER))
                        .lines(Stream.of("mosquitto", "QoS 0")
                                .flatMap(section -> BROKER.section(section)
                                        .blocks("conf")
                                        .get(0)
                                        .lines())
                                .toArray(String[]::new))
                        .build();
                Mosquitto cloud = Mosquitto.builder()
                        .tls(authority.issue("localhost"))
                        .user("site-1", PASSWORD)
                        .acl(acl(PRODUCTION))
                        .build()) {
            local.start();
            cloud.start();
            ServiceProcess.Builder site = ServiceProcess.builder("production", directory.resolve("data"))
                    .packaged()
                    .property("mqtt-dq.node-name", "site-1")
                    .config(PRODUCTION
                            .blocks("hocon")
                            .get(0)
                            .replace("localhost:1883", local.address())
                            .replace("broker.example.com:8883", "localhost:" + cloud.tlsPort())
                            .replace(
                                    "/etc/mqtt-dq/ca.crt",
                                    authority.certificate().toString())
                            .replaceAll("\\$\\{EMQXDQ_\\w+}", PASSWORD));
            String subscribe = "mosquitto_sub -p %d -u site-1 -P %s -i reader -c -q 1 -t site-1/devices/verify "
                    .formatted(cloud.port(), PASSWORD);

            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("to-cloud");
                assertThat(run(service, steps[0] + "mqtt-dq status\n" + subscribe + "-E"))
                        .contains("Verified: devices/verify -> site-1/devices/verify", "Status: ok")
                        .containsPattern("1 +2500 +2500")
                        .doesNotContain("Warning");
                service.terminate();
                run(service, steps[1].replace("mosquitto_pub", "mosquitto_pub -p " + local.port()));
            }

            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("to-cloud");
                assertThat(run(service, steps[2] + subscribe + "-C 1"))
                        .contains("Verified: devices/verify")
                        .endsWith("sent while stopped\n");
            }
        }
    }

    private static String[] acl(ManualPage page) {
        return page.blocks("acl").get(0).lines().toArray(String[]::new);
    }

    private String run(ServiceProcess service, String script) throws Exception {
        Map<String, String> environment = Map.of(
                "SERVER_PORT",
                "" + service.port(),
                "SPRING_SECURITY_USER_NAME",
                StatusApi.USERNAME,
                "SPRING_SECURITY_USER_PASSWORD",
                StatusApi.PASSWORD,
                "EMQXDQ_LOCAL_PASSWORD",
                PASSWORD);
        try (UserShell shell = new UserShell(directory, environment)) {
            return shell.run(script);
        }
    }
}
