package dev.mqttdq.api;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Forms beside concurrent edits and a restart, with a remote that has only MQTT 3.1.1. */
@RequiresPrograms("mosquitto")
@Tag("slow")
class PageDraftsIT {

    private static final Reaction UNSUPPORTED_VERSION =
            Reaction.bytes(HexFormat.of().parseHex("20020001")).andThen(Reaction.HANG_UP);

    private ServiceProcess service;

    @AfterEach
    void stop() {
        if (service != null) {
            service.close();
        }
    }

    @Test
    void showsConsequencesAndLosesNoEdit(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        try (Mosquitto local = Mosquitto.started();
                ScriptedPeer remote = ScriptedPeer.started()) {
            remote.on(CONNECT, exchange -> {
                boolean isV5 = exchange.packet().connect().variableHeader().version() == 5;
                (isV5 ? UNSUPPORTED_VERSION : Reaction.ANSWER).react(exchange);
            });
            // It cannot return a test message, so it must not grant the subscription to one.
            remote.on(SUBSCRIBE, Reaction.reason(0x80));
            ServiceProcess.Builder builder = ServiceProcess.builder("page-drafts", directory.resolve("data"))
                    .config("""
                    local { server = "%s", keepalive_s = 47 }
                    listener {
                      address = "127.0.0.1", port = %d, users.worker = "{noop}secret"
                      rules = [{ allow = true, username = worker, topics = ["$queue/jobs"] }]
                    }
                    """.formatted(local.address(), Ports.free()));
            service = builder.start().awaitReady();

            Browser.run("drafts.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> {
                if (stage.equals("restart")) {
                    service.terminate();
                    service = builder.start().awaitReady();
                }
                return remote.address();
            });
        }
    }
}
