package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Timeouts must end dead links, but not slow transfers. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class SlowLinkIT {

    private static final Duration SECOND = Duration.ofSeconds(1);

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"AT_LEAST_ONCE,0", "AT_LEAST_ONCE,60", "EXACTLY_ONCE,60", "AT_MOST_ONCE,60"})
    void deliversAMessageThatTakesLongerThanBothTimeouts(Qos qos, int bufferSeconds) throws IOException {
        try (ScriptedPeer peer = ScriptedPeer.started();
                EmulatedLink link =
                        new EmulatedLink(peer.port(), 800_000, Duration.ZERO, Duration.ofSeconds(bufferSeconds));
                RemoteSide bridge = RemoteSide.opened(
                        BridgeSettingsBuilder.to(link.port())
                                .ackTimeout(Duration.ofSeconds(2))
                                .keepalive(Duration.ofSeconds(2))
                                .build(directory),
                        InstantSource.system())) {
            // Its PUBREL has to wait behind the large message.
            bridge.append("t", "before", Qos.EXACTLY_ONCE);
            bridge.append("t", new byte[600_000], qos, MessageProperties.NONE);
            bridge.append("t", "after", Qos.AT_LEAST_ONCE);
            bridge.start();

            bridge.awaitDrained();
            assertThat(peer.received(PUBLISH)).hasSize(3);
            assertThat(peer.connections()).isOne();
        }
    }

    @Test
    void detectsADeadLinkWithAFullWindow() {
        try (ScriptedPeer peer = ScriptedPeer.started();
                TcpProxy link = TcpProxy.to(peer.port());
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(link.port())
                                .ackTimeout(SECOND)
                                .build(directory))
                        .awaitConnected()) {
            link.blackHole();
            for (int i = 0; i < 32; i++) {
                bridge.append("t", new byte[6_000], Qos.AT_LEAST_ONCE, MessageProperties.NONE);
            }
            bridge.awaitProblem("no acknowledgement");
        }
    }

    @Test
    void neitherReconnectsNorIdleConnectorsCountAsProgress() {
        try (ScriptedPeer peer = ScriptedPeer.started().on(PUBLISH, Reaction.SILENCE);
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                        .connections(2)
                        .partitions(2)
                        .ackTimeout(SECOND)
                        .build(directory))) {
            bridge.append("t", "stuck", Qos.AT_LEAST_ONCE);
            peer.awaitReceived(PUBLISH, 1);
            long firstSent = System.nanoTime();
            peer.awaitReceived(PUBLISH, 3);
            assertThat(bridge.lastProgressNanos()).isLessThan(firstSent);
        }
    }
}
