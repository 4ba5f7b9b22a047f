package dev.mqttdq.mqtt.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.MessageToMessageCodec;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.util.List;

/**
 * Converts between the MQTT byte stream and binary WebSocket frames (MQTT 5.0 section 6). Frame boundaries are
 * unrelated to packet boundaries.
 */
public final class WebSocketFrames extends MessageToMessageCodec<WebSocketFrame, ByteBuf> {

    /** Netty-based brokers such as Artemis reject larger frames by default. */
    private static final int MAX_FRAME_BYTES = 65_535;

    @Override
    protected void encode(ChannelHandlerContext ctx, ByteBuf bytes, List<Object> out) {
        do {
            out.add(new BinaryWebSocketFrame(
                    bytes.readRetainedSlice(Math.min(MAX_FRAME_BYTES, bytes.readableBytes()))));
        } while (bytes.isReadable());
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, WebSocketFrame frame, List<Object> out) {
        if (frame instanceof TextWebSocketFrame) {
            throw new CorruptedFrameException("MQTT protocol error: WebSocket text frame");
        }
        out.add(frame.content().retain());
    }
}
