package dev.mqttdq.testkit;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;

/**
 * A client of MQTT 3.1.1 that costs next to nothing, so that a measurement is one of brokers and bridges. It publishes
 * numbered messages or counts them, not both.
 */
public final class LoadClient implements AutoCloseable {

    private static final int PUBLISH = 3;
    private static final int PUBREC = 5;
    private static final int PUBREL = 6;
    private static final int PUBCOMP = 7;
    private static final int PUBACK = 4;
    private static final int WINDOW = 1_000;
    /** The last field of a JSON payload has its number, plus a base that gives it a fixed length. */
    private static final byte[] JSON_NUMBER = "\"load\":".getBytes(StandardCharsets.UTF_8);

    private static final int JSON_BASE = 1_000_000_000;
    private static final int JSON_DIGITS = 10;

    private static final int TOPICS = 100;
    private static final int TOGETHER = 50;
    private static final long PAUSE_MILLIS = 5_000;
    /** As long as a bridge may take to come back. */
    private static final long ABSENCE_MILLIS = 65_000;

    private final Socket socket;
    private final OutputStream out;
    private final Semaphore window = new Semaphore(WINDOW);
    private final BitSet arrived = new BitSet();
    private int distinct;
    private int expected = Integer.MAX_VALUE;
    private long halfArrived;
    private long lastArrival;
    private long longestGap;
    private IntConsumer counter = this::count;

