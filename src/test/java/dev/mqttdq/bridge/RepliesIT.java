package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** MQTT 5 requests cross the prefixes of the production guide, and their replies return. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class RepliesIT {

    @Test
    void aReplyReturnsInBothDirections(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                ServiceProcess service = ServiceProcess.builder("replies", directory.resolve("data"))
                        .config("""
                                local.server = "%s"
                                remotes.cloud.server = "%s"
                                bridges.to-cloud { remote = cloud, filter_topic = "devices/#", remote_topic = "site-1/${topic}" }
                                bridges.commands {
                                  source = cloud, remote = local, filter_topic = "site-1/commands/#", strip_prefix = "site-1/"
                                }
                                """.formatted(local.address(), cloud.address()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("to-cloud");
            service.status().awaitOk("commands");

            assertReplyReturns(cloud, "site-1/commands/open", "site-1/devices/reply", local, "commands/open");
            assertReplyReturns(local, "devices/7/time", "commands/7/reply", cloud, "site-1/devices/7/time");
        }
    }

    private static void assertReplyReturns(
            Mosquitto origin, String topic, String responseTopic, Mosquitto target, String topicAtTarget) {
        try (WireClient requester = WireClient.mqtt5(origin.port(), "requester");
                WireClient responder = WireClient.mqtt5(target.port(), "responder");
                Publisher requests = Publisher.to(origin)) {
            requester.subscribe(responseTopic);
            responder.subscribe(topicAtTarget);
            org.eclipse.paho.mqttv5.common.packet.MqttProperties properties =
                    new org.eclipse.paho.mqttv5.common.packet.MqttProperties();
            properties.setResponseTopic(responseTopic);
            requests.publish(topic, 1, false, properties);

            MqttPublishMessage request = responder.nextPublish();
            Object replyTo = request.variableHeader()
                    .properties()
                    .getProperty(MqttProperties.RESPONSE_TOPIC)
                    .value();
            responder.publish((String) replyTo, "done", 1, 1);

            assertThat(WireClient.text(requester.nextPublish())).isEqualTo("done");
        }
    }
}
