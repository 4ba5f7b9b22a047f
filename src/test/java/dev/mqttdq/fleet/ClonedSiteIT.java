package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A data directory with a backlog starts under a new node name. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class ClonedSiteIT {

    @TempDir
    Path directory;

    @AutoClose
    private final Mosquitto local = Mosquitto.started();

    @AutoClose
    private final Mosquitto cloud = Mosquitto.builder().build();

    private ServiceProcess start(String node) {
        ServiceProcess service = ServiceProcess.builder("cloned-" + node, directory.resolve("data"))
                .inside()
                .property("mqtt-dq.node-name", node)
                .config("""
                        local.server = "%s"
                        remotes.cloud { server = "%s", clientid_prefix = "${node}-" }
                        bridges.named { remote = cloud, filter_topic = "n/#", remote_topic = "${node}/${topic}", buffer_pool_size = 1 }
                        bridges.plain { remote = cloud, filter_topic = "p/#" }
                        """.formatted(local.address(), cloud.address()))
                .start()
                .awaitReady();
        await().until(() -> isSubscribed(service, "named") && isSubscribed(service, "plain"));
        return service;
    }

    private static boolean isSubscribed(ServiceProcess service, String bridge) {
        return service.bridge(bridge).path("local_connected").asBoolean();
    }

    private void store(ServiceProcess service, String bridge, String topic) {
        long before = service.bridge(bridge).path("enqueue").asLong();
        Publisher.publishAll(local, 3, 1, topic);
        await().until(() -> service.bridge(bridge).path("enqueue").asLong() == before + 3);
    }

    private void leaveBacklog() {
        try (ServiceProcess original = start("shop-1")) {
            store(original, "named", "n/old");
            store(original, "plain", "p/old");
        }
        cloud.start();
    }

    @Test
    void aCopySendsOnlyItsOwnMessages() {
        leaveBacklog();
        try (Subscriber named = Subscriber.to(cloud, "shop-2/#");
                Subscriber plain = Subscriber.to(cloud, "p/#");
                ServiceProcess copy = start("shop-2")) {
            assertThat(copy.bridge("named").path("paused").asBoolean()).isTrue();
            plain.awaitDistinct(3);
            store(copy, "named", "n/new");

            assertThat(Commands.run(copy, "site", "copied")).containsPattern("orphaned queue named-\\S+ +3\n");

            named.awaitDistinct(3);
            assertThat(named.log().arrivals()).extracting(Arrival::topic).containsOnly("shop-2/n/new");
            JsonNode orphan = copy.json("/bridges").at("/orphans/0/bridge");
            assertThat(copy.json("/orphans/" + orphan.asString())
                            .path("messages")
                            .asLong())
                    .isEqualTo(3);
        }
    }

    @Test
    void aRenamedSiteSendsTheOldMessagesFirstAlsoAfterARestart() {
        leaveBacklog();
        try (Subscriber named = Subscriber.to(cloud, "shop-2/#")) {
            try (ServiceProcess renamed = start("shop-2")) {
                store(renamed, "named", "n/new");
            }
            try (ServiceProcess renamed = start("shop-2")) {
                assertThat(renamed.bridge("named").path("paused").asBoolean()).isTrue();

                assertThat(Commands.run(renamed, "site", "renamed")).startsWith("shop-2 takes over");

                named.awaitDistinct(6);
                assertThat(named.log().arrivals().stream().map(Arrival::topic).distinct())
                        .containsExactly("shop-2/n/old", "shop-2/n/new");
                assertThat(renamed.json("/bridges").path("orphans")).isEmpty();
            }
        }
    }
}
