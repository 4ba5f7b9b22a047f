package dev.mqttdq.queues.registry;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.settings.MessageQueueSettings;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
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
 *   "version": 1,
 *   "options": {…},                    as in PUT /queues/config; present only if set there
 *   "queues": [
 *     {"id": "…", "declared": false, "name": "…", "topic_filter": "…", …}   as in POST /queues
 *   ]
 * }
 * </pre>
 */
final class RegistryFile {

    /** The lowest version that holds the content is written, so that older instances can read as much as possible. */
    private static final int VERSION = 3;

    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    private final Catalog catalog;
    private final String key;
    private long revision;
    /** The document that the registry in memory is based on. */
    private byte @Nullable [] known;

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
        Content content = document == null ? Content.NONE : read(document, configured, damages);
        revision = latest;
        known = document;
        return content;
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

    private Content read(byte[] document, MessageQueuesSettings configured, @Nullable List<String> damages) {
        List<String> found = new ArrayList<>();
        Map<String, Object> tree = parse(document, found);
        SortedMap<String, QueueDefinition> queues = new TreeMap<>();
        if (tree.get("queues") instanceof List<?> list) {
            list.forEach(stored -> read(stored, queues, found));
        } else if (found.isEmpty()) {
            found.add("missing queue list");
        }
        Options options = options(configured, tree.get("options"), found);
        if (!found.isEmpty()) {
            if (damages == null) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "cannot read " + catalog.locate(key) + ": " + String.join("; ", found));
            }
            damages.add("The queue registry is damaged and was saved as " + quarantine(document) + ": "
                    + String.join("; ", found));
        }
        return new Content(queues, options);
    }

    private Map<String, Object> parse(byte[] document, List<String> damages) {
        try {
            JsonNode tree = VersionedJson.read(document, catalog.locate(key), VERSION);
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
            QueueDefinition queue = new QueueDefinition(MessageQueueReader.stored(fields), id, declared);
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

    private String quarantine(byte[] damaged) {
        int number = 1;
        while (catalog.read(key + "." + number + ".damaged").isPresent()) {
            number++;
        }
        String aside = key + "." + number + ".damaged";
        catalog.write(aside, damaged, Catalog.Durability.DURABLE);
        catalog.delete(key);
        return catalog.locate(aside);
    }

    /** Replaces the content durably, or leaves the old one on failure. */
    void write(Content content) {
        Map<String, Object> tree = new LinkedHashMap<>();
        tree.put("version", versionOf(content));
        if (content.options() != null) {
            tree.put("options", EffectiveConfiguration.options(content.options()));
        }
        tree.put(
                "queues",
                content.queues().values().stream().map(RegistryFile::stored).toList());
        byte[] document = (JSON.writeValueAsString(tree) + "\n").getBytes(StandardCharsets.UTF_8);
        byte[] expected = known;
        if (!isShared()) {
            catalog.write(key, document, Catalog.Durability.WITH_BACKUPS);
        } else if (!Arrays.equals(document, expected)) {
            StoreFutures.await(catalog.update(key, stored -> {
                if (!Arrays.equals(stored.orElse(null), expected) && !Arrays.equals(stored.orElse(null), document)) {
                    throw new ConflictException();
                }
                return document;
            }));
            known = document;
        }
    }

    private static int versionOf(Content content) {
        return Stream.concat(
                        content.queues().values().stream().map(QueueDefinition::settings),
                        Stream.ofNullable(content.options())
                                .map(Options::autoCreate)
                                .flatMap(templates -> Stream.of(templates.regular(), templates.lastValue())))
                .mapToInt(queue -> queue == null ? 1 : versionOf(queue))
                .max()
                .orElse(1);
    }

    private static int versionOf(MessageQueueSettings queue) {
        if (queue.hasGroups()
                || queue.maxGroupMessages() < Long.MAX_VALUE
                || queue.waitsWhenFull()
                || !queue.unsubscribeGrace().isZero()) {
            return 3;
        }
        return queue.source() == null ? 1 : 2;
    }

    private static Map<String, Object> stored(QueueDefinition queue) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", queue.id());
        fields.put("declared", queue.declared());
        fields.putAll(EffectiveConfiguration.queue(queue.settings(), Map.of()));
        return fields;
    }
}
