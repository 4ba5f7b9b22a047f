package dev.mqttdq.listener.transport;

import dev.mqttdq.mqtt.packet.VariableByteInteger;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.mqtt.MqttMessageFactory;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Passes one complete, checked packet at a time to the codec. It stops reading in front of a PUBLISH for which there is
 * no memory, so a waiting connection holds little more than one read. Confined to the connection's event loop.
 *
 * <p>It reads the CONNECT, is {@linkplain #hold held} during authentication, and is then {@linkplain #open open}. After
 * an invalid packet, or when the connection is closing, it {@linkplain #discard discards} all input.
 */
public final class PacketFramer extends ByteToMessageDecoder {

    /** Decides on the publishes of an authenticated client. */
    public interface Gate {

        int maxPacketBytes();

        /**
         * Reserves memory for the first bytes of a PUBLISH, and is called again as a large one grows. If it returns
         * false, reading pauses until {@link PacketFramer#resume}.
         */
        boolean reserve(PublishHeader publish, int bytes);

        /** Whether to keep reading during a pause, in order to find PUBACKs. No other packet is passed on then. */
        default boolean readsAhead() {
            return false;
        }
    }

    private static final int CHUNK_BYTES = 16 << 10;

    private final int smallBytes;
    private final IncompletePackets incomplete;
    private final PacketCheck check = new PacketCheck();
    private @Nullable ChannelHandlerContext context;
    private @Nullable Gate gate;

    /** The PUBLISH that is being read, or that was refused. */
    private @Nullable PublishHeader publish;

    /**
     * The chunks of a large PUBLISH that is being read. They are on the heap, because that is the memory which the gate
     * reserves.
     */
    private @Nullable Deque<ByteBuf> large;

    private int largeHeaderBytes;
    private long largeBytesRead;
    /**
     * How many of the unread bytes have already been searched for PUBACKs during a pause. The PUBACKs among them have
     * been passed on, and are skipped when reading continues.
     */
    private long scannedBytes;

    /** Whether input was consumed since the last read completed. */
    private boolean progressed;

    private boolean begun;
    private boolean held;
    private boolean paused;
    private boolean leftToCodec;
    private boolean discarding;

    /** @param smallBytes the maximum Remaining Length of all packets but an authenticated client's PUBLISH */
    public PacketFramer(int smallBytes, IncompletePackets incomplete) {
        this.incomplete = incomplete;
        this.smallBytes = smallBytes;
    }

    /**
     * A handler that blocks reads during a pause; add it next to the socket. It is needed because Netty's decoders
     * request more input whenever a read has produced no message.
     */
    public ChannelHandler readBlocker() {
        return new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext ctx) {
                if (wantsInput()) {
                    ctx.read();
                }
            }
        };
    }

    /**
     * Passes nothing on until {@link #open}. The socket is still read until another byte arrives, so that a close by
     * the client is noticed.
     */
    public void hold() {
        held = true;
    }

    public void open(Gate publishes) {
        gate = publishes;
        held = false;
        resume();
    }

    /** Reads and ignores all further input. Closing a socket with unread input would reset the connection. */
    public void discard() {
        discarding = true;
        large = null;
        resume();
    }

    public boolean isPaused() {
        return paused;
    }

    /** The PUBLISH that is incomplete, waits for memory or was refused; null if there is none. */
    public @Nullable PublishHeader currentPublish() {
        return publish;
    }

    public boolean isReadingLargePacket() {
        return large != null;
    }

    /**
     * The total number of bytes read of large packets. Comparing two values shows whether an incomplete packet makes
     * progress.
     */
    public long largeBytesRead() {
        return largeBytesRead;
    }

    /**
     * Ends a pause. Reading continues in a later task of the event loop, because the caller may be handling a packet.
     */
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
        ctx.channel().config().setAutoRead(wantsInput());
    }

    private void pause(ChannelHandlerContext ctx) {
        context = ctx;
        paused = true;
        if (gate != null && gate.readsAhead()) {
            passAcknowledgements(ctx, internalBuffer());
        }
        ctx.channel().config().setAutoRead(wantsInput());
    }

    private boolean wantsInput() {
        return !paused || gate != null && gate.readsAhead();
    }

    /** The bytes that have been read from the socket and not passed on. */
    public int bufferedBytes() {
        return actualReadableBytes();
    }

    /**
     * Passes on the PUBACKs behind the waiting PUBLISH. The search stops at an invalid one, which is refused later,
     * when normal reading reaches it.
     */
    private void passAcknowledgements(ChannelHandlerContext ctx, ByteBuf in) {
        if (large != null && publish != null) {
            scannedBytes = Math.max(scannedBytes, publish.packetBytes() - (long) large.size() * CHUNK_BYTES);
        }
        while (scannedBytes < in.readableBytes() && !discarding) {
            int start = in.readerIndex() + (int) scannedBytes;
            int headerBytes = headerBytes(in, start);
            if (headerBytes <= 0) {
                return;
            }
            int length = remainingLength(in, start, headerBytes);
            if (in.getUnsignedByte(start) >> 4 == MqttMessageType.PUBACK.value()) {
                if (length > smallBytes
                        || start + headerBytes + length > in.writerIndex()
                        || !isValid(in, start, headerBytes, length)) {
                    return;
                }
                ctx.fireChannelRead(in.copy(start, headerBytes + length));
            }
            scannedBytes += headerBytes + length;
        }
    }

    private boolean isValid(ByteBuf in, int start, int headerBytes, int length) {
        try {
            check.check(in.getUnsignedByte(start), in.slice(start + headerBytes, length));
            return true;
        } catch (PacketCheck.Refused refused) {
            return false;
        }
    }

    /** The size of a fixed header; 0 if it is incomplete, and -1 if it is too long. */
    private static int headerBytes(ByteBuf in, int start) {
        int lengthBytes = VariableByteInteger.size(in, start + 1);
        return lengthBytes > 0 ? 1 + lengthBytes : lengthBytes;
    }

    private static int remainingLength(ByteBuf in, int start, int headerBytes) {
        return VariableByteInteger.value(in, start + 1, headerBytes - 1);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        int start = in.readerIndex();
        try {
            if (discarding) {
                in.skipBytes(in.readableBytes());
            } else if (held || paused) {
                pause(ctx);
            } else if (large != null) {
                collect(ctx, large, in, out);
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
        progressed |= in.readerIndex() != start;
        scannedBytes = Math.max(0, scannedBytes - (in.readerIndex() - start));
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        super.channelReadComplete(ctx);
        // A paused connection is not counted as having an incomplete packet. Its buffer is full because we stopped
        // reading, so it must not be evicted for that.
        boolean awaitsRest = !paused && actualReadableBytes() > 0;
        if (progressed || !awaitsRest) {
            incomplete.remove(ctx.channel());
        }
        if (awaitsRest) {
            incomplete.put(ctx.channel(), internalBuffer().capacity());
        }
        progressed = false;
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
        incomplete.remove(ctx.channel());
    }

    private static boolean isType(ByteBuf in, MqttMessageType type) {
        return in.getUnsignedByte(in.readerIndex()) >> 4 == type.value();
    }

    /**
     * Passes all input to the codec, so that the codec refuses an invalid or oversized first packet. Before
     * authentication the codec has the same size limit, and it finds the protocol version that the refusal needs.
     */
    private void leaveToCodec(ByteBuf in, List<Object> out) {
        leftToCodec = true;
        out.add(in.readRetainedSlice(in.readableBytes()));
    }

    private void frame(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws PacketCheck.Refused {
        int start = in.readerIndex();
        int headerBytes = headerBytes(in, start);
        if (headerBytes == 0) {
            return;
        }
        int length = remainingLength(in, start, headerBytes);
        int size = headerBytes + length;
        if (scannedBytes > 0 && isType(in, MqttMessageType.PUBACK)) {
            in.skipBytes(size);
            return;
        }
        boolean isLarge = length > smallBytes;
        Gate publishes = isType(in, MqttMessageType.PUBLISH) ? gate : null;
        if (gate == null && (headerBytes < 0 || isLarge)) {
            leaveToCodec(in, out);
            return;
        }
        if (headerBytes < 0) {
            throw check.malformed("Remaining Length longer than four bytes (1.5.5)");
        }
        if (isLarge && publishes == null) {
            throw check.tooLarge("packet too large");
        }
        if (!isLarge && in.readableBytes() < size) {
            return;
        }
        if (publishes != null && !admit(ctx, in, publishes, headerBytes, length)) {
            return;
        }
        if (isLarge) {
            largeHeaderBytes = headerBytes;
            large = new ArrayDeque<>();
            collect(ctx, large, in, out);
        } else {
            check.check(in.getUnsignedByte(start), in.slice(start + headerBytes, length));
            begun = true;
            publish = null;
            out.add(in.readRetainedSlice(size));
        }
    }

    /**
     * Reads the header of a PUBLISH, and reserves memory if the packet is small. Returns false while the topic is
     * incomplete or there is no memory.
     */
    private boolean admit(ChannelHandlerContext ctx, ByteBuf in, Gate publishes, int headerBytes, int length)
            throws PacketCheck.Refused {
        int size = headerBytes + length;
        int available = Math.min(length, in.readableBytes() - headerBytes);
        boolean isLarge = length > smallBytes;
        boolean tooLarge = isLarge && size > publishes.maxPacketBytes();
        publish = PublishHeader.peek(
                in.getUnsignedByte(in.readerIndex()),
                in.slice(in.readerIndex() + headerBytes, available),
                size,
                check.isMqtt5(),
                tooLarge || available >= Math.min(length, smallBytes));
        if (tooLarge) {
            throw check.tooLarge("a PUBLISH of " + size + " bytes exceeds local.max_packet_size, which is "
                    + publishes.maxPacketBytes());
        }
        if (publish != null && !isLarge && !publishes.reserve(publish, size)) {
            pause(ctx);
            return false;
        }
        return publish != null;
    }

    private void collect(ChannelHandlerContext ctx, Deque<ByteBuf> chunks, ByteBuf in, List<Object> out)
            throws PacketCheck.Refused {
        PublishHeader header = Objects.requireNonNull(publish);
        if (chunks.isEmpty() || !chunks.getLast().isWritable()) {
            int collected = chunks.size() * CHUNK_BYTES;
            int next = Math.min(CHUNK_BYTES, header.packetBytes() - collected);
            if (!Objects.requireNonNull(gate).reserve(header, collected + next)) {
                pause(ctx);
                return;
            }
            // A wrapped array needs no release if the packet is abandoned.
            chunks.add(Unpooled.wrappedBuffer(new byte[next]).clear());
        }
        ByteBuf chunk = chunks.getLast();
        int bytes = Math.min(in.readableBytes(), chunk.writableBytes());
        chunk.writeBytes(in, bytes);
        largeBytesRead += bytes;
        if (!chunk.isWritable() && chunks.size() * CHUNK_BYTES >= header.packetBytes()) {
            ByteBuf packet = Unpooled.wrappedBuffer(chunks.toArray(ByteBuf[]::new));
            check.check(packet.getUnsignedByte(0), packet.slice().skipBytes(largeHeaderBytes));
            large = null;
            publish = null;
            out.add(packet);
        }
    }
}
