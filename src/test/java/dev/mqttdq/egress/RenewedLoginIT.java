package dev.mqttdq.egress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A token that is renewed in its file while messages flow. */
@Tag("slow")
@Tag("ci")
class RenewedLoginIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private Path password;
    private AccessSettings access;

    @BeforeEach
    void writePassword() throws IOException {
        password = Files.writeString(directory.resolve("password"), "right\n");
        access = TestSettings.read(AccessSettings.class, Map.of("password_file", password.toString()));
    }

    @Test
    void reconnectsOneConnectionAtATimeAndLosesNothing() throws IOException {
        try (Mosquitto broker =
                        Mosquitto.builder().user("u", "right").user("s", "s").build();
                TcpProxy link = TcpProxy.to(broker)) {
            broker.start();
            try (Subscriber subscriber = Subscriber.withLogin("s", "s", broker, "#");
                    RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(link.port())
                            .login("u", "")
                            .access(access)
                            .connections(4)
                            .partitions(4)
                            .build(directory))) {
                bridge.awaitConnected();
                AtomicInteger sent = new AtomicInteger();

                Files.writeString(password, "wrong");
                whileSending(
                        bridge,
                        sent,
                        () -> String.valueOf(bridge.connector().problem()).contains("connection refused"));
                // A single one finds out that the new one is no good.
                assertThat(connected(bridge)).isEqualTo(3);

                Files.writeString(password, "right");
                whileSending(bridge, sent, () -> link.connections() >= 9 && connected(bridge) == 4);

                bridge.awaitDrained();
                subscriber.awaitDistinct(sent.get());
                assertThat(subscriber.log().duplicates()).isZero();
                assertThat(subscriber.log().outOfOrder()).isEmpty();
            }
        }
    }

    private static void whileSending(RemoteSide bridge, AtomicInteger sent, BooleanSupplier until) {
        await().atMost(PATIENCE).until(() -> {
            bridge.append("t" + sent.get() % 8, sent.get() + " ", Qos.AT_LEAST_ONCE);
            sent.incrementAndGet();
            assertThat(connected(bridge)).isGreaterThanOrEqualTo(3);
            return until.getAsBoolean();
        });
    }

    private static long connected(RemoteSide bridge) {
        return bridge.connectors().stream().filter(ConnectorSnapshot::connected).count();
    }

    @Test
    void reconnectsToTheLocalBroker() throws IOException {
        try (Mosquitto broker = Mosquitto.started();
                LocalSide local = LocalSide.at(broker.port())
                        .login("u", "")
                        .access(access)
                        .start(new MemoryQueue())
                        .awaitSubscribed()) {
            Files.writeString(password, "another");

            await().atMost(PATIENCE).until(() -> connects(broker) == 2);
            await().atMost(PATIENCE).until(local::state, IngressState::subscribed);
        }
    }

    private static long connects(Mosquitto broker) {
        return broker.log()
                .lines()
                .filter(line -> line.contains("New client connected") && line.contains("local-b"))
                .count();
    }
}
