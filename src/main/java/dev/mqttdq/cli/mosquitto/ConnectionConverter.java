package dev.mqttdq.cli.mosquitto;

import dev.mqttdq.cli.mosquitto.MosquittoConfig.Section;
import dev.mqttdq.cli.mosquitto.TopicRule.Mapping;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicTemplate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts one {@code connection} section of mosquitto.conf into a remote and its bridges. Every option that it does
 * not convert gets a comment in the output. An instance converts only once.
 *
 * <p>An <i>echo</i> is a forwarded message that comes back because a bridge in the opposite direction subscribes to its
 * topic. The setting {@code site} stops echoes by tagging messages with an MQTT 5 user property.
 */
final class ConnectionConverter {

    /** The shortest keep-alive. mosquitto raises any lower value to this one, including 0. */
    private static final int MIN_KEEPALIVE_SECONDS = 5;

    private static final int MAX_INFLIGHT = 65_535;

    private final Section connection;
    private final Section global;
    private final String name;
    private final String clientId;
    private final HoconSection remote;
    private final List<TopicRule> rules = new ArrayList<>();
    private final boolean bidirectional;

    /**
     * Whether an incoming rule matches the outgoing messages. The remote then sends them back, and only a site tag that
     * survives at the remote can tell them from other messages.
     */
    private final boolean remoteEchoes;

    /** Whether an echo from the remote could go on to another remote, and return from there without end. */
    private boolean inHub;

    private final Set<String> used = new HashSet<>(Set.of("topic", "local_username", "local_password"));

    /** Null unless this connection's {@code notification_topic} is imported. */
    private @Nullable Notification notification;

    private record Notification(Directive option, HoconSection section, boolean localOnly) {}

    ConnectionConverter(Section connection, Section global, String name) {
        this.global = global;
        this.connection = connection;
        this.name = name;
        remote = new HoconSection("remotes", name);
        clientId = connection
                .last("remote_clientid")
                .map(Directive::value)
                // mosquitto uses the host name, which is also the default node name.
                .orElse(SitePlaceholders.NODE + "."
                        + connection.header().words().get(0));
        if (connection.all("topic").count() > TopicFilters.MAX_CONFIGURED) {
            throw connection
                    .header()
                    .invalid("has more than " + TopicFilters.MAX_CONFIGURED
                            + " topic lines; combine them with wildcards");
        }
        for (TopicRule rule : connection.all("topic").flatMap(TopicRule::parse).toList()) {
            TopicFilter.problemOf(rule.filter())
                    .ifPresentOrElse(
                            problem -> remote.comment(rule.directive()
                                    .describe("WARNING: not imported: '" + rule.filter() + "' " + problem)),
                            () -> rules.add(rule));
        }
        bidirectional = anyPair(TopicRule::loopsWith);
        remoteEchoes = anyPair((one, other) -> one.outgoing() && one.feeds(other));
    }

    private boolean anyPair(BiPredicate<TopicRule, TopicRule> relation) {
        return rules.stream().anyMatch(one -> rules.stream().anyMatch(other -> relation.test(one, other)));
    }

    /**
     * Sets {@link #inHub}: whether this connection's remote echoes, and it relays messages to and from other
     * connections whose remotes echo too.
     */
    void compareWith(List<ConnectionConverter> all) {
        List<ConnectionConverter> echoing = all.stream()
                .filter(other -> other != this && other.remoteEchoes)
                .toList();
        inHub = remoteEchoes
                && echoing.stream().anyMatch(this::relaysTo)
                && echoing.stream().anyMatch(other -> other.relaysTo(this));
    }

    private boolean relaysTo(ConnectionConverter other) {
        return rules.stream()
                .filter(rule -> !rule.outgoing())
                .anyMatch(incoming -> other.rules.stream().anyMatch(incoming::feeds));
    }

