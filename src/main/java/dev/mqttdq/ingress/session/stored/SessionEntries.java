package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored entries behind {@link SessionStore}, by session key. A key is a client ID or, for one of several bridges
 * that subscribe with the same exact client ID, that ID with the bridge's name. Such keys have a document of their own,
 * so that every key of the main document is a client ID. Thread-safe.
 */
public final class SessionEntries {

    /** Separates the client ID from the bridge's name in a key. MQTT does not allow this character in a client ID. */
    private static final char SEPARATOR = '\0';

    private static final String SHARED_SUFFIX = ".shared";
    private static final int SHARED_VERSION = 1;

    private final Catalog catalog;
    private final String document;
    private final StoredProperties main;
    private final StoredProperties shared;

    /**
     * An index of the keys by bridge. It avoids a scan of all entries for every bridge and queue in each pass of the
     * lifecycle manager, during which their sessions also change the entries.
     */
    private final Map<String, Set<String>> keysByBridge = new HashMap<>();

    /** The keys by each of their endings that starts with a dot. It spares a queue the same scan for its ID. */
    private final NavigableMap<String, Set<String>> keysBySuffix = new TreeMap<>();

    private long indexedModifications = -1;

    SessionEntries(StoredProperties main, Catalog catalog, String document, Consumer<String> onFailure) {
        this.main = main;
        this.catalog = catalog;
        this.document = document;
        shared = new StoredProperties(catalog, document + SHARED_SUFFIX, SHARED_VERSION, onFailure);
    }

    static String sharedKey(String clientId, String bridge) {
        return clientId + SEPARATOR + bridge;
    }

    public static String clientId(String key) {
        int end = key.indexOf(SEPARATOR);
        return end < 0 ? key : key.substring(0, end);
    }

    private StoredProperties document(String key) {
        return key.indexOf(SEPARATOR) < 0 ? main : shared;
    }

    Set<String> names() {
        return Stream.concat(main.names().stream(), shared.names().stream()).collect(Collectors.toUnmodifiableSet());
    }

    Set<String> sharedNames() {
        return shared.names();
    }

    @Nullable
    SessionEntry get(String key) {
        String text = document(key).get(key);
        return text == null ? null : SessionEntry.decode(text);
    }

    /** @param entry null to remove it */
    synchronized void put(String key, @Nullable SessionEntry entry) {
        StoredProperties stored = document(key);
        if (entry == null) {
            stored.put(key, null);
            return;
        }
        String before = stored.get(key);
        String after = entry.encode();
        if (onlyAdds(before, entry)) {
            stored.putLazily(key, after);
        } else {
            stored.put(key, after);
        }
        // Update the index in place if this is the only change since it was built. After any other change, the next
        // lookup rebuilds it.
        boolean keepsBridge =
                before == null || SessionEntry.decode(before).bridge().equals(entry.bridge());
        boolean isOnlyChange = !after.equals(before) && modifications() == indexedModifications + 1;
        if (keepsBridge && isOnlyChange) {
            index(key, entry);
            indexedModifications++;
        }
    }

    synchronized List<String> keysOf(String bridge) {
        refreshIndexes();
        return List.copyOf(keysByBridge.getOrDefault(bridge, Set.of()));
    }

    /** The keys that contain this ID after a dot, as a queue's client ID does. */
    synchronized List<String> keysWithId(String id) {
        refreshIndexes();
        String start = "." + id;
        Set<String> found = new TreeSet<>();
        keysBySuffix.subMap(start, start + Character.MAX_VALUE).values().forEach(found::addAll);
        return List.copyOf(found);
    }

    private void refreshIndexes() {
        long now = modifications();
        if (now != indexedModifications) {
            keysByBridge.clear();
            keysBySuffix.clear();
            for (String key : names()) {
                SessionEntry entry = get(key);
                if (entry != null) {
                    index(key, entry);
                }
            }
            indexedModifications = now;
        }
    }

    private void index(String key, SessionEntry entry) {
        keysByBridge.computeIfAbsent(entry.bridge(), bridge -> new TreeSet<>()).add(key);
        for (int dot = key.indexOf('.'); dot >= 0; dot = key.indexOf('.', dot + 1)) {
            keysBySuffix
                    .computeIfAbsent(key.substring(dot), suffix -> new TreeSet<>())
                    .add(key);
        }
    }

    /**
     * Whether a change only adds a session or granted filters. Such a change may be written lazily: if a crash undoes
     * it, the session just subscribes again.
     */
    private static boolean onlyAdds(@Nullable String before, SessionEntry after) {
        return before == null || before.equals(after.revoking(any -> true).encode());
    }

    CompletableFuture<?> flush(String key) {
        return catalog.flush(key.indexOf(SEPARATOR) < 0 ? document : document + SHARED_SUFFIX);
    }

    void deferWith(Executor delayed) {
        main.deferWith(delayed);
    }

    boolean retry() {
        boolean mainSaved = main.retry();
        return shared.retry() && mainSaved;
    }

    /**
     * Retries a failed write, and returns whether all changes are durable. With a shared catalog it does neither and
     * returns true, because that catalog writes asynchronously, and an instance that no longer owns the session must
     * not retry.
     */
    boolean ensureSaved() {
        return catalog.isShared() || retry();
    }

    long modifications() {
        return main.modifications() + shared.modifications();
    }
}
