package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.util.LinkedHashSet;
import java.util.Set;

/** A broker for publishers with QoS 0 and 1 that closes the connection on a denied topic, as AWS IoT Core does. */
final class DenyingBroker implements Link.Server {

    /** Topics that start with this are denied. */
    static final String DENIED = "denied/";

    /** Topic, space and payload of each accepted message, in the order of first arrival. */
    final Set<String> accepted = new LinkedHashSet<>();

    int connections;
    int pings;

    private final Trace trace;

    DenyingBroker(Trace trace) {
        this.trace = trace;
    }

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        return new Client(transport, ++connections);
    }

    private final class Client implements Link.Endpoint {

        private final Link.Connection transport;
        private final int number;
        private final EmbeddedChannel codec = new EmbeddedChannel(new MqttDecoder(1 << 20, 100), MqttEncoder.INSTANCE);
        private boolean closed;

        Client(Link.Connection transport, int number) {
            this.transport = transport;
            this.number = number;
        }

        @Override
        public void receive(byte[] bytes) {
            codec.writeInbound(Unpooled.wrappedBuffer(bytes));
            for (MqttMessage packet; !closed && (packet = codec.readInbound()) != null; ) {
                switch (packet.fixedHeader().messageType()) {
                    case CONNECT -> {
                        trace.add("connection " + number + " opens");
                        send(MqttMessageBuilders.connAck()
                                .returnCode(MqttConnectReturnCode.CONNECTION_ACCEPTED)
                                .build());
                    }
                    case PUBLISH -> publish((MqttPublishMessage) packet);
                    case PINGREQ -> {
                        pings++;
                        send(MqttMessage.PINGRESP);
                    }
                    case DISCONNECT -> close();
                    default -> throw new AssertionError("unexpected packet " + packet);
                }
            }
        }

        private void publish(MqttPublishMessage publish) {
            String message = publish.variableHeader().topicName() + " "
                    + publish.payload().toString(UTF_8);
            publish.release();
            trace.add("connection " + number + " receives " + message);
            if (message.startsWith(DENIED)) {
                close();
                return;
            }
            accepted.add(message);
            if (publish.fixedHeader().qosLevel().value() > 0) {
                send(MqttMessageBuilders.pubAck()
                        .packetId(publish.variableHeader().packetId())
                        .build());
            }
        }

        @Override
        public void closedByPeer(boolean reset) {
            close();
        }

        private void close() {
            if (!closed) {
                closed = true;
                transport.closeFromBroker();
            }
        }

        private void send(MqttMessage packet) {
            codec.writeOutbound(packet);
            ByteBuf bytes = codec.readOutbound();
            transport.sendToClient(ByteBufUtil.getBytes(bytes));
            bytes.release();
        }
    }
}
