package dev.mqttdq.simulation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A random configuration that the service's own validation accepts. Each setting keeps its default half of the time.
 */
final class Scenario {

    static final int LOCAL_PORT = 1;
    static final int REMOTE_PORT = 2;
    /** Another way to the remote broker. */
    static final int FALLBACK_PORT = 3;
    /** The simulated remote enforces it if there is a profile. */
    static final int PROFILE_RATE = 40;

    static final int CONNECTS_PER_MINUTE = 14;
    static final int MAX_PACKET_BYTES = 10_000;
    static final String QUEUE = "jobs";

    /** It runs the queue, and all bridges but the second sender and the receivers of batched links. */
    static final String MAIN_HOST = "node";

    /** The start of the names of bridges that unpack batches at the remote, and deliver to the local broker. */
    static final String RECEIVER = "rx";
    /** A further receiver of the first sender's batches, which only listens. Its messages are discarded. */
    static final String LISTENER = "tap";

    static final Duration RECEIVER_COMMIT_INTERVAL = Duration.ofMillis(100);
    /** A broker that accepts everything, for the {@link SideBridge}. */
    static final int SIDE_PORT = 4;

    /** Nothing listens here. */
    static final int DEAD_PORT = 5;

    private static final String LISTENER_SETTINGS = """
            listener.allow_anonymous = true
            listener.rules = [
              { allow = false, publish = true, topics = ["side/secret/${clientid}"] }
              { allow = true, publish = true, topics = ["#", "$local/#"] }
              { allow = true, topics = ["$queue/#"] }
            ]
            remotes.side.server = "127.0.0.1:%d"
            bridges.side { source = listener, remote = side, filter_topic = ["side/#", "%s"], remote_topic = "${topic}"
              pool_size = 1, buffer_pool_size = 1, keepalive_s = 0, queue.commit_interval = %dms }
            """;

    private static final String BLOCKED_BRIDGE = """
            remotes.dead.server = "127.0.0.1:%d"
            bridges.side-blocked { source = listener, remote = dead, filter_topic = "blocked/#", remote_topic = "${topic}"
              pool_size = 1, buffer_pool_size = 1, queue { max_total_bytes = 128KB, when_full = wait } }
            """.formatted(DEAD_PORT);

    static final String BATCH_TOPIC = "batches/";

    /** These are chosen once for each bridge, because they determine its {@link Route} or its data. */
    static final Map<String, List<Object>> FIXED_BRIDGE_SETTINGS = new TreeMap<>(Map.of(
            "remote_qos", List.of(0, 1, 2, "at_most_1"),
            "topic_interval_ms", List.of(0, 0, 500),
            "restore_retained", List.of(false, true),
            "queue.base_dir", List.of("other", "\"deeply/nested/other\""),
            "queue.keep", List.of("all", "all", "latest"),
            "queue.max_age", List.of(0, 0, "40s"),
            "queue.max_total_bytes", List.of("1GB", "1GB", "512KB"),
            "queue.dead_letter_bytes", List.of("1MB", "1MB", 0),
            "queue.commit_interval", List.of("1s", "1s", "100ms"),
            "queue.sync", List.of("always", "always", "os")));

    /** A reload chooses these again. */
    static final Map<String, List<Object>> BRIDGE_SETTINGS = new TreeMap<>(Map.ofEntries(
            Map.entry("proto_ver", List.of("v3", "v4", "v5", "v5", "v5")),
            Map.entry("proto_fallback", List.of(false, true)),
            Map.entry("keepalive_s", List.of(0, 5)),
            Map.entry("pool_size", List.of(1, 2)),
            Map.entry("connect_on_demand", List.of(true)),
            Map.entry("buffer_pool_size", List.of(1, 1, 2)),
            Map.entry("max_inflight", List.of(1, 100, "auto")),
            Map.entry("priority", List.of(0, 9)),
            Map.entry("remote_session", List.of("persistent")),
            Map.entry("remote_retain", List.of(true, false)),
            Map.entry("clientid_prefix", List.of("\"\"", "emqx-dq-site-NAME-")),
            Map.entry("site", List.of("north", "\"${node}\"")),
            Map.entry("max_publish_retries", List.of(-1, 3)),
            Map.entry("ack_timeout_s", List.of(3, 10)),
            Map.entry("hang_up_timeout_s", List.of(20, 60)),
            Map.entry("max_publish_rate", List.of(0, 50, 22.5, "auto")),
            Map.entry("max_hops", List.of(0, 3)),
            Map.entry("queue.seg_bytes", List.of("128KB", "1MB")),
            Map.entry("batch.max_delay", List.of("0s", "100ms", "20s")),
            Map.entry("batch.max_bytes", List.of("1KB", "1MB")),
            Map.entry("queue.keep_delivered", List.of("30s", "24h", "24h")),
            Map.entry("arrival_property", List.of(true, false)),
            Map.entry("queue.store_qos0", List.of(false))));

