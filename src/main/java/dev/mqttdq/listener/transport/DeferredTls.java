package dev.mqttdq.listener.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;

/**
 * Holds a connection's first bytes until it gets a permit to start its TLS handshake. The permit is requested only when
 * the first bytes arrive, so a silent connection uses none, and a client that gives up while it waits has cost no
 * handshake. Confined to the connection's event loop.
 */
public final class DeferredTls extends ByteToMessageDecoder {

    /**
     * Reading continues until this many bytes are held, so that a close by the client is noticed. A usual ClientHello
     * is smaller.
     */
    private static final int MAX_HELD_BYTES = 4096;

    private final Supplier<SSLEngine> engines;
    private final Executor permit;
    private final Executor handshakes;
    private boolean queued;

    /**
     * @param permit runs a task on the event loop when this connection has its permit
     * @param handshakes runs the cryptography of the handshake
     */
    public DeferredTls(Supplier<SSLEngine> engines, Executor permit, Executor handshakes) {
        this.engines = engines;
        this.permit = permit;
        this.handshakes = handshakes;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (in.readableBytes() >= MAX_HELD_BYTES) {
            ctx.channel().config().setAutoRead(false);
        }
        if (!queued) {
            queued = true;
            permit.execute(() -> start(ctx));
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        // Do nothing. The inherited method would request more input even after MAX_HELD_BYTES is reached.
    }

    private void start(ChannelHandlerContext ctx) {
        SslHandler tls = new SslHandler(engines.get(), handshakes);
        // Disable Netty's handshake timeout, because the login timeout already covers the handshake.
        tls.setHandshakeTimeoutMillis(0);
        ctx.channel().config().setAutoRead(true);
        ctx.pipeline().replace(this, null, tls);
    }
}
