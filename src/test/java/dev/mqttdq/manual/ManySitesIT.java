package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the files of the guide to many sites unchanged. Properties supply only the addresses, passwords and node names.
 */
@RequiresPrograms("mosquitto")
class ManySitesIT {

    private static final List<String> SITES = List.of("plant-7", "plant-8", "plant-9");
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final ManualPage guide = ManualPage.read(Path.of("docs/operations/many-sites.md"));
    private final Deque<AutoCloseable> running = new ArrayDeque<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    @Test
    @Tag("slow")
    void eachSiteAppearsUnderItsOwnName() {
        Mosquitto cloud = commonBroker();
        Mosquitto central = own(Mosquitto.started());
        Subscriber applications = own(Subscriber.to(central, "sites/#", "replies/#"));
        ServiceProcess headquarters = start("headquarters", 1, central, cloud);
        Map<String, Mosquitto> brokers = new HashMap<>();
        Map<String, Subscriber> devices = new HashMap<>();
        Map<String, ServiceProcess> services = new HashMap<>();
        for (String site : SITES) {
            brokers.put(site, own(Mosquitto.started()));
            devices.put(site, own(Subscriber.to(brokers.get(site), "commands/#")));
            services.put(site, start(site, 0, brokers.get(site), cloud));
        }

        for (String site : SITES) {
            publish(brokers.get(site), "devices/7/temp", "reading of " + site);
            publish(central, "commands/" + site + "/valve", "command for " + site);
            devices.get(site).awaitSize(1);
            publish(brokers.get(site), "replies/valve", "reply of " + site);
        }

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(received(applications))
                        .hasSameElementsAs(SITES.stream()
                                .<String>mapMulti((site, expected) -> {
                                    expected.accept("sites/" + site + "/devices/7/temp: reading of " + site);
                                    expected.accept("replies/" + site + "/valve: reply of " + site);
                                })
                                .toList()));
        for (String site : SITES) {
            assertThat(received(devices.get(site))).containsOnly("commands/valve: command for " + site);
            // With receipts, a message counts as published only once headquarters has confirmed it.
            services.get(site).status().await("readings", stats -> stats.publish() == 1);
            assertThat(cloud.log()).contains(" as " + site + "-cloud.commands ");
        }
        for (String command : guide.blocks("sh").get(1).lines().toList()) {
            assertThat(Commands.run(
                            services.get("plant-7"),
                            command.substring("mqtt-dq ".length()).split(" ")))
                    .startsWith("Verified");
        }
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(
                                headquarters.json("/fleet").path("sites").valueStream())
                        .map(site -> site.path("name").asString() + " "
                                + site.path("status").asString())
                        .containsExactlyInAnyOrder("plant-7 ok", "plant-8 ok", "plant-9 ok"));
    }

    @Test
    void routePrintsWhatTheGuideShows() throws IOException {
        Path file = Files.writeString(
                directory.resolve("site.conf"), guide.blocks("hocon").get(0));
        String[] arguments = Stream.of(guide.blocks("sh").get(0).strip().split(" "))
                .skip(1)
                .map(word -> word.equals("site.conf") ? file.toString() : word)
                .toArray(String[]::new);

        assertThat(Commands.run(Map.of("EMQXDQ_CLOUD_PASSWORD", "secret"), arguments)
                        .strip())
                .isEqualTo(guide.blocks("text").get(0).strip());
    }

    @Test
    void routePrintsWhatTheProductionGuideShows() throws IOException {
        ManualPage page = ManualPage.read(Path.of("docs/production.md"));
        Path file = Files.writeString(directory.resolve("bridges.conf"), production());

        assertThat(page.blocks("sh").get(0).lines())
                .map(command -> command.replace("/etc/mqtt-dq/bridges.conf", file.toString()))
                .map(command -> Commands.run(
                        Map.of("EMQXDQ_CLOUD_PASSWORD", "a", "EMQXDQ_LOCAL_PASSWORD", "b"),
                        command.substring("mqtt-dq ".length()).split(" ")))
                .flatMap(output -> output.lines().toList())
                .isEqualTo(page.blocks("text").get(0).lines().toList());
    }

    @Test
    void theFilesOfBothGuidesPassAStrictCheck() throws IOException {
        List<String> files = new ArrayList<>(guide.blocks("hocon"));
        files.add(production());
        for (String text : files) {
            Path file = Files.writeString(directory.resolve("checked.conf"), text);
            assertThat(Commands.run(
                            Map.of("EMQXDQ_CLOUD_PASSWORD", "a", "EMQXDQ_LOCAL_PASSWORD", "b"),
                            "check",
                            "--strict",
                            file.toString()))
                    .contains("is valid");
        }
    }

    private String production() {
        return ManualPage.read(Path.of("docs/production.md"))
                .blocks("hocon")
                .get(0)
                .replace(
                        "/etc/mqtt-dq/ca.crt",
                        CertificateAuthority.create(directory, "ca")
                                .certificate()
                                .toString());
    }

    @Test
    @Tag("slow")
    void aStatusMessageThatTheAclDeniesIsReported() {
        ServiceProcess site = own(ServiceProcess.builder("denied-status", directory.resolve("site"))
                .inside()
                .property("mqtt-dq.node-name", "misnamed")
                .config("notify.at = [cloud], remotes.cloud { server = \"%s\", username = plant-7, password = %s }"
                        .formatted(commonBroker().address(), password("plant-7")))
                .start());

        await().untilAsserted(() -> assertThat(
                        site.json("/status").path("config_warnings").toString())
                .contains("remote 'cloud' rejected the status message for mqtt-dq/misnamed"));
    }

    private Mosquitto commonBroker() {
        Mosquitto.Builder builder = Mosquitto.builder()
                .user("headquarters", password("headquarters"))
                .acl(guide.blocks("acl").get(0).lines().toArray(String[]::new));
        SITES.forEach(site -> builder.user(site, password(site)));
        Mosquitto broker = own(builder.build());
        broker.start();
        return broker;
    }

    private ServiceProcess start(String node, int example, Mosquitto local, Mosquitto cloud) {
        ServiceProcess service = own(ServiceProcess.builder("many-sites-" + node, directory.resolve(node))
                        .config(guide.blocks("hocon").get(example))
                        .property("mqtt-dq.node-name", node)
                        .property("mqtt-dq.local.server", local.address())
                        .property("mqtt-dq.remotes.cloud.server", cloud.address())
                        .property("mqtt-dq.remotes.cloud.ssl.enable", "false")
                        .property("mqtt-dq.remotes.cloud.password", password(node))
                        .start())
                .awaitReady();
        List.of("readings", "commands", "replies").forEach(service.status()::awaitOk);
        return service;
    }

    private static String password(String node) {
        return "secret-of-" + node;
    }

    private static void publish(Mosquitto broker, String topic, String text) {
        try (Publisher publisher = Publisher.to(broker)) {
            publisher.publish(topic, text.getBytes(StandardCharsets.UTF_8), 1, false, new MqttProperties());
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }

    private static List<String> received(Subscriber subscriber) {
        return subscriber.log().arrivals().stream()
                .map(arrival -> arrival.topic() + ": " + arrival.text())
                .toList();
    }

    private <T extends AutoCloseable> T own(T resource) {
        running.push(resource);
        return resource;
    }
}
