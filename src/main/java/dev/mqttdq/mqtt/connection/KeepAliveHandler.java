package dev.mqttdq.mqtt.connection;

import dev.mqttdq.mqtt.packet.RemoteException;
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
 * Pings an idle connection and detects a dead link. It sits next to the socket, so that part of a TLS record, WebSocket
 * frame or packet counts as activity. Silence is not counted during backpressure or while outgoing data is in transit.
 */
final class KeepAliveHandler extends ChannelInboundHandlerAdapter {

    /**
     * More bytes than this in a second count as incoming messages. Ping responses stay below it, including TLS and
     * WebSocket framing.
     */
    private static final int DATA_BYTES = 100;

    private static final int RECEIVING_SECONDS = 10;

    private final OutboundHandler outbound;
    private final BooleanSupplier backpressure;
    private final Consumer<RemoteException> lost;
    private final Consumer<Boolean> ignoresPings;

    private boolean active;
    private long writtenAtLastTick;
    private long bytesThisSecond;
    private int secondsWithoutData = RECEIVING_SECONDS;
    private volatile boolean receiving;

    /** @param ignoresPings is told once a second whether the broker ignores pings */
    KeepAliveHandler(
            OutboundHandler outbound,
            BooleanSupplier backpressure,
            Consumer<RemoteException> lost,
            Consumer<Boolean> ignoresPings) {
        this.ignoresPings = ignoresPings;
        this.outbound = outbound;
        this.backpressure = backpressure;
        this.lost = lost;
    }

    /** @param keepAlive zero disables pings */
    void start(Channel channel, Duration keepAlive) {
        repeat(channel, Duration.ofSeconds(1), this::sample);
        if (!keepAlive.isZero()) {
            PingSchedule schedule = new PingSchedule(keepAlive);
            repeat(channel, keepAlive.dividedBy(PingSchedule.TICKS_PER_KEEP_ALIVE), () -> tick(schedule));
        }
    }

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
        ignoresPings.accept(outbound.confirmer.ignoresPings());
    }

    private void tick(PingSchedule schedule) {
        PingSchedule.Action action = schedule.tick(
                outbound.bytesWritten() != writtenAtLastTick,
                active,
                backpressure.getAsBoolean() || outbound.hasDataInTransit());
        active = false;
        if (action == PingSchedule.Action.CLOSE) {
            lost.accept(RemoteException.keepAliveTimeout());
        } else if (action == PingSchedule.Action.PING) {
            outbound.ping();
        }
        writtenAtLastTick = outbound.bytesWritten();
    }

    /** See {@code SubscribingConnection.isReceiving}. Thread-safe. */
    boolean isReceiving() {
        return receiving;
    }
}
