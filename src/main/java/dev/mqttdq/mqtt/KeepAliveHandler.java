package dev.mqttdq.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Sends PINGREQ and detects a dead link. It sits next to the socket, so that part of a TLS record, WebSocket frame or packet counts
 * as activity. Silence is not counted during backpressure or while outgoing data is in transit.
 */
final class KeepAliveHandler extends ChannelInboundHandlerAdapter {

    private static final int PINGS_PER_KEEP_ALIVE = 2;

    /** One and a half keep-alive periods, as for brokers. Pings are counted, not time, because this process may be suspended. */
    private static final int MAX_SILENT_INTERVALS = 3;

    /** More than a second's ping responses, including TLS and WebSocket framing. */
    private static final int DATA_BYTES = 100;

    private static final int RECEIVING_SECONDS = 10;

    private final OutboundHandler outbound;
    private final BooleanSupplier backpressure;
    private final Consumer<RemoteException> lost;
    private boolean active;
    private int silentIntervals;
    private long bytesThisSecond;
    private int secondsWithoutData = RECEIVING_SECONDS;
    private volatile boolean receiving;

    KeepAliveHandler(OutboundHandler outbound, BooleanSupplier backpressure, Consumer<RemoteException> lost) {
        this.outbound = outbound;
        this.backpressure = backpressure;
        this.lost = lost;
    }

    /** @param keepAlive zero disables pings */
    void start(Channel channel, Duration keepAlive) {
        repeat(channel, Duration.ofSeconds(1), this::sample);
        if (!keepAlive.isZero()) {
            repeat(channel, keepAlive.dividedBy(PINGS_PER_KEEP_ALIVE), this::ping);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored")
    private static void repeat(Channel channel, Duration interval, Runnable task) {
        Future<?> timer = channel.eventLoop()
                .scheduleWithFixedDelay(task, interval.toNanos(), interval.toNanos(), TimeUnit.NANOSECONDS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
        active = true;
        bytesThisSecond += ((ByteBuf) bytes).readableBytes();
        ctx.fireChannelRead(bytes);
    }

    private void sample() {
        outbound.sampleProgress();
        secondsWithoutData = bytesThisSecond > DATA_BYTES || backpressure.getAsBoolean() ? 0 : secondsWithoutData + 1;
        bytesThisSecond = 0;
        receiving = secondsWithoutData < RECEIVING_SECONDS;
    }

    private void ping() {
        silentIntervals =
                active || backpressure.getAsBoolean() || outbound.hasDataInTransit() ? 0 : silentIntervals + 1;
        active = false;
        if (silentIntervals >= MAX_SILENT_INTERVALS) {
            lost.accept(RemoteException.keepAliveTimeout());
        } else {
            outbound.ping();
        }
    }

    /** See {@link SubscribingConnection#isReceiving}. Thread-safe. */
    boolean isReceiving() {
        return receiving;
    }
}
