package dev.mqttdq.mqtt;

import dev.mqttdq.loop.ParallelTasks;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** The threads, sockets and random source below a {@code Network}. A simulation replaces them. Thread-safe. */
public interface Platform extends AutoCloseable {

    /** A thread for connections. Its ticker is their clock. */
    EventLoop nextIoThread();

    /**
     * Returns a thread for a source session, which receives a bridge's messages and occasionally blocks on the catalog.
     */
    ScheduledExecutorService nextIngressThread();

    /** A loop with a thread of its own, whose tasks may block. */
    SerialLoop dedicatedLoop(String name, LongSupplier nanoTime);

    /** Starts a thread with this name for each task. For rare work that may block for long. */
    Executor newThreads(String name);

    default ParallelTasks parallel(String threadName) {
        return new ParallelTasks(newThreads(threadName), waiter());
    }

    /** Runs tasks that block, such as DNS lookups. */
    Executor blockingTasks();

    /** A bootstrap whose channel type and socket options are set. */
    Bootstrap bootstrap();

    /** Makes {@link #close} wait briefly for a channel that is disconnecting. */
    void closing(Channel channel);

    /** The random source for jitter and identifiers; not for secrets. */
    RandomGenerator random();

    Waiter waiter();

    @Override
    void close();
}
