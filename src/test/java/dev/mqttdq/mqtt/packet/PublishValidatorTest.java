package dev.mqttdq.mqtt.packet;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.mqtt.connection.Packets;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.util.ReferenceCountUtil;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PublishValidatorTest {

    @Test
    void everyAcknowledgeablePublishIsDecodedOrSkipped() {
        EmbeddedChannel channel = new EmbeddedChannel(
                new MqttFrameDecoder(1_000, true, new UnlimitedMemory()),
                new MqttDecoder(1_000, 23, false),
                MqttEncoder.INSTANCE);
        // The codec learns the protocol version from CONNECT.
        channel.writeOutbound(MqttMessageBuilders.connect()
                .protocolVersion(MqttVersion.MQTT_5)
                .clientId("c")
                .build());
        channel.writeInbound(Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump("2003000000")));
        channel.readInbound();
        Random random = new Random(1);
        int skipped = 0;
        for (int id = 1; id <= 10_000; id++) {
            ByteBuf packet = randomPublish(random, id);
            String hex = ByteBufUtil.hexDump(packet);
            channel.writeInbound(packet);
            Object read = channel.readInbound();
            assertThat(read).as(hex).isInstanceOfAny(InboundPublish.class, MqttPublishMessage.class);
            InboundPublish publish =
                    read instanceof MqttPublishMessage decoded ? Packets.inbound(decoded) : (InboundPublish) read;
            assertThat(publish.packetId()).as(hex).isEqualTo(id);
            skipped += publish.skipped() == null ? 0 : 1;
            ReferenceCountUtil.release(read);
        }
        assertThat(skipped).isBetween(1_000, 9_500);
        channel.finishAndReleaseAll();
    }

    private static ByteBuf randomPublish(Random random, int packetId) {
        int rest = random.nextInt(10);
        ByteBuf packet = Unpooled.buffer().writeByte(0x32).writeByte(6 + rest);
        packet.writeShort(1).writeByte(random.nextInt(256)).writeShort(packetId).writeByte(random.nextInt(rest + 2));
        for (int i = 0; i < rest; i++) {
            packet.writeByte(random.nextInt(i == 0 ? 44 : random.nextInt(8) == 0 ? 256 : 2));
        }
        return packet;
    }
}
