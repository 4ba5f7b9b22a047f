package dev.mqttdq.listener.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import java.util.List;

/**
 * Rewrites a long WebSocket frame as fragments (RFC 6455 section 5.4). Clients send a whole PUBLISH in one frame, and
 * Netty's decoder would buffer it before any memory is reserved. That decoder still validates each fragment.
 */
public final class FrameSplitter extends ByteToMessageDecoder {

    /** A multiple of four, so that all fragments can use the mask of their frame. */
    static final int FRAGMENT_BYTES = 8_192;

    private static final int FIN = 0x80;
    private static final int MASKED = 0x80;
    private static final int LENGTH_OF_2_BYTES = 126;
    private static final int LENGTH_OF_8_BYTES = 127;

    private boolean inFrame;
    private int firstByte;
    private int mask;
    private long remainingBytes;

    /**
     * A handler that inserts the splitter in front of Netty's frame decoder. Add it after the WebSocket protocol
     * handler, which adds that decoder only during the handshake.
     */
    public static ChannelHandler installer() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                if (event instanceof WebSocketServerProtocolHandler.HandshakeComplete) {
                    ctx.pipeline()
                            .addBefore(
                                    ctx.pipeline()
                                            .context(WebSocketFrameDecoder.class)
                                            .name(),
                                    null,
                                    new FrameSplitter());
                }
                ctx.fireUserEventTriggered(event);
            }
        };
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (!inFrame && !readHeader(in)) {
            return;
        }
        int bytes = (int) Math.min(FRAGMENT_BYTES, remainingBytes);
        if (in.readableBytes() < bytes) {
            return;
        }
        remainingBytes -= bytes;
        inFrame = remainingBytes > 0;
        ByteBuf fragment = ctx.alloc().buffer(8 + bytes).writeByte(inFrame ? firstByte & ~FIN : firstByte);
        if (bytes < LENGTH_OF_2_BYTES) {
            fragment.writeByte(MASKED | bytes);
        } else {
            fragment.writeByte(MASKED | LENGTH_OF_2_BYTES).writeShort(bytes);
        }
        out.add(fragment.writeInt(mask).writeBytes(in, bytes));
        // Clear the opcode for the remaining fragments, because opcode 0 marks a continuation frame.
        firstByte &= FIN;
    }

    private boolean readHeader(ByteBuf in) {
        if (in.readableBytes() < 2) {
            return false;
        }
        int second = in.getUnsignedByte(in.readerIndex() + 1);
        int lengthBytes = switch (second & ~MASKED) {
            case LENGTH_OF_2_BYTES -> 2;
            case LENGTH_OF_8_BYTES -> 8;
            default -> 0;
        };
        if (in.readableBytes() < 2 + lengthBytes + Integer.BYTES) {
            return false;
        }
        firstByte = in.readUnsignedShort() >> 8;
        remainingBytes = switch (lengthBytes) {
            case 2 -> in.readUnsignedShort();
            case 8 -> in.readLong();
            default -> second & ~MASKED;
        };
        mask = in.readInt();
        if ((second & MASKED) == 0 || remainingBytes < 0) {
            in.skipBytes(in.readableBytes());
            throw new CorruptedFrameException("a WebSocket frame is unmasked or has an invalid length");
        }
        inFrame = true;
        return true;
    }
}
