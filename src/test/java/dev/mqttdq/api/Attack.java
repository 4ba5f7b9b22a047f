package dev.mqttdq.api;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps many connections to a port of ours, each of which begins a request and never ends it, or never reads what it
 * gets. Whatever is ended is begun anew. One thread does it all.
 */
final class Attack implements AutoCloseable {

    private final Kind kind;
    private final InetSocketAddress target;
    private final List<@Nullable Connection> connections = new ArrayList<>();
    private final ScheduledExecutorService attacker = Executors.newSingleThreadScheduledExecutor();
    private final AtomicInteger begun = new AtomicInteger();

    private Attack(Kind kind, int port) {
        this.kind = kind;
        target = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        for (int i = 0; i < kind.connections; i++) {
            connections.add(null);
        }
    }

    static Attack on(int port, Kind kind) {
        Attack attack = new Attack(kind, port);
        var unused =
                attack.attacker.scheduleWithFixedDelay(attack::turn, 0, kind.pause.toMillis(), TimeUnit.MILLISECONDS);
        return attack;
    }

    /** Whether each connection has begun its request at least once. */
    boolean isOn() {
        return begun.get() >= kind.connections;
    }

    @Override
    public void close() {
        attacker.shutdownNow();
        try {
            if (!attacker.awaitTermination(1, TimeUnit.MINUTES)) {
                throw new IllegalStateException("the attack does not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        connections.forEach(Attack::end);
    }

    private void turn() {
        for (int i = 0; i < connections.size() && !attacker.isShutdown(); i++) {
            Connection connection = connections.get(i);
            try {
                if (connection == null) {
                    connections.set(i, new Connection());
                } else {
                    connection.goOn();
                }
            } catch (IOException e) {
                // Ended by the service, or not let in.
                end(connection);
                connections.set(i, null);
            }
        }
    }

    private static void end(@Nullable Connection connection) {
        if (connection != null) {
            try {
                connection.socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** What each connection does. */
    enum Kind {
        SLOW_BODIES(
                260,
                Duration.ofSeconds(1),
                "POST /actuator/health HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n",
                "x"),
        SLOW_CHUNKS(
                260,
                Duration.ofSeconds(1),
                "GET /actuator/health HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n",
                "1\r\nx\r\n"),
        SLOW_FORMS(
                260,
                Duration.ofSeconds(1),
                "POST / HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 1000000\r\n\r\n",
                "x"),
        SLOW_HEADERS(500, Duration.ofSeconds(1), "GET / HTTP/1.1\r\nHost: x\r\nX: ", "x"),
        SILENCE(500, Duration.ofSeconds(1), "", ""),
        LARGE_FORMS(
                20,
                Duration.ofMillis(1),
                "PUT / HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 2000000000\r\n\r\n",
                "x".repeat(1 << 16)),
        UNREAD_ANSWERS(
                260,
                Duration.ofMillis(10),
                "",
                "GET /actuator/health/liveness HTTP/1.1\r\nHost: x\r\n\r\nGET /actuator/prometheus HTTP/1.1\r\nHost: x\r\n\r\n"
                        .repeat(50));

        private final int connections;
        private final Duration pause;
        private final String begin;
        private final String goOn;

        Kind(int connections, Duration pause, String begin, String goOn) {
            this.connections = connections;
            this.pause = pause;
            this.begin = begin;
            this.goOn = goOn;
        }
    }

    private final class Connection {

        private final SocketChannel socket = SocketChannel.open();
        private ByteBuffer next = StandardCharsets.US_ASCII.encode(kind.begin);
        private boolean hasBegun;

        Connection() throws IOException {
            socket.setOption(StandardSocketOptions.SO_RCVBUF, 4096);
            socket.configureBlocking(false);
            socket.connect(target);
        }

        void goOn() throws IOException {
            if (!socket.finishConnect()) {
                return;
            }
            if (!hasBegun) {
                hasBegun = true;
                begun.incrementAndGet();
            }
            socket.write(next);
            if (!next.hasRemaining()) {
                next = StandardCharsets.US_ASCII.encode(kind.goOn);
            }
        }
    }
}
