package dev.mqttdq.queues.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.AutoCreate;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.queues.registry.QueueRefusedException.Kind;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QueueRegistryTest {

    private static final Options DEFAULTS = options(Switch.AUTO, 100);

    private static final MessageQueuesSettings CONFIGURED = TestSettings.of(MessageQueuesSettings.class, Map.of());

    @TempDir
    private Path directory;

    private int made;
    private final Supplier<String> ids = () -> "id-" + ++made;

    @Test
    void keepsCreatedQueuesAcrossARestart() {
        QueueDefinition created = Registries.create(open(), queue("b", "t/b"));
        Registries.create(open(), queue("a", "t/a"));

        assertThat(created).isEqualTo(new QueueDefinition(queue("b", "t/b"), "id-1", false));
        assertThat(open().all())
                .containsExactly(
                        new QueueDefinition(queue("a", "t/a"), "id-2", false),
                        new QueueDefinition(queue("b", "t/b"), "id-1", false));
    }

    @Test
    void keepsEverySetting() {
        MessageQueueSettings settings = MessageQueueReader.created(
                Map.of(
                        "name",
                        "all",
                        "topic_filter",
                        "a/+/ü",
                        "key_expression",
                        "message.topic",
                        "data_retention_period",
                        "1h30m",
                        "dispatch_strategy",
                        "least_inflight",
                        "limits",
                        Map.of("max_message_count", 5, "max_message_bytes", "1MB"),
                        "consumer_max_inflight",
                        3,
                        "redispatch_interval",
                        "250ms",
                        "max_deliveries",
                        7),
                CONFIGURED);

        Registries.create(open(), settings);

        assertThat(open().find("all"))
                .get()
                .extracting(QueueDefinition::settings)
                .isEqualTo(settings);
    }

    @Test
    void keepsQueuesOfTheDeprecatedTopics() {
        MessageQueueSettings settings =
                queue("x", "t/#").named("/t/#", queue("x", "t/#").topicFilter());

        Registries.create(open(), settings);

        assertThat(open().find("/t/#"))
                .get()
                .extracting(QueueDefinition::settings)
                .isEqualTo(settings);
    }

    @Test
    void aRecreatedQueueInheritsNothing() {
        QueueRegistry registry = open();
        QueueDefinition first = Registries.create(registry, queue("a", "t"));
        assertThat(registry.delete("a")).isEqualTo(first);

        assertThat(Registries.create(registry, queue("a", "other")).id()).isNotEqualTo(first.id());
    }

    @Test
    void rejectsADuplicateName() {
        QueueRegistry registry = open();
        Registries.create(registry, queue("a", "t"));

        refusal(() -> Registries.create(registry, queue("a", "u")), Kind.ALREADY_EXISTS);
    }

    @Test
    void rejectsQueuesBeyondTheMaximumCount() {
        QueueRegistry registry = open(configured(options(Switch.AUTO, 2), queue("declared", "t")));
        Registries.create(registry, queue("a", "t"));

        refusal(() -> Registries.create(registry, queue("b", "t")), Kind.MAX_QUEUE_COUNT_REACHED)
                .hasMessage("Queue limit reached: 2 message queues exist and max_queue_count is 2");
    }

    @Test
    void createsNothingWhileDisabled() {
        refusal(() -> Registries.create(open(configured(options(Switch.OFF, 100))), queue("a", "t")), Kind.NOT_ENABLED);
    }

    @Test
    void updatesMutableSettings() {
        QueueRegistry registry = open();
        Registries.create(registry, queue("a", "t"));

        registry.update(queue("a", "t", "max_deliveries", 3));

        assertThat(open().find("a")).contains(new QueueDefinition(queue("a", "t", "max_deliveries", 3), "id-1", false));
    }

    @Test
    void refusesToChangeFilterAndFlag() {
        QueueRegistry registry = open();
        Registries.create(registry, queue("a", "t"));

        refusal(() -> registry.update(queue("a", "u")), Kind.BAD_REQUEST)
                .hasMessage("Topic filter is not allowed to be updated");
        refusal(() -> registry.update(queue("a", "t", "is_lastvalue", true)), Kind.BAD_REQUEST)
                .hasMessage("LastValue flag is not allowed to be updated");
        refusal(() -> registry.update(queue("b", "t")), Kind.NOT_FOUND);
        refusal(() -> registry.delete("b"), Kind.NOT_FOUND).hasMessage("Message queue not found");
    }

    @Test
    void declaredQueuesAreChangedInTheConfigurationOnly() {
        QueueRegistry registry = open(configured(DEFAULTS, queue("a", "t")));

        assertThat(registry.find("a"))
                .get()
                .extracting(QueueDefinition::declared)
                .isEqualTo(true);
        refusal(() -> registry.update(queue("a", "t", "max_deliveries", 3)), Kind.BAD_REQUEST)
                .hasMessage("This message queue is declared in the configuration: change queues.declare.a there");
        refusal(() -> registry.delete("a"), Kind.BAD_REQUEST).hasMessageContaining("remove queues.declare.a there");
    }

    @Test
    void declaredQueuesKeepTheirMessagesOverARestart() {
        String id = open(configured(DEFAULTS, queue("a", "t"))).all().get(0).id();

        QueueRegistry again = open(configured(DEFAULTS, queue("a", "t", "max_deliveries", 3)));

        assertThat(again.all()).containsExactly(new QueueDefinition(queue("a", "t", "max_deliveries", 3), id, true));
    }

    @Test
    void switchingToV2KeepsTheTypeOfAnExistingQueue() {
        String id = open(configured(DEFAULTS, queue("a", "t", "is_lastvalue", true)))
                .all()
                .get(0)
                .id();
        MessageQueuesSettings regular = configured(
                DEFAULTS, queue("a", "t", "is_lastvalue", false, "max_deliveries", 3, "dead_letter_limits", false));

        QueueRegistry switched = open(new MessageQueuesSettings(
                DEFAULTS, regular.listener(), null, null, true, regular.declared(), Set.of("a")));

        assertThat(switched.all())
                .containsExactly(
                        new QueueDefinition(queue("a", "t", "is_lastvalue", true, "max_deliveries", 3), id, true));
        assertThat(switched.problems()).isEmpty();
    }

    @Test
    void aReloadAddsAndUpdatesQueuesButRemovesNone() {
        QueueRegistry registry =
                open(configured(DEFAULTS, queue("changes", "t"), queue("goes", "t"), queue("stays", "t")));

        registry.configured(configured(
                DEFAULTS, queue("changes", "t", "max_deliveries", 3), queue("comes", "t"), queue("stays", "t")));

        assertThat(registry.all())
                .containsExactly(
                        new QueueDefinition(queue("changes", "t", "max_deliveries", 3), "id-1", true),
                        new QueueDefinition(queue("comes", "t"), "id-4", true),
                        new QueueDefinition(queue("goes", "t"), "id-2", false),
                        new QueueDefinition(queue("stays", "t"), "id-3", true));
    }

    @Test
    void aQueueThatIsNoLongerDeclaredStaysAndCanBeDeleted() {
        QueueRegistry registry = open(configured(DEFAULTS, queue("a", "t")));
        String id = registry.all().get(0).id();

        registry.configured(configured(DEFAULTS));

        assertThat(registry.all()).containsExactly(new QueueDefinition(queue("a", "t"), id, false));

        assertThat(open().delete("a").id()).isEqualTo(id);
    }

    @Test
    void aQueueThatIsDeclaredLaterKeepsItsMessages() {
        Registries.create(open(), queue("a", "t"));

        assertThat(open(configured(DEFAULTS, queue("a", "t"))).all())
                .containsExactly(new QueueDefinition(queue("a", "t"), "id-1", true));
    }

    @Test
    void renamesAQueue() {
        Registries.create(open(), queue("a", "t"));
        Registries.create(open(), queue("taken", "t"));
        refusal(() -> open().rename("a", "taken"), Kind.ALREADY_EXISTS);
        refusal(() -> open().rename("a", "$b"), Kind.BAD_REQUEST);
        refusal(() -> Registries.create(open(), queue("b", "t", "renamed_from", "a")), Kind.BAD_REQUEST);

        QueueDefinition renamed = open().rename("a", "b");

        assertThat(renamed).isEqualTo(new QueueDefinition(queue("b", "t", "renamed_from", "a"), "id-1", false));
        assertThat(open().find("b")).hasValue(renamed);
        assertThat(open().find("a")).isEmpty();
        refusal(() -> open(configured(DEFAULTS, queue("b", "t"))).rename("b", "c"), Kind.BAD_REQUEST);
    }

    @Test
    void aDeclaredQueueTakesOverItsFormerName() {
        MessageQueueSettings declared = queue("b", "t", "renamed_from", "a");
        open(configured(DEFAULTS, queue("a", "t")));

        assertThat(open(configured(DEFAULTS, declared)).all())
                .containsExactly(new QueueDefinition(declared, "id-1", true));
    }

    @Test
    void restoringTheEarlierDeclarationTakesARenameBack() {
        open(configured(DEFAULTS, queue("a", "t")));
        open(configured(DEFAULTS, queue("b", "t", "renamed_from", "a")));

        assertThat(open(configured(DEFAULTS, queue("a", "t"))).all())
                .containsExactly(new QueueDefinition(queue("a", "t"), "id-1", true));
    }

    @Test
    void aDeclarationDoesNotChangeFilterAndFlagOfAQueueThatExists() {
        Registries.create(open(), queue("a", "t"));

        QueueRegistry registry =
                open(configured(DEFAULTS, queue("a", "u", "is_lastvalue", false, "max_deliveries", 3)));

        assertThat(registry.all()).containsExactly(new QueueDefinition(queue("a", "t"), "id-1", true));
        assertThat(registry.problems()).singleElement().asString().contains("Queue a is declared with topic_filter u");
        registry.configured(configured(DEFAULTS, queue("a", "t")));
        assertThat(registry.problems()).isEmpty();
    }

    @Test
    void optionsSetThroughTheApiOverrideTheConfiguration() {
        open().options(options(Switch.AUTO, 7));

        QueueRegistry registry = open(configured(options(Switch.AUTO, 9)));

        assertThat(registry.options().maxQueueCount()).isEqualTo(7);
        registry.configured(configured(options(Switch.AUTO, 11)));
        assertThat(registry.options().maxQueueCount()).isEqualTo(7);
    }

    @Test
    void optionsEqualToTheConfigurationEndTheOverride() {
        QueueRegistry registry = open();
        registry.options(options(Switch.AUTO, 7));
        registry.options(DEFAULTS);

        assertThat(open(configured(options(Switch.AUTO, 9))).options().maxQueueCount())
                .isEqualTo(9);
    }

    @Test
    void cannotBeDisabledWhileQueuesExist() {
        QueueRegistry registry = open();
        Registries.create(registry, queue("a", "t"));

        refusal(() -> registry.options(options(Switch.OFF, 100)), Kind.BAD_REQUEST);

        registry.delete("a");
        registry.options(options(Switch.OFF, 100));
        assertThat(open().options().enable()).isEqualTo(Switch.OFF);
    }

    @Test
    void aDamagedFileIsMovedAsideAndStopsNothing() throws Exception {
        Registries.create(open(), queue("a", "t"));
        String damaged = Files.readString(file()).substring(0, 40);
        Files.writeString(file(), damaged);

        QueueRegistry registry = open(configured(DEFAULTS, queue("declared", "t")));

        assertThat(registry.all()).extracting(QueueDefinition::name).containsExactly("declared");
        assertThat(registry.problems())
                .singleElement()
                .asString()
                .contains("registry.json.1.damaged")
                .contains("invalid JSON");
        assertThat(directory.resolve("registry.json.1.damaged")).hasContent(damaged);
        Registries.create(registry, queue("b", "t"));
        assertThat(open().all()).extracting(QueueDefinition::name).containsExactly("b", "declared");
    }

    @Test
    void keepsTheReadableQueuesOfADamagedFile() throws Exception {
        Registries.create(open(), queue("good", "t"));
        Registries.create(open(), queue("bad", "damage/me"));
        Files.writeString(file(), Files.readString(file()).replace("damage/me", "damage/#/me"));

        QueueRegistry registry = open();

        assertThat(registry.all()).extracting(QueueDefinition::name).containsExactly("good");
        assertThat(registry.problems()).singleElement().asString().contains("queue bad", "topic_filter");
        assertThat(open().problems()).isEmpty();
        assertThat(open().all()).extracting(QueueDefinition::name).containsExactly("good");
    }

    @Test
    void refusesAFileOfALaterVersionButKeepsIt() throws Exception {
        Registries.create(open(), queue("a", "t"));
        Files.writeString(file(), Files.readString(file()).replace("\"version\" : 5", "\"version\" : 6"));

        assertThatThrownBy(this::open).hasMessageContaining("newer version", "layout 6", "registry.json");
        assertThat(file()).content().contains("\"version\" : 6");
    }

    @Test
    void version3HoldsGroups() throws Exception {
        Files.createDirectories(file().getParent());
        Files.copy(Path.of("src/test/upgrade/queue-registry-3.json"), file());
        QueueRegistry registry = open();
        MessageQueueSettings commands = registry.find("commands").orElseThrow().settings();
        assertThat(commands.groupLevels()).isEqualTo(2);
        assertThat(commands.maxGroupMessages()).isEqualTo(100);
        MessageQueueSettings jobs = registry.find("jobs").orElseThrow().settings();
        assertThat(jobs.waitsWhenFull()).isTrue();
        assertThat(jobs.unsubscribeGrace()).hasSeconds(30);

        Registries.create(registry, queue("a", "t"));
        assertThat(open().all()).isEqualTo(registry.all());
    }

    @Test
    void version5HoldsFormerNames() throws Exception {
        Files.copy(Path.of("src/test/upgrade/queue-registry-5.json"), file());

        open().rename("tasks", "work");

        assertThat(open().serving("jobs").orElseThrow().formerNames()).containsExactly("tasks", "orders", "jobs");
    }

    @Test
    void aFormerNameFollowsTheQueueThatHadItLast() {
        QueueRegistry registry = open();
        for (String to : List.of("b", "c")) {
            Registries.create(registry, queue("a", "t"));
            registry.rename("a", to);
        }

        assertThat(open().serving("a").orElseThrow().name()).isEqualTo("c");
    }

    @Test
    void version4HoldsConsumersAndOutcomes() throws Exception {
        Files.copy(Path.of("src/test/upgrade/queue-registry-4.json"), file());
        QueueRegistry registry = open();
        MessageQueueSettings commands = registry.find("commands").orElseThrow().settings();
        assertThat(commands.servesDevices()).isTrue();
        assertThat(commands.outcomeQueue()).isEqualTo("results");

        Registries.create(registry, queue("a", "t"));
        assertThat(file()).content().contains("\"version\" : 5");
        assertThat(open().find("commands").orElseThrow().settings()).isEqualTo(commands);
    }

    @Test
    void version2HoldsSources() throws Exception {
        Files.createDirectories(file().getParent());
        Files.copy(Path.of("src/test/upgrade/queue-registry-2.json"), file());
        QueueRegistry registry = open();
        assertThat(registry.find("direct").orElseThrow().settings().source()).isEqualTo("listener");

        Registries.create(registry, queue("a", "t"));
        assertThat(open().all()).isEqualTo(registry.all());
    }

    @Test
    void aChangeThatCannotBeStoredIsNotApplied() throws Exception {
        QueueRegistry registry = open();
        Registries.create(registry, queue("a", "t"));
        blockFile();

        assertThatThrownBy(() -> Registries.create(registry, queue("b", "t"))).isInstanceOf(StorageException.class);
        assertThatThrownBy(() -> registry.delete("a")).isInstanceOf(StorageException.class);

        assertThat(registry.all()).extracting(QueueDefinition::name).containsExactly("a");
    }

    @Test
    void aConfigurationAppliesDespiteAStorageFailureAndIsStoredLater() throws Exception {
        QueueRegistry registry = open();
        Registries.create(registry, queue("a", "t"));
        blockFile();

        registry.configured(configured(DEFAULTS, queue("declared", "t")));
        String id = registry.find("declared").orElseThrow().id();

        unblockFile();
        Registries.create(registry, queue("b", "t"));
        assertThat(open(configured(DEFAULTS, queue("declared", "t"))).find("declared"))
                .get()
                .extracting(QueueDefinition::id)
                .isEqualTo(id);
    }

    @Test
    void aQueueIsOnDiskOnlyOnceTheRegistryIs() throws Exception {
        QueueRegistry registry = open();
        QueueDefinition made = Registries.create(registry, queue("a", "t"));
        blockFile();
        registry.configured(configured(DEFAULTS, queue("declared", "t")));
        QueueDefinition declared = registry.find("declared").orElseThrow();

        assertThat(registry.store()).isFalse();
        assertThat(registry.isOnDisk(made)).isTrue();
        assertThat(registry.isOnDisk(declared)).isFalse();
        assertThat(registry.problems()).singleElement().asString().contains("registry.json");

        unblockFile();
        assertThat(registry.store()).isTrue();
        assertThat(registry.isOnDisk(declared)).isTrue();
        assertThat(registry.problems()).isEmpty();
        assertThat(open().find("declared"))
                .get()
                .extracting(QueueDefinition::id)
                .isEqualTo(declared.id());
    }

    @Test
    void creatingQueuesOneByOneRarelyRewritesALargeRegistry() throws IOException {
        QueueRegistry registry = withQueues(400);
        Set<Long> sizes = new HashSet<>();
        for (int i = 0; i < 60; i++) {
            Registries.create(registry, queue("later-" + i, "t"));
            sizes.add(Files.size(file()));
        }

        assertThat(sizes).hasSize(2);
        assertThat(open().all()).hasSize(460).isEqualTo(registry.all());

        RegistryFile stored = new RegistryFile(new DiskCatalog(directory), "registry.json");
        stored.read(configured(DEFAULTS), null);
        stored.mergeAdditions();
        assertThat(additions()).doesNotExist();
        assertThat(file()).content().contains("\"version\" : 5");
        assertThat(open().all()).isEqualTo(registry.all());
    }

    @Test
    void additionsThatACrashLeavesBehindUndoNoLaterChange() throws IOException {
        QueueRegistry registry = withQueues(100);
        Registries.create(registry, queue("old-name", "t"));
        byte[] leftover = Files.readAllBytes(additions());
        registry.rename("old-name", "new-name");
        Files.write(additions(), leftover);

        QueueRegistry restarted = open();
        assertThat(restarted.all()).isEqualTo(registry.all());

        restarted.delete("new-name");
        assertThat(additions()).doesNotExist();
        assertThat(open().all()).hasSize(100);
    }

    @Test
    void readsTheAdditionsOfVersion3AndKeepsDamagedOnes() throws IOException {
        Registries.create(open(), queue("a", "t"));
        Files.copy(Path.of("src/test/upgrade/queue-registry-3.json"), additions());
        assertThat(open().byName()).containsOnlyKeys("a", "commands", "jobs");

        Files.writeString(additions(), "{");
        QueueRegistry damaged = open();
        assertThat(damaged.byName()).containsOnlyKeys("a");
        assertThat(damaged.problems()).singleElement().asString().contains("registry.json.added.1.damaged");
    }

    @Test
    void reportsAnAdditionWhoseNameBelongsToAnotherQueue() throws IOException {
        String id = Registries.create(open(), queue("jobs", "t")).id();
        Path fixture = Path.of("src/test/upgrade/queue-registry-3.json");
        Files.copy(fixture, additions());

        QueueRegistry registry = open();

        assertThat(registry.byName()).containsOnlyKeys("commands", "jobs");
        assertThat(registry.find("jobs").orElseThrow().id()).isEqualTo(id);
        assertThat(registry.degradesStatus()).isTrue();
        assertThat(registry.warnings())
                .singleElement()
                .asString()
                .contains("jobs (ID ", "does not run", "registry.json.stranded");
        assertThat(open().warnings()).as("after a restart").isEqualTo(registry.warnings());

        Files.writeString(
                file(),
                Files.readString(directory.resolve("registry.json.stranded")).replace("\"jobs\"", "\"old-jobs\""));
        assertThat(open().warnings()).isEmpty();
    }

    private QueueRegistry withQueues(int count) {
        QueueRegistry registry = open(configured(options(Switch.AUTO, 1_000)));
        registry.createAll(batch ->
                IntStream.range(0, count).forEach(i -> batch.add(queue("q" + i, "t"), any -> Optional.empty())));
        return registry;
    }

    private Path additions() {
        return directory.resolve("registry.json.added");
    }

    private Path file() {
        return directory.resolve("registry.json");
    }

    /** A directory that is not empty is replaced by no file. */
    private void blockFile() throws IOException {
        Files.delete(file());
        Files.createDirectories(file().resolve("in-the-way"));
    }

    private void unblockFile() throws IOException {
        Files.delete(file().resolve("in-the-way"));
        Files.delete(file());
    }

    private QueueRegistry open() {
        return open(configured(DEFAULTS));
    }

    private QueueRegistry open(MessageQueuesSettings settings) {
        return new QueueRegistry(new DiskCatalog(directory), "registry.json", settings, Map.of(), ids);
    }

    private static AbstractThrowableAssert<?, ? extends Throwable> refusal(ThrowingCallable call, Kind kind) {
        return assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        QueueRefusedException.class,
                        refused -> assertThat(refused.kind()).isEqualTo(kind));
    }

    private static MessageQueueSettings queue(String name, String filter, Object... fields) {
        Map<String, Object> tree = new LinkedHashMap<>(Map.of("name", name, "topic_filter", filter));
        for (int i = 0; i < fields.length; i += 2) {
            tree.put(String.valueOf(fields[i]), fields[i + 1]);
        }
        return MessageQueueReader.created(tree, CONFIGURED);
    }

    private static Options options(Switch enable, int maxQueueCount) {
        return new Options(
                enable, maxQueueCount, Duration.ofHours(1), Duration.ofSeconds(10), new AutoCreate(null, null));
    }

    private static MessageQueuesSettings configured(Options options, MessageQueueSettings... declared) {
        Map<String, MessageQueueSettings> byName = new LinkedHashMap<>();
        Stream.of(declared).forEach(queue -> byName.put(queue.name(), queue));
        return new MessageQueuesSettings(
                options,
                TestSettings.listener(Switch.AUTO, null, 1_884, 0, false, null, Duration.ZERO, Map.of(), List.of()),
                null,
                null,
                true,
                byName,
                Set.of());
    }
}
