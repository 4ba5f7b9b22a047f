package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.key.KeyEvaluationException;
import dev.mqttdq.lifecycle.RunningUnit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.queues.dispatch.ConsumerView;
import dev.mqttdq.queues.dispatch.DispatchCheckpoint;
import dev.mqttdq.queues.dispatch.Dispatcher;
import dev.mqttdq.queues.dispatch.Priority;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.GroupBacklog;
import dev.mqttdq.store.GroupQuery;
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
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running queue: its stored messages, the inbound flow from its source, and the dispatcher that delivers to
 * consumers.
 *
 * <p>A message that was acknowledged to the source survives the process. It is settled when a consumer acknowledges it,
 * when a limit, its age or its expiry removes it, when a newer message with its key replaces it, or when it is
 * dead-lettered. See {@link Dispatcher} for ordering and redelivery, and {@link PartitionQueue} for durability.
 *
 * <p>The source session and the consumers share a loop, whose thread serves other queues too. Any thread may report
 * consumer events; everything else belongs to the manager's loop.
 */
final class MessageQueue implements RunningUnit, QueueOperations {

    /** The maximum size of one queue's messages that are received and not stored yet. */
    private static final long MAX_PENDING_BYTES = 4L << 20;
    /**
     * The minimum space for dead letters that wait to be sent to a {@code dead_letter_queue} at another instance. It
     * applies even if this queue is set to keep no dead letters of its own.
     */
    private static final long FORWARDING_BYTES = 64L << 20;

    private static final Logger log = LoggerFactory.getLogger(MessageQueue.class);
    static final Duration ACK_GRACE = Duration.ofSeconds(3);

    private final ManagedQueue managed;
    private final PartitionQueue store;
    private final QueueContext context;
    private final ClientRuntime runtime;
    private final SerialLoop loop;
    private final Dispatcher dispatcher;
    private final EnqueueCounter enqueued;
    private final QueueIntake intake;
    private final DeadLetters deadLetters;
    private final RepeatedWarning deadLettered;
    private final DispatchCheckpoint sent;
    /**
     * The flow from the source. Each queue has its own broker session, so that a queue with a full disk blocks no
     * other.
     */
    private volatile InboundFlow inbound;

    private volatile @Nullable CompletableFuture<PartitionQueue> deadLetterStore;
    /** Null until the queue gets an {@code outcome_queue}. */
    private volatile @Nullable OutcomeWriter outcomes;

    private boolean leaving;
    private boolean paused;

    /** Takes ownership of the store. */
    MessageQueue(ManagedQueue managed, PartitionQueue store, QueueContext context) {
        this.managed = managed;
        this.store = store;
        this.context = context;
        MessageQueueSettings settings = managed.definition().settings();
        loop = context.network().nextIoThread().loopOfQueue(managed.name(), "dispatch", context.nanoTime());
        runtime = new ClientRuntime(loop, context.network(), context.clock(), managed.lease());
        enqueued = new EnqueueCounter(managed.name(), managed.counters, (message, latency) -> {}, context.nanoTime());
        // The start time in the prefix keeps message IDs unique across restarts.
        String run = Long.toString(runtime.messageClock().millis(), Character.MAX_RADIX);
        String idPrefix = managed.definition().id() + "-" + run + "-";
        intake = new QueueIntake(settings, managed.commonSettings().publisher(), store, enqueued, idPrefix);
        deadLetters = context.stores()
                .deadLetters(managed.definition(), deadLetterBytes(), opening -> deadLetterStore = opening);
        deadLettered = new RepeatedWarning(context.nanoTime());
        sent = context.stores()
                .sent(
                        managed.definition().id(),
                        Priority.of(settings, managed.commonSettings().publisher()));
        dispatcher = new Dispatcher(
                settings,
                store,
                new Dispatcher.Context(
                        loop,
                        runtime.messageClock(),
                        context.network().random(),
                        this::deadLetterUndelivered,
                        managed.definition().id(),
                        sent),
                managed.dispatched);
        inbound = newInboundFlow();
    }

