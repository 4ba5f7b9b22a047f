package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The service as a process, with the settings of the guide, beside brokers that behave like EMQX. */
@Tag("slow")
class EmqxGuideIT {

    private static final ManualPage GUIDE = ManualPage.read(Path.of("docs/migration/from-emqx.md"));
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int BACKLOG = 6_000;

    private final SocketBroker local = new SocketBroker(Duration.ofMillis(50));
    private final SocketBroker cloud = new SocketBroker(Duration.ofMillis(20));

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        local.close();
        cloud.close();
    }

    @Test
    void aQos2BacklogDrainsOnOneConnection() {
        useBrokerFileOfGuide(local);
        useBrokerFileOfGuide(cloud);
        try (ServiceProcess service = start("remotes.cloud.profile = emqx, bridges.up.pool_size = 1")) {
            service.status().operate("up", "pause");
            local.run(() -> IntStream.range(0, BACKLOG)
                    .forEach(i -> local.broker.model.route(Publication.of("a/east/x", "n" + i, 2, false), null)));
            await().atMost(TIMEOUT)
                    .until(() -> service.bridge("up").path("enqueue").asInt() == BACKLOG);

            service.status().operate("up", "resume");

            await().atMost(TIMEOUT).until(() -> received(cloud, "a/#").size() >= BACKLOG);
            assertThat(cloud.call(() -> cloud.broker.model.sessionsCreated)).isOne();
            assertThat(received(cloud, "a/#")).hasSize(BACKLOG).doesNotHaveDuplicates();
        }
    }

    @Test
    void theListenerForwardsQos2WithoutDuplicates() {
        useBrokerFileOfGuide(local);
        int port = Ports.free();
        try (ServiceProcess service = start("""
                bridges.up.source = listener
                listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#", "$local/#"] }] }
                """.formatted(port));
                Publisher device = Publisher.to("tcp://127.0.0.1:" + port)) {
            device.publishEach(2_000, 2, "other/x");
            device.awaitAcknowledged();

            assertThat(received(local, "other/x").size()).isEqualTo(2_000);
            assertThat(service.log()).doesNotContain("receive maximum exceeded");
        }
    }

    /** The default window of 32 carries 320 messages a second on this link, and 190 are published. */
    @Test
    void aWiderFilterDoesNotOverflowABusySession() {
        int queued = 300;
        int total = 6_500;
        EmqxPolicy emqx = local.call(() -> EmqxPolicy.addTo(local.broker.model, local.scheduler));
        try (ServiceProcess before = start("")) {
            before.terminate();
        }
        local.run(() -> {
            IntStream.range(0, queued).forEach(i -> local.broker.publish("a/east/x", "n" + i));
            publishAfterWidening(queued, total);
        });

        try (ServiceProcess after = start("bridges.up.filter_topic = \"a/#\"")) {
            await().atMost(TIMEOUT).until(() -> received(cloud, "a/#").contains("n" + (total - 1)));

            assertThat(local.call(emqx::dropped)).isZero();
            assertThat(received(cloud, "a/#").stream().distinct().count()).isEqualTo(total);
            after.status().awaitOk("up");
        }
    }

    /** Waits for the new subscription, so that a slow start of the process does not overflow the session. */
    private void publishAfterWidening(int next, int end) {
        boolean widened = local.broker.subscribeRequests.contains("a/#");
        if (widened) {
            local.broker.publish("a/east/x", "n" + next);
        }
        if (next + 1 < end) {
            local.scheduler.after(
                    Duration.ofSeconds(1).dividedBy(190), () -> publishAfterWidening(widened ? next + 1 : next, end));
        }
    }

    private static void useBrokerFileOfGuide(SocketBroker server) {
        Config file = ConfigFactory.parseString(GUIDE.blocks("ini").get(0));
        server.run(() -> {
            EmqxPolicy emqx = EmqxPolicy.addTo(server.broker.model, server.scheduler);
            emqx.maxInflight = file.getInt("mqtt.max_inflight");
            emqx.maxQueueLength = file.getInt("mqtt.max_mqueue_len");
            emqx.forceShutdown = file.getBoolean("force_shutdown.enable");
        });
    }

    private ServiceProcess start(String settings) {
        ServiceProcess service = ServiceProcess.builder("emqx-guide", directory)
                .config(GUIDE.blocks("hocon").get(0) + """

                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "a/east/#", remote_topic = "${topic}" }
                """.formatted(local.address(), cloud.address()) + settings)
                .start()
                .awaitReady();
        service.status().awaitOk("up");
        return service;
    }

    private static List<String> received(SocketBroker server, String filter) {
        return server.call(() -> server.broker.values(filter));
    }
}
