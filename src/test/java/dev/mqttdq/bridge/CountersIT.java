package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The counters and the list of delivered messages stay true through the actions of an operator. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class CountersIT {

    private final Mosquitto local = Mosquitto.started();
    private final Mosquitto remote = Mosquitto.started();
    private final String settings = """
            local.server = "%s"
            remotes.cloud.server = "%s"
            bridges.up { remote = cloud, filter_topic = "d/#", queue.keep_delivered = 1h }
            """.formatted(local.address(), remote.address());

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        local.close();
        remote.close();
    }

    @Test
    void theCountersAddUpAfterARecoveryAResendAnImportAndAReplay() {
        ServiceProcess.Builder builder =
                ServiceProcess.builder("counters", directory.resolve("data")).config(settings);
        try (ServiceProcess service = builder.start().awaitReady()) {
            service.status().awaitOk("up");
            Commands.run(service, "pause", "up");
            Publisher.publishAll(local, 10, 1, "d/a");
            service.status().await("up", stats -> stats.enqueue() == 10);
            String export = directory.resolve("export.jsonl").toString();
            Commands.run(service, "messages", "export", "up", "--output", export);

            builder.config(settings + "bridges.up.enable = false");
            String orphan = await().until(
                            () -> service.json("/bridges")
                                    .at("/orphans/0/bridge")
                                    .asString(""),
                            name -> !name.isEmpty());
            String recovering = settings + "bridges.up.renamed_from = " + orphan + "\n";
            builder.config(recovering + "bridges.up.remote_topic = \"${topic.3}\"");
            service.status().await("up", stats -> stats.queued() == 10 || stats.drop() == 10);
            Commands.run(service, "resume", "up");
            awaitCounts(service, 0, 10);

            builder.config(recovering);
            await().until(() -> service.log().contains("up: applied the new settings"));
            Commands.run(service, "messages", "resend", "up");
            awaitCounts(service, 10, 10);

            service.status().post("/bridges/up/replay?from=1h", "");
            awaitCounts(service, 20, 10);

            Commands.run(service, "messages", "import", "up", export);
            awaitCounts(service, 30, 10);
        }
    }

    private static void awaitCounts(ServiceProcess service, long published, long dropped) {
        await().untilAsserted(() -> {
            var up = service.status().bridge("up");
            assertThat(List.of(up.enqueue(), up.dequeue(), up.publish(), up.drop()))
                    .containsExactly(published + dropped, published + dropped, published, dropped);
        });
    }

    @Test
    void aDeliveredMessageShowsHowItLeftWhateverTheSettingsAreNow() {
        ServiceProcess.Builder builder = ServiceProcess.builder("delivered", directory.resolve("data"))
                .config(settings + "bridges.up { proto_ver = v4, remote_qos = 0 }");
        try (ServiceProcess service = builder.start().awaitReady()) {
            deliver(service, "d/qos0", 1);
            builder.config(settings + "bridges.up.proto_ver = v4");
            await().until(() -> service.log().contains("up: applied the new settings"));
            deliver(service, "d/v4", 2);
            builder.config(settings);
            await().until(() ->
                    service.bridge("up").path("proto_ver").asString("").equals("v5"));
            deliver(service, "d/v5", 3);

            await().untilAsserted(() -> assertThat(Commands.run(service, "messages", "find", "up", "--topic=d/#"))
                    .containsPattern("d/qos0 .*\\(sent, unconfirmed\\)")
                    .containsPattern("d/v4 .*\\(acknowledged with MQTT 3.1.1, in which a denial cannot be seen\\)")
                    .containsPattern("d/v5 +delivered +\\S+Z  "));
        }
    }

    private void deliver(ServiceProcess service, String topic, int total) {
        service.status().awaitOk("up");
        Publisher.publishAll(local, 1, 1, topic);
        service.status().await("up", stats -> stats.publish() == total);
    }
}
