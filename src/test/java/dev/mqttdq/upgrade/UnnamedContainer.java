package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A container without a node name: its {@code site.json}, its last good file, and queues that have a source. */
final class UnnamedContainer implements AutoCloseable {

    private static final String FIRST_ID = "3f9a1c0b7e52";

    final ServiceProcess.Builder service;
    private final Path data;
    private final int listenerPort = Ports.free();
    private final Mosquitto cloud;

    UnnamedContainer(String name, Path data) throws IOException, InterruptedException {
        this.data = data;
        service = ServiceProcess.builder(name, data).env("container", "podman").hostName(FIRST_ID);
        cloud = Mosquitto.started();
        service.config("""
                defaults = v2
                remotes.cloud.server = "%s"
                bridges.up { source = listener, remote = cloud, filter_topic = "a/#", remote_topic = "${node}/${topic}" }
                queues.declare.commands { source = cloud, topic_filter = "commands/${node}/#", data_retention_period = 36500d }
                listener.port = %d
                listener.allow_anonymous = true
                listener.rules = [{ allow = true, publish = true, topics = ["a/#"] }, { allow = true, topics = ["$queue/#"] }]
                """.formatted(cloud.address(), listenerPort));
    }

    void fill(ServiceProcess old) {
        old.queues().createRegular("jobs", "a/#", "\"source\": \"listener\", \"data_retention_period\": \"36500d\"");
        old.status().awaitOk("up");
        old.managementPost("/actuator/bridges/up", "{\"action\": \"pause\"}");
        await().until(() -> old.bridge("up").path("paused").asBoolean());
        publishUntilQueuesHold(10, old);
        await().until(() ->
                Files.exists(data.resolve("site.json")) && Files.exists(data.resolve("last-good-file.json")));
    }

    private void publishUntilQueuesHold(int total, ServiceProcess running) {
        running.queues().awaitConnected("commands");
        Publisher.publishAll(cloud, 10, 1, "commands/" + FIRST_ID + "/open");
        try (Publisher device = Publisher.to("tcp://127.0.0.1:" + listenerPort)) {
            device.publishEach(10, 1, "a/" + total);
            assertThat(device.awaitAcknowledged()).isZero();
        }
        for (String queue : List.of("commands", "jobs")) {
            running.queues().await(queue, counts -> counts.messages() == total);
        }
    }

    /** The upgrade re-creates the container with another ID, and finds a damaged configuration file. */
    void startAndVerify() throws IOException, InterruptedException {
        Path damaged = Files.writeString(data.resolveSibling("bridges.conf"), "bridges {");
        // The recorded files name the ports and the path of the recording.
        for (String name : List.of("last-good-file.json", "queue-sessions.properties")) {
            Path file = data.resolve(name);
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replaceAll("(127.0.0.1\\\\?:)\\d+", "$1" + cloud.port())
                            .replaceAll("(listener.port = )\\d+", "$1" + listenerPort)
                            .replaceAll("[^\"]+/bridges.conf", damaged.toString()));
        }
        String siteId = Files.readAllLines(data.resolve("site-id")).get(1);
        service.property("mqtt-dq.config-file", damaged.toString()).hostName("b81d44e09a6c");
        try (Subscriber subscriber = Subscriber.to(cloud, FIRST_ID + "/a/#");
                ServiceProcess upgraded = service.start().awaitReady()) {
            // Releases from 0.17.0 on have stored the pause.
            upgraded.status().operate("up", "resume");
            subscriber.awaitDistinct(10);
            publishUntilQueuesHold(20, upgraded);
            assertThat(subscriber.awaitDistinct(20).duplicates()).isZero();
            assertThat(cloud.log()).contains(" as dq-" + siteId + "-up-0 ");
        }
    }

    @Override
    public void close() {
        cloud.close();
    }
}