    private InboundFlow newInboundFlow() {
        InboundFlow flow = new InboundFlow(
                "queue-" + managed.name(),
                managed.commonSettings().subscription(managed.definition(), context.sessions()),
                new InboundFlow.Target(List.of(new PartitionChannel(intake::append)), enqueued, MAX_PENDING_BYTES),
                new InboundFlow.Context(context.flows(), context.sessions(), runtime));
        flow.adapter().observeFull(() -> stored().waitsAtLimit());
        return flow;
    }

    @Override
    public void start() {
        pause(managed.storedPause().get() != null);
        // Apply the settings again. They may have changed while the store was opening, and the store has no eviction
        // handler yet.
        reconfigure();
        inbound.start();
    }

    /** Applies the current settings without interrupting the session or the consumers. */
    void reconfigure() {
        MessageQueueSettings settings = managed.definition().settings();
        PartitionSettings storage = managed.partitionSettings(this::deadLetterEvicted);
        intake.reconfigure(settings, managed.commonSettings().publisher());
        store.reconfigure(storage);
        if (outcomes == null && settings.outcomeQueue() != null) {
            outcomes = new OutcomeWriter(managed, store, context, loop, dispatcher);
        }
        deadLetters.reconfigure(deadLetterBytes(), settings.hasAutomaticDeadLetterLimit(), managed.compresses());
        serveNames();
        withDispatcher(target -> {
            sent.setPriority(storage.priority());
            target.reconfigure(settings);
        });
    }

    /**
     * Attaches the client subscriptions that use this queue's name, or one of its former names that no other queue has
     * taken.
     */
    void serveNames() {
        Set<String> names = new HashSet<>(context.registry().servedFormerNames(managed.definition()));
        names.add(managed.name());
        context.subscriptions().serve(this, names);
    }

    private long deadLetterBytes() {
        MessageQueueSettings settings = managed.definition().settings();
        boolean forwarded =
                settings.deadLetterQueue() != null && context.instances().shareStorage();
        return Math.max(settings.deadLetterBytes(), forwarded ? FORWARDING_BYTES : 0);
    }

    @Override
    public void pause(boolean paused) {
        if (this.paused == paused) {
            return;
        }
        this.paused = paused;
        // Hold the store at once. Otherwise a pending poll would still hand out the oldest messages, which limits
        // cannot drop, and a limit would drop newer messages instead.
        if (paused) {
            store.holdFrom(0);
        }
        withDispatcher(target -> {
            if (paused) {
                // Hold the store again: an earlier resume may have run on this loop since the call above.
                store.holdFrom(0);
                target.pause(() -> {});
            } else {
                target.resume();
                store.holdFrom(Long.MAX_VALUE);
            }
        });
    }

    CompletableFuture<List<ConsumerView>> consumers() {
        return CompletableFuture.supplyAsync(dispatcher::consumers, loop::execute);
    }

    @Override
    public MessageQueueSettings settings() {
        return managed.definition().settings();
    }

    @Override
    public List<QueueGroups.Group> groups(GroupQuery query) {
        List<GroupBacklog> page = StoredMessages.answer(store.groups(query));
        return onLoop(() -> page.stream().map(this::view).toList());
    }

    @Override
    public int consumersOf(String group) {
        return onLoop(() -> dispatcher.consumersOf(group));
    }

    @Override
    public List<DeliveryView> deliveries(List<Found> messages) {
        return onLoop(() -> dispatcher.deliveries(offsets(messages)));
    }

    @Override
    public int cancel(List<Found> messages) {
        Set<Long> offsets = offsets(messages);
        int dispatched = onLoop(() -> dispatcher.cancel(offsets));
        // Delete from the store too, which has the messages that the dispatcher does not hold or has already returned.
        return dispatched + StoredMessages.answer(store.delete(List.copyOf(offsets)));
    }

    @Override
    public StoredMessages.Place send(ApplicationMessage message) {
        if (stored().waitsAtLimit()) {
            throw new StorageException(
                    StorageException.Kind.IO, "the queue is full; add consumers, or raise its limits");
        }
        CompletableFuture<Long> stored = new CompletableFuture<>();
        try {
            intake.appendOrFail(message, AppendListener.ofOffset(stored));
        } catch (KeyEvaluationException e) {
            throw new QueueRefusedException(
                    QueueRefusedException.Kind.BAD_REQUEST,
                    "key_expression yields no key for this message: " + e.getMessage());
        }
        return new StoredMessages.Place(0, StoredMessages.answer(stored));
    }

