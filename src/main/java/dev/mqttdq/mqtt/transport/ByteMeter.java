package dev.mqttdq.mqtt.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the bytes of one socket in both directions. It sits between the socket and TLS, and counts outgoing bytes only
 * once the socket has accepted them: a large message that a disconnect interrupts counts only in part.
 */
public final class ByteMeter extends ChannelDuplexHandler {

    /** While a write is pending, the socket's outbound buffer is sampled at this interval, to count partial writes. */
    private static final long SAMPLE_MILLIS = 100;

    /** Netty adds this to the pending byte count for each queued write. */
    private static final int WRITE_OVERHEAD = 96;

    private final LongAdder total;
    private long queued;
    private long counted;
    private boolean sampling;

    public ByteMeter(LongAdder total) {
        this.total = total;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        total.add(((ByteBuf) message).readableBytes());
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        queued += ((ByteBuf) message).readableBytes();
        var unused = ctx.write(message, promise);
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        ctx.flush();
        count(ctx);
    }

    private void count(ChannelHandlerContext ctx) {
        ChannelOutboundBuffer buffer = ctx.channel().unsafe().outboundBuffer();
        // A closed socket has discarded what was pending.
        if (buffer == null || !ctx.channel().isActive()) {
            return;
        }
        long written = queued - pendingBytes(buffer);
        if (written > counted) {
            total.add(written - counted);
            counted = written;
        }
        if (counted < queued && !sampling) {
            sampling = true;
            var unused = ctx.executor().schedule(() -> sample(ctx), SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** The bytes that the socket has not accepted yet. */
    public static long pendingBytes(ChannelOutboundBuffer buffer) {
        long overhead = (long) WRITE_OVERHEAD * buffer.size();
        return Math.max(0, buffer.totalPendingWriteBytes() - buffer.currentProgress() - overhead);
    }

    private void sample(ChannelHandlerContext ctx) {
        sampling = false;
        count(ctx);
    }
}
