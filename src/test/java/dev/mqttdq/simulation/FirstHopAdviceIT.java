package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Session;
import dev.mqttdq.testkit.ServiceProcess;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The probe of the first hop, at a broker that behaves like mosquitto 2.0.20 with {@code per_listener_settings}. */
@Tag("slow")
class FirstHopAdviceIT {

    @Test
    void aSessionThatGetsNothingIsNotBlamedOnTheQueueLimits(@TempDir Path directory) {
        try (SocketBroker local = new SocketBroker(Duration.ofMillis(1));
                SocketBroker cloud = new SocketBroker(Duration.ofMillis(1))) {
            local.run(() -> local.broker.model.policies.add(new BrokerPolicy() {
                @Override
                public boolean queues(Session session, Outgoing outgoing) {
                    return session.connection != null;
                }
            }));
            try (ServiceProcess service = ServiceProcess.builder("first-hop-advice", directory)
                    .config("""
                            local.server = "%s"
                            remotes.cloud.server = "%s"
                            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                            """.formatted(local.address(), cloud.address()))
                    .inside()
                    .start()
                    .awaitReady()) {
                String result = service.exchange(service.authorized(
                                        service.restRequest("/bridges/up/verify?topic=v&first_hop=true&count=10"))
                                .POST(BodyPublishers.noBody()))
                        .body();

                assertThat(result)
                        .contains("kept 0 of 10 QoS 1", "per_listener_settings", "ACL")
                        .doesNotContain("max_queued_messages", "queue_qos0_messages");
            }
        }
    }
}
