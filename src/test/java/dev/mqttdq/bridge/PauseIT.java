package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WireClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A network hook holds the camera of a boat while its engine readings continue. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class PauseIT {

    @Test
    void aBridgeAndAQueueStayPausedThroughAKillAndAnEdit(@TempDir Path directory) {
        int listener = Ports.free();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber shore = Subscriber.to(remote, "#");
                Publisher boat = Publisher.to(local)) {
            String settings = """
                    local.server = "%s"
                    remotes.shore.server = "%s"
                    bridges.engine { remote = shore, filter_topic = "engine/#" }
                    bridges.camera { remote = shore, filter_topic = "camera/#" }
                    queues.declare.jobs { topic_filter = "jobs/#", is_lastvalue = false }
                    queues.listener { port = %d, allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#"] }] }
                    """.formatted(local.address(), remote.address(), listener);
            ServiceProcess.Builder builder =
                    ServiceProcess.builder("boat", directory.resolve("data")).config(settings);
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.status().awaitOk("engine");
                service.status().awaitOk("camera");
                service.queues().awaitConnected("jobs");
                Commands.run(service, "pause", "camera");
                Commands.run(service, "pause", "jobs", "--queue");
                boat.publishEach(20, 1, "camera/bow", "jobs/a");
                service.status().await("camera", stats -> stats.enqueue() == 20);
                service.queues().await("jobs", counts -> counts.messages() == 20);
                service.kill();
            }

            builder.config(settings + "bridges.camera.buffer_pool_size = 2");
            try (ServiceProcess service = builder.start().awaitReady();
                    WireClient worker = WireClient.mqtt5(listener, "worker")) {
                worker.subscribe("$queue/jobs");
                service.status().awaitOk("camera");
                boat.publishEach(5, 1, "engine/rpm");
                assertThat(shore.awaitDistinct(5).arrivals("camera/bow")).isEmpty();
                await().untilAsserted(() -> assertThat(Commands.run(service, "status"))
                        .contains(
                                "Status: ok",
                                "Note on camera: Paused by " + StatusApi.USERNAME + " since 20",
                                "paused by " + StatusApi.USERNAME + " since 20"));
                assertThat(service.queues().counts("jobs").delivered()).isZero();

                Commands.run(service, "resume", "camera");
                Commands.run(service, "resume", "jobs", "--queue");

                assertThat(shore.awaitDistinct(25).firstArrivals("camera/bow")).hasSize(20);
                assertThat(worker.nextPublish().variableHeader().topicName()).isEqualTo("jobs/a");

                Commands.run(service, "pause", "camera");
                remote.stop();
                await().untilAsserted(() -> assertThat(Commands.run(service, "status"))
                        .contains("disconnected", "Note on camera: Paused by "));
            }
        }
    }
}
