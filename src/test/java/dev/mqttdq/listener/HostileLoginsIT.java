package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders.ConnectBuilder;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Somebody at the same address who would keep others from logging in: a user whose password is hashed gets in. */
@Tag("slow")
class HostileLoginsIT {

    private final ListenerFixture fixture = closedToStrangers();
    private final List<WireClient> hostile = new ArrayList<>();

    private static ListenerFixture closedToStrangers() {
        Listener open = ListenerFixture.open(Ports.free());
        ListenerFixture fixture = ListenerFixture.with(ListenerFixture.withUsers(open, false, open.users()));
        fixture.start();
        return fixture;
    }

    @AfterEach
    void close() {
        hostile.forEach(WireClient::close);
        fixture.close();
    }

    @Test
    void loginsWithUnknownUsersDoNotBlockOthers() {
        for (int i = 0; i < 500; i++) {
            open().sendConnect(login("nobody" + i, "guess"));
        }

        assertLogsIn();
    }

    @Test
    void idleConnectionsDoNotBlockOthers() {
        for (int i = 0; i < Limits.DEFAULT.unauthenticated() + 100; i++) {
            open();
        }

        assertLogsIn();
        assertThat(fixture.count("refused_connections")).isGreaterThanOrEqualTo(100);
    }

    @Test
    void wrongPasswordsOfTheSameUserDoNotLockItOut() {
        for (int i = 0; i < 11; i++) {
            open().sendConnect(login("other", "guess" + i));
        }
        hostile.forEach(WireClient::next);

        assertLogsIn();
    }

    @Test
    void aPreviouslyAuthenticatedUserReconnectsDuringBruteForceAttempts() {
        assertLogsIn();
        for (int i = 0; i < 300; i++) {
            open().sendConnect(login("other", "guess" + i));
        }
        hostile.forEach(WireClient::next);

        assertLogsIn();
    }

    private WireClient open() {
        WireClient client = WireClient.open(fixture.port());
        hostile.add(client);
        return client;
    }

    private void assertLogsIn() {
        try (WireClient known = WireClient.open(fixture.port())) {
            assertThat(known.connectCode(login("other", "secret"))).isZero();
            known.ping();
        }
    }

    private static UnaryOperator<ConnectBuilder> login(String username, String password) {
        return connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                .clientId("c")
                .username(username)
                .password(password.getBytes(StandardCharsets.UTF_8));
    }
}
