package dev.mqttdq.queues;

import dev.mqttdq.config.MessageQueueSettings;
import dev.mqttdq.egress.DeadLetter;
import dev.mqttdq.egress.DeadLetters;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.IngressAdapter;
import dev.mqttdq.ingress.IngressState;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.lifecycle.Running;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.queues.Instances.Owner;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;

/**
 * A running queue: its messages on disk, the session at the local broker that brings them, and the dispatcher that hands
 * them to consumers.
 *
 * <p>What the local broker was told is stored survives the process. A message leaves the queue when a consumer has
 * acknowledged it, a limit, its age or its expiry ended it, a newer one of its key took its place, or it became a dead letter.
 * Expiry is noticed when the message would be sent: what expires while nobody takes messages stays on disk, and counted, until
 * then or until it is too old. See {@link Dispatcher} for order and repeats, and {@link PartitionQueue} for what the disk promises.
 *
 * <p>Sessions and consumers share a loop, whose thread serves other queues too. What consumers say may be told on any thread;
 * everything else belongs to the manager's loop.
 */
final class MessageQueue implements Running {

    // What one queue may hold in memory between the socket and the disk.
    private static final long HAND_OVER_BYTES = 4L << 20;
    /** Dead letters that another instance is to have wait here, also where none are to be kept. */
    private static final long ON_THE_WAY_BYTES = 64L << 20;

    private static final Logger log = LoggerFactory.getLogger(MessageQueue.class);
    private static final Duration DRAIN_LIMIT = Duration.ofSeconds(2);
    static final Duration ANSWER_GRACE = Duration.ofSeconds(3);
    private static final Duration LOOP_LIMIT = Duration.ofSeconds(3);

    private final ManagedQueue managed;
    private final PartitionQueue store;
    private final QueueContext context;
    private final SessionRuntime runtime;
    private final EventLoop loop;
    private final Dispatcher dispatcher;
    private final EnqueueCounter enqueued;
    private final QueueIntake intake;
    private final DeadLetters deadLetters;
    private final RepeatedWarning gaveUp;
    private final SentMark sent;
    private volatile Ingress ingress;
    private volatile @Nullable CompletableFuture<PartitionQueue> deadLetterStore;
    private boolean leaving;
    private boolean paused;

    /** The session at the local broker. It is the queue's own, so that a queue whose disk is full holds back no other. */
    private record Ingress(IngressAdapter adapter, IntegrationFlowRegistration flow) {}

    /** Takes the store over. */
    MessageQueue(ManagedQueue managed, PartitionQueue store, QueueContext context) {
        this.managed = managed;
        this.store = store;
        this.context = context;
        MessageQueueSettings settings = managed.definition().settings();
        loop = context.network().lane().loopOfQueue(managed.name(), "dispatch", context.nanoTime());
        runtime = new SessionRuntime(loop, context.network(), context.clock(), managed.lease());
        enqueued = new EnqueueCounter(managed.name(), managed.counters, (message, latency) -> {}, context.nanoTime());
        // No two messages have the same id, whenever they came.
        String run = Long.toString(runtime.wallClock().millis(), Character.MAX_RADIX);
        String idPrefix = managed.definition().id() + "-" + run + "-";
        intake = new QueueIntake(settings, managed.environment().publisher(), store, enqueued, idPrefix);
        deadLetters = context.stores()
                .deadLetters(managed.definition(), deadLetterBytes(), opening -> deadLetterStore = opening);
        gaveUp = new RepeatedWarning(context.nanoTime());
        sent = context.stores()
                .sent(
                        managed.definition().id(),
                        Priority.of(settings, managed.environment().publisher()));
        dispatcher = new Dispatcher(
                settings,
                store,
                new Dispatcher.Surroundings(
                        loop,
                        runtime.wallClock(),
                        RandomGenerator.getDefault(),
                        this::giveUp,
                        managed.definition().id(),
                        sent),
                managed.dispatched);
        ingress = ingress();
        runtime.network().held().join();
    }

