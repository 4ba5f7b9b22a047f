package dev.mqttdq.queues;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.MessageQueueSettings;
import dev.mqttdq.config.MessageQueuesSettings.Options;
import dev.mqttdq.config.MessageQueuesSettings.Switch;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.egress.KeptMessages;
import dev.mqttdq.lifecycle.DrainReport.Remains;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.lifecycle.LifecycleManager.Times;
import dev.mqttdq.loop.AllAtOnce;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.queues.Instances.Owner;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.StoredMessages;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/**
 * Runs the queues that are to exist, and follows requests and the configuration: each change touches only the queues that
 * it names.
 *
 * <p>Deleting survives a crash: it is noted first, then the registry lets go of the queue, then its messages and its session
 * at the local broker go. What was begun is finished at the next start.
 */
final class QueueManager extends LifecycleManager<ManagedQueue> implements MessageQueues, QueueSubscriptions {

    /** Stopped after the listener, whose clients may acknowledge until it ends. */
    static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 200;

    /** As long as who asks for a new queue waits for its subscription at the local broker. */
    private static final Duration SUBSCRIBING_PATIENCE = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(QueueManager.class);

    private final QueueContext context;
    private final Instances instances;
    private final QueueRegistry registry;
    private final List<Runnable> whenChanged = new CopyOnWriteArrayList<>();
    private final RepeatedWarning notCreated;
    /** Done when what is being made for subscriptions gets everything that is published, by name. */
    private final Map<String, CompletableFuture<?>> beingMade = new ConcurrentHashMap<>();

    /** Those that go to another instance, and whether that has taken them over. */
    private final Map<ManagedQueue, CompletableFuture<Boolean>> leaving = new HashMap<>();

    private final DeadLetterPost deadLetters;
    private volatile boolean drainAsked;

    QueueManager(ConfigurationService configurations, QueueContext context) {
        super(
                Kind.QUEUE,
                configurations,
                context.sessions(),
                context.stores().ownership(),
                context.nanoTime(),
                context.network(),
                Times.DEFAULT);
        this.context = context;
        instances = context.instances();
        deadLetters = new DeadLetterPost(instances, this::execute);
        registry = context.registry();
        notCreated = new RepeatedWarning(context.nanoTime());
        // Before anything starts, so that nobody finds the service without the queues it is going to have.
        registry.all().forEach(this::add);
        configurations.addListener(this);
        instances.whenChanged(() -> {
            context.subscriptions().follow();
            execute(this::settle);
        });
    }

    /** Adds a queue, in the place of the same under its former name. */
    private void add(QueueDefinition definition) {
        ManagedQueue added = new ManagedQueue(definition, CommonQueueSettings.of(followed()), context);
        List<ManagedQueue> former = all().values().stream()
                .filter(queue -> queue.definition().id().equals(definition.id()))
                .toList();
        atOnce(former, ManagedQueue::quiesce);
        end(former);
        former.forEach(queue -> {
            added.pause(queue.isPaused());
            all().remove(queue.name());
        });
        add(added);
    }

    @Override
    protected boolean hasWork() {
        return super.hasWork() || !context.stores().condemned().isEmpty();
    }

