package dev.mqttdq.mqtt.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelProgressiveFuture;
import io.netty.channel.ChannelProgressiveFutureListener;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the bytes of one socket in both directions. It sits below TLS, and counts outgoing bytes only once the socket
 * has accepted them: a large message that a disconnect interrupts counts only in part. Belongs to the socket's thread.
 */
public final class ByteMeter extends ChannelDuplexHandler {

    private LongAdder total = new LongAdder();
    private long pendingBytes;

    /** Adds the bytes to the total of a link. Call it before the socket connects. */
    public void addTo(LongAdder ofLink) {
        total = ofLink;
    }

    /** The written bytes that the socket has not accepted yet. */
    public long pendingBytes() {
        return pendingBytes;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        total.add(((ByteBuf) message).readableBytes());
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        Write write = new Write(((ByteBuf) message).readableBytes(), promise);
        pendingBytes += write.bytes;
        var unused = ctx.write(message, ctx.newProgressivePromise().addListener(write));
    }

    private final class Write implements ChannelProgressiveFutureListener {
        private final int bytes;
        private final ChannelPromise promise;
        private long accepted;

        Write(int bytes, ChannelPromise promise) {
            this.bytes = bytes;
            this.promise = promise;
        }

        @Override
        public void operationProgressed(ChannelProgressiveFuture write, long progress, long ofBytes) {
            total.add(progress - accepted);
            pendingBytes -= progress - accepted;
            accepted = progress;
        }

        @Override
        public void operationComplete(ChannelProgressiveFuture write) {
            if (write.isSuccess()) {
                operationProgressed(write, bytes, bytes);
                promise.trySuccess();
            } else {
                pendingBytes -= bytes - accepted;
                promise.tryFailure(write.cause());
            }
        }
    }
}
