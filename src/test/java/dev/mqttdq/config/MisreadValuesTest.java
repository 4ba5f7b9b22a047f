package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Values and keys that mean something else in other programs: switches, JSON paths, timestamps and units of time. */
class MisreadValuesTest {

    private static final String FILE = """
            remotes.r.server = h
            bridges.b { remote = r, filter_topic = "a/#", remote_topic = "${topic}" }
            """;

    /** Fails if the file is invalid. */
    private static List<String> warnings(String line) {
        return ConfigurationSources.hocon(FILE + line).load().notices().stream()
                .map(Notice::text)
                .toList();
    }

    private static List<String> problems(String line) {
        return ConfigurationSources.hocon(FILE + line).problems().stream()
                .map(Problem::toString)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.b.arrival_field = off",
                "bridges.b.arrival_field = Yes",
                "bridges.b.arrival_field = \"true\"",
                "bridges.b.arrival_field = \"0\"",
                "bridges.b { arrival_field = at, arrival_wrap = none }",
                "bridges.b.site = disabled",
                "bridges.b.batch { topic = on, receipts = true }",
                "bridges.b.renamed_from = none",
                "remotes.r.auth_method = none",
                "remotes.r.ssl { enable = true, cacertfile = none }",
                "notify { at = [local], state_topic = OFF }",
                "queues.from_property = no"
            })
    void aWordForOnOrOffStaysValidAsANameWithAWarning(String line) {
        assertThat(warnings(line)).anyMatch(warning -> warning.contains("is not a switch"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.b.arrival_field = true",
                "bridges.b.arrival_field = 1",
                "bridges.b.site = false",
                "bridges.b.batch { topic = true, receipts = false }",
                "bridges.b.exclude_topic = false",
                "bridges.b.strip_prefix = none",
                "remotes.r.proxy = off",
                "remotes.r.profile = off",
                "remotes.r.fallback_servers = none"
            })
    void aRefusedSwitchIsNotSentToQuotes(String line) {
        assertThat(problems(line))
                .singleElement()
                .asString()
                .contains("is not a switch", "omit it")
                .doesNotContain("quotes");
    }

    @Test
    void theServerNameHasItsOwnWordForOff() {
        assertThat(warnings("remotes.r.ssl { enable = true, sni = off }"))
                .singleElement()
                .asString()
                .contains("write disable");
    }

    /** Omitting the name of a rule would apply the rule to every user. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "remotes.r.ssl { enable = true, sni = disable }",
                "remotes.r { ssl.enable = true, username = u, password = none }",
                "bridges.b.site = \"1\"",
                "bridges.b.arrival_field = online_at",
                "listener.rules = [{ allow = true, username = none, topics = [\"$queue/q\"] }]"
            })
    void otherNamesAreNotTakenForSwitches(String line) {
        assertThat(warnings(line)).noneMatch(warning -> warning.contains("switch"));
    }

    @Test
    void aNumberAsANameStillNeedsQuotes() {
        assertThat(problems("bridges.b.site = 1")).singleElement().asString().contains("put it in quotes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"meta.time", "$.time", "/meta/time", "meta[0]", "meta->time"})
    void aFieldNameThatLooksLikeAPathGetsAWarning(String path) {
        assertThat(warnings("bridges.b { arrival_field = \"%s\", arrival_wrap = \"x%1$s\" }".formatted(path)))
                .filteredOn(warning -> warning.contains("one top-level field"))
                .hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"@timestamp", "received_at", "received-at", "_time"})
    void aPlainFieldNameGetsNoWarning(String name) {
        assertThat(warnings("bridges.b.arrival_field = \"%s\"".formatted(name))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            timestamp_field = time | 'arrival_field'
            timestampKey = time | 'arrival_field'
            timestamp.field = time | 'arrival_field'
            json_time_key = time | 'arrival_field'
            add_timestamp = true | 'arrival_field' (must be a field name
            timestamp = true | 'arrival_field' (must be a field name
            arrival_time = at | 'arrival_field'
            timestamp_format = unix_ms | 'arrival_format'
            json_timestamp_units = 1ms | 'arrival_format' (must be iso8601, unix_ms or unix)
            timestamp_property = true | 'arrival_property'
            """)
    void aTimestampKeyOfAnotherProgramIsPointedToOurs(String line, String advice) {
        assertThat(problems("bridges.b." + line)).singleElement().asString().contains("belongs at " + advice);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            local.session_expiry_s = 2 weeks | d, h, m, s and ms
            local.session_expiry_s = 1y | d, h, m, s and ms
            local.session_expiry_s = P14D | d, h, m, s and ms
            bridges.b.topic_interval_ms = 1 month | d, h, m, s and ms
            bridges.b.queue.max_age = 2w | d, h, m, s and ms
            local.session_expiry_s = 1500ms | whole seconds
            local.session_expiry_s = 3000000000 | the maximum is 2147483647 seconds
            local.session_expiry_s = 30000d | the maximum is 2147483647 seconds
            bridges.b.topic_interval_ms = 30d | the maximum is 2147483647 milliseconds
            local.keepalive_s = 1d | the maximum is 65535 seconds
            bridges.b.pool_size = 3000000000 | the maximum is 2147483647
            local.session_expiry_s = 4294967295 | "never" is not supported; the maximum is 2147483647 seconds
            local.session_expiry_s = 0xFFFFFFFF | "never" is not supported; the maximum is 2147483647 seconds
            listener.max_session_expiry = 4294967295s | "never" is not supported
            """)
    void aRefusedDurationGetsTheUnitsOrTheMaximum(String line, String advice) {
        assertThat(problems(line)).singleElement().asString().contains(advice);
    }

    @Test
    void mqttsValueForNeverIsNotSilentlyReadAsMilliseconds() {
        assertThat(warnings("listener.max_session_expiry = 4294967295"))
                .anyMatch(warning -> warning.contains("is read as 49 days, not as \"never\""));
    }
}
