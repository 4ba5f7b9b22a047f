package dev.mqttdq.simulation;

import dev.mqttdq.listener.ListenerAssembly;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/** Stands in for one thread: an ordered task queue with timers. It ends only by removal from its {@link Scheduler}. */
final class SimulatedLoop extends AbstractScheduledEventExecutor implements EventLoop {

    private final Scheduler scheduler;
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Ticker ticker = new Ticker() {
        @Override
        public long initialNanoTime() {
            return 0;
        }

        @Override
        public long nanoTime() {
            return scheduler.nanoTime();
        }

        @Override
        public void sleep(long delay, TimeUnit unit) {
            throw new AssertionError("nothing may sleep");
        }
    };
    private long suspendedUntil;
    private boolean pool;
    private boolean blocked;

    SimulatedLoop(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** As if its thread were blocked. */
    void suspendUntil(long nanoTime) {
        suspendedUntil = nanoTime;
    }

    /** A task of a pool may block without holding up the others. */
    void makePool() {
        pool = true;
    }

    /** While one of its tasks is blocked, a thread runs no other. */
    void setBlocked(boolean blocked) {
        this.blocked = blocked && !pool;
    }

    long nextDue() {
        if (blocked) {
            return Long.MAX_VALUE;
        }
        long timer = tasks.isEmpty() ? nextScheduledTaskDeadlineNanos() : 0;
        return timer == -1 ? Long.MAX_VALUE : Math.max(timer, suspendedUntil);
    }

    void runNext() {
        fetchFromScheduledTaskQueue(tasks);
        Runnable task = tasks.poll();
        if (task != null) {
            task.run();
        }
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Ticker ticker() {
        return ticker;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return scheduler.isCurrent(this);
    }

    @Override
    public EventLoopGroup parent() {
        return this;
    }

    @Override
    public EventLoop next() {
        return this;
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        return register(promise.channel(), promise);
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        channel.unsafe().register(this, promise);
        return promise;
    }

    @Override
    public boolean isShuttingDown() {
        return false;
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return false;
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<?> terminationFuture() {
        throw new UnsupportedOperationException();
    }

    @Override
    @SuppressWarnings("deprecation")
    public void shutdown() {
        throw new UnsupportedOperationException();
    }

    /** Connects the client at the far end of the link to a listener that runs on this loop. */
    void accept(Link link, ListenerAssembly listener) {
        execute(() -> {
            SimulatedChannel channel = new SimulatedChannel(port -> link);
            register(channel);
            listener.accept(channel);
            if (!channel.isOpen()) {
                // A refused client sees a connection that closes.
                Optional.ofNullable(link.connect(channel)).ifPresent(Link.Connection::closeFromClient);
            } else if (!channel.connect(channel.remoteAddress()).isSuccess()) {
                channel.close();
            }
        });
    }
}
