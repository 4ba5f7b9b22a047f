package dev.mqttdq.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the batches of any number of sites on one connection, and reads their receipts on another. One thread may
 * publish.
 */
public final class ScriptedSites implements AutoCloseable {

    /** The settings of a bridge that delivers a site's messages on {@code <site>/<stream>}. */
    public static final String RECEIVER =
            "source = cloud, remote = local, unbatch = true, filter_topic = \"batches/+\", strip_prefix = \"batches/\", remote_topic = \"${topic}\"";

    /** Runs on the thread that reads the receipts. */
    @FunctionalInterface
    public interface Listener {
        void receipt(String site, Receipt.StreamReport entry);
    }

    private final WireClient batches;
    private final WireClient receipts;
    private volatile boolean closed;

    public ScriptedSites(int port, Listener listener) throws IOException {
        batches = connect(port, "sites");
        receipts = connect(port, "sites-receipts");
        receipts.subscribe(
                MqttProperties.NO_PROPERTIES,
                MqttSubscriptionOption.onlyFromQos(MqttQoS.AT_MOST_ONCE),
                Receipt.topic("batches/+"));
        Thread reader = new Thread(() -> read(listener), "receipts");
        reader.setDaemon(true);
        reader.start();
    }

    private static WireClient connect(int port, String clientId) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        WireClient client = new WireClient(socket);
        client.connect(connect -> connect.clientId(clientId).keepAlive(0));
        // No receipt comes while the receiver restarts.
        socket.setSoTimeout(0);
        return client;
    }

    private void read(Listener listener) {
        try {
            while (true) {
                MqttPublishMessage publish = receipts.nextPublish();
                String site = publish.variableHeader().topicName().split("/", -1)[1];
                Receipt.decode(ByteBufUtil.getBytes(publish.payload()))
                        .streams()
                        .forEach(entry -> listener.receipt(site, entry));
            }
        } catch (AssertionError | RuntimeException e) {
            if (!closed) {
                throw e;
            }
        }
    }

    /** Publishes a batch that asks for a receipt. Each payload is its position, a space and the padding. */
    public void publish(
            String site, long number, String stream, @Nullable Long after, PositionRange positions, int padding) {
        List<ApplicationMessage> messages = LongStream.rangeClosed(positions.first(), positions.last())
                .mapToObj(position -> new ApplicationMessage(
                        stream,
                        (position + " " + "x".repeat(padding)).getBytes(UTF_8),
                        Qos.AT_LEAST_ONCE,
                        false,
                        0,
                        MessageProperties.NONE))
                .toList();
        BatchHeader header =
                new BatchHeader(number, true, List.of(new BatchHeader.Section(stream, after, List.of(positions))));
        publish(site, BatchCodec.encode(new BatchCodec.Batch(header, messages)));
    }

    /** Returns when the broker has acknowledged it. */
    public void publish(String site, byte[] payload) {
        batches.send(MqttMessageBuilders.publish()
                .topicName("batches/" + site)
                .qos(MqttQoS.AT_LEAST_ONCE)
                .messageId(1)
                .payload(Unpooled.wrappedBuffer(payload))
                .build());
        batches.next(MqttMessageType.PUBACK);
    }

    @Override
    public void close() {
        closed = true;
        batches.close();
        receipts.close();
    }
}