    /**
     * The {@code notify} section for {@code notification_topic}, if a client may publish there. Call it before
     * {@link #convert}.
     */
    Optional<HoconSection> convertNotifications() {
        boolean enabled = !rules.isEmpty()
                && connection.last("notifications").map(Directive::isTrue).orElse(true);
        return connection
                .last("notification_topic")
                .filter(option -> enabled && option.value().matches("[^$+#]+"))
                .map(option -> {
                    used.addAll(List.of("notifications", "notification_topic"));
                    HoconSection notify = new HoconSection("notify");
                    notify.put("at", List.of("local"));
                    notify.put("state_topic", option.value());
                    notify.put("state_remote", name);
                    notify.comment("A JSON status is published on mqtt-dq/<node name> too.");
                    boolean localOnly = use("notifications_local_only")
                            .filter(Directive::isTrue)
                            .isPresent();
                    notification = new Notification(option, notify, localOnly);
                    return notify;
                });
    }

    List<HoconSection> convert() {
        convertAddress();
        copyText("remote_username", "username");
        copyText("remote_password", "password");
        convertTls();
        // restart_timeout has either one constant delay, or the first and the longest delay of a back-off. Use the
        // longest.
        use("restart_timeout")
                .map(option -> option.number(Math.min(1, option.words().size() - 1)))
                .ifPresent(seconds -> remote.put("max_reconnect_delay_s", Math.max(1, seconds)));
        rules.stream()
                .filter(rule -> !rule.outgoing())
                .mapToInt(TopicRule::qos)
                .max()
                .ifPresent(this::convertSubscription);
        convertEchoPrevention();
        List<HoconSection> sections = new ArrayList<>(List.of(remote));
        Map<Boolean, Integer> counts = new HashMap<>();
        Map<HoconSection, List<TopicRule>> bridges = new LinkedHashMap<>();
        rules.stream()
                .collect(Collectors.groupingBy(TopicRule::mapping, LinkedHashMap::new, Collectors.toList()))
                .forEach((mapping, group) -> {
                    int number = counts.merge(mapping.outgoing(), 1, Integer::sum);
                    String suffix = (mapping.outgoing() ? "-out" : "-in") + (number == 1 ? "" : "-" + number);
                    bridges.put(bridge(suffix, mapping, group), group);
                });
        sections.addAll(bridges.keySet());
        boolean exactId = convertClientId(counts.getOrDefault(false, 0));
        if (exactId) {
            // With an exact client ID, all bridges share one connection, which uses only the remote's settings.
            remote.remove("clientid_prefix");
            sections.stream()
                    .filter(section -> section.has("remote", name))
                    .forEach(bridge -> bridge.remove("proto_ver", "proto_fallback", "clientid_prefix", "keepalive_s"));
        }
        connection.options().stream().flatMap(SurprisingLines::warningsOf).forEach(remote::comment);
        UnstatedDifferences.of(connection, global, rules, exactId).forEach(remote::comment);
        if (bidirectional && !exactId) {
            remote.comment("""
                    The remote sends outgoing messages on bidirectional topics back, which doubles their traffic. Setting
                    clientid avoids that, if its limits are acceptable.""");
        }
        // Share one connection only if mosquitto.conf names the MQTT version, because a shared connection cannot fall
        // back to MQTT 3.1.1.
        boolean shared = !exactId
                && counts.getOrDefault(true, 0) > 1
                && !remoteEchoes
                && namedVersion().isPresent();
        if (shared) {
            remote.put("connections", 1);
        }
        bridges.forEach((bridge, group) -> convertRemoteSession(bridge, group, exactId || shared));
        if (notification != null) {
            placeNotification(notification, bridges, exactId);
        }
        connection.options().stream()
                .filter(option -> !used.contains(option.key()))
                .forEach(option -> remote.comment(option.describe(difference(option.key()))));
        return sections;
    }

