package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.Problem;
import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders.ConnectBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When the listener listens, and what happens to connections when it does so elsewhere or no more. */
class ListenerLifeIT {

    private final int port = Ports.free();
    private final ListenerFixture fixture = ListenerFixture.with(ListenerFixture.open(port));

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void autoModeListensWhileQueuesAreEnabled() {
        fixture.change(settings -> ListenerFixture.at(settings, Switch.AUTO, port, null));
        fixture.switchQueues(false);
        fixture.listener().start();
        fixture.switchQueues(true);
        awaitListening(true);

        fixture.switchQueues(false);
        awaitListening(false);
        assertThat(fixture.listener().problem()).isEmpty();
    }

    @Test
    void doesNotListenWhenDisabled() {
        fixture.start();
        fixture.change(settings -> ListenerFixture.at(settings, Switch.OFF, port, null));

        awaitListening(false);
        assertThat(fixture.listener().isRunning()).isTrue();
    }

    @Test
    void movesToAnotherPort() {
        fixture.start();
        int other = Ports.free();
        try (WireClient client = WireClient.mqtt5(port, "c")) {
            client.subscribe("$queue/orders");
            fixture.queues.awaitClients("orders", 1);

            fixture.change(settings -> ListenerFixture.at(settings, Switch.ON, other, null));

            assertThat(client.nextDisconnect()).isEqualTo(0x98);
            fixture.queues.awaitClients("orders", 0);
        }
        await().atMost(ListenerFixture.PATIENCE)
                .until(() -> fixture.listener().port().equals(OptionalInt.of(other)));
        WireClient.mqtt5(other, "c").close();
        assertThat(Ports.accepts(port)).isFalse();
    }

    @Test
    void rejectsAPortThatIsInUseAndFreesAnUnusedReservation() throws IOException {
        fixture.start();
        Listener active = ListenerFixture.open(port);
        try (WireClient client = WireClient.mqtt5(port, "c");
                ServerSocket other = new ServerSocket(0)) {
            Listener wanted = ListenerFixture.open(other.getLocalPort());

            assertThat(fixture.listener().reserve(active, wanted))
                    .extracting(Problem::key)
                    .containsExactly("queues.listener.port");
            assertThat(Ports.accepts(wanted.wsPort())).isTrue();
            fixture.listener().release();

            await().until(() -> !Ports.accepts(wanted.wsPort()));
            client.ping();
        }
    }

    @Test
    void reopensItsPortAfterAChangeOfAddressThatIsNotApplied() {
        fixture.start();
        try (WireClient client = WireClient.mqtt5(port, "c")) {
            Listener loopback = TestSettings.listener(
                    Switch.ON, "127.0.0.1", port, 0, true, null, Duration.ZERO, Map.of(), List.of());

            assertThat(fixture.listener().reserve(ListenerFixture.open(port), loopback))
                    .isEmpty();
            fixture.listener().release();

            await().ignoreExceptions()
                    .untilAsserted(() -> WireClient.mqtt5(port, "d").close());
            client.ping();
        }
    }

    @Test
    void keepsItsPortOpenWhileAChangeOfAddressCannotWork() throws IOException {
        fixture.start();
        try (ServerSocket other = new ServerSocket(0)) {
            // No interface has the first address, which is reserved for documentation.
            Map.of("192.0.2.1", 0, "127.0.0.1", other.getLocalPort()).forEach((address, wsPort) -> {
                Listener wanted = TestSettings.listener(
                        Switch.ON, address, port, wsPort, true, null, Duration.ZERO, Map.of(), List.of());

                assertThat(fixture.listener().reserve(ListenerFixture.open(port), wanted))
                        .hasSize(1);

                WireClient.mqtt5(port, "c").close();
                fixture.listener().release();
            });
        }
    }

    @Test
    void ignoresCredentialsOnlyWhileThereAreNoUsers() {
        fixture.start();
        UnaryOperator<ConnectBuilder> factoryLogin =
                connect -> connect.clientId("c").username("DVES_USER").password(new byte[] {'x'});
        try (WireClient refused = WireClient.open(port);
                WireClient accepted = WireClient.open(port)) {
            assertThat(refused.connectCode(factoryLogin)).isNotZero();

            fixture.change(settings -> ListenerFixture.withUsers(settings, true, Map.of()));

            assertThat(accepted.connectCode(factoryLogin)).isZero();
            assertThat(fixture.listener().view("", 1).connections().get(0).username())
                    .isNull();
        }
    }

    @Test
    void refusesAMalformedMqtt5ConnectInTheFormatOfMqtt5() throws IOException {
        fixture.start();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            // The client ID is not UTF-8.
            socket.getOutputStream().write(HexFormat.of().parseHex("100e00044d5154540502003c000001ff"));

            assertThat(socket.getInputStream().readAllBytes()).asHexString().isEqualTo("2003008100");
        }
    }

    @Test
    void keepsConnectionsWhenOnlyUsersAndRulesChange() {
        fixture.start();
        try (WireClient client = WireClient.mqtt5(port, "c")) {
            fixture.change(settings -> ListenerFixture.withRules(settings, ListenerFixture.allow("$queue/orders")));
            await().atMost(ListenerFixture.PATIENCE)
                    .until(() -> client.subscribe("$queue/others")
                            .payload()
                            .reasonCodes()
                            .equals(List.of(0x87)));
        }
    }

    @Test
    @Tag("slow")
    void retriesAPortThatIsInUse() throws IOException {
        try (ServerSocket other = new ServerSocket(port)) {
            fixture.listener().start();
            await().atMost(ListenerFixture.PATIENCE)
                    .until(() -> fixture.listener().problem().isPresent());

            assertThat(fixture.listener().problem().orElseThrow()).contains("cannot listen on port " + port);
            assertThat(other.isBound()).isTrue();
        }
        awaitListening(true);
        await().atMost(ListenerFixture.PATIENCE)
                .until(() -> fixture.listener().problem().isEmpty());
    }

    @Test
    void notifiesClientsOfAShutdown() {
        fixture.start();
        try (WireClient mqtt5 = WireClient.mqtt5(port, "a");
                WireClient mqtt3 = WireClient.mqtt3(port, "b");
                WireClient stranger = WireClient.open(port)) {
            mqtt5.subscribe("$queue/orders");
            fixture.stop();

            assertThat(mqtt5.nextDisconnect()).isEqualTo(0x8b);
            mqtt5.awaitClose();
            mqtt3.awaitClose();
            stranger.awaitClose();
            assertThat(fixture.queues.clients("orders")).isEmpty();
        }
        assertThat(Ports.accepts(port)).isFalse();
    }

    @Test
    void startsAgainAfterAStop() {
        fixture.start();
        fixture.stop();
        fixture.start();

        WireClient.mqtt5(port, "c").close();
    }

    private void awaitListening(boolean listening) {
        await(listening ? "it listens" : "it does not listen")
                .atMost(ListenerFixture.PATIENCE)
                .until(() -> Ports.accepts(port) == listening);
    }
}
