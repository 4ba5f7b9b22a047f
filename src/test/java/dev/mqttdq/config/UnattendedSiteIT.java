package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

/** Reboots, copies and renames a site of the guide to many sites, under the guide's ACL. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class UnattendedSiteIT {

    private static final String NAMED_IDS = "remotes.cloud.clientid_prefix = \"${node}-\"";
    private static final String FIXED_IDS = "remotes.cloud.clientid_prefix = site-";

    private final ManualPage guide = ManualPage.read(Path.of("docs/operations/many-sites.md"));

    @AutoClose
    private final Mosquitto local = Mosquitto.started();

    @AutoClose
    private final Mosquitto cloud = Mosquitto.builder()
            .user("headquarters", "pw")
            .user("plant-7", "pw")
            .user("plant-8", "pw")
            .acl(guide.blocks("acl").get(0).lines().toArray(String[]::new))
            .build();

    @TempDir
    private Path directory;

    @BeforeEach
    void startCloud() {
        cloud.start();
    }

    private String file(String more) {
        return guide.blocks("hocon")
                        .get(0)
                        .replace("clientid_prefix = \"${node}-\"", "")
                        .replace("ssl.enable = true", "")
                        .replace("broker.example.com:8883", cloud.address())
                + "local.server = \"" + local.address() + "\"\n" + more;
    }

    /** The variables end as they do after a shell has read a file with CRLF line ends. */
    private ServiceProcess.Builder site(String node, String data, String more) {
        return ServiceProcess.builder("unattended-" + node, directory.resolve(data))
                .config(file(more))
                .env("MQTT_DQ_NODE_NAME", node + "\r")
                .env("EMQXDQ_CLOUD_PASSWORD", "pw\r");
    }

    private static ServiceProcess started(ServiceProcess.Builder site) {
        ServiceProcess service = site.start();
        try {
            service.awaitReady().status().awaitOk("commands");
            return service;
        } catch (RuntimeException | AssertionError e) {
            service.close();
            throw e;
        }
    }

    private void command(String node, int count, String device) {
        try (Publisher publisher = Publisher.withLogin("headquarters", "pw", cloud)) {
            publisher.publishEach(count, 1, "commands/" + node + "/" + device);
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }

    @Test
    void rebootsFromTheLastGoodFile() {
        ServiceProcess.Builder site = site("plant-7", "data", "");
        started(site).close();
        for (String broken : List.of(file("bridges.commands.pool_sise = 1"), "")) {
            try (ServiceProcess service = started(site.config(broken));
                    Subscriber devices = Subscriber.to(local, "commands/#")) {
                command("plant-7", 3, "valve");
                devices.awaitDistinct(3);
                assertThat(Commands.run(service, "status")).contains("Status: degraded", "Configuration rejected");
                assertThat(service.management("/actuator/prometheus").body()).containsPattern("config_rejected\\S* 1");
                assertThat(service.log()).contains("starting with the last good one");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {NAMED_IDS, FIXED_IDS, ""})
    void aCopyLeavesTheCommandsOfItsOriginal(String ids) throws IOException {
        ServiceProcess.Builder original = site("plant-7", "data", ids);
        started(original).terminate();
        FileSystemUtils.copyRecursively(directory.resolve("data"), directory.resolve("copy"));
        command("plant-7", 5, "valve");

        try (Subscriber valve = Subscriber.to(local, "commands/valve");
                Subscriber pump = Subscriber.to(local, "commands/pump")) {
            ServiceProcess.Builder copied = site("plant-8", "copy", ids);
            try (ServiceProcess copy = started(copied)) {
                assertThat(Commands.run(copy, "status")).contains("was used by node 'plant-7'");
                assertThat(Commands.run(copy, "site", "copied")).startsWith("plant-8 is a site of its own");
                assertThat(Commands.run(copy, "site", "renamed")).contains("declared a copy");
            }
            command("plant-8", 2, "pump");
            try (ServiceProcess copy = started(copied)) {
                pump.awaitDistinct(2);
                assertThat(Commands.run(copy, "status")).doesNotContain("plant-7");
            }
            assertThat(valve.log().arrivals()).isEmpty();
            try (ServiceProcess service = started(original)) {
                valve.awaitDistinct(5);
                assertThat(service.json("/status").has("config_warnings")).isFalse();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"copied, 0", "renamed, 3"})
    void aDeclaredQueueFollowsTheName(String answer, int inherited) {
        String queue = "listener.enabled = false\n"
                + "queues.declare.jobs { source = cloud, topic_filter = \"commands/${node}/#\", is_lastvalue = false }";
        try (ServiceProcess original = started(site("plant-7", "data", queue))) {
            original.queues().awaitConnected("jobs");
            command("plant-7", 1, "valve");
            original.queues().await("jobs", counts -> counts.messages() == 1);
            original.terminate();
        }
        command("plant-7", 3, "valve");

        ServiceProcess.Builder site = site("plant-8", "data", queue);
        try (ServiceProcess service = started(site)) {
            assertThat(Commands.run(service, "queues", "show", "jobs")).contains("commands/plant-8/#");
            String output = Commands.run(service, "site", answer);
            if (answer.equals("copied")) {
                assertThat(output).containsPattern("queue jobs +1\\n").contains("To remove them");
            }
            service.queues().await("jobs", counts -> counts.messages() == 1 + inherited);
            service.queues().awaitConnected("jobs");
            service.terminate();
        }
        command("plant-7", 5, "valve");
        command("plant-8", 2, "pump");
        try (ServiceProcess service = started(site)) {
            service.queues().await("jobs", counts -> counts.messages() == 3 + inherited);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {NAMED_IDS, FIXED_IDS, ""})
    void aRenamedSiteGetsItsWaitingCommands(String ids) {
        started(site("plant-7", "data", ids)).terminate();
        command("plant-7", 3, "valve");

        try (Subscriber devices = Subscriber.to(local, "commands/#");
                ServiceProcess service = started(site("plant-8", "data", ids))) {
            assertThat(Commands.run(service, "site", "renamed")).startsWith("plant-8 takes over");
            devices.awaitDistinct(3);
            service.status().awaitOk("commands");
            command("plant-8", 2, "pump");
            devices.awaitDistinct(5);
            assertThat(devices.log().arrivals())
                    .extracting(Arrival::topic)
                    .containsOnly("commands/valve", "commands/pump");
            assertThat(service.json("/status").has("config_warnings")).isFalse();
        }
    }
}
