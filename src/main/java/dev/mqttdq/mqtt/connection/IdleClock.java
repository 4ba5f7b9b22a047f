package dev.mqttdq.mqtt.connection;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.Ticker;
import java.time.Duration;

/**
 * Measures the time since the last MQTT packet in either direction. It sits behind the {@link ConnectHandler}, so that the TLS alert or
 * WebSocket frame with which a peer closes the connection is not counted.
 */
final class IdleClock extends ChannelDuplexHandler {

    private final Ticker ticker;
    private long lastPacket;

    IdleClock(Ticker ticker) {
        this.ticker = ticker;
        lastPacket = ticker.nanoTime();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        lastPacket = ticker.nanoTime();
        ctx.fireChannelReadComplete();
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        lastPacket = ticker.nanoTime();
        ctx.flush();
    }

    Duration idle() {
        return Duration.ofNanos(ticker.nanoTime() - lastPacket);
    }
}