    private Ingress ingress() {
        IngressAdapter adapter = new IngressAdapter(
                managed.environment().subscription(managed.definition(), context.sessions()),
                context.sessions(),
                runtime,
                new ReceiveBudget(
                        () -> Math.min(HAND_OVER_BYTES, runtime.network().held().bytes())),
                enqueued);
        return new Ingress(
                adapter,
                context.flows()
                        .inbound(
                                "queue-" + managed.name() + "-in",
                                adapter,
                                List.of(new PartitionChannel(intake::take))));
    }

    @Override
    public void start() {
        pause(managed.isPaused());
        // Its settings may have changed while it was opened, and nobody got what limits gave up.
        reconfigure();
        ingress.flow().start();
    }

    /** Follows its settings as they are now; nothing is interrupted. */
    void reconfigure() {
        MessageQueueSettings settings = managed.definition().settings();
        PartitionSettings kept = managed.partitionSettings(this::inherit);
        intake.reconfigure(settings, managed.environment().publisher());
        store.reconfigure(kept);
        deadLetters.reconfigure(deadLetterBytes());
        String former = settings.renamedFrom();
        Set<String> names = new HashSet<>(Set.of(managed.name()));
        if (former != null && context.registry().find(former).isEmpty()) {
            names.add(former);
        }
        context.subscriptions().serve(this, names);
        tell(present -> {
            sent.prefer(kept.priority());
            present.reconfigure(settings);
        });
    }

    private long deadLetterBytes() {
        MessageQueueSettings settings = managed.definition().settings();
        boolean forwarded =
                settings.deadLetterQueue() != null && context.instances().haveOwners();
        return Math.max(settings.deadLetterBytes(), forwarded ? ON_THE_WAY_BYTES : 0);
    }

    /** A store that is still opening or broken looks empty, so the count alone must not justify deleting it. */
    boolean mayHaveDeadLetters() {
        CompletableFuture<PartitionQueue> opening = deadLetterStore;
        if (opening == null) {
            return false;
        }
        return !opening.isDone()
                || opening.isCompletedExceptionally()
                || opening.join().snapshot().broken()
                || !StoredMessages.answer(opening.join().browse(0, 1, 1)).isEmpty();
    }

    TopicFilter topicFilter() {
        return managed.definition().settings().topicFilter();
    }

    @Override
    public void pause(boolean paused) {
        if (this.paused == paused) {
            return;
        }
        this.paused = paused;
        tell(present -> {
            if (paused) {
                present.pause(() -> {});
            } else {
                present.resume();
            }
        });
    }

    CompletableFuture<List<ConsumerView>> consumers() {
        return CompletableFuture.supplyAsync(dispatcher::consumers, loop::execute);
    }

    @Override
    public void leave() {
        leaving = true;
        ingress.adapter().leave();
    }

    /** Goes to the local broker anew; consumers do not notice. */
    void renewSession() throws InterruptedException {
        ingress.adapter().drain(DRAIN_LIMIT);
        context.flows().remove(ingress.flow());
        loop.executeAndWait(() -> {}, LOOP_LIMIT);
        reconfigure();
        ingress = ingress();
        if (leaving) {
            ingress.adapter().leave();
        }
        ingress.flow().start();
    }

    /** Something is to be told to the dispatcher; from any thread. */
    void tell(Consumer<Dispatcher> event) {
        loop.execute(() -> event.accept(dispatcher));
    }

    @Override
    public IngressState session() {
        return ingress.adapter().state();
    }

    /** Done when it gets everything that is published. */
    CompletableFuture<Void> subscribed() {
        return ingress.adapter().subscribed();
    }

    @Override
    public long remaining() {
        return stored().messages();
    }

    @Override
    public String whyRemaining() {
        return managed.dispatched.consumers.get() == 0
                ? "it has no consumers"
                : "its consumers have not acknowledged all messages yet";
    }

    /** Gets what limits give up, on the partition's thread. */
    private void inherit(StoredMessage stored, DropReason reason) {
        String why = reason == DropReason.LIMIT
                ? "the queue exceeded its limits"
                : "it was older than data_retention_period";
        DeadLetter letter = new DeadLetter(
                stored.message(), reason, 0, why, runtime.wallClock().millis());
        keep(letter, () -> store.settle(stored.offset(), Settlement.dropped(reason)));
    }

