package dev.mqttdq.queues.registry;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.settings.MessageQueueSettings;
import java.time.Duration;

/** What happens to a message that outlives {@code data_retention_period}. One that nobody wrote deletes nothing. */
public enum Retention {
    DELETES,
    DEAD_LETTERS,
    /** A last value is the current one however old it is. It becomes a dead letter only if the key index is full. */
    ONLY_IF_INDEX_IS_FULL;

    private static final Duration DEFAULT_PERIOD = Duration.ofDays(7);

    /**
     * The registry stores values, but not whether they are defaults. Only the configuration can tell that.
     *
     * @param defaultPeriod whether the file writes a retention of exactly seven days
     * @param noDeadLetters whether it writes {@code dead_letter_limits = false}
     */
    public record Written(boolean defaultPeriod, boolean noDeadLetters) {

        public static Written of(Configuration configuration, String queue) {
            MessageQueueSettings declared = configuration.queues().declared().get(queue);
            if (declared == null) {
                return new Written(false, false);
            }
            String section = SettingsTree.item("queues.declare", queue);
            boolean writesPeriod = !configuration.implied().contains(section + ".data_retention_period");
            boolean writesDeadLetters = !configuration.implied().contains(section + ".dead_letter_limits");
            return new Written(
                    writesPeriod && declared.retention().equals(DEFAULT_PERIOD),
                    writesDeadLetters && !declared.deadLetterLimits());
        }
    }

    public static Retention of(MessageQueueSettings queue, Written written) {
        if (written.defaultPeriod() || !queue.retention().equals(DEFAULT_PERIOD)) {
            return queue.deadLetterLimits() ? DEAD_LETTERS : DELETES;
        }
        if (queue.lastValue()) {
            return ONLY_IF_INDEX_IS_FULL;
        }
        return written.noDeadLetters() ? DELETES : DEAD_LETTERS;
    }
}
