package dev.mqttdq.cli.mosquitto;

import dev.mqttdq.message.FilterLevels;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One direction of a {@code topic} line. {@code from} and {@code to} are the prefixes at the source and the
 * destination.
 */
record TopicRule(Directive directive, boolean outgoing, String pattern, int qos, String from, String to) {

    private static final String TOPIC = "${topic}";

    /** How a rule rewrites topics. Rules with equal mappings are converted into one bridge. */
    record Mapping(boolean outgoing, String stripPrefix, String template) {}

    static Stream<TopicRule> parse(Directive directive) {
        List<String> words = directive.words();
        // mosquitto reads any other word as QoS 0.
        int qos = words.size() > 2 && words.get(2).matches("-?\\d.*") ? directive.number(2) : 0;
        if (qos > 2) {
            throw directive.invalid("the QoS must be 0, 1 or 2");
        }
        String local = words.size() > 3 ? words.get(3) : "";
        String remote = words.size() > 4 ? words.get(4) : "";
        TopicRule out = new TopicRule(directive, true, words.get(0), qos, local, remote);
        TopicRule in = new TopicRule(directive, false, words.get(0), qos, remote, local);
        return switch (words.size() > 1 ? words.get(1).toLowerCase(Locale.ROOT) : "out") {
            case "out" -> Stream.of(out);
            case "in" -> Stream.of(in);
            case "both" -> Stream.of(out, in);
            default -> throw directive.invalid("the direction must be in, out or both");
        };
    }

    String filter() {
        return from + pattern;
    }

    /**
     * Expresses the rule's prefixes as {@code strip_prefix} and {@code remote_topic}. It requires a valid
     * {@link #filter}.
     */
    Mapping mapping() {
        boolean wholeLevels = from.isEmpty() || from.endsWith("/");
        if (pattern.isEmpty() || !wholeLevels && !pattern.contains("+") && !pattern.contains("#")) {
            return new Mapping(outgoing, "", to + pattern);
        }
        if (from.equals(to)) {
            return new Mapping(outgoing, "", TOPIC);
        }
        // Only whole levels can be stripped, so the rest of a partial level is stripped too and then added back.
        String rest = wholeLevels ? "" : pattern.substring(0, pattern.indexOf('/') + 1);
        return new Mapping(outgoing, from + rest, to + rest + TOPIC);
    }

    /** Whether each rule forwards the other's output. */
    boolean loopsWith(TopicRule other) {
        return feeds(other) && other.feeds(this);
    }

    /** Whether one of the rules forwards the other's output. */
    boolean meets(TopicRule other) {
        return feeds(other) || other.feeds(this);
    }

    /** Whether both rules take the same message, and give it different prefixes. */
    boolean competesWith(TopicRule other) {
        return outgoing == other.outgoing
                && !mapping().equals(other.mapping())
                && new FilterLevels(filter()).overlaps(new FilterLevels(other.filter()));
    }

    /** Whether the other rule would send this one's output back. */
    boolean feeds(TopicRule other) {
        return outgoing != other.outgoing && new FilterLevels(to + pattern).overlaps(new FilterLevels(other.filter()));
    }
}