    @Override
    public QueuedValues valuesFor(List<ApplicationMessage> messages) {
        return intake.compare(messages);
    }

    private static Set<Long> offsets(List<Found> messages) {
        return messages.stream().map(found -> found.place().offset()).collect(Collectors.toCollection(TreeSet::new));
    }

    private <T> T onLoop(Supplier<T> request) {
        return StoredMessages.answer(CompletableFuture.supplyAsync(request, loop::execute));
    }

    boolean awaitsConsumer() {
        return stored().messages() > 0 && managed.dispatched.consumers.get() == 0;
    }

    CompletableFuture<Boolean> awaitsConsumer(String group) {
        return store.groups(new GroupQuery(group, "", GroupQuery.Order.NAME, 1))
                .thenApplyAsync(
                        first -> first.stream().anyMatch(found -> found.group().equals(group))
                                && dispatcher.consumersOf(group) == 0,
                        loop::execute);
    }

    private QueueGroups.Group view(GroupBacklog backlog) {
        return new QueueGroups.Group(
                backlog.group(),
                backlog.messages(),
                AgeClock.ageMillis(context.clock(), backlog.oldestArrivalMillis()),
                dispatcher.consumersOf(backlog.group()));
    }

    @Override
    public void leave() {
        leaving = true;
        inbound.adapter().leave();
    }

    /** Reconnects to the source with the current settings. Consumers are not affected. */
    void renewSession() throws InterruptedException {
        inbound.drainAndStop();
        reconfigure();
        inbound = newInboundFlow();
        if (leaving) {
            inbound.adapter().leave();
        }
        inbound.start();
    }

    /** Runs a task on the dispatcher's loop. Thread-safe. */
    void withDispatcher(Consumer<Dispatcher> event) {
        loop.execute(() -> event.accept(dispatcher));
    }

    @Override
    public IngressState session() {
        return inbound.adapter().state();
    }

    /** Completes when the source first grants the subscription. */
    CompletableFuture<Void> subscribed() {
        return inbound.adapter().subscribed();
    }

    @Override
    public long remaining() {
        OutcomeWriter writer = outcomes;
        return stored().messages() + (writer == null ? 0 : writer.buffered());
    }

    /**
     * Why the queue's dead letters cannot be stored; null if they can. Meanwhile, the messages that are to become dead
     * letters stay in the queue.
     */
    @Nullable
    String deadLetterProblem() {
        CompletableFuture<PartitionQueue> opening = deadLetterStore;
        if (opening == null || !opening.isDone() || opening.isCompletedExceptionally()) {
            return null;
        }
        PartitionSnapshot letters = opening.join().snapshot();
        if (letters.broken()) {
            return "failed messages and their groups wait, because dead letters cannot be stored: " + letters.problem();
        }
        return null;
    }

    @Nullable
    String outcomeProblem() {
        OutcomeWriter writer = outcomes;
        return writer == null ? null : writer.problem();
    }

    @Override
    public String whyRemaining() {
        if (stored().messages() == 0 && remaining() > 0) {
            return "its outcomes have not reached its outcome_queue yet";
        }
        if (managed.dispatched.consumers.get() == 0) {
            return "it has no consumers";
        }
        return "its consumers have not acknowledged all messages yet";
    }

    /** Receives the messages that a limit evicts, on the partition's thread. */
    private void deadLetterEvicted(StoredMessage stored, DropReason reason) {
        String why = Evictions.cause(reason);
        DeadLetter letter = new DeadLetter(
                stored.message(), reason, 0, why, runtime.messageClock().millis());
        storeDeadLetter(letter, () -> store.settle(stored.offset(), Settlement.dropped(reason)));
    }

    /** Receives the messages that have used up their delivery attempts. */
    private void deadLetterUndelivered(DeadLetter letter, Runnable whenStored) {
        deadLettered.warn(
                log,
                "Queue {}: dead-lettered a message on topic {} after {} failed attempts (last failure: {})",
                managed.name(),
                Printable.of(letter.message().topic()),
                letter.attempts(),
                letter.detail());
        storeDeadLetter(letter, whenStored);
    }

