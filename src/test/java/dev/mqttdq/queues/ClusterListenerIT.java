package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two instances on Kafka, whose queue has the listener as its source. */
@Tag("system")
@Tag("kafka")
class ClusterListenerIT {

    @Test
    void eachInstanceRelaysToTheOwnerAndHonoursNoLocal(@TempDir Path directory) {
        List<QueueNode> nodes = QueueNode.cluster(
                directory,
                "127.0.0.1:" + Ports.free(),
                Map.of("direct-a", ServiceProcess.Builder::inside, "direct-b", ServiceProcess.Builder::inside));
        try (QueueNode a = nodes.get(0);
                QueueNode b = nodes.get(1)) {
            nodes.forEach(node -> node.configure("""
                    declare.jobs { source = listener, topic_filter = "jobs/#", is_lastvalue = false }
                    listener.rules = [{ allow = true, publish = true, topics = ["#"] }, { allow = true, topics = ["$queue/#"] }]
                    """));
            nodes.forEach(node ->
                    await().until(() -> node.process().get("/config").body().contains("jobs/#")));
            QueueNode.ownerFirst(nodes, "jobs");
            a.queues().awaitConnected("jobs");
            try (WireClient atA = WireClient.mqtt5(a.awaitListener(), "a");
                    WireClient atB = WireClient.mqtt5(b.awaitListener(), "b")) {
                Map.of("a", atA, "b", atB).forEach((name, client) -> {
                    client.publish("jobs/1", "from " + name, 1, 1);
                    assertThat(client.nextReply(MqttMessageType.PUBACK, 1)).isZero();
                });
                MqttSubscriptionOption noLocal = new MqttSubscriptionOption(
                        MqttQoS.AT_LEAST_ONCE,
                        true,
                        false,
                        MqttSubscriptionOption.RetainedHandlingPolicy.SEND_AT_SUBSCRIBE);
                Map.of("from b", atA, "from a", atB).forEach((expected, client) -> {
                    client.subscribe(MqttProperties.NO_PROPERTIES, noLocal, "$queue/jobs");
                    assertThat(WireClient.text(client.nextPublish())).isEqualTo(expected);
                });
            }
        }
    }
}
