package dev.mqttdq.mqtt.packet;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish.Defect;
import dev.mqttdq.mqtt.transport.Causes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes only complete packets of a bounded size to Netty's decoder, and requires the first to be a CONNACK. That
 * decoder trusts the lengths inside a packet, so the handler after it must check that it has produced exactly
 * {@link #passed} packets.
 *
 * <p>A PUBLISH that is too large or undecodable is skipped and emitted as an {@link InboundPublish} without content. It
 * has to be acknowledged: otherwise the broker would redeliver it for ever, ahead of all other messages.
 *
 * <p>A large PUBLISH waits for its {@link Memory}, and is then collected on the heap. The socket's direct buffer would
 * grow to its size, and keep that size for as long as further packets follow.
 */
public final class MqttFrameDecoder extends ByteToMessageDecoder {

    /** The size above which a packet is large. */
    public static final int LARGE_BYTES = 1 << 20;

    /** Decides when a large packet is read. */
    public interface Memory {

        /** Whether the packet may be read now. If not, reading must pause; the next bytes repeat the request. */
        boolean reserve(int bytes);

        /** The packet of the last request is about to be passed on. */
        void completed();
    }

    private static final int LARGEST_OTHER = 128 * 1024;
    private static final int INCOMPLETE = -1;
    private static final int LEGACY_CONNACK_BYTES = 4;

    private final long largestMessage;
    private final Memory memory;

    private long passed;
    /** The bytes of a skipped message that have yet to arrive and be discarded. */
    private long unwanted;

    /** Whether the first incomplete packet has asked for memory. */
    private boolean memoryRequested;
    /** The part of that packet that has arrived; null until it has its memory. */
    private @Nullable ByteBuf large;

    private final boolean v5;

    /** @param largestMessage the maximum size of a message; 0 if the connection receives none */
    public MqttFrameDecoder(long largestMessage, boolean v5, Memory memory) {
        this.memory = memory;
        this.v5 = v5;
        this.largestMessage = largestMessage;
    }

    /** Returns the number of packets passed on so far. */
    public long passed() {
        return passed;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (large != null) {
            collect(ctx, large, in, out);
            return;
        }
        if (unwanted > 0) {
            int some = (int) Math.min(unwanted, in.readableBytes());
            in.skipBytes(some);
            unwanted -= some;
            return;
        }
        int begin = in.readerIndex();
        int end = begin;
        int length = length(in, end);
        if (v5 && passed == 0 && in.isReadable() && in.getUnsignedByte(begin) == MqttMessageType.AUTH.value() << 4) {
            throw new CorruptedFrameException(
                    "the broker sent an authentication challenge; auth_method supports only methods without one");
        }
        if (passed == 0 && in.isReadable() && type(in, begin) != MqttMessageType.CONNACK.value()) {
            throw new CorruptedFrameException(
                    in.toString(begin, Math.min(4, in.readableBytes()), StandardCharsets.US_ASCII)
                                    .equals("HTTP")
                            ? Causes.HTTP_RESPONSE
                            : "MQTT protocol error: expected CONNACK; check the port, transport and ssl.enable");
        }
        if (v5 && passed == 0 && length == LEGACY_CONNACK_BYTES && in.readableBytes() >= length) {
            legacyConnack(in, out);
            return;
        }
        Defect defect = null;
        while (length != INCOMPLETE) {
            defect = defect(in, end, length);
            if (defect != null || length > in.writerIndex() - end) {
                break;
            }
            end += length;
            passed++;
            length = length(in, end);
        }
        if (end > begin) {
            out.add(in.readRetainedSlice(end - begin));
        } else if (defect != null) {
            skip(in, length, defect, out);
        } else if (length > LARGE_BYTES) {
            memoryRequested = true;
            if (memory.reserve(length)) {
                large = Unpooled.wrappedBuffer(new byte[length]).clear();
                collect(ctx, large, in, out);
            }
            return;
        }
        if (memoryRequested) {
            memoryRequested = false;
            memory.completed();
        }
    }

    private void collect(ChannelHandlerContext ctx, ByteBuf packet, ByteBuf in, List<Object> out) {
        packet.writeBytes(in, Math.min(in.readableBytes(), packet.writableBytes()));
        if (!packet.isWritable()) {
            large = null;
            decode(ctx, packet, out);
            // The rest of a skipped packet is in this buffer, not in the stream.
            unwanted = 0;
            packet.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (memoryRequested && large == null) {
            // The superclass would keep reading until a packet is complete, even while reading is paused.
            ctx.fireChannelReadComplete();
        } else {
            super.channelReadComplete(ctx);
        }
    }

    /**
     * Decodes the CONNACK with which a 3.1.1 broker responds to an MQTT 5 CONNECT. It lacks the properties, for which
     * Netty's decoder would wait.
     */
    private void legacyConnack(ByteBuf in, List<Object> out) {
        byte code = in.skipBytes(LEGACY_CONNACK_BYTES - 1).readByte();
        passed++;
        out.add(MqttMessageBuilders.connAck()
                .returnCode(
                        code == 0
                                ? MqttConnectReturnCode.CONNECTION_REFUSED_UNACCEPTABLE_PROTOCOL_VERSION
                                : MqttConnectReturnCode.valueOf(code))
                .build());
    }

    private static int type(ByteBuf in, int begin) {
        return in.getUnsignedByte(begin) >> 4;
    }

    private @Nullable Defect defect(ByteBuf in, int begin, int length) {
        if (largestMessage == 0 || type(in, begin) != MqttMessageType.PUBLISH.value()) {
            return null;
        }
        if (length > largestMessage) {
            return Defect.TOO_LARGE;
        }
        return length > in.writerIndex() - begin ? null : PublishValidator.check(in.slice(begin, length), v5);
    }

    /**
     * Returns the total length of the packet that begins at this index (MQTT 5.0 section 2.1), or {@link #INCOMPLETE}
     * if its fixed header has not fully arrived.
     */
    private int length(ByteBuf in, int begin) {
        int lengthBytes = VariableByteInteger.size(in, begin + 1);
        if (lengthBytes == VariableByteInteger.INCOMPLETE) {
            return INCOMPLETE;
        }
        if (lengthBytes == VariableByteInteger.TOO_LONG) {
            throw new CorruptedFrameException("MQTT protocol error: malformed remaining length");
        }
        int remaining = VariableByteInteger.value(in, begin + 1, lengthBytes);
        boolean message = largestMessage > 0 && type(in, begin) == MqttMessageType.PUBLISH.value();
        if (remaining > LARGEST_OTHER && !message) {
            throw new TooLongFrameException("a packet of " + remaining + " bytes exceeds the limit of " + LARGEST_OTHER
                    + " for control packets");
        }
        return 1 + lengthBytes + remaining;
    }

    /**
     * Emits a skipped PUBLISH as soon as its topic and packet ID have arrived (MQTT 5.0 section 3.3.2). The rest of the
     * packet is discarded.
     */
    private void skip(ByteBuf in, int length, Defect defect, List<Object> out) {
        int begin = in.readerIndex();
        int topic = begin + 1 + VariableByteInteger.size(in, begin + 1);
        if (in.writerIndex() < topic + 2) {
            return;
        }
        Qos qos = Qos.of(in.getByte(begin) >> 1 & 3);
        int topicBytes = in.getUnsignedShort(topic);
        int end = topic + 2 + topicBytes + (qos == Qos.AT_MOST_ONCE ? 0 : 2);
        if (end > begin + length) {
            throw new CorruptedFrameException("MQTT protocol error: the topic exceeds the length of its packet");
        }
        if (in.writerIndex() < end) {
            return;
        }
        int packetId = qos == Qos.AT_MOST_ONCE ? 0 : in.getUnsignedShort(end - 2);
        if (packetId == 0 && qos != Qos.AT_MOST_ONCE) {
            throw new CorruptedFrameException("MQTT protocol error: PUBLISH without a packet ID");
        }
        out.add(new InboundPublish(
                packetId,
                in.toString(topic + 2, topicBytes, StandardCharsets.UTF_8),
                new byte[0],
                qos,
                (in.getByte(begin) & 1) == 1,
                (in.getByte(begin) & 0b1000) != 0,
                MessageProperties.NONE,
                List.of(),
                new InboundPublish.Skipped(defect, length)));
        passed++;
        in.readerIndex(end);
        unwanted = (long) begin + length - end;
    }
}
