package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.testkit.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys, placeholders and variables as people guess them. */
class TypedInputTest {

    private static final String V2_FILE = """
            remotes.r.server = h
            bridges.b { remote = r, filter_topic = "a/#", remote_topic = "${topic}" }
            """;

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
            queues.declare.q.queue.when_full | wait | belongs at 'when_full'
            queues.declare.q.grace_period | 30s | belongs at 'unsubscribe_grace'
            queues.declare.q.group_by | topic | belongs at 'group_levels'
            queues.declare.q.ttl | 1d | belongs at 'data_retention_period'
            remotes.r.ssl.port | 8883 | the port is part of 'server'
            remotes.r.ssl.keystore | a.p12 | 'ssl.bundle'
            remotes.r.protocol | ws | belongs at 'transport'
            remotes.r.protocol | mqtts | the scheme is part of 'server'
            remotes.r.auth.user | u | belongs at 'username'
            remotes.r.name | r | remove it
            remotes.server | h | belongs at 'remotes.<name>.server'
            bridges.b.max_qos | 1 | belongs at 'remote_qos'
            bridges.b.batch.topics | a | 'topic'
            bridges.b.batch.interval | 1s | belongs at 'batch.max_delay'
            bridges.b.buffer.max_total_bytes | 1GB | belongs at 'queue.max_total_bytes'
            bridges.b.queue.max_messages | 1000 | limits its backlog in bytes
            queues.declare.q.limits.max_messages | 5 | belongs at 'limits.max_message_count'
            queues.declare.q.remote | r | belongs at 'source'
            queues.auto_create.regular.ttl | 1d | 'queues.auto_create.regular.data_retention_period'
            queues.jobs.topic_filter | a | belongs at 'queues.declare.<name>.topic_filter'
            queues.users.a | x | belongs at 'listener.users'
            queues.enabled | true | one is 'enable'
            listener.ssl.enable | true | 'ssl.certfile' and 'ssl.keyfile'
            listener.certfile | a.crt | 'listener.ssl.certfile'
            listener.tls_port | 8883 | belongs at 'listener.ssl.port'
            listener.password | x | 'listener.users'
            listener.address | 127.0.0.1:1883 | move it to listener.port
            notify.enable | true | 'notify.at'
            queues.port | 1885 | belongs at 'listener.port'
            notify.remote | r | belongs at 'notify.at'
            bridges.b.remote_topic | $node/${topic} | write ${node}
            bridges.b.remote_topic | {site_id}/${topic} | write ${site_id}
            bridges.b.remote_topic | $PLANT/${topic} | ${topic.N} for its level N
            bridges.b.filter_topic | a/<node>/# | write ${node}
            bridges.b.filter_topic | a/${ node }/# | write ${node}
            bridges.b.filter_topic | a/${node/# | write ${node}
            bridges.b.clientid_prefix | %HOSTNAME%- | write ${node}
            bridges.b.remote_topic | site-1${topic} | a / may be missing
            bridges.b.remote_topic | site-1/# | write ${topic}
            bridges.b.remote_topic | site-1/${topic.0} | a level N from 1
            bridges.b.remote_topic | site-1/${topic[1]} | ${topic.N}
            bridges.b.filter_topic | !camera/# | exclude_topic
            bridges.b.remote_topic | $name/${topic} | ${topic.N} for its level N
            bridges.b.remote_topic | a/${topic | write ${topic} for the source topic
            bridges.b.filter_topic | $MQTT_DQ_NODE_NAME/# | write ${node}
            bridges.b.filter_topic | a/%(node)s/# | write ${node}
            bridges.b.filter_topic | a/${env:PLANT}/# | write the level itself, or +
            bridges.b.queue.base_dir | ~/queues | write the absolute path
            bridges.b.queue.base_dir | /queues/${node} | only topics, client IDs
            local.password | $cloud_password | ${EMQXDQ_NAME}
            local.connections | 2 | no effect without a bridge that publishes
            queues.auto_create.lastvalue.dead_letter_queue | d | no effect without max_deliveries
            cluster.timeout_ms | 100 | no effect without cluster.enabled
            viewer.payloads | true | no effect without mqtt-dq.viewer.password
            bridges.b.remote_qos | $qos | write ${qos}
            local.password | EMQXDQ_PW | ${EMQXDQ_NAME}
            bridges.b.exclude_topic | debug/# | write the whole topic at the source, as in a/debug/#
            bridges.b.exclude_topic | +/# | covers all of it
            bridges.b.priority | 5 | no effect without another bridge
            canary.topics | b/canary | no effect without an enabled bridge
            engine.max_slots | 3 | no effect without engine.type
            cluster.peers | a:1 | no effect without cluster.enabled
            """)
    void namesWhatWasMeant(String key, String value, String advice) {
        assertThat(findings(key, value)).singleElement().asString().contains(advice);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            mq.enable = true | belongs at 'queues.enable'
            mq.max_queue_count = 250 | belongs at 'queues.max_queue_count'
            mq.gc_interval = 30m | belongs at 'queues.gc_interval'
            mq.find_queue_retry_interval = 10s | belongs at 'queues.find_queue_retry_interval'
            mq.auto_create.lastvalue = false | belongs at 'queues.auto_create.lastvalue'
            mq.auto_create.regular = {} | belongs at 'queues.auto_create.regular'
            mq.auto_create.regular.dispatch_strategy = random | 'queues.auto_create.regular.dispatch_strategy'
            mq.regular_queue_retention_period = 1d | 'queues.declare.<name>.data_retention_period'
            mq.quota.buffer_max_size = 1 | only tunes the internals of EMQX
            queues.declare.q { topic_filter = q, local_max_inflight = 1 } | 'consumer_max_inflight'
            queues.declare.q { topic_filter = q, ping_interval = 1s } | only tunes the internals of EMQX
            listener.rules = [{ allow = true, topics = ["$share/jobs/jobs/#"] }] | as $queue/jobs,
            listener.rules = [{ allow = true, topics = ["$queue/${cert_common_name}"] }] | write ${username}
            """)
    void namesTheEquivalentOfAnEmqxSetting(String text, String advice) {
        assertThat(findings(ConfigurationSources.hocon(V2_FILE + text))).anyMatch(finding -> finding.contains(advice));
    }

    @ParameterizedTest
    @ValueSource(strings = {"CN=pump-3", "/O=Plant/CN=pump-3", "subject=O = Plant, CN = pump-3"})
    void aCertificateSubjectIsNoUserName(String subject) {
        String listener = """
                listener.ssl { certfile = c, keyfile = k, verify = verify_peer, cacertfile = ca }
                listener.rules = [{ allow = false, username = "%s", publish = true, topics = ["#"] }]
                """.formatted(subject);

        assertThat(findings(ConfigurationSources.hocon(V2_FILE + listener)))
                .anyMatch(finding -> finding.contains("remove CN="));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a:\n  b: {bcrypt}$2a$10$N9qo\n", "password: [a]b", "a: {b: {noop}x}"})
    void aYamlValueThatBeginsWithABracketNeedsQuotes(String yaml) {
        assertThatThrownBy(() -> ConfigFileFormats.parse("c.yaml", yaml))
                .hasMessageContaining("quote a value that begins with");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bridges.to.cloud { remote = r, filter_topic = c, remote_topic = c } | bridges.to.cloud: a name cannot contain a dot
            remotes.cloud.example.com.server = h | remotes.cloud.example.com: a name cannot contain a dot
            queues.declare.jobs.v1.topic_filter = j | queues.declare.jobs.v1: a name with a dot needs quotes
            bridges.down { source = r, filter_topic = c, remote_topic = c } | remote = local
            bridges.b { filter_topic = ["a/+", b], remote_topic = "${topic.3}" } | must not use level 3
            bridges.b { filter_topic = "a/+/+", strip_prefix = a/, remote_topic = "x/${topic.3..}" } | after strip_prefix
            """)
    void aMistakeInAFileGetsOneFinding(String text, String advice) {
        assertThat(findings(ConfigurationSources.hocon(V2_FILE + text)))
                .singleElement()
                .asString()
                .contains(advice);
    }

    @ParameterizedTest
    @ValueSource(strings = {"x/${topic.2}/${topic.3..}", "${topic.2..}", "site-${topic}", "device${topic.2}/state"})
    void aTemplateWithLevelsGetsNoWarning(String template) {
        assertThat(findings("bridges.b.remote_topic", template)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a/${topic.3}/${topic.2} | ${topic} | must not create a loop
            b/${topic.3..} | a/${topic.2..} | must not create a loop
            b/${topic.2..} | c/${topic.2..} |
            ${topic.2..} | ${topic} | may create a loop
            """)
    void loopsAreFollowedThroughLevels(String up, String down, String finding) {
        List<String> found = findings(ConfigurationSources.hocon(V2_FILE + """
                bridges.b.remote_topic = "%s"
                bridges.down { source = r, remote = local, filter_topic = "#", remote_topic = "%s" }
                """.formatted(up, down)));

        assertThat(found)
                .filteredOn(text -> text.contains("loop"))
                .hasSize(finding == null ? 0 : 1)
                .allMatch(text -> text.contains(finding));
    }

    /** The key {@code enable = false} of a bridge deletes its backlog. */
    @ParameterizedTest
    @ValueSource(strings = {"batch.enable", "queue.enable", "compression.enable", "disabled", "batch.enabled"})
    void anotherSwitchIsNotTakenForThatOfTheBridge(String key) {
        assertThat(findings("bridges.b." + key, "false"))
                .singleElement()
                .asString()
                .doesNotContain("'enable'");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            remotes.r.watch_drops = true | remotes.r.watch_drops
            remotes.r.clientid = a, bridges.b.proto_ver = v4 | bridges.b.proto_ver
            remotes.r.topic_aliases = false, bridges.b.proto_ver = v4 | remotes.r.topic_aliases
            bridges.b { remote_qos = 0, remote_session = persistent } | bridges.b.remote_session
            queues { enable = false, gc_interval = 5m } | queues.gc_interval
            queues.auto_create.regular.key_expression = message.qos | queues.auto_create.regular.key_expression
            """)
    void aCombinationLeavesASettingWithoutEffect(String text, String key) {
        assertThat(findings(ConfigurationSources.hocon(V2_FILE + text)))
                .filteredOn(finding -> !finding.contains(".proto_ver is v4"))
                .singleElement()
                .asString()
                .startsWith(key + " has no effect");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            rules = [{ allow = true, topics = ["$queue/#"] }, { allow = false, topics = ["$queue/a"] }] | matches first
            rules = [{ allow = true, username = b, topics = ["$queue/#"] }] | not in listener.users
            rules = [{ allow = true, topics = ["#"] }] | write $queue/<name>
            rules = [{ allow = true, publish = true, topics = ["#"] }] | set source = listener
            enabled = false | its users and rules have no effect
            rules = [{ allow = false, topics = ["$queue/a"] }, { allow = true, topics = ["$queue/#", "#"] }] |
            enabled = true, rules = [{ allow = true, username = a, publish = true, topics = ["#"] }] |
            """)
    void anAclThatDecidesNothingIsNamed(String listener, @Nullable String advice) {
        String address = listener.equals("enabled = false") ? "" : "address = localhost, ";
        List<String> findings = findings(ConfigurationSources.hocon(
                        V2_FILE + "listener { " + address + "users.a = \"${EMQXDQ_HASH}\", " + listener + " }")
                .variable("EMQXDQ_HASH", "{pbkdf2}" + "0".repeat(96)));

        assertThat(findings).hasSize(advice == null ? 0 : 1).allMatch(text -> text.contains(String.valueOf(advice)));
    }

    @Test
    void aMisspelledSecretIsNamedBesideTheMissingOne() {
        assertThat(findings(ConfigurationSources.hocon(V2_FILE + "remotes.r.username = \"${EMQXDQ_CLOUD_USER}\"")
                        .variable("EMQXDQ_CLUOD_USER", "a")
                        .variable("EMQXDQ_OF_ANOTHER_FILE", "b")))
                .hasSize(2)
                .anyMatch(text -> text.matches(".*EMQXDQ_CLUOD_USER is ignored.* refers to EMQXDQ_CLOUD_USER"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "$SYS/#",
                "homie/+/$name",
                "a/__nodes",
                "user@node.example",
                "$aws/things/+/shadow/#",
                "homie/+/$state",
                "price/5$",
                "load/50%"
            })
    void aReservedLevelIsNoPlaceholder(String filter) {
        assertThat(findings("bridges.b.filter_topic", filter)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            MQTT_DQ_REMOTES_CLOUD_PORT | the port is part of 'server'
            MQTT_DQ_REMOTES_CLOUD_SSL_ENABLED | (MQTT_DQ_REMOTES_CLOUD_SSL_ENABLE)
            MQTT_DQ_REMOTES_CLOUD_PROXY_USERNAME | (MQTT_DQ_REMOTES_CLOUD_PROXY)
            MQTT_DQ_REMOTES_CLUOD_PASSWORD | one is MQTT_DQ_REMOTES_CLOUD_PASSWORD
            MQTT_DQ_CLOUD_PASSWORD | one is MQTT_DQ_REMOTES_CLOUD_PASSWORD
            MQTT_DQ_BRIDGES_B_BATCH_ENABLE | (MQTT_DQ_BRIDGES_B_BATCH_TOPIC)
            MQTT_DQ_QUEUES_LISTENER_HOST | (MQTT_DQ_QUEUES_LISTENER_ADDRESS)
            EMQXDQ_REMOTES_R_SSL_ENABLED | (MQTT_DQ_REMOTES_R_SSL_ENABLE)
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