    static final Map<String, List<Object>> REMOTE_SETTINGS = new TreeMap<>(Map.ofEntries(
            Map.entry("profile", List.of("hivemq-cloud", "aws-iot-core", "emqx")),
            Map.entry("username", List.of("site")),
            Map.entry("connect_timeout_s", List.of(8)),
            Map.entry("connections", List.of(0, 1, 2)),
            Map.entry("max_reconnect_delay_s", List.of(2)),
            Map.entry("max_connects_per_minute", List.of(0, CONNECTS_PER_MINUTE)),
            Map.entry("max_bytes_per_second", List.of(0, "100KB")),
            Map.entry("max_packet_size", List.of("auto", MAX_PACKET_BYTES + "B")),
            Map.entry("fallback_servers", List.of("[\"127.0.0.1:" + FALLBACK_PORT + "\"]")),
            Map.entry("primary_retry_s", List.of(20)),
            Map.entry("clientid", List.of("device-HOST")),
            Map.entry("clientid_prefix", List.of("north-HOST-")),
            Map.entry("topic_aliases", List.of(false)),
            Map.entry("proto_ver", List.of("v4", "v5")),
            Map.entry("keepalive_s", List.of(10)),
            Map.entry("receive_maximum", List.of(1, 10)),
            Map.entry("subscribe_qos", List.of(1)),
            Map.entry("retain_handling", List.of(0, 1)),
            Map.entry("watch_drops", List.of(false))));

    private static final Map<String, List<Object>> FIXED_QUEUE_SETTINGS = new TreeMap<>(Map.of(
            "is_lastvalue", List.of(false, false, true),
            "data_retention_period", List.of("7d", "40s"),
            "limits.max_message_count", List.of("infinity", 50),
            "dead_letter_bytes", List.of("1MB", 0)));

    private static final Map<String, List<Object>> QUEUE_SETTINGS = new TreeMap<>(Map.of(
            "dispatch_strategy", List.of("round_robin", "least_inflight"),
            "consumer_max_inflight", List.of(1, 100),
            "redispatch_interval", List.of("2s"),
            "ack_timeout", List.of("5s"),
            "max_deliveries", List.of(2),
            "dead_letter_limits", List.of(true)));

    private final Random random;
    private final Path directory;
    private final Map<String, String> fixed = new TreeMap<>();
    private final Map<String, String> reloadable = new TreeMap<>();
    private final Map<String, Route> routes = new TreeMap<>();
    private final Set<String> renamed = new TreeSet<>();
    private final Set<String> removed = new TreeSet<>();
    private final Set<String> disabled = new TreeSet<>();
    private final int consumers;
    /** Whether the file spells out the values that the EMQX plugin has by default. */
    private final boolean pluginValues;

    private final boolean batched;
    private final boolean direct;
    private final boolean waitsWhenFull;
    private int sideCommitMillis;
    private boolean hasBlockedBridge;
    private boolean queueAtRemote;
    /** By sender. */
    private final Map<String, String> receivers = new TreeMap<>();
    /** The bridges that have a host to themselves, which is named after them. */
    private final Set<String> separate = new TreeSet<>();

    private final Map<String, Configuration> configurations = new TreeMap<>();
    private String remote = "";
    private int passwordVersion;

