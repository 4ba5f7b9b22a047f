package dev.mqttdq.simulation;

import dev.mqttdq.testkit.Ports;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Serves a {@link ScriptedBroker} on a TCP port in real time. The broker belongs to this object's only thread. */
final class SocketBroker implements AutoCloseable {

    final Scheduler scheduler = new Scheduler(new Random(1));
    final ScriptedBroker broker = new ScriptedBroker();

    private final EventLoopGroup thread = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final int port = Ports.free();
    private final Link link;
    private final Future<?> clock;

    SocketBroker(Duration latency) {
        link = new Link(scheduler, broker, latency);
        Duration tick = Duration.ofMillis(2);
        clock = thread.scheduleAtFixedRate(
                () -> scheduler.runUntil(() -> false, tick), 0, tick.toNanos(), TimeUnit.NANOSECONDS);
        new ServerBootstrap()
                .group(thread)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new Client(channel));
                    }
                })
                .bind("127.0.0.1", port)
                .syncUninterruptibly();
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    /** Runs a task on the broker's thread, and returns its result. */
    <T> T call(Callable<T> task) {
        if (clock.isDone()) {
            throw new AssertionError("the broker has failed", clock.cause());
        }
        return thread.submit(task).syncUninterruptibly().getNow();
    }

    void run(Runnable task) {
        call(Executors.callable(task));
    }

    @Override
    public void close() {
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Client extends SimpleChannelInboundHandler<ByteBuf> implements Link.Endpoint {

        private final Channel channel;
        private final Link.Connection transport;

        Client(Channel channel) {
            this.channel = channel;
            transport = link.connect(this);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            transport.sendToBroker(ByteBufUtil.getBytes(bytes));
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            transport.closeFromClient();
        }

        @Override
        public void receive(byte[] bytes) {
            var unused = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes));
        }

        @Override
        public void closedByPeer(boolean reset) {
            var unused = channel.close();
        }
    }
}
