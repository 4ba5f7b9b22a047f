package dev.mqttdq.store.kafka.ownership;

import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.kafka.catalog.KafkaCatalog;
import dev.mqttdq.store.kafka.ownership.UnitTable.Unit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the {@link UnitTable}. Only the instance that owns a bridge or queue can change its entry.
 * Thread-safe.
 */
public final class UnitTableStore {
    private static final Logger log = LoggerFactory.getLogger(UnitTableStore.class);
    private static final int READABLE_ID_LENGTH = 60;

    private final EngineSettings settings;
    private final KafkaCatalog catalog;
    private final SlotGroup group;
    private final Set<String> placing = ConcurrentHashMap.newKeySet();
    private final Pattern logTopic;
    private volatile UnitTable table = UnitTable.decode(Optional.empty());
    private long revision = -1;

    public UnitTableStore(EngineSettings settings, KafkaCatalog catalog, SlotGroup group) {
        this.settings = settings;
        this.catalog = catalog;
        this.group = group;
        // A deployment's name has no dot, so the prefix is that of no other deployment.
        logTopic = Pattern.compile(Pattern.quote(settings.deployment())
                + "\\.(bridge|queue)-[A-Za-z0-9-]*-[0-9a-f]{8}\\.([0-9]+|(dead|delivered)-[0-9a-f]{8})");
    }

    /** Reloads the table if its document has changed. Called by the thread that follows the catalog. */
    public void refresh() {
        long stored = catalog.revision(UnitTable.KEY);
        if (stored != revision) {
            table = UnitTable.decode(catalog.read(UnitTable.KEY));
            revision = stored;
        }
    }

    public UnitTable table() {
        return table;
    }

    /** Whether the name has the form that this deployment gives to its log topics. */
    public boolean isLogTopic(String topic) {
        return logTopic.matcher(topic).matches();
    }

    public @Nullable Unit find(LogId root) {
        return table.units().get(root.location());
    }

    public Unit get(LogId root) {
        return Optional.ofNullable(find(root)).orElseThrow(() -> notOwned(root));
    }

    /**
     * The writer of a unit's slot; throws if this instance does not own the unit. A writer that is still claiming its
     * slot is never returned. It is waiting for the catalog, so a catalog change that waited for it would deadlock.
     */
    public SlotWriter writer(LogId root) {
        return Optional.ofNullable(group.writer(get(root).slot()))
                .filter(writer -> !writer.isClaiming())
                .orElseThrow(() -> notOwned(root));
    }

    private static StorageException notOwned(LogId root) {
        return new StorageException(StorageException.Kind.IO, "this instance does not own " + root);
    }

    /**
     * Adds a new unit to the table and chooses its slot. Does not block, and does nothing if the unit is already
     * listed.
     */
    void place(LogId root, boolean pinned) {
        String key = root.location();
        if (find(root) != null || !placing.add(key)) {
            return;
        }
        String readable =
                key.substring(0, Math.min(key.length(), READABLE_ID_LENGTH)).replaceAll("[^A-Za-z0-9]", "-");
        String id = settings.deployment() + "." + readable + "-"
                + UUID.randomUUID().toString().substring(0, 8);
        update(
                        Lease.PERMANENT,
                        next -> next.units()
                                .putIfAbsent(
                                        key,
                                        new Unit(
                                                id,
                                                pinned ? UnitTable.FIRST_SLOT : next.leastUsedSlot(settings.maxSlots()),
                                                0,
                                                List.of(),
                                                null,
                                                null)))
                .whenComplete((done, failure) -> {
                    placing.remove(key);
                    if (failure != null) {
                        log.debug("Cannot place {}; the caller retries", root, failure);
                    }
                });
    }

    /**
     * Changes a local unit, and blocks until that is committed.
     *
     * @param change returns null to remove the unit; may modify the rest of the table
     */
    public void change(LogId root, BiFunction<Unit, UnitTable, @Nullable Unit> change) {
        SlotWriter writer = writer(root);
        StoreFutures.await(update(writer, next -> {
            Unit unit = next.units().get(root.location());
            if (unit == null || unit.slot() != writer.slot()) {
                throw notOwned(root);
            }
            Set<String> before = next.topics();
            Unit changed = change.apply(unit, next);
            next.units().compute(root.location(), (key, old) -> changed);
            next.trash().addAll(before);
            next.trash().removeAll(next.topics());
        }));
    }

    /** Deletes a unit with its topics and documents, if it exists. */
    public void delete(LogId root) {
        if (find(root) != null) {
            catalog.deleteAll(root + "/", writer(root));
            change(root, (unit, next) -> null);
        }
    }

    public CompletableFuture<Void> update(Lease guard, Consumer<UnitTable> change) {
        return catalog.update(
                UnitTable.KEY,
                stored -> {
                    UnitTable next = UnitTable.decode(stored);
                    change.accept(next);
                    return next.encode();
                },
                guard);
    }
}
