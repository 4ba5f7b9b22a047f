package dev.mqttdq.message;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A valid topic filter (MQTT 5.0 section 4.7), never a shared subscription.
 *
 * @param value the filter as configured
 */
public record TopicFilter(String value) {

    /** The longest UTF-8 string MQTT can carry, in bytes (section 1.5.4). */
    public static final int MAX_BYTES = 65_535;

    private static final String SHARED = "$share/";
    private static final String QUEUE = "$queue/";
    private static final Pattern BROKER_PREFIX = Pattern.compile("\\$(?:(?:queue|stream)/[^/]+/?|(?:q|exclusive)/)");

    public TopicFilter {
        problemOf(value).ifPresent(problem -> {
            throw new IllegalArgumentException(problem);
        });
    }

    /** Why a filter is invalid, as a phrase that follows its name; empty if it is valid. */
    public static Optional<String> problemOf(String filter) {
        if (filter.isEmpty()) {
            return Optional.of("must not be empty");
        }
        if (filter.startsWith(SHARED) || filter.equals("$share")) {
            return Optional.of(
                    "must not be a shared subscription ($share/…): each bridge and queue has a session of its own");
        }
        if (filter.indexOf('\0') >= 0) {
            return Optional.of("must not contain the character U+0000");
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(filter)) {
            return Optional.of("must be valid UTF-8");
        }
        if (filter.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
            return Optional.of("must not be longer than 65535 bytes");
        }
        String[] levels = filter.split("/", -1);
        for (int i = 0; i < levels.length; i++) {
            String level = levels[i];
            if (level.contains("#") && (!level.equals("#") || i != levels.length - 1)) {
                return Optional.of("may contain '#' only as its whole last level");
            }
            if (level.contains("+") && !level.equals("+")) {
                return Optional.of("may contain '+' only as a whole level");
            }
        }
        return Optional.empty();
    }

    /** Whether a topic name matches this filter. A leading wildcard does not match a {@code $…} topic (4.7.2). */
    public boolean matches(String topic) {
        if (topic.startsWith("$") && (value.startsWith("#") || value.startsWith("+"))) {
            return false;
        }
        return taken(value, topic) == topic.length();
    }

    /** Whether a subscription consumes from a queue at the broker, which divides the messages among its consumers. */
    public static boolean isBrokerQueue(String filter) {
        return filter.startsWith(QUEUE) || filter.startsWith("$q/");
    }

    /** The queue at the broker that this filter reads, such as {@code $queue/jobs}; empty for any other filter. */
    public Optional<String> brokerQueue() {
        if (value.startsWith(QUEUE)) {
            int nameEnd = value.indexOf('/', QUEUE.length());
            return Optional.of(nameEnd < 0 ? value : value.substring(0, nameEnd));
        }
        return Optional.of(value).filter(TopicFilter::isBrokerQueue);
    }

    /**
     * Whether a broker that has no queues delivers the topic for this filter. EMQX without queues treats the prefix
     * {@code $queue/} as a shared subscription to the rest of the filter.
     */
    public boolean deliversWithoutQueues(String topic) {
        return matches(topic)
                || (value.startsWith(QUEUE) && taken(value.substring(QUEUE.length()), topic) == topic.length());
    }

    /** Whether a subscription to this filter receives the topic. */
    public boolean delivers(String topic) {
        return matches(topic) || (value.charAt(0) == '$' && delivered().matches(topic));
    }

    /**
     * The filter for the topics that a subscription to this one delivers. They can differ, because a broker removes
     * prefixes such as {@code $queue/<name>/}.
     */
    public TopicFilter delivered() {

        Matcher prefix = BROKER_PREFIX.matcher(value);
        if (!prefix.lookingAt()) {
            return this;
        }
        String rest = value.substring(prefix.end());
        return new TopicFilter(problemOf(rest).isEmpty() ? rest : "#");
    }

    /** The length of the topic's prefix that the filter matches; -1 if it matches none. */
    static int taken(String filter, String topic) {
        int t = 0;
        for (int f = 0; f < filter.length(); f++) {
            char wanted = filter.charAt(f);
            if (wanted == '#') {
                return topic.length();
            } else if (wanted == '+') {
                int slash = topic.indexOf('/', t);
                t = slash < 0 ? topic.length() : slash;
            } else if (t < topic.length() && topic.charAt(t) == wanted) {
                t++;
            } else {
                // "a/#" also matches "a" (4.7.1.2)
                return t == topic.length() && f == filter.length() - 2 && filter.endsWith("/#") ? t : -1;
            }
        }
        return t;
    }
}
