package dev.mqttdq.bench;

import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * A minimal MQTT 5 client for QoS 1, which leaves the processors to the server. It writes only before it has to wait.
 * One thread uses it at a time.
 */
final class BlockingClient implements AutoCloseable {

    private static final int PAYLOAD_BYTES = 256;
    private static final int PREFETCH = 10;
    private static final int PUBLISH_WINDOW = 200;
    private static final int TIMEOUT_MILLIS = 120_000;
    private static final byte[] PADDING = new byte[PAYLOAD_BYTES - Integer.BYTES];

    private final Socket socket;
    private final DataInputStream in;
    private final DataOutputStream out;

    /** @param persistent whether the session outlasts the connection */
    BlockingClient(int port, String clientId, boolean persistent) throws IOException {
        this(port, clientId, persistent, "");
    }

    /** @param password of the user with the client ID as its name; empty for an anonymous client */
    BlockingClient(int port, String clientId, boolean persistent, String password) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        in = new DataInputStream(new BufferedInputStream(new FilterInputStream(socket.getInputStream()) {
            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                out.flush();
                return super.read(bytes, offset, length);
            }
        }));
        boolean logsIn = !password.isEmpty();
        int flags = logsIn ? 0xC0 : 0;
        header(0x10, 21 + clientId.length() + (logsIn ? 4 + clientId.length() + password.length() : 0));
        out.writeUTF("MQTT");
        // The version, Clean Start, no keep-alive, and eight bytes of properties.
        out.write(new byte[] {5, (byte) (persistent ? flags : flags | 2), 0, 0, 8});
        out.write(MqttProperties.RECEIVE_MAXIMUM);
        out.writeShort(PREFETCH);
        out.write(MqttProperties.SESSION_EXPIRY_INTERVAL);
        out.writeInt(persistent ? 3_600 : 0);
        out.writeUTF(clientId);
        if (logsIn) {
            out.writeUTF(clientId);
            out.writeUTF(password);
        }
        requireSuccess(next(MqttMessageType.CONNACK).get(1));
    }

    BlockingClient subscribe(String filter) throws IOException {
        sendSubscribe(filter);
        awaitSuback();
        return this;
    }

    void sendSubscribe(String filter) throws IOException {
        header(0x82, 6 + filter.length());
        out.writeShort(1);
        out.write(0);
        out.writeUTF(filter);
        out.write(1);
        out.flush();
    }

    void awaitSuback() throws IOException {
        ByteBuffer suback = next(MqttMessageType.SUBACK);
        requireSuccess(suback.get(suback.limit() - 1));
    }

    /** Publishes messages with the numbers from 0, and returns when all are acknowledged. */
    void publish(int messages, IntFunction<String> topics) throws IOException {
        int sent = 0;
        for (int acknowledged = 0; acknowledged < messages; acknowledged++) {
            for (; sent < Math.min(messages, acknowledged + PUBLISH_WINDOW); sent++) {
                beginPublish(topics.apply(sent), sent, PAYLOAD_BYTES);
                out.write(PADDING);
                out.writeInt(sent);
            }
            awaitPuback();
        }
    }

    /**
     * Publishes these topics and payloads, with at most {@code window} unacknowledged. Returns the longest wait for a
     * PUBACK, in nanoseconds.
     */
    long publish(int count, int window, IntFunction<Map.Entry<String, byte[]>> messages) throws IOException {
        long[] sentAt = new long[window];
        long longest = 0;
        int sent = 0;
        for (int acknowledged = 0; acknowledged < count; acknowledged++) {
            for (; sent < Math.min(count, acknowledged + window); sent++) {
                Map.Entry<String, byte[]> message = messages.apply(sent);
                beginPublish(message.getKey(), sent, message.getValue().length);
                out.write(message.getValue());
                sentAt[sent % window] = System.nanoTime();
            }
            awaitPuback();
            longest = Math.max(longest, System.nanoTime() - sentAt[acknowledged % window]);
        }
        return longest;
    }

    private void beginPublish(String topic, int number, int payloadBytes) throws IOException {
        byte[] name = topic.getBytes(StandardCharsets.UTF_8);
        header(0x32, 5 + name.length + payloadBytes);
        out.writeShort(name.length);
        out.write(name);
        out.writeShort(number % 65_535 + 1);
        out.write(0);
    }

    private void awaitPuback() throws IOException {
        ByteBuffer puback = next(MqttMessageType.PUBACK);
        requireSuccess(puback.limit() > 2 ? puback.get(2) : 0);
    }

    /** Receives and acknowledges one message, and returns its number. */
    int consume() throws IOException {
        ByteBuffer publish = next(MqttMessageType.PUBLISH);
        header(0x40, 2);
        out.writeShort(publish.getShort(2 + publish.getShort(0)));
        return publish.getInt(publish.limit() - Integer.BYTES);
    }

    void ping() throws IOException {
        header(0xC0, 0);
        next(MqttMessageType.PINGRESP);
    }

    void flush() throws IOException {
        out.flush();
    }

    /** Returns when the server has read all acknowledgements and closed the connection. */
    void disconnect() throws IOException {
        header(0xE0, 0);
        if (in.read() >= 0) {
            throw new IOException("the server sent more than was expected");
        }
    }

    private void header(int first, int length) throws IOException {
        out.write(first);
        int rest = length;
        for (; rest > 0x7F; rest >>= 7) {
            out.write(rest | 0x80);
        }
        out.write(rest);
    }

    private ByteBuffer next(MqttMessageType expected) throws IOException {
        MqttMessageType type = MqttMessageType.valueOf(in.readUnsignedByte() >> 4);
        if (type != expected) {
            throw new IOException("expected " + expected + ", but received " + type);
        }
        int length = 0;
        for (int shift = 0, digit = 0x80; digit > 0x7F; shift += 7) {
            digit = in.readUnsignedByte();
            length |= (digit & 0x7F) << shift;
        }
        byte[] body = new byte[length];
        in.readFully(body);
        return ByteBuffer.wrap(body);
    }

    private static void requireSuccess(byte reasonCode) throws IOException {
        if (reasonCode < 0) {
            throw new IOException("refused with reason code 0x%02X".formatted(reasonCode));
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
