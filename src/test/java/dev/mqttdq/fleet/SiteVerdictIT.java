package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The fleet view hides nothing that the site's own status shows. The site is its own headquarters here. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class SiteVerdictIT {

    @TempDir
    Path directory;

    @AutoClose
    private final Mosquitto broker = Mosquitto.started();

    private String file(String more) {
        return """
                local.server = "%s"
                remotes.down.server = "127.0.0.1:%d"
                notify { at = [local], interval_s = 1 }
                fleet.source = local
                listener.enabled = false
                """.formatted(broker.address(), Ports.free()) + more;
    }

    private ServiceProcess.Builder site(String settings) {
        return ServiceProcess.builder("site-verdict", directory.resolve("data"))
                .inside()
                .property("mqtt-dq.node-name", "shop")
                .config(file(settings));
    }

    private static void awaitRow(ServiceProcess service, Consumer<JsonNode> expected) {
        await().atMost(Duration.ofSeconds(40))
                .untilAsserted(() -> expected.accept(service.json("/fleet").at("/sites/0")));
    }

    private static void awaitRow(ServiceProcess service, String status, long waiting, String reason) {
        awaitRow(service, row -> {
            assertThat(row.path("status").asString("")).isEqualTo(status);
            assertThat(row.path("waiting").asLong(-1)).isEqualTo(waiting);
            assertThat(row.path("reason").asString("")).contains(reason);
        });
    }

    @Test
    void anOrphanedQueueMakesTheSiteBehindUntilItIsRecovered() {
        ServiceProcess.Builder site = site("bridges.up { remote = down, filter_topic = \"t/#\" }");
        try (Mosquitto remote = Mosquitto.started();
                ServiceProcess service = site.start().awaitReady()) {
            await().until(() -> service.bridge("up").path("local_connected").asBoolean());
            Publisher.publishAll(broker, 3, 1, "t/1");
            await().until(() -> service.bridge("up").path("enqueue").asLong() == 3);

            site.config(file(""));
            awaitRow(service, "behind", 3, "3 messages in orphaned queues");

            site.config(file("remotes.hq.server = \"" + remote.address() + "\"\n"
                    + "bridges.up { remote = hq, filter_topic = \"t/#\" }"));
            awaitRow(service, "ok", 0, "");
        }
    }

    @Test
    void aWarningThatDegradesTheSiteDegradesItsRow() {
        ServiceProcess.Builder site = site("queues.declare.jobs { topic_filter = \"jobs/#\", source = local }");
        try (ServiceProcess service = site.start().awaitReady()) {
            awaitRow(service, "ok", 0, "");

            site.config(file("queues.declare.jobs { topic_filter = \"other/#\", source = local }"));

            awaitRow(service, "degraded", 0, "see the site's status");
            assertThat(service.json("/status").path("status").asString()).isEqualTo("degraded");
        }
    }

    @Test
    void theMessagesOfADeadLetterQueueAreDeadLetters() {
        try (ServiceProcess service = site("""
                queues.declare {
                  jobs { topic_filter = "jobs/#", source = local, dead_letter_queue = failed }
                  jobs { limits.max_message_count = 5, dead_letter_limits = true }
                  failed { topic_filter = "#", is_lastvalue = false, source = "(none)" }
                }
                """).start().awaitReady()) {
            service.queues().awaitConnected("jobs");

            Publisher.publishAll(broker, 7, 1, "jobs/1");

            awaitRow(
                    service,
                    row -> assertThat(row.path("dead_letters").asLong(0)).isEqualTo(2));
            awaitRow(service, "degraded", 5, "queue failed");
        }
    }
}
