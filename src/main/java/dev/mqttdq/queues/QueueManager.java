package dev.mqttdq.queues;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.lifecycle.LifecycleManager.Times;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.mqtt.client.ConnectDelay;
import dev.mqttdq.queues.dispatch.ConsumerView;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Attachment;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.placement.Relays;
import dev.mqttdq.queues.registry.CommonQueueSettings;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.StoredMessages;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;

/**
 * Runs this instance's message queues, and serializes all changes to them on one thread. {@link QueueDefinitions}
 * decides which queues exist.
 */
final class QueueManager extends LifecycleManager<ManagedQueue> implements MessageQueues, QueueSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(QueueManager.class);

    private final QueueContext context;
    private final Instances instances;
    private final QueueRegistry registry;
    private final List<Runnable> whenChanged = new CopyOnWriteArrayList<>();
    private final QueueDefinitions definitions;
    private final QueueAutoCreator autoCreator;
    private final DeadLetterTransfer deadLetters;

    QueueManager(ActiveConfiguration configurations, QueueContext context) {
        super(
                Kind.QUEUE,
                configurations,
                context.sessions(),
                context.stores().ownership(),
                context.nanoTime(),
                context.clock(),
                context.network(),
                Times.DEFAULT);
        this.context = context;
        instances = context.instances();
        registry = context.registry();
        definitions = new QueueDefinitions(context, this, configurations::current);
        autoCreator = new QueueAutoCreator(context, this, definitions, this::execute);
        deadLetters = new DeadLetterTransfer(instances, this::execute, context.nanoTime());

        context.sessions().deferWritesWith(this::defer);
        // Registered before startup, so that the API never shows an incomplete list.
        registry.all().forEach(this::register);
        configurations.addListener(this);
        instances.whenChanged(() -> {
            context.subscriptions().updateRelays();
            execute(this::reconcileAll);
        });
    }

    /** Adds a queue, replacing its entry under a former name. It starts with the next {@link #reconcile}. */
    void register(QueueDefinition definition) {
        Configuration now = followed();
        ManagedQueue added = new ManagedQueue(
                definition,
                CommonQueueSettings.of(now, definition),
                now.queues().compress(),
                context);
        List<ManagedQueue> former = all().values().stream()
                .filter(queue -> queue.definition().id().equals(definition.id()))
                .toList();
        inParallel(former, ManagedQueue::quiesce);
        end(former);
        former.forEach(queue -> all().remove(queue.name()));
        add(added);
    }

    /** Starts, stops and cleans up queues until they match the registry. */
    void reconcile() {
        reconcileAll();
    }

    /** Starts queues that were just registered. Use it instead of {@link #reconcile} if nothing else has changed. */
    void startCreated(List<QueueDefinition> created) {
        whenChanged.forEach(Runnable::run);
        startAdded(created.stream().map(added -> queue(added.name())).toList());
    }

    /** Stops a queue and cancels its drain. Its messages are kept. */
    void stop(ManagedQueue queue) {
        end(List.of(queue));
        stay(queue);
    }

    boolean isStopping(String id) {
        return isEnding(context.stores().directory(id));
    }

    @Override
    protected boolean hasWork() {
        return super.hasWork() || !context.stores().tombstones().isEmpty();
    }

    @Override
    public List<Problem> reserve(Configuration active, Configuration candidate) {
        return DiskClusterQueues.refusals(candidate, registry);
    }

    @Override
    public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        if (!after.queues().equals(before.queues())
                || !after.brokers().equals(before.brokers())
                || !after.cluster().equals(before.cluster())) {
            super.configurationChanged(before, after, diff);
        }
    }

    @Override
    protected void follow(Configuration before, Configuration now) {
        definitions.configure(now);
        renewChangedSessions();
        all().values().forEach(queue -> queue.compress(now.queues().compress()));
    }

    /**
     * Reconnects each queue whose source settings have changed. Such a change can come from the configuration, from the
     * API or, on shared storage, from a peer.
     */
    private void renewChangedSessions() {
        Configuration now = followed();
        inParallel(
                all().values().stream()
                        .filter(queue ->
                                !queue.commonSettings().equals(CommonQueueSettings.of(now, queue.definition())))
                        .toList(),
                queue -> queue.renewSession(CommonQueueSettings.of(now, queue.definition())));
    }

    @Override
    protected String sharedSettings(Configuration configuration) {
        MessageQueuesSettings queues = configuration.queues();
        return List.of(
                        configuration.local().server(),
                        EffectiveConfiguration.options(queues.options()),
                        queues.declared().values().stream()
                                .map(queue -> EffectiveConfiguration.queue(queue, Map.of()))
                                .toList())
                .toString();
    }

    @Override
    protected boolean refresh() {
        boolean current = definitions.synchronize(isAgreed());
        context.subscriptions().updateRelays();
        whenChanged.forEach(Runnable::run);
        return current;
    }

    @Override
    protected boolean tidy() {
        renewChangedSessions();
        // Deleting or renaming one queue can free a former name of another queue, which then serves that name again.
        registry.all().stream()
                .filter(queue -> queue.settings().renamedFrom() != null)
                .flatMap(queue -> Stream.ofNullable(context.subscriptions().running(queue.name())))
                .forEach(MessageQueue::serveNames);
        boolean stored = registry.store();
        boolean cleaned = false;
        try {
            definitions.completeDeletions();
            cleaned = true;
        } catch (StorageException e) {
            log.error("Cannot remove the data of a deleted queue ({}); retrying", e.getMessage());
        }
        all().values().forEach(deadLetters::forward);
        whenChanged.forEach(Runnable::run);
        return stored && cleaned;
    }

    @Override
    protected Duration interval() {
        return here().anyMatch(deadLetters::isForwarded)
                ? BackOff.STEADY
                : options().gcInterval();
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
        CompletableFuture<Void> created = definitions.requestCreation(settings);
        try {
            change(definitions::createRequested);
            StoreFutures.await(created);
        } finally {
            // If the call failed before the request was processed, cancel the request, so that a later batch does not
            // create the queue after all.
            created.cancel(false);
        }
        return awaitSubscribed(settings.name());
    }

    @Override
    public QueueView rename(String name, String to) {
        change(() -> definitions.rename(name, to));
        return awaitSubscribed(to);
    }

    private QueueView awaitSubscribed(String name) {
        ManagedQueue queue = queue(name);
        CompletableFuture<?> subscribed = queue.subscribed();
        context.network().platform().waiter().awaitCompletion(subscribed);
        // With the listener as the source, all instances must confirm the queue. One that does not know it would
        // acknowledge publishes without storing them in it.
        if (followed().isListener(queue.definition().settings().sourceName())
                && Boolean.FALSE.equals(subscribed.getNow(null))) {
            throw notReady(
                    "The queue exists, but may miss messages until every instance has confirmed it. Check the cluster status");
        }
        return queue.view();
    }

    @Override
    public QueueView update(MessageQueueSettings settings) {
        change(() -> definitions.update(settings));
        return queue(settings.name()).view();
    }

    @Override
    public void delete(String name) {
        change(() -> definitions.delete(queue(name)));
    }

    @Override
    public void pause(String name, @Nullable Pause pause) {
        change(() -> {
            ManagedQueue queue = queue(name);
            queue.pause(pause);
            BrokerSettings source = queue.commonSettings().source();
            if (pause == null && source != null) {
                ConnectDelay.endBackOff(context.network(), source);
            }
        });
    }

    @Override
    public void putAll(String name, List<ApplicationMessage> messages) {
        StoredMessages.answer(owned(name).putOutcomes(messages));
    }

    @Override
    public List<Boolean> putDeadLetters(String name, List<DeadLetter> letters) {
        MessageQueue queue = owned(name);
        List<CompletableFuture<Boolean>> writes =
                letters.stream().map(letter -> queue.enqueue(letter, "")).toList();
        return writes.stream().map(StoredMessages::answer).toList();
    }

    private MessageQueue owned(String name) {
        if (instances.ownerOf(name) != Owner.THIS) {
            throw notReady("This instance does not own the queue");
        }
        return running(name);
    }

    @Override
    public List<ConsumerView> consumers(String name) {
        return StoredMessages.answer(running(name).consumers());
    }

    @Override
    public QueueOperations contents(String name) {
        return running(name);
    }

    private MessageQueue running(String name) {
        return whileRunning(queue(name));
    }

    @Override
    public void options(Options wanted) {
        change(() -> {
            registry.atomically(() -> registry.options(wanted));
            reconcileAll();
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
    public boolean isEnabled() {
        Switch enable = options().enable();
        return enable == Switch.ON || enable == Switch.AUTO && !all().isEmpty();
    }

    @Override
    public void whenChanged(Runnable task) {
        whenChanged.add(task);
    }

    @Override
    public Attachment subscribe(QueueTopic topic, Subscriber subscriber) {
        return context.subscriptions().add(topic, subscriber);
    }

    @Override
    public Optional<MessageQueueSettings> settingsOf(String name) {
        return context.settingsOf(name);
    }

    @Override
    public List<String> formerNames(String name) {
        return registry.find(name).map(registry::servedFormerNames).orElse(List.of());
    }

    @Override
    public Optional<String> nameOf(String id) {
        return registry.all().stream()
                .filter(queue -> queue.id().equals(id))
                .map(QueueDefinition::name)
                .findFirst();
    }

    @Override
    public List<MessageQueueSettings> groupedQueues() {
        return knownQueues(MessageQueueSettings::hasGroups);
    }

    @Override
    public List<MessageQueueSettings> workerQueues() {
        return knownQueues(MessageQueueSettings::expectsConsumers);
    }

    /**
     * The matching queues that this instance knows. While a shared registry is still loading, they include the queues
     * that the configuration declares.
     */
    private List<MessageQueueSettings> knownQueues(Predicate<MessageQueueSettings> wanted) {
        Map<String, MessageQueueSettings> byName = new TreeMap<>();
        Stream.of(
                        registry.byName().values().stream().map(QueueDefinition::settings),
                        followed().queues().declared().values().stream().filter(queue -> !registry.isLoaded()))
                .flatMap(Function.identity())
                .filter(wanted)
                .forEach(queue -> byName.putIfAbsent(queue.name(), queue));
        return List.copyOf(byName.values());
    }

    @Override
    public CompletableFuture<Boolean> awaitsConsumer(String queue) {
        MessageQueue running = context.subscriptions().running(queue);
        if (running == null) {
            return instances.awaitsConsumer(queue);
        }
        return CompletableFuture.completedFuture(running.awaitsConsumer());
    }

    @Override
    public CompletableFuture<Boolean> awaitsConsumer(String queue, String group) {
        MessageQueue running = context.subscriptions().running(queue);
        return running == null ? instances.awaitsConsumer(queue, group) : running.awaitsConsumer(group);
    }

    Relays relays() {
        return context.subscriptions().relays();
    }

    @Override
    public CompletableFuture<?> createIfMissing(QueueTopic topic) {
        return isEnabled() ? autoCreator.createIfMissing(topic) : CompletableFuture.completedFuture(null);
    }

    /**
     * Stops dispatching before the listener closes, so that consumers can still acknowledge their messages in flight.
     */
    @EventListener(ContextClosedEvent.class)
    @Order(Phases.Shutdown.DISPATCH)
    void quiesce() {
        CompletableFuture<?> acknowledged = context.subscriptions().quiesce();
        quiesceAll(ManagedQueue::quiesce);
        context.network().platform().waiter().awaitAll(List.of(acknowledged), MessageQueue.ACK_GRACE);
    }

    @Override
    public int getPhase() {
        return Phases.QUEUES;
    }
}
