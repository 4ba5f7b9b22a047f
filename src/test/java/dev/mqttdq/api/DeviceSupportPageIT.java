package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Answers "Did pump-3 get its command?" in a browser. Its screenshots are those of the manual. */
@Tag("slow")
class DeviceSupportPageIT {

    private static final int OTHER_DEVICES = 100_000;
    private static final int WINDOW = 200;

    @Test
    void findsOneDeviceOfAFleetAndActsOnIt(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        int port = Ports.free();
        String configuration = """
                queues.declare {
                  commands { source = listener, topic_filter = "devices/+/cmd/#", consumers = devices, outcome_queue = history, ack_timeout = 1h }
                  history { source = listener, topic_filter = "history/#", group_levels = 2, limits.max_group_message_count = 20 }
                }
                listener {
                  address = "127.0.0.1"
                  port = %s
                  allow_anonymous = true
                  rules = [{ allow = true, publish = true, topics = ["devices/#", "history/#"] }, { allow = true, topics = ["$queue/#"] }]
                }
                """.formatted(port);
        try (ServiceProcess service = ServiceProcess.builder("device-support", directory)
                        .property("mqtt-dq.node-name", "site-1")
                        .config(configuration)
                        .start()
                        .awaitReady();
                WireClient pump = WireClient.connected(
                        port,
                        connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                                .clientId("pump-3")
                                .keepAlive(0))) {
            publishCommands(port);

            Browser.run("support.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> switch (stage) {
                case "connect" -> {
                    pump.subscribe("$queue/commands/devices/pump-3/cmd/#");
                    pump.puback(pump.nextPublish(), 0);
                    yield WireClient.text(pump.nextPublish());
                }
                case "receive" -> WireClient.text(pump.nextPublish());
                case "disconnected" -> Integer.toHexString(pump.nextDisconnect());
                default -> "";
            });

            assertThat(service.queues()
                            .await("commands", counts -> counts.messages() == OTHER_DEVICES)
                            .dropped())
                    .isZero();
            assertThat(service.get("/audit").body())
                    .contains(
                            "POST /queue/commands/messages devices/pump-3/cmd/motor",
                            "inflight=true",
                            "DELETE /clients?clientid=pump-3");
        }
    }

    /** The pump's commands come last, beyond the reach of a scan. */
    private static void publishCommands(int port) {
        try (WireClient backend = WireClient.mqtt5(port, "backend")) {
            for (int first = 0; first < OTHER_DEVICES; first += WINDOW) {
                for (int i = 0; i < WINDOW; i++) {
                    backend.publish("devices/fan-" + (first + i) + "/cmd/speed", "3", 1, i + 1);
                }
                for (int i = 0; i < WINDOW; i++) {
                    assertThat(backend.nextReply(MqttMessageType.PUBACK, i + 1)).isZero();
                }
            }
            backend.publish("devices/pump-3/cmd/valve", "open", 1, 1);
            backend.publish("devices/pump-3/cmd/firmware", "{\"version\": \"2.4.1\"}", 1, 2);
            backend.publish("devices/pump-3/cmd/valve", "close", 1, 3);
            for (int id = 1; id <= 3; id++) {
                assertThat(backend.nextReply(MqttMessageType.PUBACK, id)).isZero();
            }
        }
    }
}
