package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A new bridge or remote setting has to be added to the {@link Scenario}, or to one of the lists here. */
class SimulatedSettingsTest {

    /** They select or name messages, or act below the simulated sockets; the scenario sets some to fixed values. */
    private static final Set<String> IRRELEVANT = Set.of(
            "source",
            "remote",
            "filter_topic",
            "exclude_topic",
            "strip_prefix",
            "remote_topic",
            "enqueue_timeout_ms",
            "queue_seg_bytes",
            "server",
            "username",
            "password",
            "username_file",
            "password_file",
            "ssl",
            "transport",
            "path",
            "proxy");

    /** They do affect delivery, but the model has no retained messages, overflow, failover or lifecycle manager. */
    private static final Set<String> NOT_MODELLED = Set.of(
            "enable",
            "renamed_from",
            "clientid_prefix",
            "restore_retained",
            "remote_retain",
            "site",
            "queue.base_dir",
            "queue.max_total_bytes",
            "queue.dead_letter_bytes",
            "fallback_servers",
            "primary_retry_s",
            "max_packet_size");

    /** The scenario derives these from its other choices. */
    private static final Set<String> DERIVED = Set.of("profile_limits", "session_expiry_s");

    @Test
    void everyBridgeSettingIsGeneratedOrListed() throws IOException {
        assertCovered("bridges", Scenario.FIXED_BRIDGE_SETTINGS.keySet(), Scenario.BRIDGE_SETTINGS.keySet());
    }

    @Test
    void everyRemoteSettingIsGeneratedOrListed() throws IOException {
        assertCovered("remotes", Scenario.REMOTE_SETTINGS.keySet(), DERIVED);
    }

    private static void assertCovered(String section, Set<String> generated, Set<String> more) throws IOException {
        List<String> known = Stream.of(generated, more, IRRELEVANT, NOT_MODELLED)
                .flatMap(Collection::stream)
                .toList();
        try (InputStream in = SimulatedSettingsTest.class.getResourceAsStream("/api/configuration.schema.json")) {
            JsonNode schema = JsonMapper.shared().readTree(in).at("/properties/" + section + "/additionalProperties");
            assertThat(keys("", schema, known)).isNotEmpty().isSubsetOf(known);
        }
    }

    private static List<String> keys(String prefix, JsonNode schema, List<String> known) {
        return schema.path("properties")
                .propertyStream()
                .flatMap(setting -> {
                    String key = prefix + setting.getKey();
                    return setting.getValue().has("properties") && !known.contains(key)
                            ? keys(key + ".", setting.getValue(), known).stream()
                            : Stream.of(key);
                })
                .toList();
    }
}