    /** @param direct whether the clients of the main host use its listener */
    Scenario(Random random, Path directory, boolean direct) {
        this.direct = direct;
        this.random = random;
        this.directory = directory;
        waitsWhenFull = direct && random.nextBoolean();
        pluginValues = random.nextBoolean();
        consumers = random.nextInt(3) > 0 ? 0 : 1 + random.nextInt(2);
        batched = random.nextInt(Integer.getInteger("simulation.batchedOneIn", 4)) == 0;

        if (batched) {
            receivers.put("up1", RECEIVER + 1);
            if (random.nextBoolean()) {
                receivers.put("up2", RECEIVER + (random.nextInt(4) == 0 ? 2 : 1));
            }
        }
        do {
            remote = choose(REMOTE_SETTINGS);
            remote += remote.contains("profile") ? ", profile_limits.max_publish_rate = " + PROFILE_RATE : "";
            // Without subscribers, an exact client ID may have a clean session, which keeps QoS 2.
            int subscribers = random.nextInt(3);
            remote += subscribers == 0 && !batched && random.nextInt(4) == 0 ? ", session_expiry_s = 0" : "";
            fixed.clear();
            reloadable.clear();
            separate.clear();
            addBridges("up", 1 + random.nextInt(2), "remote = r");
            addBridges("down", subscribers, "source = r, remote = local");
            if (batched) {
                addBatchedLinks();
            }
            if (consumers > 0) {
                fixed.put(QUEUE, "topic_filter = \"" + QUEUE + "/#\"" + choose(FIXED_QUEUE_SETTINGS));
                reloadable.put(QUEUE, choose(QUEUE_SETTINGS));
                // A further random draw would change the scenarios of the recorded seeds.
                if ((remote + reloadable.get(QUEUE)).hashCode() % 3 == 0) {
                    fixed.merge(QUEUE, ", group_levels = 9, unsubscribe_grace = 5s", String::concat);
                }
                queueAtRemote = direct
                        && random.nextInt(4) == 0
                        && !remote.matches(".*(max_packet_size|session_expiry_s|retain_handling).*");
            }
        } while (!hosts().stream().allMatch(this::load));
        boolean limitsSize = remote.contains("max_packet_size = " + MAX_PACKET_BYTES);
        for (String host : hosts()) {
            configuration(host).bridges().forEach((name, bridge) -> {
                if (!isReceiver(name) && !name.equals(SideBridge.NAME)) {
                    Route route = Route.of(bridge, limitsSize && startsAtRemote(name), host, receivers.get(name));
                    routes.put(name, mayBeLiveFirst(name) ? route.withLiveFirst() : route);
                }
            });
        }
        configuration(MAIN_HOST)
                .queues()
                .declared()
                .forEach((name, queue) -> routes.put(name, Route.of(queue, consumers)));
    }

    private void addBridges(String direction, int count, String brokers) {
        for (int i = 1; i <= count; i++) {
            String name = direction + i;
            fixed.put(
                    name,
                    "%s, filter_topic = \"%s/#\", remote_topic = \"out/${topic}\"%s"
                            .formatted(brokers, name, choose(FIXED_BRIDGE_SETTINGS)));
            reloadable.put(name, choose(BRIDGE_SETTINGS));
        }
    }

    /**
     * A second sender has a host of its own. It starts with the settings of the first, because few random ones are
     * valid.
     */
    private void addBatchedLinks() {
        if (receivers.containsKey("up2")) {
            separate.add("up2");
            fixed.put("up2", fixed.get("up1").replace("up1", "up2"));
            reloadable.put("up2", reloadable.get("up1"));
        }
        Set<String> confirming = new TreeSet<>();
        receivers.forEach((sender, receiver) -> {
            boolean receipts = random.nextInt(3) > 0;
            fixed.merge(
                    sender,
                    ", batch.topic = \"%s\", batch.receipts = %s".formatted(BATCH_TOPIC + sender, receipts),
                    String::concat);
            if (receipts) {
                confirming.add(receiver);
            }
            if (receipts && sender.equals("up1") && random.nextInt(4) == 0) {
                addReceiver(LISTENER, sender, ", batch.listen_only = true, remote_qos = 1");
            }
        });
        Set<String> names = new TreeSet<>(receivers.values());
        for (String receiver : names) {
            // A sender with receipts needs a receiver that confirms.
            boolean listens = !confirming.contains(receiver) && random.nextBoolean();
            addReceiver(
                    receiver,
                    names.size() == 1 ? "+" : receiver.replace(RECEIVER, "up"),
                    listens ? ", batch.listen_only = true" : "");
        }
    }

