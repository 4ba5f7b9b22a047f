package dev.mqttdq.message;

/**
 * A remote topic with any number of {@code ${topic}} in it. Replacement is literal and happens in one pass: {@code $}
 * and {@code \} have no special meaning, in the template or in the substituted topic.
 *
 * @param value the template as configured
 */
public record TopicTemplate(String value) {

    public static final String PLACEHOLDER = "${topic}";

    public String apply(String topic) {
        return value.replace(PLACEHOLDER, topic);
    }
}
