package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.session.stored.SessionEntry.Filter;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored record of this instance's sessions at source brokers, with one {@link SessionEntry} for each. Without it,
 * a session would keep collecting messages for a bridge or filter that was removed while the service was stopped, and
 * renaming a bridge or remote would abandon the session's backlog. A session's <i>key</i> is its client ID, followed by
 * the bridge's name if several bridges share that ID. Thread-safe.
 */
public final class SessionStore {

    private static final Logger log = LoggerFactory.getLogger(SessionStore.class);

    /**
     * Version 1 had no line for the bridge. Versions 1 and 2 had no header, so each entry is recognized by its shape.
     */
    private static final int VERSION = 3;

    private static final int PROTOCOLS_VERSION = 1;
    private static final int EXCLUSIVE_VERSION = 1;

    private final SessionEntries entries;
    private final DropBaselines dropBaselines;
    private final SessionOwners owners;

    /** The protocol version of each session whose last connection did not use MQTT 5. */
    private final StoredProperties legacyProtocols;

    /** The session that owns the only connection of a remote that allows just one, by the remote's name and server. */
    private final StoredProperties exclusive;

    private final SessionServers servers;

    /** For each session at a bridge's former source, the key of the session that replaces it, and will drain it. */
    private final Map<String, String> successors = new HashMap<>();

    /**
     * The servers that still deliver the backlog of a filter after its UNSUBSCRIBE. They are not stored, because
     * another broker may have the address after a restart.
     */
    private final Set<String> serversKeepingBacklog = ConcurrentHashMap.newKeySet();

    /** When each session was last seen without a backlog at its broker. Outlives a reload, but not a restart. */
    private final Map<String, Long> keptUpAtNanos = new ConcurrentHashMap<>();

    private final SessionCallbacks callbacks = new SessionCallbacks();

    /**
     * For each server and client ID that several bridges share, their names by session key. It is a copy in memory,
     * because I/O threads must not wait for the catalog.
     */
    private volatile Map<List<String>, Map<String, String>> sharedSessions = Map.of();

    public SessionStore(Catalog catalog, String key) {
        owners = new SessionOwners(catalog, key + ".owners");
        dropBaselines = new DropBaselines(catalog, key);
        // A failed save is only logged. A session works without its entry; only a later change of its filter might not
        // be noticed.
        Consumer<String> onFailure = reason -> {
            log.warn("Cannot save the broker sessions: {}", reason);
            callbacks.saveFailed();
        };
        legacyProtocols = new StoredProperties(catalog, key + ".protocols", PROTOCOLS_VERSION, onFailure);
        exclusive = new StoredProperties(catalog, key + ".exclusive", EXCLUSIVE_VERSION, onFailure);
        StoredProperties main = new StoredProperties(catalog, key, VERSION, onFailure);
        main.migrate(SessionEntry::migrate);
        entries = new SessionEntries(main, catalog, key, onFailure);
        servers = new SessionServers(entries, catalog, key, onFailure);
        indexSharedSessions();
    }

    /**
     * The bridges, by session key, that subscribe with the client ID of this key; empty for a bridge that never shared
     * it.
     */
    public Map<String, String> members(String key, String server) {
        return sharedSessions.getOrDefault(List.of(server, SessionEntries.clientId(key)), Map.of());
    }

    /** Whether a clean start would also end the session of another bridge. */
    public boolean hasOtherMembers(String key, String server) {
        return members(key, server).keySet().stream().anyMatch(member -> !member.equals(key));
    }

    private void indexSharedSessions() {
        Map<List<String>, Map<String, String>> index = new HashMap<>();
        for (String shared : entries.sharedNames()) {
            String clientId = SessionEntries.clientId(shared);
            for (String key : List.of(shared, clientId)) {
                SessionEntry entry = entries.get(key);
                if (entry != null) {
                    index.computeIfAbsent(List.of(entry.server(), clientId), any -> new HashMap<>())
                            .put(key, entry.bridge());
                }
            }
        }
        sharedSessions = index;
    }

