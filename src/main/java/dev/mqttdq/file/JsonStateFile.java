package dev.mqttdq.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A small versioned JSON file with state that the service can run without, so failures are logged and not thrown. A
 * file of a newer version is neither read nor replaced. Not thread-safe.
 */
public final class JsonStateFile<T> {

    private static final Logger log = LoggerFactory.getLogger(JsonStateFile.class);
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .build();

    private final Path path;
    private final int version;
    private final Class<T> type;
    private final Consumer<ObjectNode> upgrade;
    private @Nullable T stored;
    private boolean newer;
    private boolean failing;

    public JsonStateFile(Path path, int version, Class<T> type) {
        this(path, version, type, content -> {});
    }

    /** @param upgrade turns the content of an older version into that of this one */
    public JsonStateFile(Path path, int version, Class<T> type, Consumer<ObjectNode> upgrade) {
        this.upgrade = upgrade;
        this.path = path;
        this.version = version;
        this.type = type;
    }

    /** Empty if the file is missing or unusable. */
    public Optional<T> read() {
        if (Files.notExists(path)) {
            return Optional.empty();
        }
        try {
            ObjectNode content = JSON.readTree(Files.readAllBytes(path)).asObject();
            newer = content.path("version").asInt(0) > version;
            if (newer) {
                log.warn("Ignoring {}: a newer release wrote it. Upgrade again or delete the file", path);
            } else {
                upgrade.accept(content);
                stored = JSON.treeToValue(content, type);
            }
        } catch (IOException | JacksonException e) {
            // Log only the exception's class, because a parser's message quotes the file's content.
            log.warn(
                    "Ignoring {}: it is unreadable or corrupt ({})",
                    path,
                    e.getClass().getSimpleName());
        }
        return Optional.ofNullable(stored);
    }

    /**
     * Replaces the file atomically and durably, unless it already has this content. Returns whether the file has this
     * content afterwards.
     */
    public boolean write(T content) {
        if (newer || content.equals(stored)) {
            return !newer;
        }
        ObjectNode json = JSON.createObjectNode().put("version", version).setAll(JSON.<ObjectNode>valueToTree(content));
        try {
            AtomicFile.write(Disk.REAL, path, ByteBuffer.wrap(JSON.writeValueAsBytes(json)));
            stored = content;
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                log.warn("Cannot write {} ({}); retrying. Check free space and permissions", path, e.toString());
            }
            failing = true;
        }
        return !failing;
    }

    /** Deletes the file, if this object has read or written it, so that outdated content is not read again. */
    public void delete() {
        if (stored != null) {
            stored = null;
            try {
                Disk.REAL.delete(path);
            } catch (IOException e) {
                log.warn("Cannot delete the outdated {} ({}); check its permissions", path, e.toString());
            }
        }
    }
}
