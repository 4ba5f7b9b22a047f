package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EffectiveConfigurationTest {

    @Test
    void fillsInDefaultsAndMasksSecrets() {
        Map<String, Object> tree = EffectiveConfiguration.of(
                ConfigurationSources.resource("reference.hocon").configuration());

        assertThat(tree).containsOnlyKeys("bridges", "remotes", "queues");
        assertThat(tree.get("remotes"))
                .isEqualTo(Map.of(
                        "cloud",
                        Map.of(
                                "server",
                                "cloud-broker.example.com:8883",
                                "username",
                                "bridge_user",
                                "password",
                                "******",
                                "connect_timeout_s",
                                30L,
                                "ssl",
                                Map.of("enable", true, "verify", "verify_none"))));
        assertThat(tree.toString())
                .contains("remote_topic=fwd/${topic}", "remote_qos=${qos}", "max_inflight=auto", "seg_bytes=100MB");
    }

    @Test
    void roundTripsWithoutChange() {
        ConfigurationSources sources = ConfigurationSources.valid("""
                enable = false, proto_ver = v5, clientid_prefix = c, keepalive_s = 1, pool_size = 2, buffer_pool_size = 6
                enqueue_timeout_ms = 3, max_inflight = 4, remote_qos = 1, remote_retain = true, max_publish_retries = 5
                ack_timeout_s = 6, max_publish_rate = 7, topic_interval_ms = 8
                queue { base_dir = "/q", seg_bytes = 1025, max_total_bytes = "1.5GB", sync = os, keep = latest, max_age = 90s
                  store_qos0 = false }
                """, """
                username = u, ssl { enable = true, verify = verify_peer, sni = disable, cacertfile = a, certfile = b,
                  keyfile = c, alpn = mqtt }, transport = ws, path = "/a/b", proxy = "socks5://proxy:1", password_file = f
                """);
        Configuration configuration = sources.configuration();

        Configuration same = ConfigurationSources.hocon("").loader().load(EffectiveConfiguration.of(configuration));

        assertThat(same.hasSameValues(configuration)).isTrue();
        assertThat(same.notices()).isEqualTo(configuration.notices());
    }

    /** They cannot be combined with {@code site}, which the next test sets. */
    @Test
    void showsTheArrivalSettings() {
        Configuration configuration = ConfigurationSources.valid(
                        "arrival_field = t, arrival_format = unix, arrival_wrap = v", "")
                .configuration();
        BridgeSettings bridge = configuration.bridges().values().iterator().next();

        assertThat(EffectiveConfiguration.bridge(configuration, bridge))
                .containsAllEntriesOf(Map.of("arrival_field", "t", "arrival_format", "unix", "arrival_wrap", "v"));
    }

    @Test
    void showsEveryField() {
        Configuration configuration = ConfigurationSources.valid("""
                        renamed_from = x, source = s, exclude_topic = "a/x", strip_prefix = "a/", site = x, proto_ver = v5
                        priority = 1, max_inflight = auto, arrival_property = true, hang_up_timeout_s = 1
                        batch { topic = b, max_delay = 2s, max_bytes = 1KB, receipts = true }
                        queue { commit_interval = 1s, keep_delivered = 1h, compress = false }
                        """, """
                        connections = 1
                        ssl { enable = true, sni = s, cacertfile = a, certfile = b, keyfile = c, alpn = d, cacertdir = e }
                        transport = ws, path = "/x", profile = hivemq-cloud, connections = 1
                        username_file = e, password_file = f, proxy = "http://me:pass@proxy:1"
                        auth_method = m, auth_data_file = g
                        proto_ver = v5, keepalive_s = 1, clientid_prefix = c, session_expiry_s = 1, receive_maximum = 1
                        max_packet_size = 1MB, subscribe_qos = 1, retain_handling = 1, watch_drops = true, unsubscribe_delay = 0
                        fallback_servers = ["b:1"], max_reconnect_delay_s = 5, max_bytes_per_second = 8KB, topic_aliases = false
                        require_site_tags = false, clientid = device, primary_retry_s = 5, max_connects_per_minute = 14
                        profile_limits { max_qos = 1, retain = false, will = false, max_payload_bytes = 1, max_inflight_qos2 = 1
                          max_topic_bytes = 99, max_topic_levels = 9, max_inflight = 1, max_publish_rate = 1, max_retained_rate = 1 } }
                        s { server = h
                        """).configuration();
        BridgeSettings bridge = configuration.bridges().values().iterator().next();

        assertThat(keys(EffectiveConfiguration.bridge(configuration, bridge)))
                .containsExactlyElementsOf(keys(BridgeSettings.class).stream()
                        .filter(key -> !Set.of(
                                        "unbatch",
                                        "deadline",
                                        "subscriber_wait_s",
                                        "live_first",
                                        "topic_interval_by",
                                        "arrival_field",
                                        "arrival_format",
                                        "arrival_wrap",
                                        "batch.listen_only",
                                        "queue.when_full")
                                .contains(key))
                        .toList());
        // These are shown only if set, and cannot be combined with the settings above.
        ConfigurationSources onDemand =
                ConfigurationSources.valid("unbatch = true, batch.listen_only = true," + "subscriber_wait_s = 1", "");
        assertThat(keys(EffectiveConfiguration.bridge(onDemand.configuration(), onDemand.bridge())))
                .contains("unbatch", "batch.listen_only", "subscriber_wait_s");
        assertThat(keys(EffectiveConfiguration.broker(configuration, bridge.remote())))
                .containsExactlyElementsOf(keys(BrokerSettings.class).stream()
                        .filter(key -> !key.equals("ssl.bundle"))
                        .toList());
        ConfigurationSources waiting = ConfigurationSources.valid("source = listener, queue.when_full = wait", "");
        assertThat(keys(EffectiveConfiguration.bridge(waiting.configuration(), waiting.bridge())))
                .contains("queue.when_full");
        ConfigurationSources bundle = ConfigurationSources.valid("", "ssl.bundle = b");
        assertThat(keys(EffectiveConfiguration.broker(bundle.configuration(), bundle.remote())))
                .contains("ssl.bundle");
        assertThat(keys(SettingsTree.map(
                        EffectiveConfiguration.all(configuration, Map.of()).get("local"))))
                .containsAll(keys(BrokerSettings.class).stream()
                        .filter(
                                key -> !key.matches(
                                        "ssl\\.(sni|alpn|bundle|cacertdir|.*file)|.*_file|auth_method|proxy|profile|.*max_qos|clientid|fallback_servers|primary_retry_s|max_reconnect_delay_s"))
                        .toList());
    }

    private static List<String> keys(Class<?> settings) {
        return List.copyOf(new Settings<>(settings).byKey().keySet());
    }

    private static List<String> keys(Map<?, ?> tree) {
        List<String> keys = new ArrayList<>();
        tree.forEach((key, value) -> {
            if (value instanceof Map<?, ?> group) {
                keys(group).forEach(below -> keys.add(key + "." + below));
            } else {
                keys.add(String.valueOf(key));
            }
        });
        return keys;
    }
}
