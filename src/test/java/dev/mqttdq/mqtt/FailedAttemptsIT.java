package dev.mqttdq.mqtt;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.testkit.Footprint;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Attempts without end, with next to no wait between them, leave nothing behind. */
@Isolated // It counts threads and descriptors.
@Tag("slow")
class FailedAttemptsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int ATTEMPTS = 200;

    private final Footprint before = Footprint.now();
    private final SerialLoop loop = new SerialLoop("attempts", System::nanoTime);
    private final Network network = new Network();
    private final Counting counting = new Counting();

    @AfterEach
    void assertNoLeaks() {
        before.awaitAgain();
        loop.close();
        network.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void refusedConnectionsLeakNothing(ProtocolVersion version) throws InterruptedException {
        SupervisedConnection session = session("refused-" + version, version, Ports.free());
        run(session::start);
        await().atMost(PATIENCE).until(() -> counting.failures.get() >= ATTEMPTS);

        run(session::stop);
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void connectionsClosedAfterConnackLeakNothing(ProtocolVersion version) throws InterruptedException {
        try (ScriptedPeer peer = ScriptedPeer.started()) {
            peer.on(CONNECT, Reaction.ANSWER_THEN_HANG_UP);
            SupervisedConnection session = session("ended-" + version, version, peer.port());
            run(session::start);
            await().atMost(PATIENCE).until(() -> counting.failures.get() >= 20);

            await().atMost(PATIENCE).until(() -> peer.open() <= 2);
            peer.on(CONNECT, Reaction.ANSWER);
            await().atMost(PATIENCE).until(() -> counting.connected);
            run(session::stop);
            await().atMost(PATIENCE).until(() -> peer.open() == 0);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void connectionsClosedBeforeConnectLeakNothing(ProtocolVersion version) throws IOException, InterruptedException {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread closing = new Thread(() -> closeAll(server), "closing");
            closing.start();
            SupervisedConnection session = session("closed-" + version, version, server.getLocalPort());
            run(session::start);
            await().atMost(PATIENCE).until(() -> counting.failures.get() >= 20);
            run(session::stop);
        }
    }

    private static void closeAll(ServerSocket server) {
        try {
            while (true) {
                server.accept().close();
            }
        } catch (IOException e) {
            // The test is over.
            return;
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void refusalsWithAReasonCodeLeakNothing(ProtocolVersion version) throws InterruptedException {
        try (ScriptedPeer peer = ScriptedPeer.started()) {
            peer.on(CONNECT, Reaction.reason(version == ProtocolVersion.V5 ? 0x87 : 5));
            SupervisedConnection session = session("denied-" + version, version, peer.port());
            run(session::start);
            await().atMost(PATIENCE).until(() -> counting.failures.get() >= 20);

            assertThat(counting.lastReason).contains("not authorized");
            run(session::stop);
            await().atMost(PATIENCE).until(() -> peer.open() == 0);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void stoppingClosesAnAttemptAtASilentBroker(ProtocolVersion version) throws InterruptedException {
        try (ScriptedPeer peer = ScriptedPeer.started()) {
            peer.on(CONNECT, Reaction.SILENCE);
            SupervisedConnection session = session("silent-" + version, version, peer.port());
            for (int i = 1; i <= 20; i++) {
                run(session::start);
                peer.awaitReceived(CONNECT, i);
                run(session::stop);
            }
            await().atMost(PATIENCE).until(() -> peer.open() == 0);
        }
    }

    /** A host that drops what it is sent: its queue of connections is full, and the kernel ignores further ones. */
    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void stoppingClosesAnAttemptAtABlackHole(ProtocolVersion version) throws IOException, InterruptedException {
        try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            List<Socket> filling = fill(full);
            SupervisedConnection session = session("hole-" + version, version, full.getLocalPort());
            for (int i = 0; i < 20; i++) {
                run(session::start);
                await().atMost(PATIENCE).until(() -> connecting(full.getLocalPort()) > 0);
                run(session::stop);
                await().atMost(PATIENCE).until(() -> connecting(full.getLocalPort()) == 0);
            }
            for (Socket socket : filling) {
                socket.close();
            }
        }
    }

    private static List<Socket> fill(ServerSocket server) throws IOException {
        List<Socket> sockets = new ArrayList<>();
        // The kernel takes one more than the backlog says.
        for (int i = 0; i < 2; i++) {
            Socket socket = new Socket();
            socket.connect(new InetSocketAddress(server.getInetAddress(), server.getLocalPort()), 5000);
            sockets.add(socket);
        }
        return sockets;
    }

    /** How many connections to this port wait for an answer, as Linux tells. */
    private static long connecting(int port) throws IOException {
        String remote = String.format(Locale.ROOT, ":%04X 02 ", port);
        long count = 0;
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (var lines = Files.lines(Path.of(table))) {
                count += lines.filter(line -> line.contains(remote)).count();
            }
        }
        return count;
    }

    private SupervisedConnection session(String clientId, ProtocolVersion version, int port) {
        // The connect budget refills as fast as the back-off below.
        BrokerSettings.LinkSettings link =
                new BrokerSettings.LinkSettings(null, null, Duration.ofMillis(1), 0, 0, null, true, true);
        BrokerSettings broker = Records.copy(
                BrokerSettings.class,
                TestSessions.at(port, SslSettings.OFF, version, 0).broker(),
                Map.of("link", link));
        ConnectionSettings settings = ConnectionSettings.ofPublisher(broker, version, "test", Duration.ofMinutes(1));
        return SupervisedConnection.publishing(
                new ConnectionLog(clientId, loop::nanoTime),
                loop,
                network.nextIoThread(),
                () -> settings,
                new BackOff(Duration.ofMillis(1), Duration.ofMillis(1), new Random(1)),
                counting);
    }

    private void run(Runnable task) throws InterruptedException {
        assertThat(loop.executeAndWait(task, PATIENCE)).isTrue();
    }

    private static final class Counting implements ConnectionListener<PublishingConnection> {

        private final AtomicInteger failures = new AtomicInteger();
        private volatile boolean connected;
        private volatile String lastReason = "";

        @Override
        public void connected(PublishingConnection connection, Connack connack) {
            connected = true;
        }

        @Override
        public void disconnected(RemoteException reason) {
            connected = false;
            lastReason = String.valueOf(reason.getMessage());
            failures.incrementAndGet();
        }
    }
}
