package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes the persistent session of a bridge or queue at its source, which is the local broker or a remote.
 *
 * @param bridge the bridge's name
 * @param wanted the messages that the bridge accepts
 * @param clientId the session's key in the {@link SessionEntries}; unique to this instance. See {@link #wireClientId}.
 * @param shareGroup the group of instances that share the messages (MQTT 5.0 section 4.8.2); null for a single instance
 * @param targetClientId the key that the current settings call for. It differs from {@code clientId} until a
 *     {@code SessionHandover} has drained the old session.
 */
public record LocalSubscription(
        String bridge,
        BrokerSettings source,
        Selection wanted,
        String clientId,
        @Nullable String shareGroup,
        String targetClientId) {

    /** What may follow the bridge's name in a client ID: the hash of an instance, and a number that makes it unique. */
    private static final String SUFFIXES = "(-[0-9a-f]{8})?(-\\d+)?";

    public LocalSubscription(
            String bridge, BrokerSettings source, Selection wanted, String clientId, @Nullable String shareGroup) {
        this(bridge, source, wanted, clientId, shareGroup, clientId);
    }

    /**
     * This instance. In a cluster, each instance has its own sessions.
     *
     * @param node its name
     * @param shareGroup the group that shares the messages; null for a single instance
     */
    public record Instance(String node, @Nullable String shareGroup) {}

    /**
     * Derives the client ID from the bridge's name and, in a cluster, from the instance's. An existing session keeps
     * its client ID when clustering is switched on or off, or the bridge or its source is renamed, so that its backlog
     * is not lost.
     *
     * @param formerly the bridge's former name; null for none
     */
    public static LocalSubscription of(
            String bridge,
            @Nullable String formerly,
            BrokerSettings source,
            Selection wanted,
            Instance instance,
            SessionStore sessions) {
        List<String> owners = formerly == null ? List.of(bridge) : List.of(bridge, formerly);
        owners.forEach(owner -> sessions.followAddress(owner, source));
        LocalSubscription subscription = withStoredClientId(bridge, formerly, source, wanted, instance, sessions);
        owners.forEach(owner -> sessions.leaveFormerSources(owner, subscription));
        return subscription;
    }

    private static LocalSubscription withStoredClientId(
            String bridge,
            @Nullable String formerly,
            BrokerSettings source,
            Selection wanted,
            Instance instance,
            SessionStore sessions) {
        for (String owner : formerly == null ? List.of(bridge) : List.of(bridge, formerly)) {
            String alone = prefix(source) + owner;
            String clustered = alone + "-" + ClientIdHash.of(instance.node());
            sessions.claimLegacy(
                    owner,
                    instance.shareGroup() == null ? List.of(alone, clustered) : List.of(clustered, alone),
                    source.server());
        }
        String name =
                prefix(source) + bridge + (instance.shareGroup() == null ? "" : "-" + ClientIdHash.of(instance.node()));
        String exact = source.link().clientid();
        if (exact != null) {
            String known = sessions.claim(bridge, formerly, source.server()).orElse(exact);
            String target = sessions.clientIds(bridge, source.server()).stream()
                    .filter(key -> SessionEntries.clientId(key).equals(exact))
                    .findFirst()
                    .orElse(exact);
            return new LocalSubscription(bridge, source, wanted, known, null, target);
        }
        String clientId = sessions.claim(bridge, formerly, source.server())
                .orElseGet(() -> sessions.unusedClientId(name, bridge));
        String target = sessions.clientIds(bridge, source.server()).stream()
                .filter(known -> hasCurrentPrefix(known, bridge, source))
                .findFirst()
                .orElseGet(() -> sessions.unusedClientId(name, bridge));
        return new LocalSubscription(
                bridge, source, wanted, clientId, siteGroup(instance.shareGroup(), source, wanted), target);
    }

    /** Describes the built-in listener as a source. It has no session, and so no client ID. */
    public static LocalSubscription ofListener(String name, BrokerSettings listener, Selection wanted) {
        return new LocalSubscription(name, listener, wanted, "", null);
    }

    /**
     * Gives a subscription at the listener the key of a session that it still has at its former source, if any, so that
     * this session is drained. See {@link SessionStore#formerSession}.
     *
     * @param owners the names under which that session may be stored
     */
    public LocalSubscription succeeding(List<String> owners, SessionStore sessions) {
        return sessions.firstSessionOf(owners).map(this::withClientId).orElse(this);
    }

    /**
     * Adapts the subscription for one of several bridges that have the same fixed {@code clientid}. They share the
     * session at the broker, but each needs its own entry in the store.
     */
    public LocalSubscription sharingClientId(SessionStore sessions) {
        if (sessions.clientIds(bridge, source.server()).contains(targetClientId)) {
            return this;
        }
        String key = sessions.unusedClientId(SessionEntries.sharedKey(targetClientId, bridge), bridge);
        boolean hasSession = !sessions.clientIds(bridge, source.server()).isEmpty();
        LocalSubscription sharing =
                new LocalSubscription(bridge, source, wanted, hasSession ? clientId : key, shareGroup, key);
        sessions.leaveFormerSources(bridge, sharing);
        return sharing;
    }

    /** The client ID as the broker knows it. */
    public String wireClientId() {
        return SessionEntries.clientId(clientId);
    }

    /** The client ID of the session that a bridge, configured or not, has at a broker. */
    public static Optional<String> storedClientId(String bridge, BrokerSettings source, SessionStore sessions) {
        sessions.claimLegacy(bridge, List.of(prefix(source) + bridge), source.server());
        return sessions.clientIds(bridge, source.server()).stream()
                .filter(sessions.owners()::isOurs)
                .findFirst();
    }

    /** Whether this session key has the client ID that the bridge would get at this source today. */
    static boolean isDerived(String key, String bridge, BrokerSettings source) {
        String exact = source.link().clientid();
        if (exact != null) {
            return SessionEntries.clientId(key).equals(exact);
        }
        String name = prefix(source) + bridge;
        return key.startsWith(name) && key.substring(name.length()).matches(SUFFIXES);
    }

    /**
     * Whether a stored client ID has the configured prefix. If it ends with the bridge's name, the whole part before
     * that must match, so that a change of the prefix from "abc-" to "ab" is noticed too. After a rename, only the
     * start of the ID can be compared.
     */
    private static boolean hasCurrentPrefix(String clientId, String bridge, BrokerSettings source) {
        String suffix = prefix(source).substring(source.clientidPrefix().length()) + bridge;
        return clientId.startsWith(prefix(source) + bridge)
                || (clientId.startsWith(source.clientidPrefix())
                        && !clientId.matches(".*" + Pattern.quote(suffix) + SUFFIXES));
    }

    /**
     * The name of the share group, made unique to this site at a remote source. Each site needs every message there, so
     * only the instances of one site may share a group.
     */
    private static @Nullable String siteGroup(@Nullable String group, BrokerSettings source, Selection wanted) {
        String site = source.hasCommonClientIdPrefix() ? wanted.site() : source.clientidPrefix();
        return group == null || source.isLocal() || site == null ? group : group + "." + ClientIdHash.of(site);
    }

    public LocalSubscription withClientId(String other) {
        return new LocalSubscription(bridge, source, wanted, other, shareGroup);
    }

    /**
     * The connection settings of the session. They rule out the fallback to MQTT 3.1.1 if loop prevention is on,
     * because that relies on user properties.
     */
    public ConnectionSettings sessionSettings(Duration expiry) {
        ConnectionSettings settings = ConnectionSettings.ofReceiver(source, wireClientId(), expiry);
        return (wanted.site() == null || !source.link().requireSiteTags()) && wanted.maxHops() == 0
                ? settings
                : settings.with(settings.options().with(ConnectionOptions.Feature.VERSION_FALLBACK, false));
    }

    /**
     * If no session is stored for this client ID, takes one whose client ID contains the queue's ID. A queue thus finds
     * the session from before a rename.
     */
    public LocalSubscription orKnownBy(String queueId, SessionStore sessions) {
        if (sessions.exists(this)) {
            return this;
        }
        List<String> formerNames = sessions.ownersOf(queueId);
        formerNames.forEach(owner -> sessions.followAddress(owner, source));
        LocalSubscription subscription = sessions.knownBy(queueId, clientId, source.server())
                .map(known -> new LocalSubscription(bridge, source, wanted, known, shareGroup))
                .orElse(this);
        formerNames.forEach(owner -> sessions.leaveFormerSources(owner, subscription));
        return subscription;
    }

    /**
     * The start of the client IDs at this source. It includes the remote's name, so that the old session keeps its
     * entry when a bridge changes its source.
     */
    private static String prefix(BrokerSettings source) {
        return source.isLocal() ? source.clientidPrefix() : source.clientidPrefix() + source.name() + ".";
    }

    /** The filters to subscribe to. They cover all other configured filters. */
    public List<TopicFilter> filters() {
        return wanted.filter().widest();
    }

    /**
     * A filter as it appears in SUBSCRIBE, with the {@code $share/} prefix in a cluster. A filter for one of the
     * broker's own queues ({@code $queue/}) gets none, because its consumers share it anyway.
     */
    public String onWire(TopicFilter one) {
        return shareGroup == null || TopicFilter.isBrokerQueue(one.value())
                ? one.value()
                : "$share/" + shareGroup + "/" + one.value();
    }

    /** Reverses {@link #onWire}, for any share group. */
    public static TopicFilters withoutShareGroup(List<String> onWire) {
        return new TopicFilters(onWire.stream()
                .map(filter -> new TopicFilter(filter.replaceFirst("^\\$share/[^/]+/", "")))
                .toList());
    }

    /** The {@link #filters} as they appear in SUBSCRIBE. */
    public List<String> subscribedFilters() {
        return filters().stream().map(this::onWire).toList();
    }

    /** Whether filters overlap, so that subscription identifiers are needed to recognize duplicates. */
    public boolean needsIdentifiers() {
        return source.protoVer() == ProtocolVersion.V5
                && !wanted.filter().overlapping().isEmpty();
    }

    /**
     * Whether repeating a SUBSCRIBE would replay retained messages. If not, it is repeated on each connection, which is
     * cheap and restores any subscription that the broker has lost.
     */
    public boolean resubscribingReplays(ProtocolVersion negotiated) {
        return negotiated != ProtocolVersion.V5 || source.retainHandling() == 0;
    }
}
