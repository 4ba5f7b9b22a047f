package dev.mqttdq.queues;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Exchange;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A message queue reports the loss at its source broker, as a bridge does. */
@Tag("slow")
class SourceDropsIT {

    private static final String COUNTER = "$SYS/brokers/emqx@127.0.0.1/metrics/delivery/dropped/queue_full";

    @Test
    void reportsThatLossIsUnobservableAndThenTheDropsThatEmqxCounts(@TempDir Path directory) {
        try (ScriptedPeer broker =
                        ScriptedPeer.started().on(MqttMessageType.SUBSCRIBE, SourceDropsIT::denySystemTopics);
                ServiceProcess service = ServiceProcess.builder("source-drops", directory.resolve("data"))
                        .config("""
                        local.server = "%s"
                        queues { listener.enabled = false, declare.jobs.topic_filter = "jobs/#" }
                        """.formatted(broker.address()))
                        .inside()
                        .start()) {
            await().untilAsserted(() -> assertThat(describe(service)).contains("cannot be observed"));

            for (String count : List.of("0", "15000")) {
                broker.publish(COUNTER, count.getBytes(UTF_8), 0, false, 0, MqttProperties.NO_PROPERTIES);
            }

            await().untilAsserted(() -> assertThat(describe(service))
                    .contains("dropped 15000 messages", "max_mqueue_len")
                    .doesNotContain("cannot be observed"));
        }
    }

    private static void denySystemTopics(Exchange exchange) {
        String filter = exchange.packet()
                .subscribe()
                .payload()
                .topicSubscriptions()
                .get(0)
                .topicFilter();
        (filter.startsWith("$SYS") ? Reaction.reason(0x87) : Reaction.ANSWER).react(exchange);
    }

    private static String describe(ServiceProcess service) {
        return service.exchange(service.authorized(service.apiRequest("/queue?name=jobs")))
                .body();
    }
}
