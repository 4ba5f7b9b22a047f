package dev.mqttdq.queues.registry;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.queues.registry.QueueRefusedException.Kind;
import dev.mqttdq.queues.registry.RegistryFile.Content;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The definitions and IDs of all queues, whether created through the API or declared in the configuration. An API
 * change is durable when its method returns, or has no effect. A queue keeps its ID, and so its messages, for as long
 * as it exists, whichever source defines it. {@link DeclarationMerge} has the rules for declared queues.
 *
 * <p>Options set through the API override the configured ones until both are equal again.
 *
 * <p>A damaged file never prevents startup: it is moved aside, its readable entries are used, and {@link #problems}
 * reports it. The directories of the lost queues are then orphaned, and must not be deleted.
 *
 * <p>An API change throws {@link QueueRefusedException} if it is not allowed, or {@link StorageException} if the disk
 * fails. One thread makes changes; any thread may read.
 */
public final class QueueRegistry implements RuntimeWarnings {

    /** The directory of the catalog that holds the documents of all queues. */
    public static final String GROUP = "message_queues";

    private static final Logger log = LoggerFactory.getLogger(QueueRegistry.class);

    public static final String KEY = GROUP + "/registry.json";
    private static final int CONFLICT_ATTEMPTS = 10;

    private final RegistryFile file;
    private final Supplier<String> ids;
    private final List<String> damages = new ArrayList<>();
    private volatile List<String> conflicts = List.of();
    private volatile MessageQueuesSettings configured;
    private volatile Content content;
    private volatile Content onDisk;
    private volatile boolean loaded;

    /** Why the latest changes are not stored; null if they are. */
    private volatile @Nullable String unsaved;

    /** Whether the shared registry reflects the whole configuration. */
    private boolean reconciled;

    /** See {@link Configuration#templates}. */
    private Map<String, Object> templates;

    public QueueRegistry(
            Catalog catalog,
            String key,
            MessageQueuesSettings configured,
            Map<String, Object> templates,
            Supplier<String> ids) {
        this.templates = templates;
        this.file = new RegistryFile(catalog, key);
        this.ids = ids;
        this.configured = configured;
        // A damaged shared registry fails the start instead of being repaired. Instances of a newer version may be
        // running the queues that this one cannot read.
        content = file.read(configured, file.isShared() ? null : damages);
        damages.forEach(damage -> log.error("{}", damage));
        onDisk = damages.isEmpty() ? content : Content.NONE;
        configured(configured);
    }

    /**
     * Loads the registry; nothing is written until there is something to store.
     *
     * @param templates see {@link Configuration#templates}
     */
    public static QueueRegistry open(Catalog catalog, MessageQueuesSettings configured, Map<String, Object> templates) {
        // The ID must be valid as a directory name, and in a client ID for an old broker.
        return new QueueRegistry(
                catalog,
                KEY,
                configured,
                templates,
                () -> UUID.randomUUID().toString().replace("-", "").substring(0, 16));
    }

    /** The stored queues. Writes nothing, and fails if the registry is damaged. */
    public static List<QueueDefinition> stored(Catalog catalog, MessageQueuesSettings configured) {
        return List.copyOf(
                new RegistryFile(catalog, KEY).read(configured, null).queues().values());
    }

    /** Makes {@link #KEY} hold all stored queues, so that it can be copied alone. The service must not be running. */
    public static void compact(Catalog catalog, MessageQueuesSettings configured) {
        RegistryFile file = new RegistryFile(catalog, KEY);
        file.read(configured, null);
        file.mergeAdditions();
    }

    /**
     * False until a shared registry has been synchronized with the loaded catalog; queues may be missing until then.
     */
    public boolean isLoaded() {
        return loaded || !file.isShared();
    }

    /** Every queue, by name. */
    public List<QueueDefinition> all() {
        return List.copyOf(content.queues().values());
    }

    /** A snapshot, which each change replaces. Do not modify it. */
    public Map<String, QueueDefinition> byName() {
        return content.queues();
    }

    public Optional<QueueDefinition> find(String name) {
        return Optional.ofNullable(content.queues().get(name));
    }

    /** Describes file damage, write failures, and declared queues that differ from their declaration. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>(damages);
        if (unsaved != null) {
            problems.add("Cannot save the queue registry: " + unsaved);
        }
        problems.addAll(conflicts);
        return problems;
    }

    @Override
    public List<String> warnings() {
        return problems();
    }

    @Override
    public boolean degradesStatus() {
        return !problems().isEmpty();
    }

    @Override
    public List<String> unappliedSettings() {
        return conflicts;
    }

    /** Collects the queues of one {@link #createAll}. */
    public interface Additions {
        /**
         * Adds one queue to the batch.
         *
         * @param capacity returns why the process cannot hold a given number of queues, or empty if it can
         * @throws QueueRefusedException if this queue is not allowed, which does not affect the others
         */
        void add(MessageQueueSettings settings, IntFunction<Optional<String>> capacity);
    }

    /** Creates any number of queues with one write. */
    public List<QueueDefinition> createAll(Consumer<Additions> requests) {
        SortedMap<String, QueueDefinition> queues = new TreeMap<>(content.queues());
        List<QueueDefinition> created = new ArrayList<>();
        requests.accept((settings, capacity) -> {
            requireCreatable(settings, queues);
            capacity.apply(queues.size() + 1).ifPresent(problem -> {
                throw new QueueRefusedException(Kind.MAX_QUEUE_COUNT_REACHED, "Queue limit reached: " + problem);
            });
            QueueDefinition queue = new QueueDefinition(settings, ids.get(), false);
            queues.put(queue.name(), queue);
            created.add(queue);
        });
        if (!created.isEmpty()) {
            saveCreated(new Content(queues, content.options()), created);
        }
        created.forEach(queue -> log.info(
                "Queue {}: created with topic filter {}",
                queue.name(),
                queue.settings().topicFilter().value()));
        return created;
    }

    private void requireCreatable(MessageQueueSettings settings, Map<String, QueueDefinition> queues) {
        require(options().enable() != Switch.OFF, Kind.NOT_ENABLED, "Not enabled");
        require(!queues.containsKey(settings.name()), Kind.ALREADY_EXISTS, "Message queue already exists");
        require(
                queues.size() < options().maxQueueCount(),
                Kind.MAX_QUEUE_COUNT_REACHED,
                String.format(
                        Locale.ROOT,
                        "Queue limit reached: %d message queues exist and max_queue_count is %d",
                        queues.size(),
                        options().maxQueueCount()));
        String former = settings.renamedFrom();
        require(
                former == null || !queues.containsKey(former),
                Kind.BAD_REQUEST,
                "renamed_from: message queue '%s' exists; rename it instead".formatted(former));
    }

    private static void require(boolean condition, Kind otherwise, String why) {
        if (!condition) {
            throw new QueueRefusedException(otherwise, why);
        }
    }

    /** Changes the settings of a queue; its filter and last-value flag must stay the same. */
    public QueueDefinition update(MessageQueueSettings settings) {
        QueueDefinition present = changeable(settings.name(), "change");
        require(
                settings.lastValue() == present.settings().lastValue(),
                Kind.BAD_REQUEST,
                "LastValue flag is not allowed to be updated");
        require(
                settings.topicFilter().equals(present.settings().topicFilter()),
                Kind.BAD_REQUEST,
                "Topic filter is not allowed to be updated");
        QueueDefinition updated = present.with(settings, false);
        if (!updated.equals(present)) {
            save(updated);
            log.info("Queue {}: settings updated", updated.name());
        }
        return updated;
    }

    /** Renames a queue, which keeps all its data. */
    public QueueDefinition rename(String name, String to) {
        changeable(name, "rename");
        require(
                MessageQueueSettings.NAME.matcher(to).matches(),
                Kind.BAD_REQUEST,
                "to: " + MessageQueueSettings.NAME_RULE);
        SortedMap<String, QueueDefinition> queues = new TreeMap<>(content.queues());
        require(!queues.containsKey(to), Kind.ALREADY_EXISTS, "Message queue already exists");
        QueueDefinition renamed = renamed(queues, name, to);
        save(new Content(queues, content.options()));
        return renamed;
    }

    static QueueDefinition renamed(Map<String, QueueDefinition> queues, String name, String to) {
        QueueDefinition present = Objects.requireNonNull(queues.remove(name));
        QueueDefinition renamed = present.renamed(to);
        // Remove the old name from the former names of other queues. Subscriptions to a name belong to the queue that
        // had it last.
        queues.replaceAll((key, other) -> other.withoutFormerName(name));
        queues.put(to, renamed);
        log.info("Queue {}: renamed to {}", name, to);
        return renamed;
    }

    /** Removes a queue, which frees its name. */
    public QueueDefinition delete(String name) {
        QueueDefinition deleted = changeable(name, "remove");
        SortedMap<String, QueueDefinition> left = new TreeMap<>(content.queues());
        left.remove(name);
        save(new Content(left, content.options()));
        log.warn("Queue {}: deleted", name);
        return deleted;
    }

    private QueueDefinition changeable(String name, String verb) {
        QueueDefinition queue =
                find(name).orElseThrow(() -> new QueueRefusedException(Kind.NOT_FOUND, "Message queue not found"));
        require(
                !queue.declared(),
                Kind.BAD_REQUEST,
                "This message queue is declared in the configuration: %s queues.declare.%s there"
                        .formatted(verb, name));
        return queue;
    }

    /** The active options. */
    public Options options() {
        Options own = content.options();
        return own == null ? configured.options() : own;
    }

    public void options(Options options) {
        require(
                options.enable() != Switch.OFF || content.queues().isEmpty(),
                Kind.BAD_REQUEST,
                "enable: must not be false while there are message queues; delete them first");
        Options own = options.equals(configured.options()) ? null : options;
        save(new Content(content.queues(), own));
        log.info(
                "Queue options set to {}, {}",
                options,
                own == null ? "matching the configuration" : "overriding the configuration");
    }

    /**
     * Applies a new configuration, which adds and changes queues but never removes one. If the write fails, the changes
     * still apply, and are stored by {@link #store} or with the next change.
     */
    public void configured(MessageQueuesSettings settings) {
        configured = settings;
        reconciled = false;
        if (!file.isShared()) {
            content = withDeclared(settings);
            if (!store()) {
                log.error("Cannot save the queue registry ({}); retrying", unsaved);
            }
        }
    }

    /**
     * Like {@link #configured(MessageQueuesSettings)}, and also sets the filters as they are written, with their site
     * placeholders; see {@link Configuration#templates}.
     */
    public void configured(MessageQueuesSettings settings, Map<String, Object> written) {
        templates = written;
        configured(settings);
    }

    /**
     * Reloads a shared registry and applies the configuration to it; false if that failed.
     *
     * @param agreed whether all instances have this configuration; until then, queues are only added
     */
    public boolean synchronize(boolean agreed) {
        // Check this before reading. If the catalog finishes loading only after the read, the registry is still
        // incomplete.
        boolean complete = file.isCatalogLoaded();
        try {
            atomically(() -> {
                Content next = content;
                if (!agreed) {
                    next = withNewlyDeclared();
                } else if (!reconciled) {
                    next = withDeclared(configured);
                }
                if (!next.equals(content)) {
                    save(next);
                }
                reconciled = agreed;
            });
            unsaved = null;
            if (complete) {
                loaded = true;
            }
        } catch (StorageException e) {
            unsaved = e.getMessage();
        }
        return unsaved == null;
    }

    /** Runs a change on the latest content, and again if another instance wrote first. */
    public void atomically(Runnable change) {
        for (int attempt = 1; ; attempt++) {
            if (file.hasChanged()) {
                content = file.read(configured, null);
                onDisk = content;
                reconciled = false;
            }
            try {
                change.run();
                return;
            } catch (RegistryFile.ConflictException e) {
                if (attempt == CONFLICT_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** The queue that serves subscriptions to a current or former name. */
    public Optional<QueueDefinition> serving(String name) {
        return find(name)
                .or(() -> content.queues().values().stream()
                        .filter(queue -> queue.formerNames().contains(name))
                        .findFirst());
    }

    /** The former names whose subscriptions this queue serves, because no other queue has taken them. */
    public List<String> servedFormerNames(QueueDefinition queue) {
        return queue.formerNames().stream()
                .filter(name -> serving(name)
                        .filter(other -> other.id().equals(queue.id()))
                        .isPresent())
                .toList();
    }

    private Content withNewlyDeclared() {
        SortedMap<String, QueueDefinition> queues = new TreeMap<>(content.queues());
        configured.declared().forEach((name, wanted) -> {
            if (serving(name).isEmpty()
                    && (wanted.renamedFrom() == null || !queues.containsKey(wanted.renamedFrom()))) {
                queues.put(name, new QueueDefinition(wanted, ids.get(), true));
            }
        });
        return new Content(queues, content.options());
    }

    private Content withDeclared(MessageQueuesSettings settings) {
        DeclarationMerge merge = new DeclarationMerge(settings, templates, ids);
        SortedMap<String, QueueDefinition> queues = merge.applyTo(content.queues());
        conflicts = merge.conflicts();
        conflicts.forEach(conflict -> log.error("{}", conflict));
        Options own = settings.options().equals(content.options()) ? null : content.options();
        if (own != null) {
            log.warn("Queue options set through the API override the configuration: {}", own);
        }
        return new Content(queues, own);
    }

    /** Stores the unsaved changes; returns false if that fails again. */
    public boolean store() {
        boolean late = unsaved != null;
        try {
            if (late || !content.equals(onDisk)) {
                save(content);
            }
            if (late) {
                log.info("Queue registry saved after an earlier failure");
            }
            return true;
        } catch (StorageException e) {
            unsaved = e.getMessage();
            return false;
        }
    }

    /**
     * Whether a queue will have this ID after a restart. Until then it must not accept messages, because they could not
     * be found again.
     */
    public boolean isOnDisk(QueueDefinition queue) {
        return queue.equals(onDisk.queues().get(queue.name()))
                || onDisk.queues().values().stream()
                        .anyMatch(known -> known.id().equals(queue.id()));
    }

    private void save(QueueDefinition queue) {
        SortedMap<String, QueueDefinition> next = new TreeMap<>(content.queues());
        next.put(queue.name(), queue);
        save(new Content(next, content.options()));
    }

    /** Writes the content, and applies it only afterwards, so that a change that cannot be stored has no effect. */
    private void save(Content next) {
        file.write(next);
        saved(next);
    }

    private void saveCreated(Content next, List<QueueDefinition> created) {
        if (unsaved == null && content.equals(onDisk)) {
            file.add(next, created);
        } else {
            file.write(next);
        }
        saved(next);
    }

    private void saved(Content next) {
        onDisk = next;
        content = next;
        unsaved = null;
    }
}
