package dev.mqttdq.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RealProxy;
import dev.mqttdq.testkit.RemoteSide;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Ways to a broker that are not straight, with the proxies and the broker that people have. */
@Tag("slow")
@Tag("ci")
class TunnelsIT {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "ws, false, , V5",
        "ws, true, , V4",
        "ws, false, , V3",
        "tcp, false, http, V5",
        "tcp, true, socks5, V5",
        "ws, true, http, V5",
        "ws, true, socks5, V4",
    })
    void publishes(String transport, boolean tls, @Nullable String kind, ProtocolVersion version) {
        CertificateAuthority authority = CertificateAuthority.create(directory, "authority");
        KeyPairFiles server = authority.issue("localhost");
        List<Integer> ports = Ports.free(2);
        try (Mosquitto broker = Mosquitto.builder()
                        .tls(server)
                        .lines(
                                "listener " + ports.get(0) + " 127.0.0.1",
                                "protocol websockets",
                                "listener " + ports.get(1) + " 127.0.0.1",
                                "protocol websockets",
                                "certfile " + server.certificate(),
                                "keyfile " + server.key())
                        .build();
                RealProxy proxy = kind == null ? null : RealProxy.started(kind, directory)) {
            broker.start();
            int port = transport.equals("ws") ? ports.get(tls ? 1 : 0) : tls ? broker.tlsPort() : broker.port();
            SslSettings ssl = tls
                    ? new SslSettings(
                            true, Verify.VERIFY_PEER, null, authority.certificate(), null, null, "mqtt", null, null)
                    : SslSettings.OFF;
            try (RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to("localhost", port)
                    .access(access(transport, proxy == null ? null : proxy.url()))
                    .ssl(ssl)
                    .version(version)
                    .build(directory))) {
                bridge.append("t", "x".repeat(200_000), Qos.EXACTLY_ONCE);
                bridge.appendEach("t", 1, 50, Qos.AT_LEAST_ONCE);
                bridge.awaitDrained();

                assertThat(bridge.counters().publish()).isEqualTo(51);
                assertThat(bridge.connector().reconnects()).isZero();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "socks5"})
    void reportsAFailedProxyAuthentication(String kind) {
        try (Mosquitto broker = Mosquitto.started();
                RealProxy proxy = RealProxy.started(kind, directory);
                RemoteSide bridge = through(proxy.url("wrong"), broker.port(), 30)) {
            bridge.awaitProblem(kind.equals("http") ? "401" : "authStatus");

            assertThat(bridge.connector().problem()).doesNotContain("wrong");
        }
    }

    @Test
    void failsIfTheProxyIsSilentOrUnreachable() throws IOException {
        try (ServerSocket silent = new ServerSocket(0);
                RemoteSide bridge = through("http://127.0.0.1:" + silent.getLocalPort(), 1883, 1)) {
            bridge.awaitProblem("connection failed");
        }
        try (RemoteSide bridge = through("socks5://127.0.0.1:" + Ports.free(), 1883, 30)) {
            bridge.awaitProblem("Connection refused");
        }
    }

    private RemoteSide through(String proxy, int port, int seconds) {
        return RemoteSide.started(BridgeSettingsBuilder.to("localhost", port)
                .access(access("tcp", proxy))
                .connectTimeout(Duration.ofSeconds(seconds))
                .build(directory.resolve("queues")));
    }

    private static AccessSettings access(String transport, @Nullable String proxy) {
        return TestSettings.read(
                AccessSettings.class,
                proxy == null ? Map.of("transport", transport) : Map.of("transport", transport, "proxy", proxy));
    }
}