    /**
     * Adds the settings and warnings for topics that could loop. mosquitto never sends a message back over the
     * connection that brought it; here the setting {@code site} of the bridges has that effect.
     */
    private void convertEchoPrevention() {
        if (!anyPair(TopicRule::feeds)) {
            return;
        }
        if (inHub) {
            remote.put("proto_ver", "v5");
        } else {
            remote.put("require_site_tags", false);
        }
        if (bidirectional) {
            remote.comment("""
                    WARNING: some topics are bridged in both directions. Remove this connection from mosquitto and restart it
                    BEFORE you start mqtt-dq, or messages will loop endlessly. The site setting stops echoes, and needs MQTT 5
                    on the local broker. See docs/migration/from-mosquitto.md#switch-over""");
        } else {
            remote.comment("""
                    WARNING: one topic line matches the output of another. Remove this connection from mosquitto and restart it
                    BEFORE you start mqtt-dq, or each will send the other's messages back. The site setting stops echoes, and
                    needs MQTT 5 on the local broker. See docs/migration/from-mosquitto.md#switch-over""");
        }
        if (inHub) {
            remote.comment("""
                    WARNING: this remote needs MQTT 5, because its topics are relayed to another remote and back. With an
                    older version, each would return the other's messages without end.""");
        } else if (remoteEchoes) {
            remote.comment("""
                    WARNING: a remote without MQTT 5 returns the outgoing messages that match an incoming topic, and hides the
                    retain flag of live messages. See docs/migration/from-mosquitto.md#echoes""");
        }
    }

    /**
     * Gives a bridge that publishes with QoS 2 a persistent session at the remote. mosquitto resumes its session there
     * by default, which keeps QoS 2 free of duplicates.
     */
    private void convertRemoteSession(HoconSection bridge, List<TopicRule> group, boolean sharedConnection) {
        if (group.stream().noneMatch(rule -> rule.outgoing() && rule.qos() == 2)
                || connection.last("cleansession").filter(Directive::isTrue).isPresent()) {
            return;
        }
        if (sharedConnection || bridge.has("proto_ver", "v3")) {
            bridge.comment("""
                    WARNING: unlike with mosquitto, a disconnect duplicates the QoS 2 messages in flight. remote_session = persistent
                    avoids that, but is not available with the remote's clientid or connections, or with MQTT 3.1.""");
        } else {
            bridge.put("remote_session", "persistent");
            convertSessionExpiry();
            bridge.comment("""
                    remote_session = persistent avoids QoS 2 duplicates. Allow $mqtt-dq/session/+ in the remote's ACL.
                    WARNING: remove it if the remote is EMQX 6.2 or later, which discards resent QoS 2 messages.""");
        }
    }

    /**
     * Decides where the connection state, a retained 1 or 0, is published, and excludes its topic from the bridges. A
     * bridge could forward the 1 (connected) but never the 0, so the remote would show a dead site as connected.
     */
    private void placeNotification(Notification state, Map<HoconSection, List<TopicRule>> bridges, boolean exactId) {
        String topic = state.option.value();
        Predicate<TopicRule> matches = rule -> new TopicFilter(rule.filter()).matches(topic);
        boolean forwarded = rules.stream().filter(TopicRule::outgoing).anyMatch(matches);
        if (!forwarded) {
            if (!state.localOnly) {
                state.section.comment(state.option.describe(
                        "only published locally; for a remote without clientid, add its name to notify.at"));
            }
            return;
        }
        boolean atRemote = !state.localOnly && !exactId;
        bridges.forEach((bridge, group) -> {
            if (group.stream().filter(rule -> rule.outgoing() || atRemote).anyMatch(matches)) {
                bridge.put("exclude_topic", List.of(topic));
            }
        });
        if (atRemote) {
            state.section.put("at", List.of("local", name));
            state.section.comment(
                    state.option.describe(
                            "not bridged, but published at the remote with a will; allow the client IDs of status messages there"));
        } else {
            state.section.comment(
                    state.option.describe(
                            "WARNING: only published locally, and not bridged, because the remote would keep the 1 of a dead site"));
        }
    }