    private void addReceiver(String name, String senders, String settings) {
        separate.add(name);
        fixed.put(
                name,
                "source = r, remote = local, unbatch = true, filter_topic = \"%s\", strip_prefix = \"batches/+/\", remote_topic = \"${topic}\""
                                .formatted(BATCH_TOPIC + senders)
                        + settings
                        + (random.nextInt(3) == 0
                                ? ", queue.commit_interval = " + RECEIVER_COMMIT_INTERVAL.toMillis() + "ms"
                                : ""));
        reloadable.put(name, chooseFor(name));
    }

    /** The ledger follows a message through one set of exceptions, which are the sender's. */
    private String chooseFor(String route) {
        Map<String, List<Object>> settings = new TreeMap<>(route.equals(QUEUE) ? QUEUE_SETTINGS : BRIDGE_SETTINGS);
        if (isReceiver(route)) {
            settings.keySet().removeAll(Set.of("site", "queue.store_qos0", "queue.keep_delivered"));
            // It cannot tell a replayed message from a new one, so it would retain old values.
            settings.put("remote_retain", List.of(false));
        }
        return choose(settings);
    }

    private String choose(Map<String, List<Object>> settings) {
        return settings.entrySet().stream()
                .filter(setting -> random.nextBoolean())
                .map(setting -> setting.getKey() + " = "
                        + setting.getValue()
                                .get(random.nextInt(setting.getValue().size())))
                .map(", "::concat)
                .collect(Collectors.joining());
    }

