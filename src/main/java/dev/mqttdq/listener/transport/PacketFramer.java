package dev.mqttdq.listener.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.mqtt.MqttMessageFactory;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes one complete, checked packet at a time to the codec. It stops reading in front of a PUBLISH for which there is
 * no memory, so a waiting connection holds little more than one read. Confined to the connection's event loop.
 */
public final class PacketFramer extends ByteToMessageDecoder {

    /** Decides on the publishes of an authenticated client. */
    public interface Gate {

        int maxPacketBytes();

        /** Reserves memory for the next PUBLISH. After false, nothing is read until {@link PacketFramer#resume}. */
        boolean reserve(int packetBytes);
    }

    private final int smallBytes;
    private final PacketCheck check = new PacketCheck();
    private @Nullable ChannelHandlerContext context;
    private @Nullable Gate gate;

    /** Collects a large PUBLISH on the heap, where its memory is reserved. */
    private @Nullable ByteBuf large;

    private int largeHeaderBytes;
    private long largeBytesRead;
    private boolean begun;
    private boolean held;
    private boolean paused;
    private boolean leftToCodec;
    private boolean discarding;

    /** @param smallBytes the maximum Remaining Length of all packets but an authenticated client's PUBLISH */
    public PacketFramer(int smallBytes) {
        this.smallBytes = smallBytes;
    }

    /** Belongs next to the socket. Netty's decoders request more input whenever a read has produced no message. */
    public ChannelHandler readBlocker() {
        return new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext ctx) {
                if (!paused) {
                    ctx.read();
                }
            }
        };
    }

    /** Passes nothing on until {@link #open}. Reading pauses only at the next byte, so that a close is noticed. */
    public void hold() {
        held = true;
    }

    public void open(Gate publishes) {
        gate = publishes;
        held = false;
        resume();
    }

    /** Reads and ignores the rest, so that closing does not reset the connection. */
    public void discard() {
        discarding = true;
        releaseLarge();
        resume();
    }

    public boolean isPaused() {
        return paused;
    }

    public boolean isReadingLargePacket() {
        return large != null;
    }

    /** The bytes of all large packets so far, which shows the progress of an incomplete one. */
    public long largeBytesRead() {
        return largeBytesRead;
    }

    /** Continues in a later task, because the caller may be handling a packet. */
    public void resume() {
        ChannelHandlerContext ctx = context;
        if (paused && ctx != null) {
            ctx.executor().execute(() -> continueReading(ctx));
        }
    }

    private void continueReading(ChannelHandlerContext ctx) {
        if (!paused || ctx.isRemoved()) {
            return;
        }
        paused = false;
        try {
            channelRead(ctx, Unpooled.EMPTY_BUFFER);
            channelReadComplete(ctx);
        } catch (Exception e) {
            ctx.fireExceptionCaught(e);
        }
        ctx.channel().config().setAutoRead(!paused);
    }

    private void pause(ChannelHandlerContext ctx) {
        context = ctx;
        paused = true;
        ctx.channel().config().setAutoRead(false);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        try {
            if (discarding) {
                in.skipBytes(in.readableBytes());
            } else if (held || paused) {
                pause(ctx);
            } else if (large != null) {
                collect(large, in, out);
            } else if (leftToCodec || !begun && !isType(in, MqttMessageType.CONNECT)) {
                leaveToCodec(in, out);
            } else {
                frame(ctx, in, out);
            }
        } catch (PacketCheck.Refused refused) {
            discard();
            in.skipBytes(in.readableBytes());
            out.add(MqttMessageFactory.newInvalidMessage(refused));
        }
    }

    private static boolean isType(ByteBuf in, MqttMessageType type) {
        return in.getUnsignedByte(in.readerIndex()) >> 4 == type.value();
    }

    /** Before authentication the codec has the same limit, and finds the protocol version for the refusal. */
    private void leaveToCodec(ByteBuf in, List<Object> out) {
        leftToCodec = true;
        out.add(in.readRetainedSlice(in.readableBytes()));
    }

    private void frame(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws PacketCheck.Refused {
        int start = in.readerIndex();
        int headerBytes = 1;
        int length = 0;
        int next = -1;
        for (int shift = 0; next < 0 && shift < 28; shift += 7) {
            if (headerBytes >= in.readableBytes()) {
                return;
            }
            next = in.getByte(start + headerBytes++);
            length |= (next & 0x7f) << shift;
        }
        int size = headerBytes + length;
        boolean isLarge = length > smallBytes;
        Gate publishes = isType(in, MqttMessageType.PUBLISH) ? gate : null;
        if (gate == null && (next < 0 || isLarge)) {
            leaveToCodec(in, out);
            return;
        }
        if (next < 0) {
            throw check.malformed("Remaining Length longer than four bytes (1.5.5)");
        }
        if (isLarge && publishes == null) {
            throw check.tooLarge("packet too large");
        }
        if (isLarge && publishes != null && size > publishes.maxPacketBytes()) {
            throw check.tooLarge("a PUBLISH of " + size + " bytes exceeds local.max_packet_size, which is "
                    + publishes.maxPacketBytes());
        }
        if (!isLarge && in.readableBytes() < size) {
            return;
        }
        if (publishes != null && !publishes.reserve(size)) {
            pause(ctx);
        } else if (isLarge) {
            largeHeaderBytes = headerBytes;
            large = Unpooled.buffer(size, size);
            collect(large, in, out);
        } else {
            check.check(in.getUnsignedByte(start), in.slice(start + headerBytes, length));
            begun = true;
            out.add(in.readRetainedSlice(size));
        }
    }

    private void collect(ByteBuf packet, ByteBuf in, List<Object> out) throws PacketCheck.Refused {
        int bytes = Math.min(in.readableBytes(), packet.writableBytes());
        packet.writeBytes(in, bytes);
        largeBytesRead += bytes;
        if (!packet.isWritable()) {
            check.check(packet.getUnsignedByte(0), packet.slice().skipBytes(largeHeaderBytes));
            large = null;
            out.add(packet);
        }
    }

    private void releaseLarge() {
        ReferenceCountUtil.release(large);
        large = null;
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
        releaseLarge();
    }
}