    @Override
    public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        if (!after.queues().equals(before.queues())
                || !CommonQueueSettings.of(after).equals(CommonQueueSettings.of(before))) {
            super.configurationChanged(before, after, diff);
        }
    }

    @Override
    protected void follow(Configuration before, Configuration now) {
        CommonQueueSettings environment = CommonQueueSettings.of(now);
        registry.configured(now.queues());
        for (QueueDefinition definition : registry.all()) {
            ManagedQueue present = all().get(definition.name());
            if (present == null) {
                add(definition);
            } else if (!present.definition().equals(definition)) {
                present.reconfigure(definition);
            }
        }
        if (!environment.equals(CommonQueueSettings.of(before))) {
            atOnce(all().values(), queue -> queue.renewSession(environment));
        }
    }

    /** Deletes what queues have left whose deletion was begun, and writes the registry where the disk did not take it. */
    @Override
    protected boolean tidy() {
        boolean stored = registry.store();
        boolean placed = false;
        try {
            placed = all().values().stream()
                            .filter(Predicate.not(this::isPlaced))
                            .count()
                    == 0;
            for (String id : context.stores().condemned()) {
                if (registry.all().stream().anyMatch(queue -> queue.id().equals(id))) {
                    // The process ended before the registry let go of it: nobody was told that it is deleted.
                    context.stores().pardon(id);
                } else if (!isEnding(context.stores().directory(id))) {
                    context.stores().delete(id);
                }
            }
        } catch (StorageException e) {
            log.error("what deleted queues have left on disk is tried again later: {}", e.getMessage());
        }
        here().filter(deadLetters::isFor).forEach(deadLetters::send);
        whenChanged.forEach(Runnable::run);
        return stored && placed;
    }

    /** Has a queue run where it belongs; false while that takes its time. */
    private boolean isPlaced(ManagedQueue queue) {
        return switch (instances.ownerOf(queue.name())) {
            case THIS -> {
                if (leaving.remove(queue) != null) {
                    end(List.of(queue));
                    stay(queue);
                }
                yield true;
            }
            case ANOTHER -> !queue.isHere() || hasLeft(queue);
            // What runs goes on.
            case UNKNOWN -> false;
        };
    }

    /**
     * Gives a queue to its owner: as soon as that gets all that is published, this instance takes no more. It delivers what it has
     * to the consumers of all instances, and then lets go of the queue. Only dead letters stay.
     */
    private boolean hasLeft(ManagedQueue queue) {
        CompletableFuture<Boolean> taken = leaving.computeIfAbsent(
                queue, one -> instances.make(one.definition().settings()));
        if (!taken.isDone()) {
            return false;
        }
        if (!taken.join()) {
            leaving.remove(queue);
            return false;
        }
        if (isEnding(queue.directory()) || !drain(queue)) {
            return false;
        }
        end(List.of(queue));
        // It may come back.
        stay(queue);
        boolean deadLetters = context.stores().deleteWaiting(queue.definition().id());
        leaving.remove(queue);
        log.info("{}: another instance has it now{}", queue, deadLetters ? "; its dead letters stay here" : "");
        if (!queue.definition().declared() && !deadLetters) {
            registry.delete(queue.name());
            all().remove(queue.name());
        }
        return true;
    }

    @Override
    protected Duration interval() {
        return here().anyMatch(deadLetters::isFor) ? BackOff.STEADY : options().gcInterval();
    }

    @Override
    protected RuntimeException notReady(String why) {
        return new QueueRefusedException(QueueRefusedException.Kind.NOT_READY, why);
    }

    private ManagedQueue queue(String name) {
        ManagedQueue queue = all().get(name);
        if (queue == null) {
            throw new QueueRefusedException(QueueRefusedException.Kind.NOT_FOUND, "Message queue not found");
        }
        return queue;
    }

    @Override
    public QueueView create(MessageQueueSettings settings) {
        return run(settings.name(), () -> registry.create(settings));
    }

    @Override
    public QueueView rename(String name, String to) {
        return run(to, () -> registry.rename(name, to));
    }

    /** Returns when a queue that is new, or has a new name, gets all that is published, or that takes too long. */
    private QueueView run(String name, Supplier<QueueDefinition> registered) {
        change(() -> {
            add(registered.get());
            settle();
        });
        ManagedQueue queue = queue(name);
        subscribed(queue).join();
        return queue.view();
    }

    private static CompletableFuture<Void> subscribed(ManagedQueue queue) {
        return queue.subscribed().completeOnTimeout(null, SUBSCRIBING_PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public QueueView update(MessageQueueSettings settings) {
        change(() -> {
            QueueDefinition updated = registry.update(settings);
            queue(updated.name()).reconfigure(updated);
        });
        return queue(settings.name()).view();
    }

    @Override
    public void delete(String name) {
        change(() -> {
            ManagedQueue queue = all().get(name);
            if (queue != null && queue.isOpening()) {
                // Its files cannot be deleted then, and nobody is to wait for as long as it may take.
                throw notReady("Not ready: the messages of the queue are being opened");
            }
            registry.find(name).ifPresent(definition -> context.stores().condemn(definition.id()));
            try {
                registry.delete(name);
                end(List.of(queue(name)));
                all().remove(name);
            } finally {
                // Pardons the queue where the registry keeps it.
                settle();
            }
        });
    }

    @Override
    public void pause(String name, boolean paused) {
        change(() -> queue(name).pause(paused));
    }

    @Override
    public void put(String name, BridgeMessage message) {
        StoredMessages.answer(running(name).put(message));
    }

    @Override
    public List<ConsumerView> consumers(String name) {
        return StoredMessages.answer(running(name).consumers());
    }

    @Override
    public KeptMessages kept(String name) {
        return running(name);
    }

    private MessageQueue running(String name) {
        return whileRunning(queue(name));
    }

    @Override
    public void options(Options wanted) {
        change(() -> {
            registry.options(wanted);
            settle();
        });
    }

    @Override
    public List<QueueView> queues() {
        return here().map(ManagedQueue::view).toList();
    }

    @Override
    public Optional<QueueView> find(String name) {
        return Optional.ofNullable(all().get(name)).filter(ManagedQueue::isHere).map(ManagedQueue::view);
    }

    private Stream<ManagedQueue> here() {
        return all().values().stream().filter(ManagedQueue::isHere);
    }

    @Override
    public Options options() {
        return registry.options();
    }

    @Override
    public boolean areOpening() {
        return all().values().stream().anyMatch(ManagedQueue::isOpening);
    }

    @Override
    public List<String> problems() {
        return registry.problems();
    }

    @Override
    public boolean isOn() {
        Switch enable = options().enable();
        return enable == Switch.ON || enable == Switch.AUTO && (!all().isEmpty() || instances.haveQueues());
    }

    @Override
    public void whenChanged(Runnable task) {
        whenChanged.add(task);
    }

    @Override
    public Runnable subscribe(QueueTopic topic, Subscriber subscriber) {
        return context.subscriptions().add(topic, subscriber);
    }

    @Override
    public CompletableFuture<?> make(QueueTopic topic) {
        String name = topic.name();
        MessageQueueSettings settings = topic.filter() == null || topic.shared() || !isOn()
                ? null
                : options().autoCreate().settings(name, topic.filter());
        boolean exists = all().values().stream()
                .map(queue -> queue.definition().settings())
                .anyMatch(queue -> name.equals(queue.name()) || name.equals(queue.renamedFrom()));
        if (settings == null || exists && !beingMade.containsKey(name)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> made = new CompletableFuture<>();
        CompletableFuture<?> present = beingMade.putIfAbsent(name, made);
        if (present != null) {
            return present;
        }
        if (instances.ownerOf(name) == Owner.THIS) {
            execute(() -> createFor(settings).thenRun(() -> made.complete(null)));
        } else {
            var unused = instances.make(settings).thenRun(() -> made.complete(null));
        }
        return made.completeOnTimeout(null, 2 * SUBSCRIBING_PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .whenComplete((done, failure) -> beingMade.remove(name, made));
    }

    private CompletableFuture<Void> createFor(MessageQueueSettings settings) {
        try {
            if (!all().containsKey(settings.name())) {
                add(registry.create(settings));
                settle();
            }
            return subscribed(queue(settings.name()));
        } catch (QueueRefusedException | StorageException e) {
            notCreated.warn(suppressed -> log.warn(
                    "{}: the queue was not made for a subscription: {}; {} more since the last line",
                    settings.name(),
                    e.getMessage(),
                    suppressed));
            return CompletableFuture.completedFuture(null);
        }
    }

    /** Where queues have owners, they go when the list of instances has another one for them, and not before. */
    @Override
    public void drain() {
        drainAsked = true;
        if (!instances.haveOwners()) {
            super.drain();
        }
    }

    @Override
    public List<Remains> remains() {
        if (!drainAsked || !instances.haveOwners()) {
            return super.remains();
        }
        Map<String, Remains> drained =
                super.remains().stream().collect(Collectors.toMap(Remains::name, Function.identity()));
        return here().map(queue -> drained.getOrDefault(
                        queue.name(),
                        new Remains(
                                queue.name(),
                                queue.directory(),
                                queue.view().stats().messages(),
                                false,
                                "no other instance has taken it over: mqtt-dq.cluster.peers says which are left")))
                .toList();
    }

    /**
     * Takes and hands out no more, and gives consumers a moment to acknowledge, when the service is told to stop and the listener
     * still hears its clients: what they acknowledge then need not be delivered again.
     */
    @EventListener(ContextClosedEvent.class)
    void quiesce() {
        CompletableFuture<?> answered = context.subscriptions().quiesce();
        rest(ManagedQueue::quiesce);
        AllAtOnce.await(List.of(answered), MessageQueue.ANSWER_GRACE);
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
