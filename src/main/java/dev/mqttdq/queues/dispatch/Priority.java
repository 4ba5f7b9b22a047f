package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.key.KeyEvaluationException;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.message.ApplicationMessage;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Computes a message's priority, from 0 to 9, with the queue's priority expression. The priority is 0 if the expression
 * fails or yields no such number.
 */
public record Priority(KeyExpression expression, Publisher publisher) implements ToIntFunction<ApplicationMessage> {

    private static final Pattern DIGIT = Pattern.compile("[0-9]");

    /** Null if the queue has no priorities. */
    public static @Nullable Priority of(MessageQueueSettings settings, Publisher publisher) {
        KeyExpression expression = settings.priorityExpression();
        return expression == null ? null : new Priority(expression, publisher);
    }

    @Override
    public int applyAsInt(ApplicationMessage message) {
        try {
            String value = expression.evaluate(message, publisher, "");
            return DIGIT.matcher(value).matches() ? Integer.parseInt(value) : 0;
        } catch (KeyEvaluationException e) {
            return 0;
        }
    }
}
