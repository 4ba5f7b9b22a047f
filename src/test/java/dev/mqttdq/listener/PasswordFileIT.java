package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WholeFile;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users come and go with their files while the service runs. */
@Tag("slow")
class PasswordFileIT {

    private final int port = Ports.free();

    @Test
    void aChangeDisconnectsOnlyItsUsers(@TempDir Path directory) throws Exception {
        String tool = Programs.require("mosquitto_passwd").toString();
        Path passwords = Files.createFile(directory.resolve("passwords"));
        String file = passwords.toString();
        for (String user : new String[] {"stays", "changed", "removed"}) {
            assertThat(Programs.succeeds(tool, "-b", file, user, "secret")).isTrue();
        }
        Path secret = WholeFile.write(directory.resolve("EMQXDQ_HASH"), "{noop}secret");
        String config =
                "listener { enabled = true, address = \"127.0.0.1\", allow_anonymous = true, port = " + port + " }\n";
        ServiceProcess.Builder builder = ServiceProcess.builder("password-file", directory.resolve("data"))
                .env("MQTT_DQ_SECRETS_DIR", directory.toString())
                .env("MQTT_DQ_QUEUES_LISTENER_PASSWORD_FILE", file)
                .config(config + "listener.users.inline = \"${EMQXDQ_HASH}\"");
        try (ServiceProcess service = builder.start().awaitReady();
                WireClient stays = connected("stays");
                WireClient changed = connected("changed");
                WireClient removed = connected("removed");
                WireClient inline = connected("inline")) {
            assertThat(Programs.succeeds(tool, "-b", file, "changed", "other")).isTrue();
            assertThat(Programs.succeeds(tool, "-D", file, "removed")).isTrue();
            Files.delete(secret);

            assertThat(changed.nextDisconnect()).isEqualTo(0x87);
            assertThat(removed.nextDisconnect()).isEqualTo(0x87);
            assertThat(inline.nextDisconnect()).isEqualTo(0x87);
            assertThat(connectCode("changed", "other")).isZero();
            assertThat(connectCode("inline", "secret")).isEqualTo(0x86);
            assertThat(connectCode("inline", "${EMQXDQ_HASH}")).isEqualTo(0x86);
            stays.ping();

            builder.config(config);
            Files.delete(passwords);

            assertThat(stays.nextDisconnect()).isEqualTo(0x87);
            assertThat(connectCode("stays", "secret")).as("not anonymous").isEqualTo(0x86);
            await().untilAsserted(() ->
                    assertThat(service.get("/status").body()).contains("degraded", "password_file cannot be read"));
        }
    }

    @Test
    void aUserWhoMovesIntoTheFileStaysConnected(@TempDir Path directory) {
        try (ListenerFixture fixture = ListenerFixture.with(ListenerFixture.open(port))) {
            fixture.start();
            String hash = ListenerFixture.open(port).users().get("other").value();
            Path file = WholeFile.write(directory.resolve("passwords"), "other:" + hash.replace("{bcrypt}", ""));
            try (WireClient moved = connected("other");
                    WireClient dropped = connected("worker")) {
                fixture.change(before ->
                        Records.copy(Listener.class, before, Map.of("users", Map.of(), "passwordFile", file)));

                assertThat(dropped.nextDisconnect()).isEqualTo(0x87);
                moved.ping();
            }
        }
    }

    private WireClient connected(String user) {
        return WireClient.connected(port, login(user, "secret"));
    }

    private int connectCode(String user, String password) {
        try (WireClient client = WireClient.open(port)) {
            return client.connectCode(login(user, password));
        }
    }

    private static UnaryOperator<MqttMessageBuilders.ConnectBuilder> login(String user, String password) {
        return connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                .clientId(user)
                .username(user)
                .password(password.getBytes(StandardCharsets.UTF_8));
    }
}
