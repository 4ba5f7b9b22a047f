package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeadlineRulesTest {

    private static Configuration load(String change) {
        return sources(change).load();
    }

    private static ConfigurationSources sources(String change) {
        return ConfigurationSources.hocon("""
                        remotes.hq.server = "192.0.2.4"
                        bridges.c { source = hq, remote = local, filter_topic = "commands/#", deadline = 30s }
                        """ + change);
    }

    @Test
    void aCommandsBridgeIsValidWithoutRemarks() {
        assertThat(load("").notices()).isEmpty();
        assertThat(load("").notes()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bridges.c { source = local, remote = hq }            | use queue.max_age with source = local
            bridges.c { source = listener, remote = hq }         | use queue.max_age with source = listener
            remotes.hq.clientid = device                         | clientid does not allow. Remove that line; each bridge then
            bridges.c.filter_topic = "$queue/jobs/commands/#"    | $queue/ filter
            bridges.c.restore_retained = true                    | Remove bridges.c.restore_retained; messages that were retained
            bridges.c.unbatch = true                             | without batches
            bridges.c.batch { topic = b, receipts = true }       | without batches
            bridges.c.remote_session = persistent                | remote_session
            bridges.c.queue.commit_interval = 10s                | five times queue.commit_interval
            bridges.c.deadline = 2s                              | at least 5s
            bridges.c.deadline = 30                              | must have a unit
            """)
    void aSettingThatHidesTheAgeIsRefused(String change, String cause) {
        assertThatThrownBy(() -> load(change))
                .hasMessageContaining("bridges.c.deadline")
                .hasMessageContaining(cause);
    }

    @Test
    void theApiShowsTheDeadlineWithTheUnitThatItRequires() {
        assertThat(EffectiveConfiguration.of(load("")).toString()).contains("deadline=30s");
    }

    @Test
    void minutesThatLookLikeMonthsAreQuestioned() {
        assertThat(load("bridges.c.deadline = 3M").notices().toString()).contains("3 minutes, not months");
    }

    @Test
    void aClusterIsRefused() {
        assertThatThrownBy(() -> sources("")
                        .property("mqtt-dq.cluster.enabled", "true")
                        .property("mqtt-dq.cluster.secret", "shared")
                        .load())
                .hasMessageContaining("bridges.c.deadline")
                .hasMessageContaining("shared subscription");
    }

    @Test
    void maxAgeWithARemoteSourceNamesDeadline() {
        assertThat(load("bridges.c { deadline = 0, queue.max_age = 30s }").notes())
                .singleElement()
                .asString()
                .contains("set deadline");
    }
}