    /**
     * Converts the client ID at the remote. Returns whether it is kept exactly, in which case all bridges share a
     * single connection.
     */
    private boolean convertClientId(int incomingBridges) {
        Optional<Directive> id = connection.last("remote_clientid");

        // With a single connection, the subscription option No Local keeps the remote from sending each outgoing
        // message back. Do not choose that for QoS 2, which such a connection would downgrade to QoS 1.
        boolean avoidsEchoes = bidirectional && rules.stream().noneMatch(rule -> rule.outgoing() && rule.qos() == 2);
        if ((id.isEmpty() && !avoidsEchoes)
                || incomingBridgesOverlap()
                || namedVersion().equals(Optional.of("v3"))) {
            return false;
        }
        used.add("remote_clientid");
        remote.put("clientid", clientId);
        String warning = "WARNING: stop mosquitto's bridge first, or the two will disconnect each other";
        remote.comment(id.map(option -> option.describe(warning)).orElse(warning));
        convertKeepalive(remote);
        if (incomingBridges == 0) {
            namedVersion().ifPresent(version -> remote.put("proto_ver", version));
            remote.put("session_expiry_s", 0);
        } else if (rules.stream().anyMatch(rule -> rule.outgoing() && rule.qos() == 2)) {
            remote.comment("With clientid, QoS 2 is published as QoS 1 unless session_expiry_s is 0.");
        }
        return true;
    }

    /**
     * Whether two incoming bridges match the same topic. They cannot share one session, because it could not tell their
     * messages apart.
     */
    private boolean incomingBridgesOverlap() {
        return anyPair((one, other) -> !one.outgoing() && one.competesWith(other));
    }

    private void convertAddress() {
        Directive directive =
                use("address").orElseThrow(() -> connection.header().invalid("missing address"));
        List<String> addresses = addresses(directive);
        remote.put("server", addresses.get(0));
        if (addresses.size() > 1) {
            remote.put("fallback_servers", addresses.subList(1, addresses.size()));
            if (use("round_robin").filter(Directive::isTrue).isPresent()) {
                remote.put("primary_retry_s", 0);
            }
        }
    }

    /**
     * Splits an {@code address} line into servers. A comma counts as a separator too, because no host name contains
     * one. The option's name after a comma is no server: mosquitto ignores what follows a port.
     */
    private static List<String> addresses(Directive address) {
        List<String> servers = address.words().stream()
                .flatMap(word ->
                        Stream.of(word.replaceAll(",address(es)?(?=,|$)", "").split(",")))
                .filter(word -> !word.isEmpty())
                .map(ConnectionConverter::server)
                .distinct()
                .toList();
        if (servers.isEmpty()) {
            throw address.invalid("missing value");
        }
        return servers;
    }

