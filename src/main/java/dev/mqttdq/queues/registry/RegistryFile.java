package dev.mqttdq.queues.registry;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedJson;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The storage of the {@link QueueRegistry}: one JSON file that is always replaced as a whole, with its last versions
 * beside it.
 *
 * <pre>
 * {
 *   "version": 5,
 *   "options": {…},                    as in PUT /queues/config; present only if set there
 *   "queues": [
 *     {"id": "…", "declared": false, "name": "…", "topic_filter": "…", …}   as in POST /queues
 *   ]
 * }
 * </pre>
 *
 * <p>Version 5 adds {@code former_names} to a queue that was renamed more than once.
 *
 * <p>Rewriting a large file for each new queue would wear out flash memory. On disk, the latest queues therefore go to
 * {@code <key>.added}, which has the same layout. Any other change merges it into the main file.
 */
final class RegistryFile {

    private static final int VERSION = 5;
    private static final String FORMER_NAMES = "former_names";

    /** Up to this many queues, the main file is cheap enough to rewrite for each new one. */
    private static final int SMALL_QUEUES = 100;

    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    private final Catalog catalog;
    private final String key;
    private final String additionsKey;
    private long revision;
    /** The document that the registry in memory is based on. */
    private byte @Nullable [] known;

    /** The content of both files. */
    private Content stored = Content.NONE;

    /** The queues in the file of additions; empty if there is no such file. */
    private List<QueueDefinition> additions = List.of();

    /** Another instance changed the registry first; nothing was written. */
    static final class ConflictException extends StorageException {
        private static final long serialVersionUID = 1L;

        ConflictException() {
            super(Kind.LOCKED, "the queue registry was changed concurrently; retry");
        }
    }

    RegistryFile(Catalog catalog, String key) {
        this.catalog = catalog;
        this.key = key;
        additionsKey = key + ".added";
    }

    /** The queues by name, and the options if they override the configuration. */
    record Content(
            SortedMap<String, QueueDefinition> queues,
            @Nullable Options options) {

        static final Content NONE = new Content(new TreeMap<>(), null);
    }

    /**
     * Reads all intact entries. A corrupt file is moved aside first, so that it is not overwritten.
     *
     * @param configured the base of the stored options
     * @param damages collects what was unreadable and where the file was moved; null to fail instead
     * @throws StorageException if the disk fails or the file has a newer format
     */
    Content read(MessageQueuesSettings configured, @Nullable List<String> damages) {
        long latest = catalog.revision(key);
        byte[] document = catalog.read(key).orElse(null);
        Content content = document == null ? Content.NONE : read(key, document, configured, damages);
        additions = readQueues(additionsKey, configured, damages);
        revision = latest;
        known = document;
        stored = withAdditions(content);
        if (!isShared()) {
            reportStranded(configured, damages);
        }
        return stored;
    }

    /**
     * The content of the main file, plus the additions that it does not have yet. They are matched by ID, because a
     * crash can leave additions that are already merged, perhaps with a new name or new settings.
     */
    private Content withAdditions(Content main) {
        Set<String> merged = ids(main.queues().values());
        SortedMap<String, QueueDefinition> queues = new TreeMap<>(main.queues());
        for (QueueDefinition queue : additions) {
            if (!merged.contains(queue.id())) {
                queues.putIfAbsent(queue.name(), queue);
            }
        }
        return new Content(queues, main.options());
    }

