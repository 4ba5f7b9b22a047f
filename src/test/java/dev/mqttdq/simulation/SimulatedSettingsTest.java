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
            "topic_interval_by",
            "server",
            "password",
            "username_file",
            "password_file",
            "auth_method",
            "auth_data_file",
            "ssl",
            "transport",
            "path",
            "proxy");

    /** The scenario derives these from its other choices, or an operator action sets them. */
    private static final Set<String> DERIVED = Set.of(
            // DeadlineSeedsTest generates its own scenarios, because it needs the true time of publishing.
            "deadline",
            "profile_limits",
            "arrival_field",
            "arrival_format",
            "arrival_wrap",
            "subscriber_wait_s",
            "live_first",
            "unsubscribe_delay",
            "require_site_tags",
            "session_expiry_s",
            "queue.when_full",
            "queue.compress",
            "enable",
            "renamed_from",
            "batch.topic",
            "batch.receipts",
            "batch.listen_only",
            "unbatch");

    @Test
    void everyBridgeSettingIsGeneratedOrListed() throws IOException {
        assertCovered("bridges", Scenario.FIXED_BRIDGE_SETTINGS.keySet(), Scenario.BRIDGE_SETTINGS.keySet());
    }

    @Test
    void everyRemoteSettingIsGeneratedOrListed() throws IOException {
        assertCovered("remotes", Scenario.REMOTE_SETTINGS.keySet(), Set.of());
    }

    private static void assertCovered(String section, Set<String> generated, Set<String> more) throws IOException {
        List<String> known = Stream.of(generated, more, IRRELEVANT, DERIVED)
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