    public LoadClient(int port, String clientId) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        out = socket.getOutputStream();
        ByteArrayOutputStream connect = new ByteArrayOutputStream();
        connect.writeBytes(text("MQTT"));
        connect.writeBytes(new byte[] {4, 2, 0, 0});
        connect.writeBytes(text(clientId));
        send(0x10, connect.toByteArray());
        socket.getInputStream().readNBytes(4);
        Thread reader = new Thread(this::read, clientId);
        reader.setDaemon(true);
        reader.start();
    }

    /** Subscribed within a moment after the broker has begun to listen. */
    public static LoadClient subscribedSoon(int port, String filter, int qos) {
        while (true) {
            try {
                return new LoadClient(port, "subscriber").subscribe(filter, qos);
            } catch (ConnectException e) {
                LockSupport.parkNanos(500_000);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static byte[] text(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(2 + bytes.length)
                .putShort((short) bytes.length)
                .put(bytes)
                .array();
    }

    private void send(int first, byte[] body) throws IOException {
        ByteArrayOutputStream packet = new ByteArrayOutputStream();
        put(packet, first, body);
        write(packet.toByteArray());
    }

    private static void put(ByteArrayOutputStream packet, int first, byte[] body) {
        packet.write(first);
        int rest = body.length;
        for (; rest > 127; rest >>= 7) {
            packet.write(rest & 0x7f | 0x80);
        }
        packet.write(rest);
        packet.writeBytes(body);
    }

    private synchronized void write(byte[] bytes) throws IOException {
        out.write(bytes);
    }

    /** Passes the number of each message to this consumer, instead of counting it. */
    public synchronized LoadClient onArrival(IntConsumer numbers) {
        counter = numbers;
        return this;
    }

    /** Subscribes; messages count from now on. */
    public LoadClient subscribe(String filter, int qos) throws IOException {
        ByteArrayOutputStream subscribe = new ByteArrayOutputStream();
        subscribe.writeBytes(new byte[] {0, 1});
        subscribe.writeBytes(text(filter));
        subscribe.write(qos);
        send(0x82, subscribe.toByteArray());
        return this;
    }

    /** Publishes messages with the numbers from 0 on; on return the broker has acknowledged all. */
    public void publish(int messages, int qos, int payloadBytes) throws IOException, InterruptedException {
        publish(messages, (packets, number) -> putPublish(packets, number, qos, payloadBytes));
    }

    /** The same for any topics and payloads, with QoS 1. */
    public void publish(int messages, IntFunction<Map.Entry<String, byte[]>> source)
            throws IOException, InterruptedException {
        publish(messages, 1, source);
    }

    public void publish(int messages, int qos, IntFunction<Map.Entry<String, byte[]>> source)
            throws IOException, InterruptedException {
        publish(messages, (packets, number) -> {
            Map.Entry<String, byte[]> message = source.apply(number);
            byte[] topic = text(message.getKey());
            ByteBuffer body = ByteBuffer.allocate(topic.length + 2 + message.getValue().length);
            put(
                    packets,
                    0x30 | qos << 1,
                    body.put(topic)
                            .putShort((short) (number % 65_535 + 1))
                            .put(message.getValue())
                            .array());
        });
    }

    private void publish(int messages, ObjIntConsumer<ByteArrayOutputStream> encoder)
            throws IOException, InterruptedException {
        ByteArrayOutputStream together = new ByteArrayOutputStream();
        for (int i = 0; i < messages; i++) {
            window.acquire();
            encoder.accept(together, i);
            if (i % TOGETHER == TOGETHER - 1 || i == messages - 1) {
                write(together.toByteArray());
                together.reset();
            }
        }
        window.acquire(WINDOW);
        window.release(WINDOW);
    }

    /** Publishes the message of a number by itself. */
    public void publishOne(int number, int qos, int payloadBytes) throws IOException, InterruptedException {
        window.acquire();
        ByteArrayOutputStream packet = new ByteArrayOutputStream();
        putPublish(packet, number, qos, payloadBytes);
        write(packet.toByteArray());
    }

    /** Like {@link #publish(int, int, int)}, with JSON objects of numbers, as from a sensor. */
    public void publishJson(int messages, int qos, int payloadBytes) throws IOException, InterruptedException {
        StringBuilder fields = new StringBuilder("{");
        int length = payloadBytes - JSON_NUMBER.length - JSON_DIGITS - 1;
        for (int field = 0; fields.length() < length - 20; field++) {
            fields.append("\"sensor").append(field).append("\":21.50,");
        }
        String start = fields + " ".repeat(length - fields.length()) + new String(JSON_NUMBER, StandardCharsets.UTF_8);
        publish(
                messages,
                qos,
                number -> Map.entry(
                        "devices/" + number % TOPICS + "/temperature",
                        (start + (JSON_BASE + number) + "}").getBytes(StandardCharsets.UTF_8)));
    }

    private static int numberBefore(byte[] buffer, int end) {
        int digits = end - 1 - JSON_DIGITS;
        int name = digits - JSON_NUMBER.length;
        if (name >= 0 && Arrays.equals(buffer, name, digits, JSON_NUMBER, 0, JSON_NUMBER.length)) {
            return Integer.parseInt(new String(buffer, digits, JSON_DIGITS, StandardCharsets.UTF_8)) - JSON_BASE;
        }
        return ByteBuffer.wrap(buffer).getInt(end - Integer.BYTES);
    }

    private static void putPublish(ByteArrayOutputStream packets, int number, int qos, int payloadBytes) {
        byte[] topic = text("devices/" + number % TOPICS + "/temperature");
        ByteBuffer body = ByteBuffer.allocate(topic.length + 2 + payloadBytes);
        body.put(topic).putShort((short) (number % 65_535 + 1)).putInt(body.capacity() - Integer.BYTES, number);
        put(packets, 0x30 | qos << 1, body.array());
    }

    /** Waits for so many different messages; false where they cease to come before. */
    public synchronized boolean awaitArrived(int messages) throws InterruptedException {
        expected = messages;
        int before = -1;
        while (distinct < messages && distinct > before) {
            before = distinct;
            wait(distinct == 0 ? ABSENCE_MILLIS : PAUSE_MILLIS);
        }
        return distinct >= messages;
    }

    /** How long the second half of them took. */
    public synchronized double secondsOfSecondHalf() {
        return (lastArrival - halfArrived) / 1e9;
    }

    public synchronized boolean hasArrived() {
        return distinct > 0;
    }

    /** Begins to count anew. */
    public synchronized void forget() {
        arrived.clear();
        distinct = 0;
        expected = Integer.MAX_VALUE;
    }

    /** When the last message arrived, on the clock of {@link System#nanoTime}. */
    public synchronized long lastArrival() {
        return lastArrival;
    }

    private void read() {
        byte[] buffer = new byte[1 << 20];
        int filled = 0;
        try {
            InputStream in = socket.getInputStream();
            int count;
            while ((count = in.read(buffer, filled, buffer.length - filled)) > 0) {
                filled += count;
                int used = take(buffer, filled);
                System.arraycopy(buffer, used, buffer, 0, filled - used);
                filled -= used;
            }
        } catch (IOException e) {
            // Closed.
            return;
        }
    }

    /** Takes all whole packets and answers them together; how many bytes they were. */
    private synchronized int take(byte[] buffer, int filled) throws IOException {
        ByteArrayOutputStream answers = new ByteArrayOutputStream();
        int begin = 0;
        while (true) {
            int at = begin + 1;
            int length = 0;
            int shift = 0;
            while (at < filled && buffer[at] < 0) {
                length |= (buffer[at++] & 0x7f) << shift;
                shift += 7;
            }
            if (at >= filled) {
                break;
            }
            length |= buffer[at++] << shift;
            if (at + length > filled) {
                break;
            }
            packet(buffer, begin, at, length, answers);
            begin = at + length;
        }
        if (answers.size() > 0) {
            out.write(answers.toByteArray());
        }
        return begin;
    }

    private void packet(byte[] buffer, int begin, int body, int length, ByteArrayOutputStream answers) {
        int first = buffer[begin] & 0xff;
        switch (first >> 4) {
            case PUBLISH -> {
                int qos = first >> 1 & 3;
                int id = body + 2 + ((buffer[body] & 0xff) << 8 | buffer[body + 1] & 0xff);
                if (qos > 0) {
                    answer(answers, qos == 1 ? PUBACK << 4 : PUBREC << 4, buffer, id);
                }
                counter.accept(numberBefore(buffer, body + length));
            }
            case PUBREC -> answer(answers, PUBREL << 4 | 2, buffer, body);
            case PUBREL -> answer(answers, PUBCOMP << 4, buffer, body);
            case PUBACK, PUBCOMP -> window.release();
            default -> {}
        }
    }

    private static void answer(ByteArrayOutputStream answers, int first, byte[] buffer, int id) {
        answers.write(first);
        answers.write(2);
        answers.write(buffer, id, 2);
    }

    private void count(int number) {
        if (!arrived.get(number)) {
            arrived.set(number);
            long now = System.nanoTime();
            longestGap = Math.max(longestGap, now - lastArrival);
            lastArrival = now;
            distinct++;
            halfArrived = distinct == expected / 2 ? lastArrival : halfArrived;
            if (distinct >= expected) {
                notifyAll();
            }
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    public synchronized int arrived() {
        return distinct;
    }

    /** The longest time between two new messages since the last call, in nanoseconds. */
    public synchronized long takeLongestGap() {
        long gap = longestGap;
        longestGap = 0;
        return gap;
    }
}
