package dev.mqttdq.store.catalog;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A {@link VersionedProperties} document whose entries may have different writers. A change is visible at once and is
 * merged into the stored document; after a failure, it is saved with the next change or {@link #retry}. Thread-safe.
 */
public final class StoredProperties {
    /** A document up to this size is cheap enough to rewrite for each change. */
    private static final int SMALL_ENTRIES = 100;

    private final Catalog catalog;
    private final String key;
    private final int version;
    private final Consumer<String> onFailure;
    /** The changes that have not been saved yet. An empty value stands for a removal. */
    private final Map<String, Optional<String>> unsaved = new HashMap<>();

    private VersionedProperties current;
    private long revision;
    private long modifications;
    private boolean failing;
    private boolean deferred;
    private @Nullable Executor later;

    /** @param onFailure receives the reason why a change was not saved */
    public StoredProperties(Catalog catalog, String key, int version, Consumer<String> onFailure) {
        this.catalog = catalog;
        this.key = key;
        this.version = version;
        this.onFailure = onFailure;
        revision = catalog.revision(key);
        current = VersionedProperties.read(catalog, key, version);
    }

    private Properties properties() {
        long stored = catalog.revision(key);
        if (stored != revision) {
            current = VersionedProperties.read(catalog, key, version);
            apply(unsaved, current.properties());
            revision = stored;
            modifications++;
        }
        return current.properties();
    }

    private static void apply(Map<String, Optional<String>> changes, Properties target) {
        changes.forEach((name, value) -> target.compute(name, (same, old) -> value.orElse(null)));
    }

    /**
     * A counter that increases with each change by any writer, so that a caller can cache what it derives from the
     * entries.
     */
    public synchronized long modifications() {
        properties();
        return modifications;
    }

    public synchronized Set<String> names() {
        return properties().stringPropertyNames();
    }

    public synchronized @Nullable String get(String name) {
        return properties().getProperty(name);
    }

    /** @param value null to remove the entry */
    public synchronized void put(String name, @Nullable String value) {
        if (!Objects.equals(value, get(name))) {
            unsaved.put(name, Optional.ofNullable(value));
            save();
        }
    }

    /** Enables {@link #putLazily}. The executor must run each task after a short delay, or before the service stops. */
    public synchronized void deferWith(Executor delayed) {
        later = delayed;
    }

    /**
     * Makes a change whose loss in a crash does no harm. If the document is large and not shared, it is saved after a
     * delay, so that changing many of its entries does not rewrite it for each one.
     */
    public synchronized void putLazily(String name, String value) {
        if (later == null || catalog.isShared() || properties().size() <= SMALL_ENTRIES) {
            put(name, value);
        } else if (!value.equals(get(name))) {
            unsaved.put(name, Optional.of(value));
            properties().setProperty(name, value);
            modifications++;
            if (!deferred) {
                deferred = true;
                later.execute(this::saveDeferred);
            }
        }
    }

    private synchronized void saveDeferred() {
        if (deferred) {
            save();
        }
    }

    /** Converts all values in one write, if the document has an older version. */
    public synchronized void migrate(UnaryOperator<String> conversion) {
        if (current.version() < version) {
            names().forEach(name ->
                    unsaved.put(name, Optional.ofNullable(get(name)).map(conversion)));
            save();
        }
    }

    /**
     * Saves the deferred changes, and retries a failed write without reporting its failure again. Returns whether all
     * changes are saved.
     */
    public synchronized boolean retry() {
        if (failing) {
            save(reason -> {});
        }
        saveDeferred();
        return !failing;
    }

    private void save() {
        save(onFailure);
    }

    private void save(Consumer<String> report) {
        deferred = false;
        Map<String, Optional<String>> changes = Map.copyOf(unsaved);
        apply(changes, current.properties());
        modifications++;
        catalog.update(key, document -> {
                    Properties merged = VersionedProperties.parse(document, catalog.locate(key), version)
                            .properties();
                    apply(changes, merged);
                    return new VersionedProperties(version, merged).encode();
                })
                .whenComplete((done, failure) -> saved(changes, failure, report));
    }

    private synchronized void saved(
            Map<String, Optional<String>> changes, @Nullable Throwable failure, Consumer<String> report) {
        failing = failure != null;
        if (failure == null) {
            changes.forEach(unsaved::remove);
        } else {
            report.accept(String.valueOf(
                    (failure instanceof CompletionException ? Objects.requireNonNull(failure.getCause()) : failure)
                            .getMessage()));
        }
    }
}