    /**
     * Reports the added queues that cannot run because another queue has their name. That can happen after a downgrade,
     * because an earlier release ignores the file of additions. Such entries are saved in a file of their own, so that
     * they are reported until the operator restores them.
     */
    private void reportStranded(MessageQueuesSettings configured, @Nullable List<String> damages) {
        String strandedKey = key + ".stranded";
        List<QueueDefinition> saved = readQueues(strandedKey, configured, damages);
        Set<String> used = ids(stored.queues().values());
        List<QueueDefinition> stranded = Stream.concat(saved.stream(), additions.stream())
                .distinct()
                .filter(queue -> !used.contains(queue.id()))
                .toList();
        if (stranded.isEmpty()) {
            return;
        }
        String names = stranded.stream()
                .map(queue -> queue.name() + " (ID " + queue.id() + ")")
                .collect(Collectors.joining(", "));
        String problem = "The queue registry has two queues with one name, so " + names
                + " does not run. Its messages stay on disk";
        if (damages == null) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, problem + "; the service's status has the remedy");
        }
        if (!saved.containsAll(stranded)) {
            catalog.write(strandedKey, encode(null, stranded), Catalog.Durability.DURABLE);
        }
        damages.add(problem + ". Stop the service, and move its entry from " + catalog.locate(strandedKey) + " to "
                + catalog.locate(key) + ", with another name");
    }

    private List<QueueDefinition> readQueues(
            String file, MessageQueuesSettings configured, @Nullable List<String> damages) {
        return catalog.read(file)
                .map(document -> List.copyOf(
                        read(file, document, configured, damages).queues().values()))
                .orElse(List.of());
    }

    private static Set<String> ids(Collection<QueueDefinition> queues) {
        return queues.stream().map(QueueDefinition::id).collect(Collectors.toCollection(HashSet::new));
    }

    boolean isShared() {
        return catalog.isShared();
    }

    boolean isCatalogLoaded() {
        return catalog.isLoaded();
    }

    boolean hasChanged() {
        return catalog.revision(key) != revision;
    }

    private Content read(
            String file, byte[] document, MessageQueuesSettings configured, @Nullable List<String> damages) {
        List<String> found = new ArrayList<>();
        Map<String, Object> tree = parse(file, document, found);
        SortedMap<String, QueueDefinition> queues = new TreeMap<>();
        if (tree.get("queues") instanceof List<?> list) {
            list.forEach(entry -> read(entry, queues, found));
        } else if (found.isEmpty()) {
            found.add("missing queue list");
        }
        Options options = options(configured, tree.get("options"), found);
        if (!found.isEmpty()) {
            if (damages == null) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "cannot read " + catalog.locate(file) + ": " + String.join("; ", found));
            }
            damages.add("The queue registry is damaged and was saved as " + quarantine(file, document) + ": "
                    + String.join("; ", found));
        }
        return new Content(queues, options);
    }

    private Map<String, Object> parse(String file, byte[] document, List<String> damages) {
        try {
            JsonNode tree = VersionedJson.read(document, catalog.locate(file), VERSION);
            if (tree.path("version").isInt()) {
                return fields(JSON.treeToValue(tree, Object.class));
            }
            damages.add("it has no version");
        } catch (JacksonException e) {
            damages.add("invalid JSON: " + e.getOriginalMessage());
        }
        return Map.of();
    }

    /** The fields of a JSON object; empty for any other value. */
    @SuppressWarnings("unchecked")
    private static Map<String, Object> fields(@Nullable Object json) {
        return json instanceof Map<?, ?> ? (Map<String, Object>) json : new LinkedHashMap<>();
    }

    private static void read(Object stored, Map<String, QueueDefinition> queues, List<String> damages) {
        Map<String, Object> fields = fields(stored);
        if (!(fields.remove("id") instanceof String id) || id.isEmpty()) {
            damages.add("a queue has no id");
            return;
        }
        try {
            boolean declared = Boolean.TRUE.equals(fields.get("declared"));
            Object formerNames = fields.remove(FORMER_NAMES);
            QueueDefinition queue = new QueueDefinition(MessageQueueReader.stored(fields), id, declared);
            if (formerNames instanceof List<?> names) {
                queue = new QueueDefinition(
                        queue.settings(),
                        id,
                        declared,
                        names.stream().map(String::valueOf).toList());
            }
            queues.put(queue.name(), queue);
        } catch (InvalidConfigurationException e) {
            damages.add("queue " + fields.get("name") + " (" + id + "): " + e.problems());
        }
    }

    private static @Nullable Options options(
            MessageQueuesSettings configured, @Nullable Object stored, List<String> damages) {
        try {
            return stored == null ? null : MessageQueueReader.options(configured.options(), fields(stored), configured);
        } catch (InvalidConfigurationException e) {
            damages.add("options: " + e.problems());
            return null;
        }
    }

    private String quarantine(String file, byte[] damaged) {
        int number = 1;
        while (catalog.read(file + "." + number + ".damaged").isPresent()) {
            number++;
        }
        String aside = file + "." + number + ".damaged";
        catalog.write(aside, damaged, Catalog.Durability.DURABLE);
        catalog.delete(file);
        return catalog.locate(aside);
    }

    /** Like {@link #write}, for a content that differs from the stored one only by the created queues. */
    void add(Content next, List<QueueDefinition> created) {
        List<QueueDefinition> all =
                Stream.concat(additions.stream(), created.stream()).toList();
        int count = next.queues().size();
        // Beyond this number of additions, rewriting their file for each new queue has cost about as many bytes as
        // merging them into the main file does.
        if (isShared() || count <= SMALL_QUEUES || all.size() > 2 * Math.sqrt(count)) {
            write(next);
            return;
        }
        catalog.write(additionsKey, encode(null, all), Catalog.Durability.DURABLE);
        additions = all;
        stored = next;
    }

    /** Merges the additions into the main file, and deletes their file. */
    void mergeAdditions() {
        if (!additions.isEmpty()) {
            write(stored);
        }
    }

    /** Replaces the content durably, or leaves the old one on failure. */
    void write(Content next) {
        Set<String> removed = ids(additions);
        removed.retainAll(ids(stored.queues().values()));
        removed.removeAll(ids(next.queues().values()));
        if (!removed.isEmpty()) {
            // A queue that is being deleted is among the additions. Merge those first, or a crash could bring the queue
            // back from their file. The write below then also makes the removal of that file durable.
            mergeAdditions();
        }
        replace(encode(next.options(), next.queues().values()));
        if (!additions.isEmpty()) {
            catalog.delete(additionsKey);
            additions = List.of();
        }
        stored = next;
    }

    private static byte[] encode(@Nullable Options options, Collection<QueueDefinition> queues) {
        Map<String, Object> tree = new LinkedHashMap<>();

        tree.put("version", VERSION);
        if (options != null) {
            tree.put("options", EffectiveConfiguration.options(options));
        }
        tree.put("queues", queues.stream().map(RegistryFile::entry).toList());
        return (JSON.writeValueAsString(tree) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private void replace(byte[] document) {
        byte[] expected = known;
        if (!isShared()) {
            catalog.write(key, document, Catalog.Durability.WITH_BACKUPS);
        } else if (!Arrays.equals(document, expected)) {
            StoreFutures.await(catalog.update(key, found -> {
                if (!Arrays.equals(found.orElse(null), expected) && !Arrays.equals(found.orElse(null), document)) {
                    throw new ConflictException();
                }
                return document;
            }));
            known = document;
        }
    }

    private static Map<String, Object> entry(QueueDefinition queue) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", queue.id());
        fields.put("declared", queue.declared());
        if (queue.hasNameHistory()) {
            fields.put(FORMER_NAMES, queue.formerNames());
        }
        fields.putAll(EffectiveConfiguration.queue(queue.settings(), Map.of()));
        return fields;
    }
}
