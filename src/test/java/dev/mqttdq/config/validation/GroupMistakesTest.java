package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupMistakesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a/b/+/c | group_levels = 2    | $queue/q/a/b/${clientid}/c | all messages form one group; set group_levels = 3
            d/+/c/# | group_levels = 0    | $queue/q/d/${clientid}/#   | set group_levels = 2 on the queue
            d/+/c/# | group_levels = 0    | $queue/+/d/pump/#          | set group_levels = 2 on the queue
            d/#     | group_levels = 1    | $queue/q/d/${clientid}/#   | set group_levels = 2 on the queue
            +/+/c   | group_levels = 1    | $queue/q/s/${username}/c   | set group_levels = 2 on the queue
            d/+/c/# | group_levels = 2    | $queue/q/d/${clientid}     | write "$queue/q/d/${clientid}/c/#"
            d/+/c/# | consumers = devices | $queue/q/d/${clientid}/c/+ | write "$queue/q/d/${clientid}/c/#"
            d/+/c/# | consumers = devices | $queue/q/${clientid}       | write "$queue/q/d/${clientid}/c/#"
            d/+/c/# | consumers = devices | $queue/q                   | write "$queue/q/d/${username}/c/#"
            d/+/c/# | group_levels = 4    | $queue/q/d/${clientid}/c/# | its own group; set group_levels = 2
            d/#     | group_levels = 3    | $queue/+/d/${username}/#   | its own group; set group_levels = 2
            jobs/#  | group_levels = 0    | $queue/q/job/#             | write "$queue/q"
            """)
    void warnsWithTheCorrection(String filter, String settings, String rule, String warning) {
        assertThat(warnings(withRule(filter, settings, rule))).contains(warning);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            d/+/c/#  | consumers = devices | $queue/q/d/${clientid}/c/#
            d/+/c/#  | consumers = devices | $queue/+/d/sn-${username}/#
            d/+/c/#  | consumers = devices | $queue/q/#
            d/+/c/#  | group_levels = 2    | $queue/q
            d/+/c/#  | group_levels = 3    | $queue/q/d/${clientid}/#
            d/+/c/#  | group_levels = 4    | $queue/q/d/${clientid}/c/+/#
            d/+/+/#  | group_levels = 3    | $queue/q/d/${clientid}/#
            +/rpc    | consumers = devices | $queue/q/#
            +/rpc    | consumers = devices | $queue/+/+/rpc
            $aws/+/c | consumers = devices | $queue/q/#
            d/#      | group_levels = 1    | $queue/q/d/#
            d/pump/# | group_levels = 0    | $queue/+/d/${username}/#
            jobs/#   | group_levels = 0    | $queue/+/d/${username}/#
            """)
    void acceptsRulesThatFit(String filter, String settings, String rule) {
        assertThat(warnings(withRule(filter, settings, rule))).doesNotContain("group", "allows no subscription");
    }

    @ParameterizedTest
    @CsvSource({"d/+/c/#, d/#, 4, true", "d/+/c/#, d/#, 1, false", "d/+/c, d/#, 4, false", "d/+/c/#, x/#, 4, false"})
    void warnsOfABridgeThatReordersAGroup(String queue, String bridge, int partitions, boolean reorders) {
        String warnings = warnings("""
                remotes.cloud.server = "cloud:1883"
                bridges.in { source = cloud, remote = local, filter_topic = "%s", remote_topic = "${topic}", buffer_pool_size = %d }
                queues.declare.q { topic_filter = "%s", consumers = devices }
                """.formatted(bridge, partitions, queue));

        assertThat(warnings.contains("can reorder the messages of a group of queue q"))
                .isEqualTo(reorders);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            d/+/#   | allow = true, topics = ["d/${username}/relay/0"]                                 | true
            d/+/c/# | allow = true, topics = ["d/${clientid}/#"]                                       | true
            d/+/c/# | allow = true, topics = ["#"]                                                     | true
            d/+/c/# | allow = true, username = pump, topics = ["d/pump/#"]                             | true
            d/+/c/# | allow = true, topics = ["d/${username}/data/#"]                                  | false
            d/+/c/# | allow = true, username = backend, topics = ["d/+/c/#"]                           | false
            d/+/c/# | allow = true, clientid = backend, topics = ["#"]                                 | false
            d/+/c/# | allow = false, topics = ["d/+/c/#"] }, { publish = true, allow = true, topics = ["#"] | false
            """)
    void warnsIfADeviceMayPublishToItsOwnQueue(String filter, String rule, boolean warned) {
        String warnings = warnings("""
                queues.declare.q { topic_filter = "%s", consumers = devices }
                listener.rules = [{ publish = true, %s }]
                """.formatted(filter, rule));

        assertThat(warnings.contains("declare a queue for each command filter")).isEqualTo(warned);
    }

    @Test
    void devicesHaveTheirOwnDefaultsAlsoInAPatch() {
        MessageQueuesSettings queues = ConfigurationSources.hocon("queues.declare.q.topic_filter = \"a/b/+/#\"")
                .configuration()
                .queues();
        MessageQueueSettings devices =
                MessageQueueReader.patched(queues.declared().get("q"), Map.of("consumers", "devices"), queues);
        assertThat(devices.groupLevels()).isEqualTo(3);
        assertThat(devices.ackTimeout()).hasSeconds(60);
        assertThat(devices.maxDeliveries()).isEqualTo(10);

        MessageQueueSettings unlimited = MessageQueueReader.patched(devices, Map.of("max_deliveries", -1), queues);
        assertThat(MessageQueueReader.patched(unlimited, Map.of(), queues).maxDeliveries())
                .isEqualTo(-1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            declare.q { topic_filter = "+/+/c", consumers = devices } | group_levels: must be at least 1
            declare.q { topic_filter = "d/#", consumers = devices }   | group_levels: must be at least 1
            auto_create.regular.consumers = devices                   | cannot be devices for auto-created queues
            """)
    void devicesNeedGroups(String settings, String error) {
        assertThatThrownBy(ConfigurationSources.hocon("queues." + settings)::load)
                .hasMessageContaining(error);
    }

    @ParameterizedTest
    @CsvSource({
        "d/+/c/#, $queue/#, true",
        "d/+/c/#, $queue/q/d/+/c/#, true",
        "d/#, $queue/+/d/+/#, true",
        "d/+/c/#, $queue/q/d/${clientid}/#, true",
        "d/+/c/#, $queue/q/d/${username}/#, false",
        "d/+/c/#, $queue/q/d/pump/#, false",
        "d/+/c/#, $queue/other/#, false",
        "d/+/c/#, #, false"
    })
    void notesARuleThatReadsEveryDevice(String filter, String rule, boolean noted) {
        assertThat(ConfigurationSources.hocon(withRule(filter, "consumers = devices, group_levels = 2", rule))
                        .configuration()
                        .notes())
                .filteredOn(note -> note.startsWith("listener.rules[0] lets one login read every device of queue q"))
                .hasSize(noted ? 1 : 0);
    }

    @Test
    void warnsOfPlainDenyRulesThatProtectNoGroup() {
        String file = "queues.declare.q { topic_filter = \"d/+/c\", consumers = devices }, listener.rules = [%s, %s]";
        String grant = "{ allow = true, topics = [\"$queue/q/d/${clientid}/c\"] }";
        String one = "{ allow = false, topics = [\"d/4/#\"] }";
        String all = "{ allow = false, topics = [\"#\"] }";

        assertThat(warnings(file.formatted(grant, one))).contains("rules[0] matches first");
        assertThat(warnings(file.formatted(all, grant))).contains("rules[0] denies # to everyone");
        assertThat(warnings(file.formatted(one, grant)) + warnings(file.formatted(grant, all)))
                .doesNotContain("rules[");
    }

    @Test
    void onlyAnOutcomeQueueMayOmitItsFilter() {
        String file = "defaults = v2, queues.declare { q { topic_filter = a, %s = r }, r {} }";

        assertThat(warnings(file.formatted("outcome_queue"))).doesNotContain("queues.declare");
        assertThatThrownBy(ConfigurationSources.hocon(file.formatted("dead_letter_queue"))::load)
                .hasMessageContaining("topic_filter: is required");
    }

    private static String withRule(String filter, String settings, String rule) {
        return """
                queues.declare.q { topic_filter = "%s", %s }
                listener.rules = [{ allow = true, topics = ["%s"] }]
                """.formatted(filter, settings, rule);
    }

    private static String warnings(String hocon) {
        return ConfigurationSources.hocon(hocon).configuration().notices().toString();
    }
}