    /** Returns false if the settings are invalid. */
    private boolean load(String host) {
        try {
            Path dataDir = Files.createDirectories(dataDir(host));
            // Otherwise it would be random.
            Files.writeString(dataDir.resolve("site-id"), "%08x".formatted(host.hashCode()));
            configurations.put(
                    host,
                    ConfigurationSources.hocon(settings(host))
                            .property("mqtt-dq.data-dir", dataDir.toString())
                            .property("mqtt-dq.node-name", host)
                            .load());
            return true;
        } catch (InvalidConfigurationException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Chooses other valid settings for one route. Removed and disabled bridges would escape validation, so nothing
     * changes meanwhile.
     */
    void chooseAgain(String route) {
        if (!removed.isEmpty() || !disabled.isEmpty()) {
            return;
        }

        do {
            reloadable.put(route, chooseFor(route));
        } while (!load(hostOf(route)));
    }

    /** Changes only what the connectors of a bridge use. A bridge from the same remote must reconnect there. */
    void editDestination(String route) {
        if (route.equals(QUEUE) || !removed.isEmpty() || !disabled.isEmpty()) {
            return;
        }
        passwordVersion++;
        String before = reloadable.get(route);
        Map<String, List<Object>> settings = new TreeMap<>(BRIDGE_SETTINGS);
        settings.keySet().retainAll(DestinationEditScenariosTest.outboundSettings());
        String kept = before.replaceAll(", (" + String.join("|", settings.keySet()) + ") = [^,]*", "");
        do {
            reloadable.put(route, kept + choose(settings));
        } while (!load(hostOf(route)));
    }

    /** The next reload leaves the route's backlog in former partitions. */
    void addPartition(String route) {
        reloadable.merge(
                route,
                ", buffer_pool_size = " + (bridge(route).bufferPoolSize() + 1),
                (old, added) -> old.replaceAll(", buffer_pool_size = \\d+", "") + added);
        loadChanged(hostOf(route));
    }

    boolean isBatched() {
        return batched;
    }

    /** Only once, because {@code renamed_from} names one predecessor. */
    void rename(String route) {
        set(renamed, route, true);
    }

    void setRemoved(String route, boolean remove) {
        set(removed, route, remove);
    }

    void setDisabled(String route, boolean disable) {
        set(disabled, route, disable);
    }

    private void set(Set<String> routesInState, String route, boolean inState) {
        if (inState) {
            routesInState.add(route);
        } else {
            routesInState.remove(route);
        }
        loadChanged(hostOf(route));
    }

    private void loadChanged(String host) {
        if (!load(host)) {
            throw new AssertionError("the changed configuration is invalid");
        }
    }

    boolean isDisabled(String route) {
        return disabled.contains(route);
    }

    /** The current name of its bridge or queue. */
    String nameOf(String route) {
        return renamed.contains(route) ? route + "b" : route;
    }

    boolean isDirect() {
        return direct;
    }

    private String listenerSettings() {
        return LISTENER_SETTINGS.formatted(SIDE_PORT, SideBridge.SHARED_TOPIC, sideCommitMillis)
                + (hasBlockedBridge ? BLOCKED_BRIDGE : "");
    }

    /** The next reload rebuilds it. */
    void changeSideBridge() {
        sideCommitMillis = sideCommitMillis == 0 ? 200 : 0;
        loadChanged(MAIN_HOST);
    }

    /** Adds a bridge that soon accepts no further message. */
    void addBlockedBridge() {
        hasBlockedBridge = true;
        loadChanged(MAIN_HOST);
    }

    boolean startsAtListener(String route) {
        return direct && hostOf(route).equals(MAIN_HOST) && !hasRemoteSource(route);
    }

    boolean hasRemoteSource(String route) {
        return startsAtRemote(route) || (queueAtRemote && route.equals(QUEUE));
    }

    private String source(String route) {
        if (startsAtListener(route)) {
            if (!waitsWhenFull || fixed.get(route).matches(".*(latest|is_lastvalue = true).*")) {
                return ", source = listener";
            }
            return route.equals(QUEUE)
                    ? ", source = listener, is_lastvalue = false, when_full = wait"
                    : ", source = listener, queue.when_full = wait";
        }
        return queueAtRemote && route.equals(QUEUE) ? ", source = r" : "";
    }

    static boolean startsAtRemote(String route) {
        return route.startsWith("down");
    }

    static boolean isReceiver(String bridge) {
        return bridge.startsWith(RECEIVER) || bridge.startsWith(LISTENER);
    }

    /** The main host is the first. */
    List<String> hosts() {
        return Stream.concat(Stream.of(MAIN_HOST), separate.stream()).toList();
    }

    /** @param route or a receiver */
    String hostOf(String route) {
        return separate.contains(route) ? route : MAIN_HOST;
    }

    List<String> bridgesOn(String host) {
        return fixed.keySet().stream()
                .filter(route -> !route.equals(QUEUE) && hostOf(route).equals(host))
                .toList();
    }

    Path dataDir(String host) {
        return directory.resolve(host);
    }

    Configuration configuration(String host) {
        return configurations.get(host);
    }

    List<String> routes() {
        return List.copyOf(routes.keySet());
    }

    Route route(String name) {
        return routes.get(name);
    }

    BridgeSettings bridge(String route) {
        return configuration(hostOf(route)).bridges().get(nameOf(route));
    }

    int consumers() {
        return consumers;
    }

    private String section(String route) {
        String name = nameOf(route);
        return "%s.%s { %s%s%s%s }%n"
                .formatted(
                        route.equals(QUEUE) ? "queues.declare" : "bridges",
                        name,
                        pluginValues(route) + fixed.get(route) + source(route),
                        reloadable.get(route).replace("NAME", name)
                                + arrivalSettings(route)
                                + lastHopSettings(route)
                                + compression(route),
                        renamed.contains(route) ? ", renamed_from = " + route : "",
                        disabled.contains(route) ? ", enable = false" : "");
    }

    /** They come first, so that the route's own settings override them. */
    private String pluginValues(String route) {
        if (!pluginValues) {
            return "";
        }
        if (route.equals(QUEUE)) {
            return "is_lastvalue = true, ";
        }
        return "proto_ver = v4, max_inflight = 32, keepalive_s = 60, connect_on_demand = false, pool_size = 4,"
                + " buffer_pool_size = 4, clientid_prefix = emqx-dq-" + nameOf(route)
                + "-, ";
    }

    /** Derived like {@link #derivedRemoteSettings}. A reload can switch them, but keeps the format. */
    private String arrivalSettings(String route) {
        int choice = Math.floorMod(reloadable.get(route).hashCode(), 5);
        if (route.equals(QUEUE) || reloadable.get(route).contains(", site = ") || choice > 2) {
            return "";
        }
        String format = List.of("iso8601", "unix_ms", "unix")
                .get(Math.floorMod(fixed.get(route).hashCode(), 3));
        return ", arrival_field = %s, arrival_format = %s".formatted(Message.TIME_FIELD, format)
                + (choice > 0 ? ", arrival_wrap = " + Message.WRAP_FIELD : "");
    }

    /** Derived like {@link #derivedRemoteSettings}, and only where they are valid. */
    private String lastHopSettings(String route) {
        if (route.equals(QUEUE)) {
            return "";
        }
        String settings = fixed.get(route) + reloadable.get(route);
        boolean canWait = settings.contains("proto_ver = v5")
                && !settings.matches(".*(batch\\.topic|unbatch|remote_qos = [02]|remote_retain = true).*");
        List<String> waits = canWait ? List.of("20", "auto") : List.of("0", "auto");
        String wait = waits.get(Math.floorMod(settings.hashCode() / 3, waits.size()));
        return ", subscriber_wait_s = " + wait
                + (mayBeLiveFirst(route) && !settings.contains("remote_retain = true") ? ", live_first = true" : "");
    }

    /** A reload can switch it off and on again. */
    private boolean mayBeLiveFirst(String route) {
        String settings = fixed.get(route);
        return !settings.matches(".*(batch\\.topic|unbatch|keep = latest|topic_interval_ms = 500).*")
                && Math.floorMod(settings.hashCode(), 5) == 0;
    }

    /** Derived like {@link #derivedRemoteSettings}, so a reload can switch it. */
    private boolean compresses(String route) {
        return Math.floorMod(reloadable.getOrDefault(route, "").hashCode(), 7) < 5;
    }

    private String compression(String route) {
        return route.equals(QUEUE) || compresses(route) ? "" : ", queue.compress = false";
    }

    /** A further random draw would change the scenarios of the recorded seeds. */
    private String derivedRemoteSettings() {
        int choice = Math.floorMod(remote.hashCode(), 6);
        return ", unsubscribe_delay = " + List.of("auto", "0", "20s").get(choice % 3)
                + (remote.contains("username") && passwordVersion > 0 ? ", password = secret" + passwordVersion : "")
                + (choice % 2 == 0 ? ", require_site_tags = false" : "")
                + (remote.contains("profile") && choice < 3 ? ", profile_limits.max_inflight_qos2 = 10" : "");
    }

    private String settings(String host) {
        return "local.clientid_prefix = mqtt-dq-\n"
                + (pluginValues ? "remotes.r { clientid_prefix = mqtt-dq-, watch_drops = true }\n" : "")
                + "local.server = \"127.0.0.1:%d\"%nremotes.r { server = \"127.0.0.1:%d\"%s }%n"
                        .formatted(LOCAL_PORT, REMOTE_PORT, remote.replace("HOST", host) + derivedRemoteSettings())
                + (direct && host.equals(MAIN_HOST) ? listenerSettings() : "")
                + (compresses(QUEUE) ? "" : "queues.compress = false\n")
                + fixed.keySet().stream()
                        .filter(route ->
                                !removed.contains(route) && hostOf(route).equals(host))
                        .map(this::section)
                        .collect(Collectors.joining());
    }

    @Override
    public String toString() {
        return hosts().stream()
                .map(host -> "# Host " + host + "\n" + settings(host))
                .collect(Collectors.joining());
    }
}
