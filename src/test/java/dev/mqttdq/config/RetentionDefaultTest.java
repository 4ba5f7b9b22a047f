package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.validation.MessageQueueReader;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which queues keep the messages that outlive their retention as dead letters. */
class RetentionDefaultTest {

    private static MessageQueuesSettings queues(String text) {
        return ConfigurationSources.hocon("bridges {}\n" + text).load().queues();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topic_filter = a                                      | true
            topic_filter = a, limits.max_message_count = infinity | true
            topic_filter = a, source = "(none)"                   | true
            topic_filter = a, data_retention_period = 7d          | false
            topic_filter = a, limits.max_message_count = 5        | false
            topic_filter = a, limits.max_message_bytes = 1MB      | false
            topic_filter = a, is_lastvalue = true                 | false
            topic_filter = a, dead_letter_limits = false          | false
            """)
    void aRegularQueueDoesUnlessItsDeletionsAreWritten(String settings, boolean kept) {
        MessageQueueSettings queue =
                queues("queues.declare.q { " + settings + " }").declared().get("q");

        assertThat(queue.deadLetterLimits()).isEqualTo(kept);
    }

    @ParameterizedTest
    @CsvSource({"''", "topic_filter = b"})
    void anOutcomeQueueDoesNot(String settings) {
        MessageQueuesSettings queues =
                queues("queues.declare { jobs { topic_filter = a, outcome_queue = done }, done { " + settings + " } }");

        assertThat(queues.declared().get("done").deadLetterLimits()).isFalse();
    }

    @Test
    void createdQueuesFollowTheSameRule() {
        MessageQueuesSettings queues = queues("");
        MessageQueuesSettings limited = queues("queues.auto_create.regular.data_retention_period = 1d");
        MessageQueuesSettings lastValue = queues("queues.auto_create.lastvalue = true");

        assertThat(MessageQueueReader.created(Map.of("name", "q", "topic_filter", "a"), queues)
                        .deadLetterLimits())
                .isTrue();
        assertThat(queues.options().autoCreate().regular().deadLetterLimits()).isTrue();
        assertThat(limited.options().autoCreate().regular().deadLetterLimits()).isFalse();
        assertThat(lastValue.options().autoCreate().lastValue().deadLetterLimits())
                .isFalse();
    }

    @Test
    void aStoredQueueKeepsItsValues() {
        MessageQueuesSettings queues = queues("queues.declare.q.topic_filter = a");
        MessageQueueSettings queue = queues.declared().get("q");

        assertThat(MessageQueueReader.stored(EffectiveConfiguration.queue(queue, Map.of())))
                .isEqualTo(queue);
    }
}
