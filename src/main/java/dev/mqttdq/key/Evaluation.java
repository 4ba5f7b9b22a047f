package dev.mqttdq.key;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.UserProperty;
import java.util.List;

/**
 * The context for evaluating the key of one message.
 *
 * @param messageId identifies the message on this node
 */
record Evaluation(ApplicationMessage message, Publisher publisher, String messageId) {

    /**
     * Maximum length of an intermediate string, in characters. Without it, an expression could build a string many
     * times the size of a large payload.
     */
    static final int MAX_LENGTH = 16 * 1024 * 1024;

    String payload() {
        if (message.payload().length > MAX_LENGTH) {
            throw new KeyEvaluationException("the payload is longer than " + MAX_LENGTH + " bytes");
        }
        return Utf8.decode(message.payload(), "the payload");
    }

    /** The last value of a user property, because a broker appends its own after the publisher's. */
    String userProperty(String name) {
        List<UserProperty> properties = message.properties().userProperties();
        for (int i = properties.size() - 1; i >= 0; i--) {
            if (properties.get(i).key().equals(name)) {
                return properties.get(i).value();
            }
        }
        throw new KeyEvaluationException("the message has no user property '" + name + "'");
    }
}