    /** Every filter to which this session may be subscribed. */
    public synchronized List<String> filters(String key) {
        return storedFilters(key).stream().map(Filter::onWire).toList();
    }

    public SessionCallbacks callbacks() {
        return callbacks;
    }

    /** Whether a server is known to deliver the backlog of a filter after its UNSUBSCRIBE. */
    public boolean keepsBacklog(String server) {
        return serversKeepingBacklog.contains(server);
    }

    public void setKeepsBacklog(String server, boolean keeps) {
        if (keeps) {
            serversKeepingBacklog.add(server);
        } else {
            serversKeepingBacklog.remove(server);
        }
    }

    /** When the session was last seen without a backlog; null if it may have one. */
    public @Nullable Long keptUpAtNanos(String key) {
        return keptUpAtNanos.get(key);
    }

    public void setKeptUpAtNanos(String key, @Nullable Long nanos) {
        keptUpAtNanos.compute(key, (any, earlier) -> nanos);
    }

    /** Whether another session is in one of this session's share groups. */
    public synchronized boolean sharesGroup(LocalSubscription subscription) {
        List<String> own = filters(subscription.clientId());
        return entries.names().stream()
                .filter(key -> !key.equals(subscription.clientId()))
                .filter(key -> isAt(subscription.source().server(), key))
                .flatMap(key -> filters(key).stream())
                .anyMatch(filter -> filter.startsWith("$share/") && own.contains(filter));
    }

    /**
     * Marks the sessions of a former node name, so that they are not drained or ended while they may be another site's,
     * as after the data directory was cloned. Call it before any session is used.
     */
    public synchronized void followNodeName(ActiveConfiguration configurations) {
        Set<String> keys = new HashSet<>(entries.names());
        servers.all().forEach(session -> keys.add(session.key()));
        owners.follow(configurations, keys);
    }

    /**
     * Delays the writes of changes that a crash may safely undo, so that many sessions share one write; see
     * {@link StoredProperties#deferWith}.
     */
    public void deferWritesWith(Executor delayed) {
        entries.deferWith(delayed);
        dropBaselines.deferWith(delayed);
    }

    /** The filters that a server has granted to the sessions of a bridge, without their share group. */
    public synchronized List<TopicFilter> grantedFilters(String bridge, String server) {
        List<String> granted = clientIds(bridge, server).stream()
                .flatMap(key -> storedFilters(key).stream())
                .filter(Filter::isGranted)
                .map(Filter::onWire)
                .toList();
        return LocalSubscription.withoutShareGroup(granted).all();
    }

    public SessionOwners owners() {
        return owners;
    }

    public Set<String> allClientIds() {
        return entries.names();
    }

    public DropBaselines dropBaselines() {
        return dropBaselines;
    }

    /** Whether the session's last connection used a version before MQTT 5. */
    public boolean usedLegacyProtocol(String key) {
        return legacyProtocols.get(key) != null;
    }

    public void recordProtocol(String key, ProtocolVersion negotiated) {
        legacyProtocols.put(key, negotiated == ProtocolVersion.V5 ? null : negotiated.name());
    }

    public SessionServers servers() {
        return servers;
    }

    /**
     * Records the server of a session's connection. A session that was left there may have filters of an earlier
     * configuration, which join its entry so that they are unsubscribed.
     */
    public synchronized void setInUse(LocalSubscription subscription, String server) {
        UndrainedSession resumed = servers.find(server, subscription.clientId());
        SessionEntry entry = entries.get(subscription.clientId());
        if (resumed != null && entry != null) {
            put(subscription.clientId(), entry.adding(resumed.filters()));
        }
        servers.setInUse(subscription, server);
    }

    /** Removes an undrained session that has ended or is given up, and its entry if it was that of a former source. */
    public synchronized void remove(UndrainedSession session) {
        servers.remove(session);
        if (session.server().equals(servers.lastServer(session.key()))) {
            ended(session.key());
        }
    }