    /** As in mosquitto, the port follows the last colon, and defaults to 1883 even with TLS. */
    private static String server(String address) {
        int colon = address.endsWith("]") ? -1 : address.lastIndexOf(':');
        String host = colon < 0 ? address : address.substring(0, colon);
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host)
                + (colon < 0 ? ":1883" : address.substring(colon));
    }

    private void convertTls() {
        boolean systemCertificates =
                use("bridge_tls_use_os_certs").filter(Directive::isTrue).isPresent();
        if (!systemCertificates
                && connection.options().stream()
                        .noneMatch(option ->
                                option.key().matches("bridge_(cafile|capath|certfile|keyfile|psk|identity)"))) {
            // mosquitto uses no TLS without these options, even with a password or at port 8883. Write that explicitly
            // in those cases.
            boolean looksSecure = connection.last("remote_password").isPresent()
                    || connection
                            .last("address")
                            .filter(option -> addresses(option).get(0).matches(".*:(8883|443)"))
                            .isPresent();
            if (looksSecure) {
                remote.put("ssl.enable", false);
            }
            return;
        }
        remote.put("ssl.enable", true);
        remote.comment("""
                The remote's certificate must list its host as a subject alternative name. mosquitto also accepts a
                common name alone; reissue such a certificate.""");
        use("bridge_insecure").filter(Directive::isTrue).ifPresent(option -> {
            remote.comment(
                    option.describe("WARNING: verify_none skips validation of the chain as well as the host name"));
            remote.put("ssl.verify", "verify_none");
        });
        copyText("bridge_cafile", "ssl.cacertfile");
        copyText("bridge_capath", "ssl.cacertdir");
        copyText("bridge_certfile", "ssl.certfile");
        copyText("bridge_keyfile", "ssl.keyfile");
        copyText("bridge_alpn", "ssl.alpn");
    }

    private void convertSubscription(int qos) {
        remote.put("clientid_prefix", clientId + "-");
        remote.put("subscribe_qos", qos);
        use("bridge_protocol_version")
                .filter(option -> !version(option).equals("v5"))
                .ifPresent(this::convertOlderSubscriberVersion);
        convertKeepalive(remote);
        if (!remote.has("proto_ver", "v4")) {
            use("bridge_receive_maximum").ifPresent(option -> remote.put("receive_maximum", option.number(0)));
        }
        convertSessionExpiry();
    }

    private void convertSessionExpiry() {
        Optional<Directive> interval = use("bridge_session_expiry_interval");
        if (use("cleansession").filter(Directive::isTrue).isPresent()) {
            remote.put("session_expiry_s", 0);
        } else if (interval.isPresent()) {
            remote.put("session_expiry_s", interval.get().number(0));
        } else {
            keepSession(remote);
        }
    }

    /** Adds a comment that the session expires here, whereas mosquitto would keep it without a time limit. */
    static void keepSession(HoconSection broker) {
        broker.comment(
                "mosquitto's bridge keeps its session without a time limit. Here it expires, with its messages, after "
                        + BrokerSettings.defaultSessionExpiry(false).toDays() + " days offline; see session_expiry_s.");
    }

    /**
     * Converts an MQTT version before 5 for the incoming topics, with a warning about retain flags. mosquitto's private
     * bridge protocol keeps those flags in any version, but a standard client needs MQTT 5 for that.
     */
    private void convertOlderSubscriberVersion(Directive option) {
        if (version(option).equals("v3")) {
            remote.comment(
                    option.describe(
                            "WARNING: mqtt-dq cannot subscribe with MQTT 3.1; incoming topics need a remote with MQTT 3.1.1 or 5"));
        }
        if (bidirectional
                || connection.last("try_private").map(Directive::isTrue).orElse(true)) {
            remote.comment(option.describe(
                    "WARNING: MQTT 5 is tried first; without it, incoming messages lose their retain flag"));
        } else {
            remote.put("proto_ver", "v4");
            remote.comment(option.describe(
                    "WARNING: incoming messages lose their retain flag, so retained values go stale; prefer auto"));
        }
    }

    private HoconSection bridge(String suffix, Mapping mapping, List<TopicRule> group) {
        HoconSection bridge = new HoconSection("bridges", name + suffix);
        if (mapping.outgoing()) {
            bridge.put("remote", name);
            if (!remoteEchoes) {
                use("bridge_protocol_version").ifPresent(option -> bridge.put("proto_ver", version(option)));
            } else if (remote.has("proto_ver", "v4")) {
                bridge.put("proto_ver", "v5");
                bridge.put("proto_fallback", true);
            }
            convertWindow(bridge);
            bridge.put("clientid_prefix", clientId + suffix + "-");
            convertKeepalive(bridge);
            if (use("bridge_outgoing_retain").map(Directive::isTrue).orElse(true)) {
                bridge.put("restore_retained", true);
            } else {
                bridge.put("remote_retain", false);
            }
        } else {
            bridge.put("source", name);
            bridge.put("remote", "local");
            // mosquitto subscribes again after each reconnect and restart, which brings the remote's retained messages.
            bridge.put("restore_retained", true);
        }
        bridge.put(
                "filter_topic", group.stream().map(TopicRule::filter).distinct().toList());
        if (!mapping.stripPrefix().isEmpty()) {
            bridge.put("strip_prefix", mapping.stripPrefix());
        }
        if (!mapping.template().equals(TopicTemplate.PLACEHOLDER)) {
            bridge.put("remote_topic", mapping.template());
        }
        convertQos(bridge, group);
        if (group.stream().anyMatch(rule -> rules.stream().anyMatch(rule::meets))) {
            // Use the random site ID, because several sites may share a host name or, with separate accounts, a client
            // ID.
            bridge.put("site", SitePlaceholders.SITE_ID + "." + name);
        }
        if (mapping.outgoing()) {
            // mosquitto keeps the order across topics, which needs one partition here. An incoming bridge has one by
            // default.
            bridge.put("pool_size", 1);
            bridge.put("buffer_pool_size", 1);
        }
        return bridge;
    }

    private void convertKeepalive(HoconSection section) {
        use("keepalive_interval")
                .ifPresent(option -> section.put("keepalive_s", Math.max(option.number(0), MIN_KEEPALIVE_SECONDS)));
    }

    /**
     * Converts {@code max_inflight_messages}. An explicit limit is kept, because it often keeps a site below the
     * remote's rate limit.
     */
    private void convertWindow(HoconSection bridge) {
        Optional<Directive> limit = global.last("max_inflight_messages");
        int messages = limit.map(option -> option.number(0)).orElse(0);

        if (limit.isEmpty()) {
            bridge.comment("mosquitto keeps at most 20 messages in flight; here the window follows the link.");
        } else if (messages > 0) {
            bridge.put("max_inflight", Math.min(messages, MAX_INFLIGHT));
            bridge.comment(limit.get().describe("applies to each bridge; max_inflight = auto would fill the link"));
        }
    }

    private static void convertQos(HoconSection bridge, List<TopicRule> group) {
        int qos = group.stream().mapToInt(TopicRule::qos).max().orElseThrow();
        group.stream()
                .filter(rule -> rule.qos() < qos)
                .forEach(rule -> bridge.comment(rule.directive()
                        .describe("forwarded with up to QoS " + qos + ", like the bridge's other topics")));
        if (qos == 0) {
            bridge.comment("QoS 0 can lose messages in flight. Remove remote_qos to keep each message's own QoS.");
            bridge.put("remote_qos", 0);
        } else if (qos == 1) {
            bridge.put("remote_qos", "at_most_1");
        }
    }

    private Optional<String> namedVersion() {
        return connection.last("bridge_protocol_version").map(ConnectionConverter::version);
    }

    private static String version(Directive option) {
        return switch (option.words().get(0)) {
            case "mqttv31" -> "v3";
            case "mqttv311" -> "v4";
            case "mqttv50" -> "v5";
            default -> throw option.invalid("expected mqttv31, mqttv311 or mqttv50");
        };
    }

    private void copyText(String option, String key) {
        use(option).ifPresent(directive -> remote.put(key, directive.value()));
    }

    private Optional<Directive> use(String option) {
        used.add(option);
        return connection.last(option);
    }

    private static String difference(String option) {
        return switch (option) {
            case "remote_clientid" ->
                "WARNING: used as a prefix; an exact clientid needs one address, MQTT 3.1.1 or 5, and incoming bridges whose filters do not overlap";
            case "cleansession", "local_cleansession" -> "outgoing messages are always queued on disk";
            case "local_clientid" -> "replaced by local.clientid_prefix and the bridge name";
            case "notifications", "notifications_local_only", "notification_topic" ->
                "notify.state_topic with notify.state_remote publishes a retained 1 or 0 for one remote, outside $SYS";
            case "start_type", "idle_timeout", "threshold" -> "bridges are always connected";

            case "try_private", "bridge_attempt_unsubscribe", "bridge_reload_type" -> "not needed";
            case "bridge_psk", "bridge_identity" -> "WARNING: TLS-PSK is not supported; the remote needs a certificate";
            case "bridge_tls_version" -> "the highest common TLS version is used";
            default -> "not imported";
        };
    }
}
