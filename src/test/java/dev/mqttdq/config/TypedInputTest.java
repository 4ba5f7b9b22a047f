package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.testkit.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys, placeholders and variables as people guess them. */
class TypedInputTest {

    private static List<String> findings(ConfigurationSources sources) {
        List<Problem> problems = sources.problems();
        return problems.isEmpty()
                ? sources.load().notices().stream().map(Notice::text).toList()
                : problems.stream().map(Problem::toString).toList();
    }

    private static List<String> findings(String key, String value) {
        return findings(ConfigurationSources.valid("", "")
                .property("mqtt-dq.queues.declare.q.topic_filter", "q")
                .property("mqtt-dq." + key, value));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            remotes.r.port | 8884 | the port is part of 'server'
            local.port | 1884 | the port is part of 'server'
            local.host | h | belongs at 'local.server'
            remotes.r.tls.enable | true | belongs at 'ssl.enable'
            remotes.r.ssl | true | 'ssl.enable'
            remotes.r.ssl.cafile | ca.crt | 'ssl.cacertfile'
            remotes.r.ssl.insecure | true | 'ssl.verify' (must be verify_none or verify_peer)
            remotes.r.max_inflight | 10 | belongs at 'bridges.<name>.max_inflight'
            remotes.r.keepalive | 10 | 'keepalive_s'
            bridges.b.retain | true | belongs at 'remote_retain'
            bridges.b.qos | 1 | belongs at 'remote_qos'
            bridges.b.retries | 3 | belongs at 'max_publish_retries'
            bridges.b.username | u | belongs at 'remotes.<name>.username'
            queues.declare.q.max_inflight | 5 | belongs at 'consumer_max_inflight'
            queues.declare.q.ttl | 1d | belongs at 'data_retention_period'
            queues.port | 1885 | belongs at 'queues.listener.port'
            notify.remote | r | belongs at 'notify.at'
            bridges.b.remote_topic | $node/${topic} | write ${node}
            bridges.b.remote_topic | {site_id}/${topic} | write ${site_id}
            bridges.b.remote_topic | $PLANT/${topic} | ${EMQXDQ_PLANT}
            bridges.b.filter_topic | a/<node>/# | write ${node}
            bridges.b.filter_topic | a/${ node }/# | write ${node}
            bridges.b.filter_topic | a/${node/# | write ${node}
            bridges.b.clientid_prefix | %HOSTNAME%- | write ${node}
            bridges.b.remote_qos | $qos | write ${qos}
            local.password | EMQXDQ_PW | ${EMQXDQ_NAME}
            bridges.b.exclude_topic | debug/# | write the whole topic at the source, as in a/debug/#
            bridges.b.exclude_topic | +/# | covers all of it
            bridges.b.priority | 5 | no effect without another bridge
            remotes.r.watch_drops | false | no effect without a bridge
            canary.topics | b/canary | no effect without an enabled bridge
            engine.max_slots | 3 | no effect without engine.type
            cluster.peers | a:1 | no effect without cluster.enabled
            queues.declare.q.dead_letter_queue | d | no effect without max_deliveries
            """)
    void namesWhatWasMeant(String key, String value, String advice) {
        assertThat(findings(key, value)).singleElement().asString().contains(advice);
    }

    @ParameterizedTest
    @ValueSource(strings = {"$SYS/#", "$aws/things/+/shadow/#", "homie/+/$state", "price/5$", "load/50%"})
    void aReservedLevelIsNoPlaceholder(String filter) {
        assertThat(findings("bridges.b.filter_topic", filter)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            MQTT_DQ_REMOTES_CLOUD_PORT | the port is part of 'server'
            MQTT_DQ_REMOTES_CLOUD_SSL_ENABLED | one is MQTT_DQ_REMOTES_CLOUD_SSL_ENABLE
            MQTT_DQ_REMOTE_R_PASSWORD | one is MQTT_DQ_REMOTES_R_PASSWORD
            MQTT_DQ_BRIDGES_B_RETAIN | 'remote_retain'
            MQTT_DQ_NODE | MQTT_DQ_NODE_NAME
            mqtt_dq_local_server | capitals
            EMQXDQ_REMOTES_R_SSL_ENABLE | MQTT_DQ_REMOTES_R_SSL_ENABLE sets
            """)
    void anIgnoredVariableIsNamedWithoutItsValue(String variable, String advice) {
        ConfigurationSources sources = ConfigurationSources.valid("", "")
                .variable("MQTT_DQ_REMOTES_CLOUD_SERVER", "h")
                .variable("MQTT_DQ_SERVICE_HOST", "h")
                .variable("MQTT_DQ_QUEUES_PORT", "tcp://h:1884")
                .variable("MQTT_DQ_LOW_MEMORY", "true")
                .variable(variable, "hunter2");

        assertThat(findings(sources))
                .singleElement()
                .asString()
                .contains(variable, advice)
                .doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource({"0.5s, 500", ".25 s, 250", "1.5h, 5400000", "1m0.5s, 60500", "0.5 days, 43200000"})
    void aDurationMayHaveAFraction(String text, long millis) {
        BridgeSettings bridge = ConfigurationSources.valid(
                        "queue.max_age = %s, topic_interval_ms = %1$s".formatted(text), "")
                .bridge();

        assertThat(bridge.queue().maxAge()).hasMillis(millis).isEqualTo(bridge.topicInterval());
    }

    @ParameterizedTest
    @CsvSource({"mqtt-dq-0, ship", "mqtt-dq-10, ship-10", "mqtt-dq-5d8f7b9c64-x7k2p, ship-x7k2p"})
    void thePodsOfASiteHaveDistinctNames(String pod, String name) {
        assertThat(ConfigurationSources.hocon("")
                        .variable("MQTT_DQ_NODE_NAME", "ship")
                        .variable("MQTT_DQ_KUBERNETES_POD_NAME", pod)
                        .load()
                        .nodeName())
                .isEqualTo(name);
    }

    @Test
    void commandsReadTheNodeNameAndQuestionAnEmptyFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("c.conf"),
                "remotes.r.server = h, bridges.b { remote = r, filter_topic = a, remote_topic = \"${node}\" }");
        assertThat(Commands.run(Map.of("MQTT_DQ_NODE_NAME", "ship"), "route", file.toString(), "a"))
                .contains("topic ship");

        Files.writeString(file, "");
        assertThat(Commands.run(Map.of(), "check", "--strict", file.toString()))
                .contains("is empty", "--strict does not allow");
    }
}