    /** Keeps what consumers did not take. */
    private void giveUp(DeadLetter letter, Runnable whenKept) {
        gaveUp.warn(suppressed -> log.warn(
                "Queue {}: dead-lettered a message on topic {} after {} failed attempts (last failure: {}){}",
                managed.name(),
                Printable.of(letter.message().topic()),
                letter.attempts(),
                letter.detail(),
                RepeatedWarning.suppressed(suppressed)));
        keep(letter, whenKept);
    }

    /** Stores a dead letter in a local {@code dead_letter_queue}, or else with this queue. Any thread may call. */
    private void keep(DeadLetter letter, Runnable whenKept) {
        String name = managed.definition().settings().deadLetterQueue();
        MessageQueue other = name == null ? null : context.subscriptions().running(name);
        if (other == null || other == this || context.instances().ownerOf(other.managed.name()) == Owner.ANOTHER) {
            deadLetters.keep(letter, whenKept);
            return;
        }
        var unused = other.enqueue(letter).whenComplete((accepted, failure) -> {
            if (failure == null && accepted) {
                whenKept.run();
            } else {
                deadLetters.keep(letter, whenKept);
            }
        });
    }

    /** Stores a dead letter from this queue's former owner. */
    CompletableFuture<Boolean> adopt(DeadLetter letter) {
        CompletableFuture<Boolean> stored = new CompletableFuture<>();
        keep(letter, () -> stored.complete(true));
        return stored;
    }

    /**
     * Enqueues another queue's dead letter as a new message. Yields false if it has no key here, or if it was evicted and this queue
     * forwards its own evictions, which could form a cycle.
     */
    CompletableFuture<Boolean> enqueue(DeadLetter letter) {
        MessageQueueSettings settings = managed.definition().settings();
        boolean mayCycle = letter.reason() != DropReason.MAX_DELIVERIES
                && settings.deadLetterLimits()
                && settings.deadLetterQueue() != null;
        CompletableFuture<Void> stored = new CompletableFuture<>();
        boolean accepted = !mayCycle
                && intake.take(letter.message().arrivingAt(runtime.wallClock().millis()), AppendListener.of(stored));
        return accepted ? stored.thenApply(done -> true) : CompletableFuture.completedFuture(false);
    }

    /** Done when it is on disk. */
    CompletableFuture<Void> put(BridgeMessage message) {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        if (!intake.take(message, AppendListener.of(stored))) {
            stored.completeExceptionally(new StorageException(StorageException.Kind.IO, "the message has no key"));
        }
        return stored;
    }

    @Override
    public DeadLetters deadLetters() {
        return deadLetters;
    }

    @Override
    public StoredMessages waiting() {
        return new StoredMessages(List.of(store));
    }

    /** As if they arrived now, and under no key, so that none of them replaces what came later. */
    @Override
    public int resend(List<Found> found) {
        long now = runtime.wallClock().millis();
        List<Found> renewed = found.stream()
                .map(one -> new Found(
                        one.place(),
                        new StoredMessage(
                                one.stored().offset(), one.stored().message().arrivingAt(now), null)))
                .toList();
        return deadLetters.resend(renewed, null, message -> store);
    }

    PartitionSnapshot stored() {
        return store.snapshot();
    }

    /** Takes and hands out no more, and gives consumers a moment to acknowledge what they have. */
    void quiesce() throws InterruptedException {
        ingress.adapter().drain(DRAIN_LIMIT);
        CountDownLatch answered = new CountDownLatch(1);
        tell(present -> present.pause(answered::countDown));
        answered.await(ANSWER_GRACE.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void stop() throws InterruptedException {
        context.subscriptions().serve(this, Set.of());
        try {
            context.flows().remove(ingress.flow());
            loop.executeAndWait(() -> {}, LOOP_LIMIT);
        } finally {
            store.close();
            deadLetters.close();

            loop.close();
            runtime.network().held().leave();
        }
    }
}
