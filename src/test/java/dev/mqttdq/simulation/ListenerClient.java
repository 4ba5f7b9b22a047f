package dev.mqttdq.simulation;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;

/** A client's end of one connection to the listener. The service is the link's near end, as on every other link. */
abstract class ListenerClient implements Link.Endpoint {

    private final Link.Connection transport;
    private final EmbeddedChannel codec = new EmbeddedChannel(MqttEncoder.INSTANCE, new MqttDecoder(1 << 20));
    private boolean closed;

    ListenerClient(Link.Connection transport) {
        this.transport = transport;
        codec.config().setAllocator(new UnpooledByteBufAllocator(false, true));
    }

    abstract void handle(MqttMessage packet);

    final void send(MqttMessage packet) {
        codec.writeOutbound(packet);
        for (ByteBuf bytes; (bytes = codec.readOutbound()) != null && !closed; ) {
            transport.sendToClient(ByteBufUtil.getBytes(bytes));
        }
    }

    final void sendBytes(byte[] bytes) {
        transport.sendToClient(bytes);
    }

    @Override
    public final void receive(byte[] bytes) {
        codec.writeInbound(Unpooled.wrappedBuffer(bytes));
        for (MqttMessage packet; (packet = codec.readInbound()) != null && !closed; ) {
            handle(packet);
        }
    }

    @Override
    public final void closedByPeer(boolean reset) {
        closed = true;
    }

    final void close() {
        closed = true;
        transport.closeFromBroker();
    }

    final boolean isClosed() {
        return closed;
    }
}
