package dev.mqttdq.queues;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.MessageQueuesSettings;
import dev.mqttdq.config.MessageQueuesSettings.Options;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.file.PrivateFiles;
import dev.mqttdq.file.VersionedFile;
import dev.mqttdq.store.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The stored half of the {@link QueueRegistry}: one JSON file, always replaced as a whole, its last versions beside it.
 *
 * <pre>
 * {
 *   "version": 1,
 *   "options": {…},                    as PUT /queues/config takes them; only where they were set there
 *   "queues": [
 *     {"id": "…", "declared": false, "name": "…", "topic_filter": "…", …}   as POST /queues takes them
 *   ]
 * }
 * </pre>
 */
final class RegistryFile {

    private static final int VERSION = 1;
    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    private final Path path;
    private final VersionedFile file;

    RegistryFile(Path path) {
        this.path = path;
        this.file = new VersionedFile(path);
    }

    /** Queues by name, and the options where they are not those of the configuration. */
    record Content(
            SortedMap<String, QueueDefinition> queues,
            @Nullable Options options) {

        static final Content NONE = new Content(new TreeMap<>(), null);
    }

    /**
     * Reads what can be read; a file with any damage is moved aside first, so that nothing of it is overwritten.
     *
     * @param configured what stored options are based on
     * @param damages gets what could not be read, and where the whole file was put
     * @throws StorageException if the disk fails, or a later version of the service has written the file
     */
    Content read(MessageQueuesSettings configured, List<String> damages) {
        if (Files.notExists(path)) {
            return Content.NONE;
        }
        List<String> found = new ArrayList<>();
        try {
            Map<String, Object> tree = parse(found);
            SortedMap<String, QueueDefinition> queues = new TreeMap<>();
            if (tree.get("queues") instanceof List<?> list) {
                list.forEach(stored -> read(stored, queues, found));
            } else if (found.isEmpty()) {
                found.add("it has no list of queues");
            }
            Options options = options(configured, tree.get("options"), found);
            if (!found.isEmpty()) {
                damages.add("The registry of queues was damaged and is kept as " + moveAside() + ": "
                        + String.join("; ", found));
            }
            return new Content(queues, options);
        } catch (IOException e) {
            throw StorageException.of("cannot read", path, e);
        }
    }

    private Map<String, Object> parse(List<String> damages) throws IOException {
        try {
            Map<String, Object> tree = fields(JSON.readValue(Files.readAllBytes(path), Object.class));
            if (tree.get("version") instanceof Integer version) {
                if (version > VERSION) {
                    throw StorageException.newer(path + " (layout " + version + ")", VERSION);
                }
                return tree;
            }
            damages.add("it has no version");
        } catch (JacksonException e) {
            damages.add("it is no JSON: " + e.getOriginalMessage());
        }
        return Map.of();
    }

    /** The fields of an object of JSON, whose names are always text; none where it is something else. */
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

    private Path moveAside() throws IOException {
        Path aside;
        int number = 1;
        do {
            aside = path.resolveSibling(path.getFileName() + "." + number + ".damaged");
            number++;
        } while (Files.exists(aside));
        return Files.move(path, aside);
    }

    /** Replaces the content; it is on disk when this returns. Where the disk fails the old content stands. */
    void write(Content content) {
        Map<String, Object> tree = new LinkedHashMap<>();
        tree.put("version", VERSION);
        if (content.options() != null) {
            tree.put("options", EffectiveConfiguration.options(content.options()));
        }
        tree.put(
                "queues",
                content.queues().values().stream().map(RegistryFile::stored).toList());
        try {
            PrivateFiles.createDirectoryOf(path);
            file.replace(JSON.writeValueAsString(tree) + "\n");
        } catch (IOException e) {
            throw StorageException.of("cannot write", path, e);
        }
    }

    private static Map<String, Object> stored(QueueDefinition queue) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", queue.id());
        fields.put("declared", queue.declared());
        fields.putAll(EffectiveConfiguration.queue(queue.settings(), Map.of()));
        return fields;
    }
}
