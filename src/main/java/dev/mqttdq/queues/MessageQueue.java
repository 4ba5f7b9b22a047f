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
import java.time.InstantSource;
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
    private boolean leaving;

    /** The session at the local broker. It is the queue's own, so that a queue whose disk is full holds back no other. */
    private record Ingress(IngressAdapter adapter, IntegrationFlowRegistration flow) {}

    /** Takes the store over. */
    MessageQueue(ManagedQueue managed, PartitionQueue store, QueueContext context) {
        this.managed = managed;
        this.store = store;
        this.context = context;
        MessageQueueSettings settings = managed.definition().settings();
        loop = context.network().lane().loopOfQueue(managed.name(), "dispatch", context.nanoTime());
        runtime = new SessionRuntime(loop, context.network(), InstantSource.system());
        enqueued = new EnqueueCounter(managed.name(), managed.counters, (message, latency) -> {}, context.nanoTime());
        // No two messages have the same id, whenever they came.
        String run = Long.toString(runtime.wallClock().millis(), Character.MAX_RADIX);
        String idPrefix = managed.definition().id() + "-" + run + "-";
        intake = new QueueIntake(settings, managed.environment().publisher(), store, enqueued, idPrefix);
        deadLetters = context.stores().deadLetters(managed.definition());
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
        boolean brought =
                settings.deadLetterQueue() != null && context.instances().haveOwners();
        deadLetters.reconfigure(Math.max(settings.deadLetterBytes(), brought ? ON_THE_WAY_BYTES : 0));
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

    TopicFilter topicFilter() {
        return managed.definition().settings().topicFilter();
    }

    /** Hands nothing out, or does so again; messages go on coming in. */
    void pause(boolean paused) {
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
                ? "nobody consumes it"
                : "its consumers have not acknowledged all messages yet";
    }

    /** Gets what limits give up, on the partition's thread. */
    private void inherit(StoredMessage stored, DropReason reason) {
        String why = reason == DropReason.LIMIT
                ? "the queue held more than its limits allow"
                : "it was older than data_retention_period";
        DeadLetter letter = new DeadLetter(
                stored.message(), reason, 0, why, runtime.wallClock().millis());
        keep(letter, () -> store.settle(stored.offset(), Settlement.dropped(reason)));
    }

    /** Keeps what consumers did not take. */
    private void giveUp(DeadLetter letter, Runnable whenKept) {
        gaveUp.warn(suppressed -> log.warn(
                "queue {}: gave up a message to {} after {} failed attempts, the last since {}; {} more since the last"
                        + " line",
                managed.name(),
                Printable.of(letter.message().topic()),
                letter.attempts(),
                letter.detail(),
                suppressed));
        keep(letter, whenKept);
    }

    /**
     * The queue that is there for dead letters, if it runs. What limits give up goes to none that passes on what its own limits give up:
     * it might go in a circle.
     */
    private @Nullable MessageQueue deadLetterQueue(DropReason reason) {
        String name = managed.definition().settings().deadLetterQueue();
        MessageQueue other = name == null ? null : context.subscriptions().running(name);
        if (other == null || other == this) {
            return null;
        }
        MessageQueueSettings its = other.managed.definition().settings();
        boolean passesOn = its.deadLetterLimits() && its.deadLetterQueue() != null;
        return reason != DropReason.MAX_DELIVERIES && passesOn ? null : other;
    }

    /** Keeps a dead letter, in the queue that is there for them or here; any thread may call. */
    private void keep(DeadLetter letter, Runnable whenKept) {
        MessageQueue other = deadLetterQueue(letter.reason());
        if (other == null) {
            deadLetters.keep(letter, whenKept);
            return;
        }
        var unused = other.put(letter.message().arrivingAt(letter.givenUpAtMillis()))
                .whenComplete((stored, refusal) -> {
                    if (refusal == null) {
                        whenKept.run();
                    } else {
                        deadLetters.keep(letter, whenKept);
                    }
                });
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
        return deadLetters.resend(renewed, message -> store);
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
