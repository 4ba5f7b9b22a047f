package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.source.ConfigFileFormats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SiteValuesTest {

    private static final String FILE = """
            local { username = "${node}", clientid_prefix = "${node}-" }
            remotes.r { server = h, username = "u-${node}", clientid_prefix = "${node}-${site_id}-" }
            remotes.device { server = h, clientid = "${node}" }
            bridges.b {
              remote = r, site = "${site_id}", clientid_prefix = "${node}-b-", batch { topic = "batches/${node}", receipts = true }
              filter_topic = ["${node}/a/#", "${node}/b"], exclude_topic = "${node}/a/x", strip_prefix = "${node}/"
              remote_topic = "${node}/${site_id}/${topic}"
            }
            queues.declare.q.topic_filter = "${node}/#"
            queues.listener.rules = [{ allow = false, username = "${node}", clientid = "${node}", topics = ["${node}/#"] }]
            notify { at = [r], topic = "status/${site_id}", state_topic = "state/${node}" }
            canary.topics = ["${node}/a/canary"]
            fleet { source = r, topic = "${node}/+" }
            """;

    @TempDir
    private Path directory;

    private Configuration load(String node, Map<String, Object> tree) {
        return ConfigurationSources.hocon("")
                .property("mqtt-dq.node-name", node)
                .property("mqtt-dq.data-dir", directory.toString())
                .serviceLoader()
                .load(tree);
    }

    private Configuration load(String node, String text) {
        return load(node, ConfigFileFormats.parse("c.conf", text));
    }

    private static List<String> warnings(Configuration configuration) {
        return configuration.notices().stream().map(Notice::text).toList();
    }

    @Test
    void replacesThemInEveryTopicPrefixClientIdAndUserName() throws IOException {
        Configuration loaded = load("plant-7", FILE);
        String id = Files.readAllLines(directory.resolve("site-id")).get(1);

        assertThat(EffectiveConfiguration.all(loaded, Map.of()))
                .isEqualTo(EffectiveConfiguration.all(
                        load("plant-7", FILE.replace("${node}", "plant-7").replace("${site_id}", id)), Map.of()));
        assertThat(loaded.bridges().get("b").remoteTopic("plant-7/b")).isEqualTo("plant-7/" + id + "/b");
        // The file has no users, which is the only finding.
        assertThat(warnings(loaded)).singleElement().asString().contains("its username is not in");
    }

    @Test
    void theShownConfigurationStillServesEverySite() {
        Map<String, Object> shown = new HashMap<>(EffectiveConfiguration.of(load("plant-7", FILE)));
        // The API does not show the local broker.
        shown.put("local", ConfigFileFormats.parse("c.conf", FILE).get("local"));

        assertThat(shown.toString()).doesNotContain("plant-7");
        assertThat(load("plant-8", shown).bridges())
                .isEqualTo(load("plant-8", FILE).bridges());
    }

    @Test
    void secretsAndVariablesStayLiteral() {
        BridgeSettings bridge = ConfigurationSources.valid(
                        "clientid_prefix = \"${EMQXDQ_ID}\"", "username = u, password = \"${node}\"")
                .variable("EMQXDQ_ID", "${node}")
                .bridge();

        assertThat(bridge.remote().password().value()).isEqualTo("${node}");
        assertThat(bridge.clientidPrefix()).isEqualTo("${node}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"+", "a/#", "${topic}"})
    void aNodeNameCannotAddWildcards(String node) {
        Configuration loaded = ConfigurationSources.valid("", "")
                .property("mqtt-dq.node-name", node)
                .property("mqtt-dq.notify.at", "r")
                .load();

        assertThat(loaded.notifying().topicOf(node)).isEqualTo("mqtt-dq/${node}");
        assertThat(warnings(loaded))
                .filteredOn(text -> text.endsWith("change mqtt-dq.node-name"))
                .hasSize(1);
        assertThat(ConfigurationSources.valid(
                                "filter_topic = \"a/${node}\", remote_topic = \"${node}\", batch { topic = \"${node}\", receipts = true }",
                                "")
                        .property("mqtt-dq.node-name", node)
                        .problems())
                .hasSize(3)
                .allMatch(problem -> problem.allowed().endsWith("change mqtt-dq.node-name"));
    }

    @ParameterizedTest
    @CsvSource({"cluster.enabled, true", "engine.type, kafka", "engine.type, ${EMQXDQ_ENGINE}"})
    void theInstancesOfAClusterKeepEqualValues(String key, String value) {
        ConfigurationSources sources = ConfigurationSources.valid("", "")
                .variable("EMQXDQ_ENGINE", "kafka")
                .property("mqtt-dq." + key, value)
                .property("mqtt-dq.cluster.secret", "s")
                .property("mqtt-dq.engine.kafka.bootstrap-servers", "k:9092")
                .property("mqtt-dq.node-name", "one")
                .property("mqtt-dq.notify.topic", "s/${node}");

        Configuration loaded = sources.load();

        assertThat(loaded.notifying().topic()).isEqualTo("s/one");

        assertThat(sources.property("mqtt-dq.bridges.b.remote-topic", "${site_id}")
                        .property("mqtt-dq.local.clientid-prefix", "${node}-")
                        .problems())
                .hasSize(2)
                .allMatch(problem -> problem.allowed().contains("differ between the instances"));
    }
}
