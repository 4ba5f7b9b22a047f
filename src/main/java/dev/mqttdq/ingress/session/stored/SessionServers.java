package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.ingress.session.stored.SessionEntry.Filter;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records at which server each session is in use, and which sessions were left at other servers. A session at one
 * server has one of these states:
 *
 * <pre>
 * in use    ─▶ undrained  a failover, a return, or an edit of the server or the source
 * undrained ─▶ in use     that server and client ID are used again
 * undrained ─▶ (removed)  it was drained and ended, it is the session in use under another address, or it is given up
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class SessionServers {

    private static final Logger log = LoggerFactory.getLogger(SessionServers.class);
    private static final int VERSION = 1;

    private final SessionEntries entries;

    /**
     * The server of each session's last connection, unless that is the server of its entry. Release 0.17.0 lists the
     * servers with an undrained session after it, separated by spaces.
     */
    private final StoredProperties lastServers;

    private final StoredProperties undrained;

    /** The pairs of servers that have proved to share their sessions. */
    private final StoredProperties clusters;

    /** The name of the source, for each session whose client ID does not show it, as after a rename. */
    private final StoredProperties sourceNames;

    /**
     * The last settings that have named each server, by the broker's name, with the latest at the end. They are not
     * stored, because they contain credentials.
     */
    private final Map<String, Map<String, BrokerSettings>> settingsByServer = new HashMap<>();

    SessionServers(SessionEntries entries, Catalog catalog, String key, Consumer<String> onFailure) {
        this.entries = entries;
        lastServers = new StoredProperties(catalog, key + ".servers", VERSION, onFailure);
        undrained = new StoredProperties(catalog, key + ".undrained", VERSION, onFailure);
        clusters = new StoredProperties(catalog, key + ".clusters", VERSION, onFailure);
        sourceNames = new StoredProperties(catalog, key + ".sources", VERSION, onFailure);
    }

    /** The server of the session's last connection, also of an earlier process; null if it has had none. */
    public synchronized @Nullable String lastServer(String key) {
        String stored = lastServers.get(key);
        if (stored != null) {
            return stored.split(" ", 2)[0];
        }
        SessionEntry entry = entries.get(key);
        return entry == null ? null : entry.server();
    }

    /** Moves the undrained sessions that release 0.17.0 has listed with the last server into their own document. */
    synchronized void migrate(String key) {
        List<String> listed =
                List.of(Objects.requireNonNullElse(lastServers.get(key), "").split(" "));
        if (listed.size() > 1) {
            listed.subList(1, listed.size()).forEach(server -> leave(key, server, UndrainedSession.UNDATED));
            lastServers.put(key, listed.get(0));
        }
    }

    /** Records the server of a connection. Call {@link #leave} first, so that no crash can hide the former server. */
    synchronized void setInUse(LocalSubscription subscription, String server) {
        String key = subscription.clientId();
        lastServers.put(key, server.equals(subscription.source().server()) ? null : server);
        boolean isDerived = LocalSubscription.isDerived(key, subscription.bridge(), subscription.source());
        sourceNames.put(key, isDerived ? null : subscription.source().name());
        undrained.put(UndrainedSession.name(server, key), null);
    }

    /** Records the last server explicitly, because the session's entry is about to name another one. */
    synchronized void keepLastServer(String key) {
        lastServers.put(key, lastServer(key));
    }

    synchronized @Nullable String sourceName(String key) {
        return sourceNames.get(key);
    }

    /** Lists the session at this server as undrained, with the filters of its entry, unless it is listed already. */
    public synchronized void leave(String key, String server, long nowMillis) {
        SessionEntry entry = entries.get(key);
        if (entry != null && find(server, key) == null) {
            List<String> filters = entry.filters().stream().map(Filter::onWire).toList();
            save(new UndrainedSession(server, key, entry.bridge(), filters, nowMillis));
        }
    }

    public synchronized @Nullable UndrainedSession find(String server, String key) {
        String name = UndrainedSession.name(server, key);
        String text = undrained.get(name);
        return text == null ? null : UndrainedSession.decode(name, text);
    }

    public synchronized void save(UndrainedSession session) {
        undrained.put(session.name(), session.encode());
    }

    synchronized void remove(UndrainedSession session) {
        undrained.put(session.name(), null);
    }

    synchronized List<UndrainedSession> all() {
        List<UndrainedSession> all = new ArrayList<>();
        for (String name : undrained.names().stream().sorted().toList()) {
            all.add(UndrainedSession.decode(name, Objects.requireNonNullElse(undrained.get(name), "")));
        }
        return all;
    }

    /** The sessions that a bridge or queue has left. A renamed queue finds them by its client ID. */
    public List<UndrainedSession> undrainedOf(LocalSubscription subscription) {
        return all().stream()
                .filter(session -> session.bridge().equals(subscription.bridge())
                        || session.key().equals(subscription.clientId()))
                .toList();
    }

    /** Increases with each change of the undrained sessions. */
    public long modifications() {
        return undrained.modifications();
    }

    synchronized void reassign(String from, String to) {
        all().stream()
                .filter(session -> session.bridge().equals(from))
                .forEach(session -> save(session.assignedTo(to)));
    }

    /** The bridges, by session key, whose messages this session holds. Several can share one exact client ID. */
    public synchronized Map<String, String> members(UndrainedSession session) {
        Map<String, String> members = new TreeMap<>();
        for (UndrainedSession other : all()) {
            if (other.server().equals(session.server()) && other.clientId().equals(session.clientId())) {
                members.put(other.key(), other.bridge());
            }
        }
        // A member that has not left the server yet has messages there too.
        for (String key : entries.names()) {
            boolean isThere = SessionEntries.clientId(key).equals(session.clientId())
                    && session.server().equals(lastServer(key));
            SessionEntry entry = isThere ? entries.get(key) : null;
            if (entry != null) {
                members.put(key, entry.bridge());
            }
        }
        return members;
    }

    /** Whether two servers are known to be nodes of one cluster, or addresses of one broker. */
    public boolean shareSessions(String server, String other) {
        return clusters.get(pair(server, other)) != null;
    }

    public void setShareSessions(String server, String other, boolean share) {
        clusters.put(pair(server, other), share ? "true" : null);
    }

    private static String pair(String server, String other) {
        return server.compareTo(other) < 0 ? server + " " + other : other + " " + server;
    }

    /** Keeps the settings of these brokers, so that their sessions can be drained and ended after an edit. */
    public synchronized void remember(Collection<BrokerSettings> brokers) {
        for (BrokerSettings broker : brokers) {
            for (ServerAddress server : broker.servers()) {
                if (server.isKnown()) {
                    Map<String, BrokerSettings> byName =
                            settingsByServer.computeIfAbsent(server.written(), any -> new LinkedHashMap<>());
                    // Removing it first moves it to the end.
                    byName.remove(broker.name());
                    byName.put(broker.name(), broker);
                }
            }
        }
    }

    /** For each remembered server, also of a removed remote, the latest settings with it as their primary server. */
    public synchronized List<BrokerSettings> knownBrokers() {
        List<BrokerSettings> brokers = new ArrayList<>();
        settingsByServer.forEach((server, byName) -> brokers.add(withPrimary(server, List.copyOf(byName.values()))));
        return brokers;
    }

    private static BrokerSettings withPrimary(String server, List<BrokerSettings> oldestFirst) {
        for (int i = oldestFirst.size() - 1; i >= 0; i--) {
            if (oldestFirst.get(i).server().equals(server)) {
                return oldestFirst.get(i);
            }
        }
        // A standby has sessions of its own if it was the primary before a swap.
        BrokerSettings latest = oldestFirst.get(oldestFirst.size() - 1);
        return latest.withOnlyServer(latest.findServer(server).orElseThrow());
    }

    /**
     * The settings with which to connect to the session's server; empty if no settings of this process have named that
     * server. The credentials of one server are therefore never sent to another.
     */
    public synchronized Optional<BrokerSettings> settingsFor(UndrainedSession session, LocalSubscription inUse) {
        BrokerSettings source = inUse.source();
        if (session.key().equals(inUse.clientId())
                && source.findServer(session.server()).isPresent()) {
            return Optional.of(source);
        }
        // Several remotes may have this server, each with its own account.
        return settingsByServer.getOrDefault(session.server(), Map.of()).values().stream()
                .max(Comparator.comparing(
                                (BrokerSettings broker) -> broker.name().equals(sourceName(session.key())))
                        .thenComparing(broker -> LocalSubscription.isDerived(session.key(), session.bridge(), broker))
                        .thenComparing(broker -> broker.name().equals(source.name()))
                        .thenComparing(BrokerSettings::name, Comparator.reverseOrder()));
    }

    /**
     * Forgets a session that has ended at its last server. Call it before its entry is removed.
     *
     * @param ours false for the session of the site that this one was copied from, at any server
     */
    synchronized void ended(String key, boolean ours) {
        String last = lastServer(key);
        all().stream()
                .filter(session ->
                        session.key().equals(key) && (!ours || session.server().equals(last)))
                .forEach(this::remove);
        lastServers.put(key, null);
        sourceNames.put(key, null);
    }

    /** Gives up the undrained sessions of a bridge that has been removed, and has nowhere to store their messages. */
    synchronized void giveUpAll(String bridge) {
        for (UndrainedSession session : all()) {
            if (session.bridge().equals(bridge)) {
                log.warn(
                        "{}: the session '{}' at a server that is not in use was not drained; it expires there with any"
                                + " messages that it holds",
                        bridge,
                        Printable.of(session.clientId()));
                remove(session);
            }
        }
    }

    /** Retries failed writes, and returns whether all changes are saved. */
    boolean retry() {
        return Stream.of(undrained, lastServers, clusters, sourceNames)
                .map(StoredProperties::retry)
                .reduce(true, Boolean::logicalAnd);
    }
}
