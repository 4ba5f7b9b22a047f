package dev.mqttdq.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A TCP proxy that emulates a slow link: one byte rate and buffer per direction, shared by all connections, and a fixed
 * delay.
 */
public final class EmulatedLink implements AutoCloseable {

    private static final int SOCKET_BUFFER = 32 << 10;

    private final ServerSocket server = new ServerSocket();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Wire uplink = new Wire();
    private final Wire downlink = new Wire();
    private final AtomicLong connections = new AtomicLong();
    private final long bytesPerSecond;
    private final long delayNanos;
    private final long bufferNanos;

    /** Empty at the end of the stream. */
    private record Chunk(byte[] bytes, long dueNanos) {}

    private final class Wire {
        private final AtomicLong delivered = new AtomicLong();
        private long freeAt = System.nanoTime();

        synchronized void clear() {
            freeAt = System.nanoTime();
        }

        synchronized long transmit(int bytes) {
            freeAt = Math.max(freeAt, System.nanoTime()) + bytes * 1_000_000_000L / bytesPerSecond;
            return freeAt;
        }
    }

    /** @param buffer how much data, in transmission time, the link accepts ahead */
    public EmulatedLink(int targetPort, long bitsPerSecond, Duration roundTrip, Duration buffer) throws IOException {
        bytesPerSecond = bitsPerSecond / 8;
        delayNanos = roundTrip.toNanos() / 2;
        bufferNanos = buffer.toNanos();
        server.setReceiveBufferSize(SOCKET_BUFFER);
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        run(server, () -> {
            while (true) {
                Socket client = server.accept();
                Socket broker = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                connect(client, broker);
            }
        });
    }

    public int port() {
        return server.getLocalPort();
    }

    /** Synchronized with {@link #cut}, which would otherwise close a socket that is being set up. */
    private synchronized void connect(Socket client, Socket broker) throws IOException {
        connections.incrementAndGet();
        client.setTcpNoDelay(true);
        broker.setTcpNoDelay(true);
        forward(client, broker, uplink);
        forward(broker, client, downlink);
    }

    public long connections() {
        return connections.get();
    }

    /** Bytes that have reached the broker. */
    public long bytesDelivered() {
        return uplink.delivered.get();
    }

    /** Bytes that have reached the client. */
    public long bytesReturned() {
        return downlink.delivered.get();
    }

    private void forward(Socket from, Socket to, Wire wire) {
        sockets.add(from);
        BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>();
        run(() -> chunks.add(new Chunk(new byte[0], 0)), () -> {
            byte[] buffer = new byte[(int) Math.max(256, bytesPerSecond / 500)];
            for (int count = from.getInputStream().read(buffer);
                    count > 0 && sockets.contains(from);
                    count = from.getInputStream().read(buffer)) {
                long sent = wire.transmit(count);
                chunks.add(new Chunk(Arrays.copyOf(buffer, count), sent + delayNanos));
                TimeUnit.NANOSECONDS.sleep(sent - bufferNanos - System.nanoTime());
            }
            return true;
        });
        run(to, () -> {
            for (Chunk chunk = chunks.take(); chunk.bytes.length > 0; chunk = chunks.take()) {
                TimeUnit.NANOSECONDS.sleep(chunk.dueNanos - System.nanoTime());
                // Count first, so that a test that sees the effect also sees the bytes.
                wire.delivered.addAndGet(chunk.bytes.length);
                to.getOutputStream().write(chunk.bytes);
            }
            return true;
        });
    }

    /** A task ends when its socket fails or closes; closing the resource passes that on to the peer. */
    private void run(AutoCloseable resource, Callable<Boolean> task) {
        var unused = threads.submit(() -> {
            try (resource) {
                return task.call();
            }
        });
    }

    /** Closes all connections and discards the data in transit. */
    public synchronized void cut() throws IOException {
        uplink.clear();
        downlink.clear();
        // All stop forwarding before the first closes. OpenSSL answers a close with a fatal alert, and a client that
        // receives one must discard its TLS session.
        List<Socket> open = List.copyOf(sockets);
        sockets.clear();
        for (Socket socket : open) {
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
        threads.shutdownNow();
    }
}
