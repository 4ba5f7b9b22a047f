package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaged service at a remote that denies a topic, or bans frequent connects. */
@Tag("slow")
class RefusingRemoteIT {

    private static final String CONFIG = """
            local.server = "%s"
            remotes.cloud.server = "%s"
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}", %s }
            """;

    @TempDir
    private Path directory;

    private ServiceProcess.Builder service() {
        return ServiceProcess.builder("refusing-remote", directory.resolve("data"))
                .packaged();
    }

    private static void awaitStatus(ServiceProcess service, String text) {
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(service.bridge("up").toString()).contains(text));
    }

    @Test
    void aDeniedTopicHoldsOnlyItselfAfterAResizeUntilItIsCorrected() {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.builder()
                        .acl("topic readwrite data/ok/#", "topic readwrite fixed/#")
                        .build();
                Publisher publisher = Publisher.to(local)) {
            remote.start();
            ServiceProcess.Builder builder = service().config(CONFIG.formatted(local.address(), remote.address(), ""));
            try (ServiceProcess service = builder.start().awaitReady();
                    Subscriber atRemote = Subscriber.to(remote, "data/ok/#", "fixed/#")) {
                service.status().awaitOk("up");
                publisher.publish("data/denied", 1);
                awaitStatus(service, "data/denied was refused");

                builder.config(CONFIG.formatted(local.address(), remote.address(), "buffer_pool_size = 8"));
                await().until(() -> service.bridge("up").path("buffers").size() == 4 + 8);
                publisher.publish("data/denied", 1);
                IntStream.range(0, 100).forEach(topic -> publisher.publish("data/ok/" + topic, 1));
                assertThat(atRemote.awaitDistinct(100).arrivals())
                        .allMatch(arrival -> arrival.topic().startsWith("data/ok/"));

                builder.config(CONFIG.formatted(
                        local.address(), remote.address(), "buffer_pool_size = 8, remote_topic = \"fixed/${topic}\""));
                assertThat(atRemote.awaitDistinct(102).firstArrivals("fixed/data/denied"))
                        .hasSize(2)
                        .isSorted();
                service.status().awaitOk("up");
            }
        }
    }

    /** Each connection acknowledges one message, as a flapping link would, until the 15th CONNECT is refused. */
    @Test
    void aBanWithMqtt311IsNamedAndLimitsTheConnects() {
        AtomicInteger connects = new AtomicInteger();
        AtomicInteger publishes = new AtomicInteger();
        try (Mosquitto local = Mosquitto.started();
                Publisher publisher = Publisher.to(local);
                ScriptedPeer remote = ScriptedPeer.started()
                        .on(
                                CONNECT,
                                exchange -> (connects.incrementAndGet() < 15 ? Reaction.ANSWER : Reaction.reason(5))
                                        .react(exchange))
                        .on(
                                PUBLISH,
                                exchange -> (publishes.incrementAndGet() % 2 == 1 ? Reaction.ANSWER : Reaction.HANG_UP)
                                        .react(exchange));
                ServiceProcess service = service()
                        .config(CONFIG.formatted(
                                local.address(), remote.address(), "proto_ver = v4, pool_size = 1, max_inflight = 1"))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            publisher.publishEach(100, 1, "data/a");

            awaitStatus(
                    service,
                    "possibly a ban after frequent connects; waiting for the connect budget, which allows 14 connects a minute");
            assertThat(service.bridge("up").toString())
                    .contains("Set remotes.cloud.max_connects_per_minute below")
                    .doesNotContain("Wrong user name");
        }
    }
}