    /**
     * Follows an edit of a source's address. A client ID belongs to the source's name, so the session keeps it, and is
     * left at the former address when it has connected to the new one.
     *
     * @param owner the bridge under whose name the sessions are stored
     */
    synchronized void followAddress(String owner, BrokerSettings source) {
        for (String key : entries.keysOf(owner)) {
            servers.migrate(key);
            String name = servers.sourceName(key);
            boolean isOfSource =
                    name == null ? LocalSubscription.isDerived(key, owner, source) : name.equals(source.name());
            SessionEntry entry = entries.get(key);
            if (entry != null && isOfSource && isElsewhere(key, source)) {
                servers.keepLastServer(key);
                put(key, entry.movedTo(source.server()));
            }
        }
    }

    /** Follows an edit of {@code source}: the owner's sessions at other brokers are left to this one, to be drained. */
    synchronized void leaveFormerSources(String owner, LocalSubscription successor) {
        for (String key : entries.keysOf(owner)) {
            if (isElsewhere(key, successor.source()) && !key.equals(successor.clientId())) {
                servers.reassign(owner, successor.bridge());
                assign(key, successor.bridge());
                successors.put(key, successor.clientId());
                servers.leave(key, Objects.requireNonNull(servers.lastServer(key)), UndrainedSession.UNDATED);
                revoke(key, filters(key));
            }
        }
    }

    synchronized Optional<String> firstSessionOf(List<String> bridges) {
        return bridges.stream()
                .flatMap(bridge -> entries.keysOf(bridge).stream())
                .filter(owners::isOurs)
                .findFirst();
    }

    /**
     * The session that a subscription at the listener has left at its former source; empty if it has none, or if no
     * settings of this process have named that broker.
     */
    public synchronized Optional<LocalSubscription> formerSession(LocalSubscription listener) {
        String key = listener.clientId();
        SessionEntry entry = entries.get(key);
        if (entry == null) {
            return Optional.empty();
        }
        UndrainedSession session =
                new UndrainedSession(entry.server(), key, entry.bridge(), filters(key), UndrainedSession.UNDATED);
        return servers.settingsFor(session, listener)
                .filter(broker -> broker.server().equals(entry.server()))
                .map(broker -> new LocalSubscription(entry.bridge(), broker, listener.wanted(), key, null));
    }

    private boolean isElsewhere(String key, BrokerSettings source) {
        return source.address() != null && !isAt(source.server(), key) && owners.isOurs(key);
    }

    /** The names under which a queue's sessions are stored. Their client IDs contain its ID. */
    public synchronized List<String> ownersOf(String queueId) {
        return entries.keysWithId(queueId).stream()
                .map(entries::get)
                .filter(Objects::nonNull)
                .map(SessionEntry::bridge)
                .distinct()
                .toList();
    }

    /**
     * Records whether the source of this session allows only one connection. After a restart, this service could
     * otherwise connect there to publish, with a clean start, and discard the session before the limit is noticed
     * again.
     */
    public synchronized void recordConnectionLimit(LocalSubscription subscription, boolean limited) {
        BrokerSettings source = subscription.source();
        if (!limited) {
            exclusive.put(exclusiveKey(source), null);
        } else if (exclusiveClientId(source).isEmpty()) {
            exclusive.put(exclusiveKey(source), subscription.clientId());
        }
    }

    /**
     * The client ID of the only connection that this broker allows; empty if it has no such limit, or the session has
     * ended.
     */
    public synchronized Optional<String> exclusiveClientId(BrokerSettings broker) {
        return Optional.ofNullable(exclusive.get(exclusiveKey(broker)))
                .filter(key -> isAt(broker.server(), key))
                .filter(owners::isOurs)
                .map(SessionEntries::clientId);
    }

    private static String exclusiveKey(BrokerSettings broker) {
        return broker.key() + "@" + broker.server();
    }

