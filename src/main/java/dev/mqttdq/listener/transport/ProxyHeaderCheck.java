package dev.mqttdq.listener.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import java.nio.charset.StandardCharsets;

/** Recognizes a load balancer's PROXY protocol header in a connection's first bytes, and then removes itself. */
@Sharable
public final class ProxyHeaderCheck extends ChannelInboundHandlerAdapter {

    public static final ProxyHeaderCheck INSTANCE = new ProxyHeaderCheck();

    private static final String VERSION_1 = "PROXY ";
    private static final String VERSION_2 = "\r\n\r\n\0\r\nQUIT\n";

    /** The connection starts with such a header. */
    static final class ProxyHeaderException extends DecoderException {
        private static final long serialVersionUID = 1L;
    }

    private ProxyHeaderCheck() {}

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object input) {
        ByteBuf bytes = (ByteBuf) input;
        String start = bytes.toString(
                bytes.readerIndex(), Math.min(bytes.readableBytes(), VERSION_2.length()), StandardCharsets.ISO_8859_1);
        if (start.startsWith(VERSION_1) || start.equals(VERSION_2)) {
            bytes.release();
            ctx.fireExceptionCaught(new ProxyHeaderException());
        } else {
            ctx.fireChannelRead(bytes);
        }
        if (!ctx.isRemoved()) {
            ctx.pipeline().remove(this);
        }
    }
}
