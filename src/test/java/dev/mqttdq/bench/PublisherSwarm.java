package dev.mqttdq.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;

/** Many MQTT 3.1.1 publishers on one thread, which leaves the processors to what a benchmark measures. */
final class PublisherSwarm implements AutoCloseable {

    private static final int PAYLOAD_BYTES = 256;
    private static final int PUBACK_BYTES = 4;
    private static final long TIMEOUT_MILLIS = 60_000;

    private final Selector selector = Selector.open();
    private final List<Client> clients = new ArrayList<>();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 16);

    private final class Client {

        final SocketChannel socket;
        final byte[] topic;
        long sent;
        long receivedBytes;
        long goal;
        long sentAtNanos;

        Client(int port, int number, String name) throws IOException {
            topic = name.getBytes(StandardCharsets.US_ASCII);
            socket = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                    .setOption(StandardSocketOptions.TCP_NODELAY, true);
            buffer.clear()
                    .put((byte) 0x10)
                    .put((byte) (12 + topic.length))
                    .put(HexFormat.of().parseHex("00044d51545404020000"));
            socket.write(buffer.putShort((short) topic.length).put(topic).flip());
            if (socket.read(buffer.clear()) != 4 || buffer.get(3) != 0) {
                throw new IOException("connection " + number + " was refused");
            }
            socket.configureBlocking(false).register(selector, SelectionKey.OP_READ, this);
        }

        void fill(int window) throws IOException {
            int length = 2 + topic.length + 2 + PAYLOAD_BYTES;
            for (buffer.clear(); sent < Math.min(goal, receivedBytes / PUBACK_BYTES + window); sent++) {
                buffer.put((byte) 0x32).put((byte) (length | 0x80)).put((byte) (length >> 7));
                buffer.putShort((short) topic.length)
                        .put(topic)
                        .putShort((short) (sent % 65_535 + 1))
                        .put(new byte[PAYLOAD_BYTES]);
            }
            sentAtNanos = System.nanoTime();
            for (buffer.flip(); buffer.hasRemaining(); ) {
                socket.write(buffer);
            }
        }
    }

    PublisherSwarm(int port, int size) throws IOException {
        this(port, size, number -> "devices/" + number);
    }

    PublisherSwarm(int port, int size, IntFunction<String> topics) throws IOException {
        for (int i = 0; i < size; i++) {
            clients.add(new Client(port, i, topics.apply(i)));
        }
    }

    /** Each client publishes this many QoS 1 messages. Returns when all are acknowledged. */
    void publish(int messages, int window) throws IOException {
        publish(messages, window, nanos -> {});
    }

    /** @param latencies receives the nanoseconds until each PUBACK, if the window is 1 */
    void publish(int messages, int window, LongConsumer latencies) throws IOException {
        for (Client client : clients) {
            client.goal += messages;
            client.fill(window);
        }
        for (long missing = (long) PUBACK_BYTES * messages * clients.size();
                missing > 0;
                selector.selectedKeys().clear()) {
            if (selector.select(TIMEOUT_MILLIS) == 0) {
                throw new IOException("no PUBACK within the timeout");
            }
            for (SelectionKey key : selector.selectedKeys()) {
                Client client = (Client) key.attachment();
                int bytes = client.socket.read(buffer.clear());
                if (bytes < 0) {
                    throw new IOException("the server closed a connection");
                }
                latencies.accept(System.nanoTime() - client.sentAtNanos);
                missing -= bytes;
                client.receivedBytes += bytes;
                client.fill(window);
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (Client client : clients) {
            client.socket.close();
        }
        selector.close();
    }
}