    /**
     * Retries a failed write, and returns whether all entries are saved. A restart would otherwise forget that a
     * session belongs to a renamed bridge, and could end it with its messages.
     */
    public synchronized boolean retrySave() {
        boolean serversSaved = servers.retry();
        return entries.retry() && serversSaved;
    }

    /** Completes when all earlier changes of this session's entry are durable or have failed. */
    CompletableFuture<?> flush(String key) {
        return entries.flush(key);
    }

    /**
     * Assigns the first of these version 1 sessions to a bridge, unless the bridge already has a session at this
     * server.
     */
    synchronized void claimLegacy(String bridge, List<String> clientIds, String server) {
        if (of(bridge, server).isEmpty()) {
            clientIds.stream()
                    .filter(clientId -> isOf(SessionEntry.UNCLAIMED, clientId) && isAt(server, clientId))
                    .findFirst()
                    .ifPresent(clientId -> assign(clientId, bridge));
        }
    }

    private void assign(String clientId, String bridge) {
        SessionEntry entry = entries.get(clientId);
        if (entry != null) {
            put(clientId, entry.assignedTo(bridge));
        }
    }

    /** The client ID of a bridge's session at this server. Sessions of its former name are first assigned to it. */
    synchronized Optional<String> claim(String bridge, @Nullable String formerly, String server) {
        if (formerly != null) {
            // If the bridge has a session of its own too, a SessionHandover drains one of them.
            reassign(formerly, bridge, server);
        }
        return of(bridge, server);
    }

    /** Gives the sessions of one bridge at this server to another. */
    public synchronized void reassign(String from, String to, String server) {
        List<String> keys = clientIds(from, server);
        if (!keys.isEmpty()) {
            servers.reassign(from, to);
        }
        keys.forEach(clientId -> assign(clientId, to));
    }

    private Optional<String> of(String bridge, String server) {
        return clientIds(bridge, server).stream().findFirst();
    }

    /** The sessions of a bridge at a server; more than one only during a {@code SessionHandover}. */
    public synchronized List<String> clientIds(String bridge, String server) {
        return entries.keysOf(bridge).stream()
                .filter(clientId -> isAt(server, clientId))
                .sorted()
                .toList();
    }

    /** Whether the broker should have this session. */
    public synchronized boolean exists(LocalSubscription subscription) {
        return isAt(subscription.source().server(), subscription.clientId());
    }

    /** Filters of an earlier configuration to which the session may still be subscribed. */
    public synchronized List<String> earlierFilters(LocalSubscription subscription) {
        return earlier(subscription).stream().map(Filter::onWire).toList();
    }

    /** This client ID, with a numeric suffix if another bridge already uses it. */
    synchronized String unusedClientId(String clientId, String bridge) {
        String free = clientId;
        for (int number = 2; entries.get(free) != null && !isOf(bridge, free); number++) {
            free = clientId + "-" + number;
        }
        return free;
    }

    private boolean isOf(String bridge, String clientId) {
        SessionEntry entry = entries.get(clientId);
        return entry != null && entry.bridge().equals(bridge);
    }

    /** A queue's session at this server; empty if {@code clientId} itself has a session. */
    synchronized Optional<String> knownBy(String queueId, String clientId, String server) {
        if (entries.get(clientId) != null) {
            return Optional.empty();
        }
        return entries.keysWithId(queueId).stream()
                .filter(known -> isAt(server, known))
                .findFirst();
    }

    /**
     * The filters that the broker has granted to this session for the configured QoS, and that need no new SUBSCRIBE.
     */
    public synchronized List<TopicFilter> confirmed(LocalSubscription subscription) {
        List<Filter> stored = storedFilters(subscription);
        return subscription.filters().stream()
                .filter(filter -> stored.contains(asGranted(subscription, filter)))
                .toList();
    }

    /** Records that the broker has granted exactly these of the configured filters. */
    synchronized void confirm(LocalSubscription subscription, List<TopicFilter> granted) {
        List<Filter> filters = new ArrayList<>(earlier(subscription));
        for (TopicFilter filter : subscription.filters()) {
            if (granted.contains(filter)) {
                filters.add(asGranted(subscription, filter));
            } else {
                filters.add(Filter.unconfirmed(subscription.onWire(filter)));
            }
        }
        save(subscription, filters);
    }

