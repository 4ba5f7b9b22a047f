package dev.mqttdq.lifecycle;

import dev.mqttdq.status.Pause;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Keeps the pause of a bridge or queue until it is resumed. The unit is paused while its document exists, whatever
 * that contains. The content only adds the details: {@code {"since":"2026-01-15T10:00:00Z","by":"ann","version":1}}.
 *
 * <p>The unit's manager makes the changes, and any thread may call {@link #get}.
 */
public final class StoredPause {

    private static final int VERSION = 1;

    private final Catalog catalog;
    private final String key;

    /**
     * The cached pause, so that a status request needs no disk access. It is not used with a shared catalog, which is
     * in memory already and which other instances may change.
     */
    private volatile @Nullable Pause cached;

    private boolean loaded;

    public StoredPause(Catalog catalog, String key) {
        this.catalog = catalog;
        this.key = key;
    }

    /** Reads the stored pause, unless that was done already. Throws {@link StorageException} if the read fails. */
    public void load() {
        if (!loaded) {
            cached = read();
            loaded = true;
        }
    }

    /** Null unless the unit is paused. Does not block, and is reliable only after {@link #load}. */
    public @Nullable Pause get() {
        return catalog.isShared() ? read() : cached;
    }

    private @Nullable Pause read() {
        return catalog.read(key).map(StoredPause::parse).orElse(null);
    }

    private static Pause parse(byte[] document) {
        try {
            Pause details = JsonMapper.shared()
                    .readerFor(Pause.class)
                    .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .readValue(document);
            return details == null ? Pause.UNATTRIBUTED : details;
        } catch (JacksonException emptyOrDamaged) {
            return Pause.UNATTRIBUTED;
        }
    }

    /**
     * Pauses the unit, or resumes it if the argument is null. A unit that is paused already keeps the time and the user
     * of its first pause.
     *
     * @throws StorageException if the change cannot be stored. Unless the catalog is shared, it applies nevertheless
     *     until the process ends.
     */
    public void set(@Nullable Pause requested) {
        Pause earlier = get();
        Pause next = requested != null && earlier != null ? earlier : requested;
        cached = next;
        loaded = true;
        if (next == null) {
            catalog.deleteDurably(key);
        } else {
            write(next);
        }
    }

    private void write(Pause pause) {
        ObjectNode document = JsonMapper.shared().<ObjectNode>valueToTree(pause).put("version", VERSION);
        try {
            catalog.write(key, JsonMapper.shared().writeValueAsBytes(document), Catalog.Durability.DURABLE);
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.FULL) {
                throw e;
            }
            // An empty document still fits on a full disk, and only the details are lost.
            catalog.mark(key);
        }
    }
}
