package dev.mqttdq.mqtt.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.LargePacketMemory;
import dev.mqttdq.mqtt.PacketLoans;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.MqttFrameDecoder;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Connections that share the memory for one large packet. */
class LargePacketsTest {

    private static final int READ_BYTES = 64 << 10;
    private static final byte[] LARGE = new byte[2 * MqttFrameDecoder.LARGE_BYTES];
    private static final byte[] SMALL = {1, 2, 3};

    static {
        new Random(1).nextBytes(LARGE);
    }

    private final HeapShare memory = new HeapShare(LARGE.length + 100, 0);
    private final Connection first = new Connection();
    private final Connection second = new Connection();

    @Test
    void aLargeMessageArrivesUnchangedBetweenOthers() {
        first.send("a", SMALL).send("b", LARGE).send("c", SMALL).send("d", LARGE);

        first.read();
        first.store();

        assertThat(first.received).extracting(InboundPublish::payload).containsExactly(SMALL, LARGE, SMALL, LARGE);
    }

    @Test
    void itWaitsUntilThatOfAnotherConnectionIsStored() {
        first.send("a", LARGE).read();
        second.send("b", LARGE).read();
        assertThat(second.unread.readableBytes()).isGreaterThan(LARGE.length - READ_BYTES);

        first.store();
        second.read();

        assertThat(second.topics()).containsExactly("b");
    }

    @Test
    void theWaitIsNotMistakenForADeadLink() {
        first.send("a", LARGE).read();

        second.send("b", LARGE).read();

        assertThat(second.inbound.appliesBackpressure()).isTrue();
    }

    @Test
    void smallMessagesDoNotWait() {
        first.send("a", LARGE).read();
        second.send("b", LARGE).read();
        Connection third = new Connection();

        third.send("c", SMALL).read();

        assertThat(third.topics()).containsExactly("c");
    }

    @Test
    void aFrozenConnectionDelaysOthersOnlyUntilItsLoanEnds() {
        first.send("a", LARGE).readOnce();
        second.send("b", LARGE).read();
        assertThat(second.received).isEmpty();

        first.passLoanDuration();
        second.read();
        first.read();

        assertThat(second.topics()).containsExactly("b");
        assertThat(first.topics()).containsExactly("a");
    }

    @Test
    void stalledDownloadsDoNotDelayTheLocalBroker() {
        LargePacketMemory all = new LargePacketMemory(3L * LARGE.length);
        BridgeSettings bridge = BridgeSettingsBuilder.to(1883).build(Path.of("unused"));
        for (int i = 0; i < 4; i++) {
            new Connection(all.shareOf(bridge.remote())).send("a", LARGE).readOnce();
        }
        Connection local = new Connection(all.shareOf(bridge.source()));

        local.send("b", LARGE).read();

        assertThat(local.topics()).containsExactly("b");
    }

    @Test
    void aBridgeThatCannotStoreDelaysOthersOnlyOnce() {
        first.send("a", LARGE).send("a", LARGE).read();

        first.passLoanDuration();
        first.read();
        second.send("b", LARGE).read();

        assertThat(second.topics()).containsExactly("b");
    }

    @Test
    void closedConnectionsKeepNoMemory() {
        first.send("a", LARGE).readOnce();
        second.send("b", LARGE).read();

        second.channel.close();
        first.channel.close();
        second.channel.runPendingTasks();

        assertThat(memory.borrow(Long.MAX_VALUE / 2, () -> {})).isTrue();
    }

    @Test
    void anInvalidLargePacketIsSkippedWithoutTheNextOne() {
        first.send("a/#", LARGE).send("b", SMALL).read();

        assertThat(first.received)
                .extracting(message -> message.skipped() != null)
                .containsExactly(true, false);
    }

    /** The inbound handlers of a connection, on a socket that is read only when Netty would read it. */
    private final class Connection {

        final EmbeddedChannel channel = new EmbeddedChannel();
        final ReceiveBudget budget = new ReceiveBudget(() -> MqttFrameDecoder.LARGE_BYTES);
        final List<InboundPublish> received = new ArrayList<>();
        final ByteBuf unread = Unpooled.buffer().writeBytes(new byte[] {0x20, 2, 0, 0});
        final InboundHandler inbound;
        private boolean readRequested;

        Connection() {
            this(memory);
        }

        Connection(HeapShare share) {
            inbound = new InboundHandler(
                    channel, new OutboundHandler(channel, 1), budget, share, this::arrived, id -> {});
            channel.freezeTime();
            channel.pipeline()
                    .addLast(
                            new ChannelOutboundHandlerAdapter() {
                                @Override
                                public void read(ChannelHandlerContext ctx) {
                                    readRequested = !channel.config().isAutoRead();
                                }
                            },
                            new MqttFrameDecoder(Integer.MAX_VALUE, false, inbound),
                            new MqttDecoder(Integer.MAX_VALUE),
                            new SimpleChannelInboundHandler<MqttConnAckMessage>() {
                                @Override
                                protected void channelRead0(ChannelHandlerContext ctx, MqttConnAckMessage connack) {}
                            },
                            inbound)
                    .fireChannelActive();
        }

        private void arrived(List<InboundPublish> messages) {
            received.addAll(messages);
            messages.forEach(message -> budget.take(message.payload().length));
        }

        /** Appends a QoS 0 PUBLISH to the bytes that the broker has sent. */
        Connection send(String topic, byte[] payload) {
            unread.writeByte(0x30);
            for (int length = 2 + topic.length() + payload.length; length > 0; length >>= 7) {
                unread.writeByte(length > 0x7f ? length | 0x80 : length);
            }
            unread.writeShort(topic.length()).writeCharSequence(topic, StandardCharsets.US_ASCII);
            unread.writeBytes(payload);
            return this;
        }

        void read() {
            channel.runPendingTasks();
            while (unread.isReadable() && (readRequested || channel.config().isAutoRead())) {
                readOnce();
            }
        }

        void readOnce() {
            readRequested = false;
            // Slow enough that the ReadPacer does not pause.
            channel.advanceTimeBy(ReadPacer.LONG_PAUSE, TimeUnit.NANOSECONDS);
            channel.writeInbound(Unpooled.copiedBuffer(unread.readSlice(Math.min(READ_BYTES, unread.readableBytes()))));
        }

        void store() {
            budget.release(budget.held());
            read();
        }

        void passLoanDuration() {
            channel.advanceTimeBy(PacketLoans.MAX_DURATION.toNanos(), TimeUnit.NANOSECONDS);
            channel.runPendingTasks();
        }

        List<String> topics() {
            return received.stream().map(InboundPublish::topic).toList();
        }
    }
}
