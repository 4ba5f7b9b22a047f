package dev.mqttdq.listener.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.mqtt.transport.WebSocketFrames;
import dev.mqttdq.testkit.WireClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** Packets of any size survive any split into WebSocket frames and reads, and any pauses. */
class FramingTest {

    @RepeatedTest(20)
    void everyPacketArrivesWhole(RepetitionInfo seed) {
        Random random = new Random(seed.getCurrentRepetition());
        EmbeddedChannel mqtt = new EmbeddedChannel(MqttEncoder.INSTANCE);
        mqtt.writeOutbound(MqttMessageBuilders.connect().clientId("c").build());
        List<String> payloads = random.ints(12, 0, 20_000)
                .mapToObj(size -> (size + " ").repeat(size >> random.nextInt(14)))
                .toList();
        payloads.forEach(payload -> mqtt.writeOutbound(WireClient.publishPacket("t", payload, 1, 1, false)));
        EmbeddedChannel frames = new EmbeddedChannel(new WebSocket13FrameEncoder(true));
        inPieces(mqtt, random, piece -> frames.writeOutbound(new BinaryWebSocketFrame(piece)));

        PacketFramer framer = new PacketFramer(16_384, new IncompletePackets(1 << 20, evicted -> {}));
        EmbeddedChannel server = new EmbeddedChannel(
                new FrameSplitter(),
                new WebSocket13FrameDecoder(true, false, FrameSplitter.FRAGMENT_BYTES),
                new WebSocketFrames(),
                framer,
                new MqttDecoder(1 << 20));
        framer.open(new PacketFramer.Gate() {
            @Override
            public int maxPacketBytes() {
                return 1 << 20;
            }

            @Override
            public boolean reserve(PublishHeader publish, int bytes) {
                assertThat(publish.topic()).isEqualTo("t");
                return random.nextBoolean();
            }
        });
        inPieces(frames, random, piece -> {
            framer.resume();
            server.writeInbound(piece);
        });
        while (framer.isPaused()) {
            framer.resume();
            server.runPendingTasks();
        }

        assertThat(server.inboundMessages().stream()
                        .skip(1)
                        .map(packet -> WireClient.text((MqttPublishMessage) packet)))
                .containsExactlyElementsOf(payloads);
        List.of(mqtt, frames, server).forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    private static void inPieces(EmbeddedChannel from, Random random, Consumer<ByteBuf> to) {
        ByteBuf all = Unpooled.copiedBuffer(from.outboundMessages().toArray(ByteBuf[]::new));
        while (all.isReadable()) {
            to.accept(Unpooled.copiedBuffer(
                    all.readSlice(Math.min(all.readableBytes(), 1 + random.nextInt(1 << random.nextInt(18))))));
        }
    }
}
