package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.UserShell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The production file between two brokers that have the manual's ACLs. */
class ProductionGuideIT {

    private static final ManualPage PRODUCTION = ManualPage.read(Path.of("docs/production.md"));
    private static final ManualPage BROKER = ManualPage.read(Path.of("docs/install/local-broker.md"));
    private static final String PASSWORD = "secret";
    private static final String STOCK_QUEUE_LIMIT = "max_queued_messages 1000";
    private static final String[] TOPICS = {"devices/1/temp", "devices/2/temp", "devices/3/temp", "devices/4/temp"};
    private static final int OUTAGE = 20_000;
    private static final int PAYLOAD_BYTES = 300;
    private static final int STORED_PER_SECOND = 250;

    /** The page's third step. This backlog arrives in a burst, so the automatic pace would exceed the subscriber. */
    private static final String RATE = "bridges.to-cloud.max_publish_rate = 200\n";

    private static final Duration DRAIN = Duration.ofMinutes(4);

    @TempDir
    Path directory;

    @Test
    void theBrokersExpiryDoesNotShortenTheSession() {
        Matcher days = Pattern.compile("persistent_client_expiration (\\d+)d").matcher(BROKER.text());
        assertThat(days.find()).isTrue();

        assertThat(BrokerSettings.defaultSessionExpiry(false).toSeconds())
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
                .section("4. Test a restart")
                .blocks("sh")
                .get(0)
                .split("systemctl (stop|start) mqtt-dq\n", -1);
        assertThat(steps).hasSize(3);
        try (Mosquitto local = localBroker();
                Mosquitto cloud = remoteBroker(authority, List.of())) {
            String config = productionFile(local, cloud, authority);
            ServiceProcess.Builder site = site(config);
            Path file = Files.writeString(directory.resolve("bridges.conf"), config);
            Matcher check = Pattern.compile("`(mqtt-dq check .*?)`").matcher(PRODUCTION.text());
            assertThat(check.find()).isTrue();
            String subscribe = "mosquitto_sub -p %d -u site-1 -P %s -i reader -c -q 1 -t site-1/devices/verify "
                    .formatted(cloud.port(), PASSWORD);

            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("to-cloud");
                assertThat(run(service, check.group(1).replace("/etc/mqtt-dq/bridges.conf", file.toString())))
                        .contains("is valid");
                assertThat(run(service, steps[0] + "mqtt-dq status\n" + subscribe + "-E"))
                        .contains("Verified: devices/verify -> site-1/devices/verify", "Status: ok")
                        .containsPattern("1 +2500 +2500")
                        .doesNotContain("Warning");
                service.status().awaitOk("commands");
                assertThat(run(service, """
                        device() { mosquitto_sub -p %d -u device -P %s -i door -c -q 1 -t 'commands/#' -v "$@"; }
                        device -E
                        mosquitto_pub -p %d -u app -P %2$s -q 1 -t site-1/commands/open -m now
                        device -C 1
                        """.formatted(local.port(), PASSWORD, cloud.port())))
                        .isEqualTo("commands/open now\n");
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

    /** The rate alone protects a connected subscriber. One that returns late also needs the remote's larger queue. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void anOutageReachesASlowSubscriber(boolean subscriberIsLate) throws Exception {
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        List<String> remoteSettings = subscriberIsLate ? brokerSettings("mosquitto") : List.of(STOCK_QUEUE_LIMIT);
        try (Mosquitto local = localBroker();
                Mosquitto cloud = remoteBroker(authority, remoteSettings);
                SlowSubscriber application = new SlowSubscriber(cloud.uri(), "app", PASSWORD, STORED_PER_SECOND);
                Publisher devices =
                        Publisher.withLogin("device", PASSWORD, local).payloadBytes(PAYLOAD_BYTES);
                ServiceProcess service = site(productionFile(local, cloud, authority) + RATE)
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("to-cloud");
            application.connect();
            application.subscribe("site-1/#");
            application.disconnect();

            cloud.stop();
            publishOutage(devices, service);
            cloud.start();
            if (subscriberIsLate) {
                await().atMost(DRAIN)
                        .until(() -> service.bridge("to-cloud").path("publish").asInt() > 5_000);
            }
            application.connect();

            assertAllArrive(application);
        }
    }

    @Test
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void aCentralMessageQueueNeedsNoRateAndNoSession() throws Exception {
        int port = Ports.free();
        ServiceProcess.Builder central =
                ServiceProcess.builder("central", directory.resolve("central")).config("""
                        queues.declare.readings { source = listener, topic_filter = "site-1/#" }
                        listener {
                          address = "127.0.0.1", port = %d
                          users { site-1 = "{noop}%2$s", app = "{noop}%2$s" }
                          rules = [
                            { allow = true, username = site-1, publish = true, topics = ["site-1/#"] }
                            { allow = true, username = app, topics = ["$queue/readings"] }
                          ]
                        }
                        """.formatted(port, PASSWORD));
        try (Mosquitto local = localBroker();
                Publisher devices =
                        Publisher.withLogin("device", PASSWORD, local).payloadBytes(PAYLOAD_BYTES);
                ServiceProcess service = site("""
                        local { server = "%s", username = mqtt-dq, password = %s }
                        remotes.cloud { server = "127.0.0.1:%d", username = site-1, password = %2$s }
                        bridges.to-cloud { remote = cloud, filter_topic = "devices/#", remote_topic = "site-1/${topic}" }
                        """.formatted(local.address(), PASSWORD, port))
                        .start()
                        .awaitReady()) {
            local.awaitSubscribed("to-cloud");
            publishOutage(devices, service);

            try (ServiceProcess receiver = central.start().awaitReady();
                    SlowSubscriber application =
                            new SlowSubscriber("tcp://127.0.0.1:" + port, "app", PASSWORD, STORED_PER_SECOND)) {
                await().atMost(DRAIN)
                        .until(() -> service.bridge("to-cloud").path("publish").asInt() == OUTAGE);
                application.connect();
                application.subscribe("$queue/readings");

                assertAllArrive(application);
                assertThat(receiver.log()).doesNotContain(" ERROR ");
            }
        }
    }

    private static void publishOutage(Publisher devices, ServiceProcess service) {
        devices.publishEach(OUTAGE / TOPICS.length, 1, TOPICS);
        assertThat(devices.awaitAcknowledged()).isZero();
        await().until(() -> service.bridge("to-cloud").path("enqueue").asInt() == OUTAGE);
    }

    private static void assertAllArrive(SlowSubscriber application) {
        await().atMost(DRAIN)
                .untilAsserted(() -> assertThat(application.stored()).isEqualTo(OUTAGE));
    }

    private static Mosquitto localBroker() {
        Mosquitto local = Mosquitto.builder()
                .user("mqtt-dq", PASSWORD)
                .user("device", PASSWORD)
                .acl(acl(BROKER, "user device", "topic write devices/#", "topic read commands/#"))
                .persistence()
                .lines(brokerSettings("mosquitto").toArray(String[]::new))
                .lines(brokerSettings("QoS 0").toArray(String[]::new))
                .build();
        local.start();
        return local;
    }

    private static Mosquitto remoteBroker(CertificateAuthority authority, List<String> settings) {
        Mosquitto cloud = Mosquitto.builder()
                .tls(authority.issue("localhost"))
                .user("site-1", PASSWORD)
                .user("app", PASSWORD)
                .acl(acl(PRODUCTION, "user app", "topic read site-1/#", "topic write site-1/commands/#"))
                .persistence()
                .lines(settings.toArray(String[]::new))
                .build();
        cloud.start();
        return cloud;
    }

    private static List<String> brokerSettings(String section) {
        return BROKER.section(section).blocks("conf").get(0).lines().toList();
    }

    private static String[] acl(ManualPage page, String... furtherLines) {
        return Stream.concat(page.blocks("acl").get(0).lines(), Stream.of(furtherLines))
                .toArray(String[]::new);
    }

    private static String productionFile(Mosquitto local, Mosquitto cloud, CertificateAuthority authority) {
        return PRODUCTION
                .blocks("hocon")
                .get(0)
                .replace("localhost:1883", local.address())
                .replace("broker.example.com", "localhost:" + cloud.tlsPort())
                .replace("/etc/mqtt-dq/ca.crt", authority.certificate().toString());
    }

    private ServiceProcess.Builder site(String config) {
        return ServiceProcess.builder("production", directory.resolve("data"))
                .packaged()
                .property("mqtt-dq.node-name", "site-1")
                .env("EMQXDQ_LOCAL_PASSWORD", PASSWORD)
                .env("EMQXDQ_CLOUD_PASSWORD", PASSWORD)
                .config(config);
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
                PASSWORD,
                "EMQXDQ_CLOUD_PASSWORD",
                PASSWORD);
        try (UserShell shell = new UserShell(directory, environment)) {
            return shell.run(script);
        }
    }
}
