package dev.mqttdq.mqtt.connection;

import dev.mqttdq.loop.LoopGroup;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.Platform;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** Real threads and TCP sockets. The number of threads does not depend on the number of bridges. */
public final class NioPlatform implements Platform {

    private static final int THREADS =
            Math.max(2, Math.min(8, Runtime.getRuntime().availableProcessors()));
    private static final long STOP_SECONDS = 5;

    private final EventLoopGroup threads = new MultiThreadIoEventLoopGroup(
            THREADS, new DefaultThreadFactory("mqtt-io", true), NioIoHandler.newFactory());
    private final LoopGroup ingress = new LoopGroup("ingress", THREADS);
    private final ChannelGroup closing = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final ExecutorService lookups = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "mqtt-lookup");
        thread.setDaemon(true);
        return thread;
    });

    @Override
    public EventLoop nextIoThread() {
        return threads.next();
    }

    @Override
    public ScheduledExecutorService nextIngressThread() {
        return ingress.next();
    }

    @Override
    public SerialLoop dedicatedLoop(String name, LongSupplier nanoTime) {
        return new SerialLoop(name, nanoTime);
    }

    @Override
    public Executor newThreads(String name) {
        return task -> new Thread(task, name).start();
    }

    @Override
    public Executor blockingTasks() {
        return lookups;
    }

    @Override
    public Bootstrap bootstrap() {
        return new Bootstrap()
                .channel(NioSocketChannel.class)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true);
    }

    @Override
    public void closing(Channel channel) {
        closing.add(channel);
    }

    @Override
    public RandomGenerator random() {
        return () -> ThreadLocalRandom.current().nextLong();
    }

    @Override
    public Waiter waiter() {
        return Waiter.BLOCKING;
    }

    @Override
    public void close() {
        if (!threads.isShuttingDown()) {
            // A disconnect may still be queued, and a shutdown closes the channels before it runs the remaining tasks.
            threads.forEach(thread -> thread.submit(() -> {}).awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS));
            closing.newCloseFuture().awaitUninterruptibly(ConnectHandler.DISCONNECT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
        threads.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS)
                .awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS);
        lookups.shutdown();
        ingress.close();
    }
}
