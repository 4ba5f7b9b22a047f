package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.DISCONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A stopped site must not stay online: DISCONNECT cancels the will, so it may only follow an acknowledged offline
 * status.
 */
@Tag("slow")
@Tag("ci")
class LastStatusMessageIT {

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theWillIsCancelledOnlyAfterTheOfflineStatusIsAcknowledged(boolean acknowledged, @TempDir Path directory) {
        try (ScriptedPeer broker = ScriptedPeer.started()) {
            broker.on(
                    PUBLISH,
                    exchange -> (acknowledged || !exchange.packet().text().contains("offline")
                                    ? Reaction.ANSWER
                                    : Reaction.SILENCE)
                            .react(exchange));
            String config = "local.server = \"%s\", notify.at = [local]".formatted(broker.address());
            try (InProcessService service = InProcessService.start(directory, config)) {
                broker.awaitReceived(PUBLISH, 1);
            }

            await().until(() -> broker.open() == 0);
            assertThat(broker.received(PUBLISH))
                    .last()
                    .matches(last -> last.text().contains("offline"));
            assertThat(broker.received(DISCONNECT)).hasSize(acknowledged ? 1 : 0);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "remotes.cloud.server = MISTYPED, notify.at = [cloud]",
                "remotes.hq.server = MISTYPED, notify.at = [hq]",
                "remotes.cloud.server = SAME, notify { at = [cloud], topic = mistyped }"
            })
    void aMistypedEditLeavesTheSiteOfflineAtTheFormerBroker(String edit, @TempDir Path directory) {
        try (ScriptedPeer broker = ScriptedPeer.started()) {
            String same = '"' + broker.address() + '"';
            String before = "remotes.cloud.server = " + same + ", notify { at = [cloud], topic = status }";
            try (InProcessService service = InProcessService.start(directory, before)) {
                broker.awaitReceived(PUBLISH, 1);

                service.reconfigure("notify.topic = status, "
                        + edit.replace("SAME", same).replace("MISTYPED", "\"127.0.0.1:" + Ports.free() + '"'));

                broker.awaitReceived(DISCONNECT, 1);
                assertThat(broker.received(PUBLISH))
                        .noneMatch(status -> status.text().isEmpty())
                        .anyMatch(status -> status.text().contains("offline"));
            }
        }
    }
}
