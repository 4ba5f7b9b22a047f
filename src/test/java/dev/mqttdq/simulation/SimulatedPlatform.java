package dev.mqttdq.simulation;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.Platform;
import dev.mqttdq.store.partition.StoreExecutor;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** The threads and sockets of one simulated process. */
final class SimulatedPlatform implements Platform, StoreExecutor, Waiter {

    /** Unwinds a call that was blocked when its process ended. */
    static final class ProcessEnded extends Error {
        private static final long serialVersionUID = 1;
    }

    private static final Duration DEADLOCK = Duration.ofMinutes(30);

    private final Scheduler scheduler;
    private final Random random;
    private final IntFunction<Link> linkByPort;
    private final List<SimulatedLoop> loops = new ArrayList<>();
    private final List<SimulatedLoop> io;
    private final SimulatedLoop ingress;
    private final SimulatedLoop store;
    private final SimulatedLoop blocking;
    private final int maxStoreDelayMicros;
    /** The turns of partitions that have not begun, oldest first. */
    private final Deque<Runnable> turns = new ArrayDeque<>();

    private boolean alive = true;

    SimulatedPlatform(Scheduler scheduler, Random random, IntFunction<Link> linkByPort) {
        this.scheduler = scheduler;
        this.random = random;
        this.linkByPort = linkByPort;
        io = List.of(newLoop(), newLoop());
        ingress = newLoop();
        store = newLoop();
        blocking = newLoop();
        blocking.makePool();
        maxStoreDelayMicros = random.nextBoolean() ? 1_000 : 30_000;
    }

    private SimulatedLoop newLoop() {
        SimulatedLoop loop = scheduler.newLoop();
        loops.add(loop);
        if (!alive) {
            scheduler.remove(loop);
        }
        return loop;
    }

    boolean isAlive() {
        return alive;
    }

    /** The storage neither responds nor fails until then. */
    void hangStorageUntil(long nanoTime) {
        store.suspendUntil(nanoTime);
    }

    /** No thread runs until then, as after SIGSTOP. */
    void freezeUntil(long nanoTime) {
        loops.forEach(loop -> loop.suspendUntil(nanoTime));
    }

    /** Ends the process at once. */
    @Override
    public void close() {
        alive = false;
        loops.forEach(scheduler::remove);
    }

    @Override
    public EventLoop nextIoThread() {
        return io.get(random.nextInt(io.size()));
    }

    @Override
    public ScheduledExecutorService nextIngressThread() {
        return ingress;
    }

    @Override
    public SerialLoop dedicatedLoop(String name, LongSupplier nanoTime) {
        return new SerialLoop(newLoop(), "thread", name, "loop", nanoTime, waiter());
    }

    @Override
    public Executor newThreads(String name) {
        return blockingTasks();
    }

    @Override
    public Executor blockingTasks() {
        return blocking;
    }

    @Override
    public Bootstrap bootstrap() {
        ChannelFactory<Channel> channels = () -> new SimulatedChannel(linkByPort);
        return new Bootstrap().channelFactory(channels);
    }

    /** A simulated process never shuts its threads down gracefully. */
    @Override
    public void closing(Channel channel) {}

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public Waiter waiter() {
        return this;
    }

    @Override
    public boolean await(CompletableFuture<?> future, Duration limit) {
        scheduler.runUntil(() -> future.isDone() || !alive, limit);
        if (!alive) {
            throw new ProcessEnded();
        }
        return future.isDone();
    }

    @Override
    public void join(CompletableFuture<?> future) {
        awaitCompletion(future);
    }

    @Override
    public void awaitCompletion(CompletableFuture<?> future) {
        if (!await(future, DEADLOCK)) {
            AssertionError deadlock = new AssertionError("deadlock: a thread has waited for " + DEADLOCK);
            scheduler.fail(deadlock);
            throw deadlock;
        }
    }

    /** Files take no virtual time, so the delay stands in for their latency. */
    @Override
    public void execute(Runnable turn) {
        turns.add(turn);
        Runnable due = () -> {
            if (turns.remove(turn)) {
                turn.run();
            }
        };
        store.schedule(() -> store.execute(due), 1 + random.nextInt(maxStoreDelayMicros), TimeUnit.MICROSECONDS);
    }

    /** Lets the partition that has waited longest take its turn in the middle of the current one. */
    void interleaveTurn() {
        if (alive && !turns.isEmpty()) {
            turns.remove().run();
        }
    }

    @Override
    public Future<?> schedule(Runnable wakeUp, long nanos) {
        return blocking.schedule(wakeUp, nanos, TimeUnit.NANOSECONDS);
    }

    /** A partition must never wait on the only thread. */
    @Override
    public boolean hasSpareThreads() {
        return false;
    }

    /** Makes a partition yield after each step, so that other tasks run in between. */
    @Override
    public boolean isSaturated() {
        return true;
    }
}
