package dev.mqttdq.mqtt.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WebSocketFramesTest {

    @Test
    void splitsALargePacketIntoFramesOfAtMost64Kb() {
        byte[] packet = new byte[200_000];
        new Random(1).nextBytes(packet);
        EmbeddedChannel channel = new EmbeddedChannel(new WebSocketFrames());
        channel.writeOutbound(Unpooled.wrappedBuffer(packet));

        ByteBuf joined = Unpooled.buffer();
        for (BinaryWebSocketFrame frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
            assertThat(frame.content().readableBytes()).isLessThanOrEqualTo(65_536);
            joined.writeBytes(frame.content());
            frame.release();
        }
        assertThat(ByteBufUtil.getBytes(joined)).isEqualTo(packet);
    }
}
