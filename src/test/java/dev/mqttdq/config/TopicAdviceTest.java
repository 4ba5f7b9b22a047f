package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code check} says about templates, filters, limits, URLs and the arrival field. */
class TopicAdviceTest {

    private static final String FILE = """
            remotes.r.server = h
            bridges.b { remote = r, filter_topic = "plant/+/+/+", remote_topic = "${topic}" }
            """;

    /** Without the warning that the settings override those of {@link #FILE}. */
    private static List<String> findings(String settings) {
        return findings(ConfigurationSources.hocon(FILE + settings)).stream()
                .filter(finding -> !finding.contains(" is set on line 2 and again"))
                .toList();
    }

    private static List<String> findings(ConfigurationSources sources) {
        List<Problem> problems = sources.problems();
        return problems.isEmpty()
                ? sources.load().notices().stream().map(Notice::text).toList()
                : problems.stream().map(Problem::toString).toList();
    }

    private static List<String> findingsOfTemplate(String template) {
        return findings("bridges.b.remote_topic = \"\"\"" + template + "\"\"\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "${device}",
                "${payload.id}",
                "${clientid}",
                "${nth(2, tokens(topic, '/'))}",
                "${1}",
                "{{ .Tag \"host\" }}",
                "{{ .Name }}",
                "{{topic}}",
                "{{{msg.payload.id}}}",
                "msg.topic",
                "$(DEVICE)",
                "$1",
                "\\1",
                "$&",
                "$<line>",
                "\\g<1>",
                "(.*)",
                "([^/]*)",
                "{device}",
                "{}",
                "<device>",
                "%s"
            })
    void aPlaceholderOfAnotherToolGetsTheLevelsAsAdvice(String placeholder) {
        for (String template : List.of("d/" + placeholder + "/state", "d/${topic.3}/" + placeholder)) {
            assertThat(findingsOfTemplate(template))
                    .as(template)
                    .singleElement()
                    .asString()
                    .contains("is not replaced", "${topic.N}")
                    .doesNotContain("EMQXDQ_", "environment");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            d/${topic.2..3}     | ${topic.2}/${topic.3}, or write ${topic.2..}
            d/${topic.-1}       | from the start only
            d/${topic.0}/state  | the first is ${topic.1}
            d/${topic.3}/$4     | instead of $4, write ${topic.N} for level N of the source topic, such as ${topic.4}
            """)
    void aWrongLevelGetsItsOwnRemedy(String template, String remedy) {
        assertThat(findingsOfTemplate(template))
                .singleElement()
                .asString()
                .contains(remedy)
                .doesNotContain("environment", "write ${topic} ");
    }

    @Test
    void ourOwnVariableInATopicIsStillRecognized() {
        assertThat(findingsOfTemplate("${EMQXDQ_PLANT}/${topic}"))
                .singleElement()
                .asString()
                .contains("\"${EMQXDQ_PLANT}\" as the whole value");
    }

    @Test
    void aTemplateFromAVariableIsCheckedButNotQuoted() {
        ConfigurationSources sources = ConfigurationSources.hocon(FILE + "bridges.b.remote_topic = \"${EMQXDQ_T}\"")
                .variable("EMQXDQ_T", "d/$7");

        assertThat(findings(sources))
                .singleElement()
                .asString()
                .contains("${topic.N}")
                .doesNotContain("$7");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "${node}/${site_id}/${topic}",
                "$aws/things/${topic.3}/shadow/update",
                "devices/d/messages/events/$.ct=application%2Fjson&$.ce=utf-8",
                "hall (north)/${topic}",
                "homie/${topic.3}/$state"
            })
    void textThatOnlyResemblesAPlaceholderGetsNoWarning(String template) {
        assertThat(findingsOfTemplate(template)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bridges.b { filter_topic = ["plant/+/+/+", plant/status], remote_topic = "d/${topic.4}" } | every message on plant/status becomes a dead letter
            bridges.b { filter_topic = ["line/#", "plant/+"], remote_topic = "d/${topic.3}" } | every message on plant/+ becomes
            bridges.b { filter_topic = ["p/a/+/+", "p/b/+"], strip_prefix = p/, remote_topic = "${topic.3}" } | counted after strip_prefix, so every message on p/b/+
            bridges.b.filter_topic = "plant/+/+/" | ends with an empty level
            bridges.b.filter_topic = ["a/#", "+/line/"] | remove the slash, or add #
            bridges.b.filter_topic = "plant/" | ends with an empty level
            bridges.b.exclude_topic = "plant/+/debug/" | exclude_topic ends with an empty level
            queues.declare.q.topic_filter = "jobs/+/" | topic_filter ends with an empty level
            bridges.b.queue.max_total_bytes = -1 | always has a limit
            bridges.b.queue.max_total_bytes = 0 | always has a limit
            bridges.b.queue.dead_letter_bytes = -1 | always has a limit
            bridges.b.max_inflight = 0 | always has a limit
            bridges.b.queue.max_age = never | write 0 for no limit
            bridges.b.max_publish_retries = infinity | write -1 for no limit
            queues.declare.q { topic_filter = q, limits.max_message_count = 0 } | write infinity for no limit
            remotes.r.server = "mqtt-tcp://h:1883" | one of mqtt://, mqtts://, tcp://, ssl://, tls://, ws://, wss://
            remotes.r.server = "mqtt:/h:1883" | one of mqtt://
            local.server = "unix:///run/mosquitto.sock" | one of mqtt://
            bridges.b { arrival_field = t, site = s } | arrival_field: must not be set together with site
            bridges.b { arrival_field = t, arrival_wrap = t } | arrival_wrap: must differ from arrival_field
            bridges.b.arrival_field = "a\\tb" | printable characters
            bridges.b { arrival_field = t, site = s } | move the readings to a one-way bridge without site
            bridges.b { arrival_field = t, unbatch = true } | set it at the senders instead
            bridges.b { subscriber_wait_s = 60, proto_ver = v4 } | subscriber_wait_s: must be 0 without proto_ver = v5
            bridges.b { subscriber_wait_s = 60, proto_ver = v5, remote_qos = 0 } | must be 0 with remote_qos = 0
            bridges.b { subscriber_wait_s = 60, proto_ver = v5, remote_qos = 2 } | must be 0 with remote_qos = 2
            bridges.b { subscriber_wait_s = 60, proto_ver = v5, remote_retain = true } | must be 0 with remote_retain = true
            bridges.b { subscriber_wait_s = 60, proto_ver = v5, max_publish_retries = 1 } | allows no retry
            bridges.b { subscriber_wait_s = 60, batch { topic = b, receipts = true } } | must be 0 with batch.topic
            bridges.b.arrival_wrap = values | no effect without arrival_field
            bridges.b.arrival_format = unix | no effect without arrival_field
            """)
    void aMistakeGetsOneFinding(String settings, String finding) {
        assertThat(findings(settings)).singleElement().asString().contains(finding);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            true  | remote_topic = "d/${topic.3}/${topic.4}"
            true  | remote_topic = one
            true  | strip_prefix = "plant/+/"
            true  | filter_topic = "plant/#", remote_topic = "d/${topic.3..}"
            true  | filter_topic = "plant/#", remote_topic = "d/${topic.2}"
            true  | filter_topic = ["a/+", "b/+"], remote_topic = "d/${topic.2}"
            false | remote_topic = "d/${topic.4}/${topic.3}/${topic.2}"
            false | strip_prefix = plant/
            false | filter_topic = "plant/#", remote_topic = "${topic.2}/d/${topic.3..}"
            false | filter_topic = ["a/+", "b/+"]
            false | filter_topic = a, remote_topic = one
            false | remote_topic = one, remote_retain = false
            false | remote_topic = one, restore_retained = false
            """)
    void restoringMergedTopicsGetsAWarning(boolean warns, String settings) {
        assertThat(findings("bridges.b.restore_retained = true\nbridges.b { " + settings + " }"))
                .hasSize(warns ? 1 : 0)
                .allMatch(finding -> finding.contains("restore_retained can bring back old values"));
    }
}
