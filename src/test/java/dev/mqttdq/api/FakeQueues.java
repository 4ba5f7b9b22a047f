package dev.mqttdq.api;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueOperations;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.queues.QueuedValues;
import dev.mqttdq.queues.dispatch.ConsumerView;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.queues.registry.Registries;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.MemoryQueue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/** The real registry in a directory of its own, but no messages: queues do as a test says. */
public final class FakeQueues implements MessageQueues, QueueOperations, AutoCloseable {

    private static final QueueStats NOTHING =
            new QueueStats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, true, null, 0, List.of(), 0, 0, 0, 0, 0);

    private final Map<String, QueueStats> stats = new HashMap<>();
    private final Map<String, Pause> pausedByName = new HashMap<>();
    private final Path directory;
    private QueueRegistry registry;
    private int generation;
    private List<String> problems = List.of();
    private @Nullable RuntimeException failure;
    private boolean on = true;
    private boolean opening;
    private final MemoryQueue waiting = new MemoryQueue();

    public FakeQueues() {
        try {
            directory = Files.createTempDirectory("queues");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        registry = registry();
    }

    public static MessageQueueSettings queue(String name, String filter) {
        return MessageQueueReader.created(Map.of("name", name, "topic_filter", filter), FakeConfiguration.QUEUES);
    }

    private QueueRegistry registry(MessageQueueSettings... declared) {
        MessageQueuesSettings defaults = FakeConfiguration.QUEUES;
        MessageQueuesSettings settings = new MessageQueuesSettings(
                defaults.options(),
                defaults.listener(),
                defaults.fromProperty(),
                defaults.usernameProperty(),
                true,
                Stream.of(declared).collect(Collectors.toMap(MessageQueueSettings::name, queue -> queue)),
                Set.of());
        return QueueRegistry.open(new DiskCatalog(directory.resolve(String.valueOf(generation++))), settings, Map.of());
    }

    /** What waits in every queue. */
    MemoryQueue waitingQueue() {
        return waiting;
    }

    @Override
    public synchronized void pause(String name, @Nullable Pause paused) {
        contents(name);
        pausedByName.put(name, paused);
    }

    @Override
    public void putAll(String name, List<ApplicationMessage> messages) {
        throw new UnsupportedOperationException("there are no peers");
    }

    @Override
    public int resend(StoredMessages from, List<Found> found) {
        throw new UnsupportedOperationException("no queue has a dead_letter_queue");
    }

    @Override
    public List<Boolean> putDeadLetters(String name, List<DeadLetter> letters) {
        throw new UnsupportedOperationException("no other instance has dead letters");
    }

    @Override
    public List<ConsumerView> consumers(String name) {
        contents(name);
        return List.of(new ConsumerView("worker", 1, 20, List.of("0-1")));
    }

    /** All queues have the same. */
    @Override
    public QueueOperations contents(String name) {
        if (find(name).isEmpty()) {
            throw new QueueRefusedException(QueueRefusedException.Kind.NOT_FOUND, "Message queue not found");
        }
        return this;
    }

    @Override
    public StoredMessages waiting() {
        return new StoredMessages(List.of(waiting));
    }

    /** There are none. */
    @Override
    public DeadLetters deadLetters() {
        return new DeadLetters(false, 0, false, (how, drops) -> {
            throw new UnsupportedOperationException("nothing is given up");
        });
    }

    @Override
    public PartitionQueue partitionOf(String topic) {
        return waiting;
    }

    @Override
    public void appendImported(ApplicationMessage message, AppendListener listener) {
        waiting.append(message, listener);
    }

    @Override
    public int resend(List<Found> found) {
        return found.size();
    }

    synchronized void areBeingOpened(boolean opening) {
        this.opening = opening;
    }

    @Override
    public synchronized boolean areOpening() {
        return opening;
    }

    synchronized void switchOff() {
        on = false;
    }

    @Override
    public synchronized boolean isEnabled() {
        return on;
    }

    @Override
    public void whenChanged(Runnable task) {
        throw new UnsupportedOperationException("nobody is told");
    }

    synchronized void startAnew(MessageQueueSettings... declared) {
        registry = registry(declared);
        stats.clear();
        pausedByName.clear();
        problems = List.of();
        failure = null;
    }

    synchronized void does(String name, QueueStats queueStats) {
        stats.put(name, queueStats);
    }

    synchronized void hasProblems(String... sentences) {
        problems = List.of(sentences);
    }

    /** Every change ends so from now on. */
    synchronized void fails(RuntimeException withThis) {
        failure = withThis;
    }

    @Override
    public synchronized List<QueueView> queues() {
        return registry.all().stream().map(this::view).toList();
    }

    @Override
    public Optional<MessageQueueSettings> settingsOf(String name) {
        return find(name).map(queue -> queue.definition().settings());
    }

    @Override
    public synchronized Optional<QueueView> find(String name) {
        return registry.find(name).map(this::view);
    }

    @Override
    public synchronized QueueView create(MessageQueueSettings settings) {
        failIfAsked();
        return view(Registries.create(registry, settings));
    }

    @Override
    public synchronized QueueView update(MessageQueueSettings settings) {
        failIfAsked();
        return view(registry.update(settings));
    }

    @Override
    public synchronized QueueView rename(String name, String to) {
        failIfAsked();
        return view(registry.rename(name, to));
    }

    @Override
    public synchronized void delete(String name) {
        failIfAsked();
        registry.delete(name);
    }

    @Override
    public synchronized List<String> problems() {
        return problems;
    }

    @Override
    public synchronized MessageQueuesSettings.Options options() {
        return registry.options();
    }

    @Override
    public synchronized void options(MessageQueuesSettings.Options options) {
        failIfAsked();
        registry.options(options);
    }

    private void failIfAsked() {
        if (failure != null) {
            throw failure;
        }
    }

    private QueueView view(QueueDefinition definition) {
        return new QueueView(
                definition,
                stats.getOrDefault(definition.name(), NOTHING),
                pausedByName.get(definition.name()),
                List.of());
    }

    @Override
    public void close() throws IOException {
        FileSystemUtils.deleteRecursively(directory);
    }

    static List<QueueFinding> findings(@Nullable String problem) {
        return problem == null ? List.of() : List.of(QueueFinding.Kind.STORAGE.with(problem));
    }

    @Override
    public List<QueueGroups.Group> groups(GroupQuery query) {
        return Stream.of("", "devices/<b>pump</b>", "devices/valve")
                .filter(group -> group.compareTo(query.from()) >= 0 && group.contains(query.containing()))
                .limit(query.limit())
                .map(group -> new QueueGroups.Group(group, 2, 4_500, 0))
                .toList();
    }

    @Override
    public QueuedValues valuesFor(List<ApplicationMessage> messages) {
        throw new UnsupportedOperationException("only a running queue has keys");
    }

    @Override
    public Optional<String> nameOf(String id) {
        return Optional.empty();
    }

    @Override
    public synchronized List<String> formerNames(String name) {
        return registry.find(name).map(registry::servedFormerNames).orElse(List.of());
    }

    @Override
    public MessageQueueSettings settings() {
        return queues().get(0).definition().settings();
    }

    @Override
    public int consumersOf(String group) {
        return 0;
    }

    @Override
    public List<DeliveryView> deliveries(List<Found> messages) {
        return List.of();
    }

    @Override
    public int cancel(List<Found> messages) {
        return waiting().delete(messages.stream().map(Found::place).toList());
    }

    @Override
    public StoredMessages.Place send(ApplicationMessage message) {
        throw new UnsupportedOperationException("needs a real queue");
    }
}
