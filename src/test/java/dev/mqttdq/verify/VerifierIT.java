package dev.mqttdq.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.response.Verification;
import dev.mqttdq.response.Verification.Outcome;
import dev.mqttdq.status.Pause;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Exchange;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ScriptedPeer;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** One service whose bridges each forward the topics under their own name. */
@RequiresPrograms({"mosquitto", "mosquitto_passwd"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("ci")
class VerifierIT {

    private Mosquitto local;
    private Mosquitto remote;
    private ScriptedPeer legacy;
    private ScriptedPeer silent;
    private ConfigurableApplicationContext service;
    private Path file;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        CertificateAuthority authority = CertificateAuthority.create(directory, "authority");
        int webSocket = Ports.free();
        local = Mosquitto.builder()
                .acl("topic readwrite +/ok", "topic readwrite +/denied", "topic readwrite +/unreadable")
                // The probe must respect the smallest Receive Maximum.
                .lines("max_inflight_messages 1")
                .build();
        local.start();
        remote = Mosquitto.builder()
                .user("site", "password")
                .tls(authority.issue("localhost"))
                .acl("user site", "topic readwrite fwd/+/ok", "topic write fwd/+/unreadable")
                .lines("listener " + webSocket + " 127.0.0.1", "protocol websockets", "socket_domain ipv4")
                .build();
        remote.start();
        silent = ScriptedPeer.started().on(MqttMessageType.CONNECT, exchange -> {});
        legacy = ScriptedPeer.started();
        String remotes = """
                local.server = "%s"
                remotes {
                  v4 { server = "%s", username = site, password = password }
                  v5 = ${remotes.v4}
                  latest = ${remotes.v4}
                  single = ${remotes.v4} { connections = 1 }
                  tls = ${remotes.v4} { server = "localhost:%d", ssl { enable = true, verify = verify_peer, cacertfile = "%s" } }
                  ws = ${remotes.v4} { server = "127.0.0.1:%d", transport = ws }
                  legacy.server = "%s"
                  silent.server = "%s"
                }
                bridges.v4.proto_ver = v4
                bridges.v5.proto_ver = v5
                bridges.latest.queue.keep = latest
                """.formatted(
                        local.address(),
                        remote.address(),
                        remote.tlsPort(),
                        authority.certificate(),
                        webSocket,
                        legacy.address(),
                        silent.address());
        file = Files.writeString(
                directory.resolve("bridges.conf"),
                Stream.of("v4", "v5", "latest", "single", "tls", "ws", "legacy", "silent")
                        .map(
                                "bridges.%s { remote = %<s, filter_topic = \"%<s/#\", remote_topic = \"fwd/${topic}\", pool_size = 1 }\n"
                                        ::formatted)
                        .collect(Collectors.joining("", remotes, "")));
        service = SpringApplication.run(
                MqttDqApplication.class,
                "--server.port=0",
                "--management.server.port=0",
                "--mqtt-dq.config-file=" + file,
                "--mqtt-dq.data-dir=" + directory.resolve("data"));
        await().untilAsserted(
                        () -> assertThat(service.getBean(BridgeOperations.class).bridges())
                                .filteredOn(bridge -> bridge.status() != BridgeStatus.OK)
                                .extracting(BridgeSnapshot::name)
                                .containsExactly("silent"));
    }

    @AfterAll
    void stop() {
        service.close();
        local.close();
        remote.close();
        legacy.close();
        silent.close();
    }

    @AfterEach
    void leavesNoThreadOrFlowAndDisplacesNoClient() {
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.contains("verify")));
        assertThat(service.getBean(IntegrationFlowContext.class).getRegistry().keySet())
                .noneMatch(id -> id.startsWith("verify"));
        assertThat(local.log() + remote.log()).doesNotContain("already connected");
    }

    @ParameterizedTest
    @CsvSource({"v4, 30", "v5, 30", "tls, 30", "ws, 30", "latest, 1"})
    void verifiesDelivery(String bridge, int messages) {
        Verification result = verify(bridge + "/ok", 30, 45);

        assertThat(result.outcome()).as(result.toString()).isEqualTo(Outcome.VERIFIED);
        assertThat(List.of(result.sent(), result.delivered(), result.missing(), result.duplicates()))
                .containsExactly(messages, messages, 0, 0);
        assertThat(result.medianLatencyMs()).isBetween(0L, result.maxLatencyMs());
    }

    @ParameterizedTest
    @CsvSource({
        "v4/denied, 45, FAILED, denies publishing to 'fwd/v4/denied'",
        "v4/forbidden, 45, FAILED, cannot publish at the local broker",
        "v5/denied, 4, FAILED, not authorized",
        "silent/ok, 4, FAILED, The bridge reports",
        "v4/unreadable, 4, ACKNOWLEDGED_NOT_VERIFIED, Allow the account to read",
        "single/ok, 45, ACKNOWLEDGED_NOT_VERIFIED, number of connections is limited"
    })
    void namesTheCause(String topic, int seconds, Outcome outcome, String cause) {
        // Some causes show only at the timeout. That is short, so a run on a busy machine may need repeating.
        await().untilAsserted(() -> {
            Verification result = verify(topic, 2, seconds);

            assertThat(result.reason()).contains(cause);
            assertThat(result.outcome()).isEqualTo(outcome);
            assertThat(result.missing()).isEqualTo(result.sent());
        });
    }

    @Test
    void namesAPause() {
        BridgeOperations bridges = service.getBean(BridgeOperations.class);
        bridges.pause("v5", Pause.UNATTRIBUTED);
        try {
            await().untilAsserted(
                            () -> assertThat(verify("v5/ok", 1, 3).reason()).contains("is paused"));
        } finally {
            bridges.resume("v5");
        }
    }

    @Test
    void fallsBackToMqtt311AndCountsDuplicatesButNoForeignMessages() {
        legacy.once(MqttMessageType.CONNECT, Exchange::hangUp);
        CompletableFuture<Verification> running = CompletableFuture.supplyAsync(() -> verify("legacy/ok", 2, 45));

        List<Packet> forwarded = legacy.awaitReceived(MqttMessageType.PUBLISH, 2);
        for (byte[] payload : List.of(
                new byte[] {1}, forwarded.get(0).payload(), forwarded.get(0).payload())) {
            legacy.offer("fwd/legacy/ok", payload, 0, 0, MqttProperties.NO_PROPERTIES);
        }
        assertThatThrownBy(() -> verify("legacy/ok", 1, 1)).isInstanceOf(Verifier.BusyException.class);
        legacy.offer("fwd/legacy/ok", forwarded.get(1).payload(), 0, 0, MqttProperties.NO_PROPERTIES);

        assertThat(running.join())
                .extracting(Verification::outcome, Verification::delivered, Verification::duplicates)
                .containsExactly(Outcome.VERIFIED, 2, 1);
    }

    @Test
    void rejectsInvalidRequests() {
        assertThatThrownBy(() -> verify("unknown/ok", 1, 1)).isInstanceOf(UnknownBridgeException.class);
        assertThatThrownBy(() -> verify("v4/#", 1, 1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> verify("v4/ok", 0, 1)).hasMessageContaining("count");
        assertThatThrownBy(() -> verify("v4/ok", 1, 46)).hasMessageContaining("timeout");
        assertThatThrownBy(() -> service.getBean(Verifier.class)
                        .verify(new Verifier.Request("v4", "v5/ok", 1, Duration.ofSeconds(1), true, false, false)))
                .hasMessageContaining("does not forward");
    }

    @Test
    void theCanaryFollowsTheConfigurationAndExportsOutcomes() throws IOException {
        Files.writeString(
                file, "canary { topics = [\"v4/ok\", \"v4/forbidden\"], interval_s = 1 }\n", StandardOpenOption.APPEND);
        await().untilAsserted(
                        () -> assertThat(canary()).containsExactlyInAnyOrder("v4/ok verified", "v4/forbidden failed"));

        Files.writeString(file, "canary.topics = []\n", StandardOpenOption.APPEND);
        await().untilAsserted(() -> assertThat(canary()).isEmpty());
    }

    private List<String> canary() {
        return service.getBean(MeterRegistry.class).find("mqtt_dq_canary_outcome").gauges().stream()
                .filter(gauge -> gauge.value() == 1)
                .map(gauge ->
                        gauge.getId().getTag("topic") + " " + gauge.getId().getTag("outcome"))
                .toList();
    }

    private Verification verify(String topic, int count, int seconds) {
        return service.getBean(Verifier.class)
                .verify(new Verifier.Request(
                        topic.split("/")[0], topic, count, Duration.ofSeconds(seconds), true, false, false));
    }
}
