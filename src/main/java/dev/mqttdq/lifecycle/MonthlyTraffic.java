package dev.mqttdq.lifecycle;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.LinkMeters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.time.Duration;
import java.time.InstantSource;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * The bytes that the link to each remote has carried in each UTC month, across restarts. To reduce the wear on flash
 * storage, they are saved only when they have grown by one percent, once an hour, and at the stop. Each save adds to
 * the stored totals, so instances that share a catalog count together. The bytes of a remote that is no longer
 * configured count for a remote with the same server, so that a rename keeps them. Thread-safe; reading never waits for
 * a save.
 */
public final class MonthlyTraffic implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MonthlyTraffic.class);

    private static final String KEY = "link-bytes.properties";

    /** Version 2 adds the servers. */
    private static final int VERSION = 2;

    /** Followed by a remote's name, the key of the hash of its server. */
    private static final String SERVER = "server.";

    /**
     * The number of months that are stored. Only two are shown, but more are kept so that entries from a wrong system
     * clock do not displace those two.
     */
    private static final int KEPT_MONTHS = 4;

    private static final int SAVED_GROWTH_DIVISOR = 100;
    private static final long MIN_SAVED_BYTES = 256 << 10;
    private static final Duration MIN_SAVE_INTERVAL = Duration.ofMinutes(1);
    private static final Duration MAX_SAVE_INTERVAL = Duration.ofHours(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The byte counts at one moment.
     *
     * @param stored the counts in the catalog, by {@code <month>/<remote>}
     * @param unsaved the bytes counted since the last save, with the same keys
     * @param metered the reading of each remote's byte meter up to which its bytes are included in the other two maps
     */
    private record Totals(Map<String, Long> stored, Map<String, Long> unsaved, Map<String, Long> metered) {}

    private record Save(Map<String, Long> bytes, CompletableFuture<Void> result) {}

    private final LinkMeters meters;
    private final Supplier<Map<String, String>> configuredServers;

    /** The hash of the last known server of each remote, also of removed ones. */
    private final Map<String, String> servers = new ConcurrentHashMap<>();

    private final Catalog catalog;
    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final Waiter waiter;

    private volatile Totals totals;
    private @Nullable Save pending;
    private long savedAtNanos;
    private long revision;
    private boolean failing;

    /** @param configuredServers the server of each configured remote, by its name */
    public MonthlyTraffic(
            LinkMeters meters,
            Supplier<Map<String, String>> configuredServers,
            Catalog catalog,
            InstantSource clock,
            LongSupplier nanoTime,
            Waiter waiter) {
        this.waiter = waiter;
        this.meters = meters;
        this.configuredServers = configuredServers;
        this.catalog = catalog;
        this.clock = clock;
        this.nanoTime = nanoTime;
        savedAtNanos = nanoTime.getAsLong();
        totals = new Totals(load(), Map.of(), Map.of());
        noteServers();
    }

    /** The bytes of the current month, by remote. */
    public Map<String, Long> thisMonth() {
        return of(month());
    }

    public Map<String, Long> lastMonth() {
        return of(month().minusMonths(1));
    }

    private YearMonth month() {
        return YearMonth.from(clock.instant().atOffset(ZoneOffset.UTC));
    }

    private Map<String, Long> of(YearMonth month) {
        Totals now = withReadings(totals);
        String prefix = month + "/";
        SortedMap<String, String> configured = noteServers();
        Map<String, Long> byRemote = new TreeMap<>();
        sum(now.stored, now.unsaved, 1).forEach((key, bytes) -> {
            if (key.startsWith(prefix)) {
                byRemote.merge(currentName(key.substring(prefix.length()), configured), bytes, Long::sum);
            }
        });
        return byRemote;
    }

    /** Remembers the servers of the configured remotes, and returns their hashes. */
    private SortedMap<String, String> noteServers() {
        SortedMap<String, String> configured = new TreeMap<>(configuredServers.get());
        // Keep only a hash, because an address may come from a secret variable.
        configured.replaceAll((remote, server) -> ClientIdHash.of(server));
        servers.putAll(configured);
        return configured;
    }

    private String currentName(String remote, SortedMap<String, String> configured) {
        if (configured.containsKey(remote)) {
            return remote;
        }
        String server = servers.get(remote);
        return configured.entrySet().stream()
                .filter(other -> other.getValue().equals(server))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(remote);
    }

    private Totals withReadings(Totals before) {
        Map<String, Long> metered = meters.totals();
        String prefix = month() + "/";
        Map<String, Long> added = new TreeMap<>();
        sum(metered, before.metered, -1).forEach((remote, bytes) -> added.put(prefix + remote, bytes));
        return new Totals(before.stored, sum(before.unsaved, added, 1), metered);
    }

    /** Adds the second map to the first, or subtracts it if the sign is -1. Entries that come to zero are omitted. */
    private static Map<String, Long> sum(Map<String, Long> some, Map<String, Long> others, int sign) {
        Map<String, Long> sums = new TreeMap<>(some);
        others.forEach((key, bytes) -> sums.merge(key, sign * bytes, Long::sum));
        sums.values().removeIf(bytes -> bytes == 0);
        return sums;
    }

    /** Assigns the latest bytes to their month, and saves them if that is due. */
    @Scheduled(fixedRate = 10_000)
    synchronized void update() {
        noteServers();
        totals = withReadings(totals);
        if (pending == null && isSaveDue()) {
            beginSave();
        }
        finishSave();
        if (pending == null && catalog.revision(KEY) != revision) {
            totals = new Totals(load(), totals.unsaved, totals.metered);
        }
    }

    private boolean isSaveDue() {
        Duration since = Duration.ofNanos(nanoTime.getAsLong() - savedAtNanos);
        if (totals.unsaved.isEmpty() || since.compareTo(MIN_SAVE_INTERVAL) < 0) {
            return false;
        }
        return since.compareTo(MAX_SAVE_INTERVAL) >= 0
                || totals.unsaved.keySet().stream().anyMatch(this::hasGrown);
    }

    private boolean hasGrown(String key) {
        long step = totals.stored.getOrDefault(key, 0L) / SAVED_GROWTH_DIVISOR;
        return totals.unsaved.getOrDefault(key, 0L) >= Math.max(MIN_SAVED_BYTES, step);
    }

    private Save beginSave() {
        Map<String, Long> bytes = totals.unsaved;
        savedAtNanos = nanoTime.getAsLong();
        Save save = new Save(bytes, catalog.update(KEY, document -> encode(sum(decode(document), bytes, 1))));
        pending = save;
        return save;
    }

    private void finishSave() {
        Save save = pending;
        if (save == null || !save.result.isDone()) {
            return;
        }
        pending = null;
        Throwable failure = save.result.handle((done, thrown) -> thrown).join();
        if (failure == null) {
            totals = new Totals(sum(totals.stored, save.bytes, 1), sum(totals.unsaved, save.bytes, -1), totals.metered);
        } else if (!failing) {
            log.warn("Cannot save the byte counts of the links: {}; retrying", failure.getMessage());
        }
        failing = failure != null;
    }

    private Map<String, Long> load() {
        revision = catalog.revision(KEY);
        try {
            return decode(catalog.read(KEY));
        } catch (StorageException e) {
            log.warn("Cannot read the byte counts of the links: {}; they start at 0", e.getMessage());
            return Map.of();
        }
    }

    private Map<String, Long> decode(Optional<byte[]> document) {
        Properties stored = VersionedProperties.parse(document, catalog.locate(KEY), VERSION)
                .properties();
        Map<String, Long> bytes = new TreeMap<>();
        for (String key : stored.stringPropertyNames()) {
            String value = stored.getProperty(key);
            if (key.contains("/") && value.matches("\\d{1,18}")) {
                bytes.put(key, Long.parseLong(value));
            } else if (key.startsWith(SERVER)) {
                servers.putIfAbsent(key.substring(SERVER.length()), value);
            }
        }
        return bytes;
    }

    private byte[] encode(Map<String, Long> bytes) {
        List<String> newest = bytes.keySet().stream()
                .map(MonthlyTraffic::monthOf)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .limit(KEPT_MONTHS)
                .toList();
        String current = month().toString();
        Properties stored = new Properties();
        bytes.forEach((key, count) -> {
            if (newest.contains(monthOf(key)) || monthOf(key).equals(current)) {
                stored.setProperty(key, Long.toString(count));
                String remote = key.substring(key.indexOf('/') + 1);
                String server = servers.get(remote);
                if (server != null) {
                    stored.setProperty(SERVER + remote, server);
                }
            }
        });
        return new VersionedProperties(VERSION, stored).encode();
    }

    private static String monthOf(String key) {
        return key.substring(0, key.indexOf('/'));
    }

    @Override
    public synchronized void close() {
        totals = withReadings(totals);
        finishSave();
        if (pending == null && !totals.unsaved.isEmpty()) {
            waiter.awaitAll(List.of(beginSave().result), CLOSE_TIMEOUT);
            finishSave();
        }
    }
}