    /** Stores a dead letter in a local {@code dead_letter_queue}, or else with this queue. Thread-safe. */
    private void storeDeadLetter(DeadLetter letter, Runnable whenStored) {
        String name = managed.definition().settings().deadLetterQueue();
        MessageQueue other = name == null ? null : context.subscriptions().running(name);
        if (other == null || other == this || context.instances().ownerOf(other.managed.name()) == Owner.ANOTHER) {
            deadLetters.keep(letter, whenStored);
            return;
        }
        var unused = other.enqueue(letter, managed.definition().id()).whenComplete((accepted, failure) -> {
            if (failure == null && accepted) {
                whenStored.run();
            } else {
                deadLetters.keep(letter, whenStored);
            }
        });
    }

    /**
     * Enqueues another queue's dead letter as a new message. The result is false if the message has no key here, or if
     * this queue is full. It is also false if the message was evicted and this queue passes its own evictions on to a
     * {@code dead_letter_queue}, because the message could then circulate between queues.
     *
     * @param queueId the ID of the queue that the letter comes from; see {@link DeadLetter#forwardedKey}
     */
    CompletableFuture<Boolean> enqueue(DeadLetter letter, String queueId) {
        MessageQueueSettings settings = managed.definition().settings();
        boolean mayCycle = letter.reason() != DropReason.MAX_DELIVERIES
                && settings.deadLetterLimits()
                && settings.deadLetterQueue() != null;
        if (mayCycle || stored().waitsAtLimit()) {
            return CompletableFuture.completedFuture(false);
        }
        ApplicationMessage message = letter.arrivingNow(runtime.messageClock());
        CompletableFuture<Void> stored = new CompletableFuture<>();
        if (!settings.lastValue()) {
            store.append(message, letter.forwardedKey(queueId), AppendListener.of(stored));
        } else if (!intake.append(message, AppendListener.of(stored))) {
            return CompletableFuture.completedFuture(false);
        }
        return stored.thenApply(done -> true);
    }

    /** Completes when another queue's outcomes are stored, or fails if this queue cannot store now. Thread-safe. */
    CompletableFuture<Void> putOutcomes(List<ApplicationMessage> records) {
        return OutcomeWriter.append(store, records);
    }

    @Override
    public DeadLetters deadLetters() {
        return deadLetters;
    }

    @Override
    public StoredMessages waiting() {
        return new StoredMessages(List.of(store));
    }

    @Override
    public int resend(List<Found> found) {
        return resend(deadLetters.messages(), found);
    }

    /** Enqueues dead letters with a new arrival time and without a key, so that none replaces a newer message. */
    @Override
    public int resend(StoredMessages from, List<Found> found) {
        return DeadLetters.resend(from, found, (letter, listener) -> {
            store.append(letter.arrivingNow(runtime.messageClock()), listener);
            store.admitPending();
        });
    }

    @Override
    public PartitionQueue partitionOf(String topic) {
        return store;
    }

    /** Stores an imported message without a key. For a last-value queue, use {@link #valuesFor} instead. */
    @Override
    public void appendImported(ApplicationMessage message, AppendListener listener) {
        store.append(message, listener);
    }

    PartitionSnapshot stored() {
        return store.snapshot();
    }

    /** Stops dispatching, and gives consumers a moment to acknowledge their messages in flight. */
    void quiesce() throws InterruptedException {

        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        withDispatcher(target -> target.pause(() -> acknowledged.complete(null)));
        loop.await(acknowledged, ACK_GRACE);
    }

    @Override
    public void stop() throws InterruptedException {
        withDispatcher(Dispatcher::close);
        context.subscriptions().serve(this, Set.of());
        try {
            inbound.drainAndStop();
        } finally {
            OutcomeWriter writer = outcomes;
            if (writer == null) {
                store.close();
            } else {
                writer.closeWithStore();
            }
            deadLetters.close(context.network().platform().waiter());
            loop.close();
        }
    }
}