    /**
     * Records a session before it subscribes.
     *
     * @return other filters that the same session may still be subscribed to at the same server
     */
    public synchronized List<String> begin(LocalSubscription subscription) {
        confirm(subscription, confirmed(subscription));
        return earlierFilters(subscription);
    }

    /**
     * Marks these filters as not granted, before they are unsubscribed or their session is ended.
     *
     * @return false if that is not durable yet; a restart could then rely on a subscription that no longer exists
     */
    public synchronized boolean revoke(String key, Collection<String> filters) {
        SessionEntry entry = entries.get(key);
        if (entry != null && !entry.filters().isEmpty()) {
            put(key, entry.revoking(filters::contains));
        }
        return entries.ensureSaved();
    }

    /** Records that the session has exactly the configured filters. */
    public synchronized void confirmOnly(LocalSubscription subscription) {
        List<Filter> configured = subscription.filters().stream()
                .map(filter -> asGranted(subscription, filter))
                .toList();
        save(subscription, configured);
    }

    /** Removes the configured filters from the entry, before they are unsubscribed. */
    public synchronized void leaving(LocalSubscription subscription) {
        save(subscription, earlier(subscription));
    }

    private List<Filter> earlier(LocalSubscription subscription) {
        return storedFilters(subscription).stream()
                .filter(filter -> !subscription.subscribedFilters().contains(filter.onWire()))
                .toList();
    }

    /** Removes a session that the broker has discarded. */
    public synchronized void ended(String clientId) {
        dropBaselines.remove(clientId);
        keptUpAtNanos.remove(clientId);
        successors.remove(clientId);
        SessionEntry entry = entries.get(clientId);
        servers.ended(clientId, owners.isOurs(clientId));
        entries.put(clientId, null);
        legacyProtocols.put(clientId, null);
        if (entry != null && entries.keysOf(entry.bridge()).isEmpty()) {
            servers.giveUpAll(entry.bridge());
        }
        owners.release(clientId);
        indexSharedSessions();
    }

    /** The sessions at this server whose bridges own none of these client IDs. */
    public synchronized List<String> others(Collection<String> clientIds, String server) {
        List<String> bridges = clientIds.stream()
                .map(entries::get)
                .filter(Objects::nonNull)
                .filter(entry -> entry.server().equals(server))
                .map(SessionEntry::bridge)
                .toList();
        Set<String> used = new HashSet<>(clientIds);
        return entries.names().stream()
                .filter(clientId -> !used.contains(clientId) && owners.isOurs(clientId))
                .filter(clientId -> !used.contains(successors.get(clientId)))
                .filter(clientId -> bridges.stream().noneMatch(bridge -> isOf(bridge, clientId)))
                .filter(clientId -> isAt(server, clientId))
                .sorted()
                .toList();
    }

    private boolean isAt(String server, String key) {
        SessionEntry entry = entries.get(key);
        return entry != null && entry.server().equals(server);
    }

    private List<Filter> storedFilters(String key) {
        SessionEntry entry = entries.get(key);
        return entry == null ? List.of() : entry.filters();
    }

    /** Empty if the session was at another server. */
    private List<Filter> storedFilters(LocalSubscription subscription) {
        return exists(subscription) ? storedFilters(subscription.clientId()) : List.of();
    }

    private static Filter asGranted(LocalSubscription subscription, TopicFilter filter) {
        return Filter.granted(subscription.source().subscribeQos(), subscription.onWire(filter));
    }

    private void save(LocalSubscription subscription, List<Filter> filters) {
        put(subscription.clientId(), new SessionEntry(subscription.source().server(), subscription.bridge(), filters));
    }

    private void put(String clientId, SessionEntry entry) {
        entries.put(clientId, entry);
        indexSharedSessions();
    }
}
