package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("ci")
class SkippingConsumerIT {

    private final int port = Ports.free();

    @Test
    void aConsumerThatFillsItsReceiveMaximumIsDisconnectedAndContinues(@TempDir Path directory) {
        try (ServiceProcess service = ServiceProcess.builder("skipping-consumer", directory.resolve("data"))
                .config("""
                        listener { address = "127.0.0.1", port = %d, allow_anonymous = true }
                        listener.rules = [{ allow = true, topics = ["$queue/q/#"] }, { allow = true, publish = true, topics = ["q/#"] }]
                        queues.declare.q { source = listener, topic_filter = "q/#", ack_timeout = 1s, max_deliveries = 1 }
                        """.formatted(port))
                .start()
                .awaitReady()) {
            service.queues().awaitConnected("q");
            try (Publisher sensor = Publisher.to("tcp://127.0.0.1:" + port)) {
                sensor.publishEach(25, 1, "q/reading");
                sensor.awaitAcknowledged();
            }

            try (WireClient collector = collector()) {
                consume(collector, 20);
                assertThat(collector.nextDisconnect()).isEqualTo(0x83);
            }
            await().untilAsserted(() -> assertThat(
                            service.queues().send("GET", "/queue/q", "").body())
                    .contains("consumer collector was disconnected", "Receive Maximum"));
            try (WireClient collector = collector()) {
                consume(collector, 5);
                service.queues().await("q", counts -> counts.messages() == 0 && counts.dropped() == 2);
            }
        }
    }

    private WireClient collector() {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.IntegerProperty(MqttProperties.RECEIVE_MAXIMUM, 2));
        WireClient client = WireClient.connected(
                port,
                connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                        .clientId("collector")
                        .properties(properties));
        client.subscribe("$queue/q");
        return client;
    }

    /** Leaves each tenth message unacknowledged. */
    private static void consume(WireClient client, int count) {
        for (int number = 1; number <= count; number++) {
            MqttPublishMessage reading = client.nextPublish();
            if (number % 10 != 0) {
                client.puback(reading, 0);
            }
        }
    }
}
