package dev.mqttdq.simulation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationSources;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A random configuration that the service's own validation accepts. Each setting keeps its default half of the time. */
final class Scenario {

    static final int LOCAL_PORT = 1;
    static final int REMOTE_PORT = 2;
    /** The simulated remote enforces it if there is a profile. */
    static final int PROFILE_RATE = 40;

    /** These are chosen once for each bridge, because the ledger's excuses depend on them. */
    static final Map<String, List<Object>> FIXED_BRIDGE_SETTINGS = new TreeMap<>(Map.of(
            "remote_qos", List.of(0, 1, 2, "at_most_1"),
            "topic_interval_ms", List.of(0, 0, 500),
            "queue.keep", List.of("all", "all", "latest"),
            "queue.max_age", List.of(0, 0, "40s"),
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
            Map.entry("max_publish_retries", List.of(-1, 3)),
            Map.entry("ack_timeout_s", List.of(3, 10)),
            Map.entry("max_publish_rate", List.of(0, 50)),
            Map.entry("max_hops", List.of(0, 3)),
            Map.entry("queue.seg_bytes", List.of("128KB", "1MB")),
            Map.entry("queue.store_qos0", List.of(false))));

    static final Map<String, List<Object>> REMOTE_SETTINGS = new TreeMap<>(Map.ofEntries(
            Map.entry("profile", List.of("hivemq-cloud", "aws-iot-core")),
            Map.entry("connect_timeout_s", List.of(8)),
            Map.entry("connections", List.of(0, 1, 2)),
            Map.entry("max_reconnect_delay_s", List.of(2)),
            Map.entry("max_bytes_per_second", List.of(0, "100KB")),
            Map.entry("clientid", List.of("device")),
            Map.entry("topic_aliases", List.of(false)),
            Map.entry("proto_ver", List.of("v4", "v5")),
            Map.entry("keepalive_s", List.of(10)),
            Map.entry("receive_maximum", List.of(1, 10)),
            Map.entry("subscribe_qos", List.of(1)),
            Map.entry("retain_handling", List.of(0, 1)),
            Map.entry("watch_drops", List.of(false))));

    private final Random random;
    private final Path dataDir;
    private final Map<String, String> fixed = new TreeMap<>();
    private final Map<String, String> reloadable = new TreeMap<>();
    private String remote = "";
    private Configuration configuration;

    Scenario(Random random, Path dataDir) {
        this.random = random;
        this.dataDir = dataDir;
        do {
            remote = choose(REMOTE_SETTINGS);
            remote += remote.contains("profile") ? ", profile_limits.max_publish_rate = " + PROFILE_RATE : "";
            // Without subscribers, an exact client ID may have a clean session, which keeps QoS 2.
            int subscribers = random.nextInt(3);
            remote += subscribers == 0 && random.nextInt(4) == 0 ? ", session_expiry_s = 0" : "";
            fixed.clear();
            reloadable.clear();
            addBridges("up", 1 + random.nextInt(2), "remote = r");
            addBridges("down", subscribers, "source = r, remote = local");
        } while (!sources().problems().isEmpty());
        configuration = sources().load();
    }

    private void addBridges(String direction, int count, String route) {
        for (int i = 1; i <= count; i++) {
            String name = direction + i;
            fixed.put(
                    name,
                    "%s, filter_topic = \"%s/#\", remote_topic = \"out/${topic}\"%s"
                            .formatted(route, name, choose(FIXED_BRIDGE_SETTINGS)));
            reloadable.put(name, choose(BRIDGE_SETTINGS));
        }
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

    /** Chooses other valid settings for one bridge. */
    void reload(String bridge, boolean keepPartitions) {
        int partitions = configuration.bridges().get(bridge).bufferPoolSize();
        do {
            reloadable.put(bridge, choose(BRIDGE_SETTINGS));
        } while (!sources().problems().isEmpty()
                || (keepPartitions && sources().load().bridges().get(bridge).bufferPoolSize() != partitions));
        configuration = sources().load();
    }

    Configuration configuration() {
        return configuration;
    }

    List<String> bridges() {
        return List.copyOf(fixed.keySet());
    }

    private ConfigurationSources sources() {
        return ConfigurationSources.hocon(toString())
                .property("mqtt-dq.data-dir", dataDir.toString())
                .property("mqtt-dq.node-name", "node");
    }

    @Override
    public String toString() {
        return "local.server = \"127.0.0.1:%d\"%nremotes.r { server = \"127.0.0.1:%d\"%s }%n"
                        .formatted(LOCAL_PORT, REMOTE_PORT, remote)
                + fixed.keySet().stream()
                        .map(name -> "bridges.%s { %s%s }%n".formatted(name, fixed.get(name), reloadable.get(name)))
                        .collect(Collectors.joining());
    }
}
