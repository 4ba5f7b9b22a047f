package dev.mqttdq.queues.registry;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.settings.MessageQueueSettings;
import java.time.Duration;

/**
 * What happens to a message that is older than {@code data_retention_period}. If the operator has left both that period
 * and {@code dead_letter_limits} at their defaults, no message is deleted.
 */
public enum Retention {
    DELETES,
    DEAD_LETTERS,
    /**
     * The message stays, because in a last-value queue it is the current value however old it is. It becomes a dead
     * letter only if the key index is full.
     */
    ONLY_IF_INDEX_IS_FULL;

    private static final Duration DEFAULT_PERIOD = Duration.ofDays(7);

    /**
     * Which retention settings the configuration file states explicitly, although they equal the defaults. The registry
     * stores only values, so it cannot tell an explicit value from a default.
     *
     * @param defaultPeriod whether the file sets {@code data_retention_period} to exactly the default of seven days
     * @param noDeadLetters whether the file sets {@code dead_letter_limits = false}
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
