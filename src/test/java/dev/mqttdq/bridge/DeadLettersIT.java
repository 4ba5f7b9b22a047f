package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A message that the remote does not take, through the whole service and its end. */
@Tag("slow")
@Tag("ci")
class DeadLettersIT {

    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String MESSAGES = "/bridges/b/messages";

    @Test
    void surviveAKillAndAreResentOnRequest(@TempDir Path data) {
        try (Mosquitto local = Mosquitto.started();
                ScriptedPeer remote = ScriptedPeer.started()) {
            remote.on(
                    PUBLISH,
                    exchange -> (exchange.packet().topic().equals("d/0") ? Reaction.HANG_UP : Reaction.ANSWER)
                            .react(exchange));
            ServiceProcess.Builder builder = ServiceProcess.builder("dead-letters", data)
                    .config("""
                    local { server = "%s" }
                    remotes { far { server = "%s" } }
                    bridges { b { remote = far, hang_up_timeout_s = 1, filter_topic = "d/#", remote_topic = "${topic}" } }
                    """.formatted(local.address(), remote.address()));
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.status().awaitOk("b");
                Publisher.publishAll(local, 1, 1, "d/0");
                service.status().awaitPoisonIsolated("b", () -> Publisher.publishAll(local, 1, 1, "d/1", "d/2"));
                JsonNode letter = awaitLetters(service, 1).get(0);
                assertThat(letter.path("topic").asString()).isEqualTo("d/0");
                assertThat(letter.path("reason").asString()).isEqualTo("hung_up");
                assertThat(service.status().awaitClosed("b").drop()).isOne();
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(service.json("/bridges")
                                        .path("bridges")
                                        .get(0)
                                        .path("status_reason")
                                        .asString())
                                .contains("d/0", "hung_up"));
                service.kill();
            }
            try (ServiceProcess service = builder.inside().start().awaitReady()) {
                awaitLetters(service, 1);
                remote.on(PUBLISH, Reaction.ANSWER);
                int before = remote.received(PUBLISH).size();

                JsonNode resent = ServiceProcess.parse(
                        service.exchange(service.authorized(service.restRequest(MESSAGES + "/resend?topic=d/%2B"))
                                .POST(BodyPublishers.noBody())));

                assertThat(resent.path("resent").asInt()).isOne();
                assertThat(remote.awaitReceived(PUBLISH, before + 1).get(before).topic())
                        .isEqualTo("d/0");
                awaitLetters(service, 0);
            }
        }
    }

    private static JsonNode awaitLetters(ServiceProcess service, int count) {
        return await(count + " dead letters")
                .atMost(PATIENCE)
                .until(
                        () -> service.json(MESSAGES + "?state=dead").path("messages"),
                        messages -> messages.isArray() && messages.size() == count);
    }
}
