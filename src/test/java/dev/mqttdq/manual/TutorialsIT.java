package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.UserShell;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tutorials as written, except for port numbers, and compares the output that they show. */
@RequiresPrograms({"bash", "mosquitto", "mosquitto_pub", "mosquitto_sub"})
class TutorialsIT {

    private static final Pattern MQTT_PORT = Pattern.compile("\\b(\\d?188[34]|8883)\\b");

    private final int managementPort = Ports.free();
    private final Map<String, Integer> ports = new HashMap<>();

    @TempDir
    Path directory;

    @Test
    @Tag("slow")
    @Tag("ci")
    void readmeBridge() throws Exception {
        CertificateAuthority authority = CertificateAuthority.create(directory, "public");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.builder()
                        .tls(authority.issue("localhost"))
                        .user("site-1", "your-password")
                        .build();
                UserShell shell = new UserShell(directory, portVariables())) {
            cloud.start();
            ManualPage page = withFreePorts("README.md");
            Files.writeString(
                    directory.resolve("bridges.conf"),
                    at(local)
                            + page.blocks("hocon")
                                    .get(0)
                                    .replace("broker.example.com", "localhost:" + cloud.tlsPort()));
            String subscribe = "mosquitto_sub -p %d -u site-1 -P your-password -i reader -c -q 1 -t '#' -v "
                    .formatted(cloud.port());
            shell.run(subscribe + "-E");

            shell.startJobs(trusting(authority, shell) + page.blocks("sh").get(1));
            awaitMetric("mqtt_dq_bridge_local_connected", 1);
            shell.run("mosquitto_pub -p " + local.port() + " -q 1 -t devices/7 -m 21.5");

            assertThat(shell.run(subscribe + "-C 1")).isEqualTo("devices/7 21.5\n");
            ManualPage stack =
                    ManualPage.read(Path.of("docs/internals/spring.md")).section("Integration graph");
            assertThat(shell.run(stack.blocks("sh").get(0).replace("8081", "" + managementPort)))
                    .isEqualToIgnoringWhitespace(stack.blocks("text").get(0));
        }
    }

    /** The README relies on the default port, which a test cannot take. */
    private static String at(Mosquitto local) {
        return "local.server = \"" + local.address() + "\"\n";
    }

    /** Returns a command that makes the JVM trust a CA, as it trusts that of a public broker. */
    private static String trusting(CertificateAuthority authority, UserShell shell) throws Exception {
        shell.run("'%s' -importcert -noprompt -file '%s' -keystore trusted.p12 -storepass changeit"
                .formatted(Path.of(System.getProperty("java.home"), "bin", "keytool"), authority.certificate()));
        return "export JAVA_TOOL_OPTIONS='-Djavax.net.ssl.trustStore=trusted.p12"
                + " -Djavax.net.ssl.trustStorePassword=changeit'\n";
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void readmeQueue() throws Exception {
        try (Mosquitto local = Mosquitto.started();
                UserShell shell = new UserShell(directory, portVariables())) {
            ports.put("1883", local.port());
            ManualPage page = withFreePorts("README.md");
            Files.writeString(
                    directory.resolve("queues.conf"),
                    at(local) + page.blocks("hocon").get(1));

            shell.startJobs(page.blocks("sh").get(1).replace("bridges.conf", "queues.conf"));
            awaitMetric("mqtt_dq_queue_local_connected", 1);

            assertThat(shell.run(page.blocks("sh").get(2))).isEqualTo("jobs/1 resize\n");
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void gettingStarted() throws Exception {
        ManualPage page = withFreePorts("docs/getting-started.md");
        List<String> steps = page.blocks("sh");
        assertThat(steps).hasSize(5);
        Files.writeString(
                directory.resolve("bridges.conf"), page.blocks("hocon").get(0));
        try (UserShell shell = shell()) {
            assertThat(shell.run(steps.get(0)).lines())
                    .containsAll(page.blocks("text").get(0).lines().toList());
            shell.startJobs(steps.get(1));
            awaitMetric("mqtt_dq_bridge_local_connected", 1);
            shell.run(steps.get(2));
            awaitMetric("emqx_bridge_mqtt_dq_bridge_enqueue_total", 1);
            shell.startJobs(steps.get(3));
            awaitMetric("emqx_bridge_mqtt_dq_bridge_publish_total", 1);
            awaitMetric("mqtt_dq_connector_connected", 4);

            assertThat(shell.run(steps.get(4))).isEqualTo(page.blocks("text").get(1));
            assertThat(shell.run(String.join(
                            "", withFreePorts("docs/reference/cli.md").blocks("sh"))))
                    .contains(
                            "is valid", "{bcrypt}", "Status: ok", "Exported 0", "Resent 0", "Verified: devices/verify");
            assertThat(shell.run("sudo() { \"$@\"; }\n"
                            + withFreePorts("docs/troubleshooting.md")
                                    .blocks("sh")
                                    .get(0)))
                    .contains("Status: ok");
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void directPublishing() throws Exception {
        try (Mosquitto cloud = Mosquitto.started();
                UserShell shell = shell()) {
            ports.put("1883", cloud.port());
            ManualPage page = withFreePorts("docs/bridges/direct-publishing.md");
            Files.writeString(
                    directory.resolve("direct.conf"),
                    page.blocks("hocon").get(0).replace("broker.example.com", "localhost") + "listener.port = "
                            + port("1884"));
            shell.startJobs(page.blocks("sh").get(0));
            awaitMetric("mqtt_dq_bridge_local_connected", 1);

            assertThat(shell.run(page.blocks("sh").get(1)))
                    .isEqualTo(page.blocks("text").get(0));
            awaitMetric("emqx_bridge_mqtt_dq_bridge_publish_total", 1);
        }
    }

    @Test
    @Tag("slow")
    @RequiresPrograms("openssl")
    void securingDevices() throws Exception {
        ManualPage page = withFreePorts("docs/bridges/securing-devices.md");
        assertThat(page.blocks("sh")).hasSize(9);
        Files.writeString(directory.resolve("site.conf"), page.blocks("hocon").get(0));
        Path output = directory.resolve("steps.txt");
        try (UserShell shell = shell()) {
            // The steps share variables and jobs. As in an interactive shell, a failed command does not end them.
            shell.startJobs("set +e\n{\n" + String.join("", page.blocks("sh")) + "} > steps.txt 2>&1\n");

            await().atMost(Duration.ofMinutes(5))
                    .untilAsserted(() -> assertThat(output).hasContent(String.join("", page.blocks("text"))));
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void queueQuickStart() throws Exception {
        try (Mosquitto broker = Mosquitto.started();
                UserShell shell = shell()) {
            ManualPage page = fillQueues(broker, shell);

            assertThat(shell.run(page.blocks("sh").get(2)))
                    .isEqualTo(page.blocks("text").get(0));
        }
    }

    @Test
    @RequiresPrograms("node")
    @Tag("slow")
    void mqttJsConsumer() throws Exception {
        Path modules = Programs.mqttJsModules();
        Path link = Files.createSymbolicLink(directory.resolve("node_modules"), modules);
        try {
            consume("js", "consumer.mjs", "");
        } finally {
            Files.delete(link);
        }
    }

    @Test
    @Tag("slow")
    void pahoConsumer() throws Exception {
        consume("python", "consumer.py", "PATH=" + Programs.pythonWithPaho().getParent() + ":$PATH\n");
    }

    @Test
    @RequiresPrograms("openssl")
    @Tag("slow")
    @Tag("ci")
    void privateCaWithClientCertificate() throws Exception {
        try (Mosquitto local = Mosquitto.started();
                UserShell shell = shell()) {
            ports.put("1883", local.port());
            ManualPage written = withFreePorts("docs/bridges/tls.md");
            ManualPage page = new ManualPage(
                    written.file(),
                    written.text()
                            .replace("broker.example.com", "localhost")
                            .replace("/etc/mosquitto/certs", directory.toString())
                            .replace("/etc/mqtt-dq", directory.toString()));
            Files.writeString(
                    directory.resolve("bridges.conf"), page.blocks("hocon").get(0));
            // Started as root, mosquitto would switch to a user who cannot read the keys.
            Files.writeString(
                    directory.resolve("mosquitto.conf"),
                    page.blocks("properties").get(0) + "user " + System.getProperty("user.name") + "\n");

            assertThat(shell.run(String.join("", page.blocks("sh")))).contains("is valid");
            shell.startJobs("mosquitto -c mosquitto.conf &\njava -jar mqtt-dq.jar --config=bridges.conf &\n");
            awaitMetric("mqtt_dq_bridge_local_connected", 1);
            shell.run("mosquitto_pub -p " + local.port() + " -q 1 -t devices/7 -m 21.5");

            awaitMetric("emqx_bridge_mqtt_dq_bridge_publish_total", 1);
        }
    }

    @Test
    @Tag("slow")
    @RequiresPrograms({"cc", "mosquitto_passwd"})
    void deviceCommands() throws Exception {
        Programs.assumeInstalled(
                Programs.succeeds("cc", "-E", "-include", "mosquitto.h", "-x", "c", "/dev/null"), "libmosquitto-dev");
        try (Mosquitto broker = Mosquitto.started();
                UserShell shell = shell()) {
            ports.put("1883", broker.port());
            ManualPage page = withFreePorts("docs/queues/device-commands.md");
            List<String> steps = new ArrayList<>(page.section("Store commands").blocks("sh"));
            steps.addAll(page.section("Running a command at most once").blocks("sh"));
            assertThat(steps).hasSize(5);
            Files.writeString(directory.resolve("pump.c"), page.blocks("c").get(0));
            Files.writeString(
                    directory.resolve("devices.conf"), page.blocks("hocon").get(0));
            shell.startJobs(steps.get(0));
            awaitMetric("mqtt_dq_queue_local_connected", 2);
            await().until(() -> Ports.accepts(port("1884")));
            shell.run(steps.get(1));
            awaitMetric("mqtt_dq_queue_enqueued_total", 5);

            assertThat(shell.run(steps.get(2))).isEqualTo(page.blocks("text").get(0));
            assertThat(shell.run(steps.get(3))).isEqualTo(page.blocks("text").get(1));
            assertThat(shell.run(steps.get(4))).isEqualTo(page.blocks("text").get(2));
            assertThat(shell.run(withFreePorts("docs/queues/managing.md")
                            .section("Message groups")
                            .blocks("sh")
                            .get(0)))
                    .containsPattern("(?m)^devices/pump-4 +1 .* 0$");
        }
    }

    @Test
    @Tag("slow")
    void sendingCommands() throws Exception {
        Programs.require("jq");
        try (Mosquitto broker = Mosquitto.started();
                UserShell shell = shell()) {
            ports.put("1883", broker.port());
            String devices = withFreePorts("docs/queues/device-commands.md")
                    .blocks("hocon")
                    .get(0);
            ManualPage page =
                    withFreePorts("docs/queues/device-commands.md").section("Sending commands from an application");
            List<String> steps = page.blocks("sh");
            assertThat(steps).hasSize(4);
            Files.writeString(
                    directory.resolve("sender.conf"),
                    devices + page.blocks("conf").get(0));
            shell.startJobs(steps.get(0));
            await().until(() -> Ports.accepts(port("1884")));
            shell.run(steps.get(1));

            assertThat(shell.run(steps.get(2))).isEqualTo(page.blocks("text").get(0));
            assertThat(shell.run(steps.get(3))).isEqualTo(page.blocks("text").get(1));

            shell.run(steps.get(1));
            shell.run(steps.get(2));
            assertThat(shell.run(steps.get(3).replace(".record.outcome", ".record.user")))
                    .isEqualTo("request-17 pump-3\nrequest-18 null\n");
            assertThat(shell.run(steps.get(2).replace("-u pump-3", "-u scheduler")))
                    .contains("denied");
            shell.run("mqtt-dq check --strict sender.conf");
        }
    }

    /** Follows the quick start up to its last step. */
    private ManualPage fillQueues(Mosquitto broker, UserShell shell) throws Exception {
        ports.put("1883", broker.port());
        ManualPage page = withFreePorts("docs/queues/quick-start.md");
        List<String> steps = page.blocks("sh");
        assertThat(steps).hasSize(3);
        Files.writeString(directory.resolve("queues.conf"), page.blocks("hocon").get(0));
        shell.startJobs(steps.get(0));
        awaitMetric("mqtt_dq_queue_local_connected", 2);
        await().until(() -> Ports.accepts(port("1884")));
        shell.run(steps.get(1));
        awaitMetric("mqtt_dq_queue_enqueued_total", 4);
        return page;
    }

    private void consume(String language, String file, String prelude) throws Exception {
        try (Mosquitto broker = Mosquitto.started();
                UserShell shell = shell()) {
            fillQueues(broker, shell);
            ManualPage page = withFreePorts("docs/queues/consuming.md").section("Consumer examples");
            Files.writeString(directory.resolve(file), page.blocks(language).get(0));
            String command = page.blocks("sh").stream()
                    .filter(block -> block.contains(file))
                    .findFirst()
                    .orElseThrow();

            shell.startJobs(prelude + command.strip() + " > consumed.txt &\n");

            awaitMetric("mqtt_dq_queue_acked_total", 2);
            assertThat(directory.resolve("consumed.txt"))
                    .hasContent(page.blocks("text").get(0));
        }
    }

    private UserShell shell() {
        Map<String, String> variables = new HashMap<>(portVariables());
        variables.put("SPRING_SECURITY_USER_PASSWORD", "password");
        return new UserShell(directory, variables);
    }

    private Map<String, String> portVariables() {
        return Map.of("SERVER_PORT", "" + port("8080"), "MANAGEMENT_SERVER_PORT", "" + managementPort);
    }

    private int port(String documented) {
        return ports.computeIfAbsent(documented, key -> Ports.free());
    }

    private ManualPage withFreePorts(String file) {
        ManualPage page = ManualPage.read(Path.of(file));
        return new ManualPage(
                page.file(), MQTT_PORT.matcher(page.text()).replaceAll(match -> "" + port(match.group())));
    }

    private void awaitMetric(String name, double sum) {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest scrape = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + managementPort + "/actuator/prometheus"))
                .build();
        await(name)
                .atMost(Duration.ofMinutes(2))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> client.send(scrape, HttpResponse.BodyHandlers.ofLines())
                                .body()
                                .filter(line -> line.startsWith(name + "{"))
                                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                                .sum()
                        == sum);
    }
}
