package dev.mqttdq.cli.mosquitto;

import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.config.value.VariableReference;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Warns of bridge options that mosquitto does not read as their author probably meant them, or that mean something else
 * here.
 */
final class SurprisingLines {

    /** The options whose value is the whole rest of the line. */
    private static final String TEXT =
            "(remote|local)_(username|password|clientid)|bridge_(cafile|capath|certfile|keyfile|alpn)";

    private static final String NUMBER = "keepalive_interval|bridge_(receive_maximum|session_expiry_interval)";

    /** Typographic quotes, dashes and dots, special spaces, and HTML entities. */
    private static final Pattern OF_WEB_PAGE = Pattern.compile(
            "[\\u2010-\\u2015\\u2018-\\u201f\\u2026\\u2033\\u2212\\p{Cf}[\\p{Zs}&&[^ ]]]|&(amp|quot|lt|gt|nbsp|#\\d+|#x\\p{XDigit}+);");

    private record Rule(String keys, Predicate<Directive> applies, String warning) {}

    private static final List<Rule> RULES = List.of(
            new Rule(
                    "address",
                    line -> line.words().stream().anyMatch(word -> word.matches("\\d+")),
                    "a port needs a colon, as in host:8883; mosquitto and the import read this number as another host"),
            new Rule(
                    "topic",
                    line -> line.words().size() > 2 && !line.words().get(2).matches("\\d.*"),
                    "the QoS is missing; mosquitto and the import read the third word as QoS 0, and only the rest as prefixes"),
            new Rule(
                    "topic",
                    line -> line.value().replace("\"\"", "").contains("\""),
                    "the quotes were removed, but older mosquitto versions, such as 2.0.11, keep them in the topic"),
            new Rule(
                    "topic|address",
                    line -> line.value().matches("(?s).*[^\\s]\\t+[^\\s#].*"),
                    "the tab was read as a space, but mosquitto reads it as part of the word"),
            new Rule(
                    "address",
                    line -> line.words().stream().anyMatch(word -> word.matches(".*,.+")),
                    "the comma was read as a separator, but mosquitto needs a space"),
            new Rule(
                    ".*",
                    line -> OF_WEB_PAGE.matcher(line.value()).find(),
                    "has a typographic quote or dash, a special space or an HTML entity, which mosquitto and the import read literally; retype the line if it was copied from a web page"),
            new Rule(
                    NUMBER,
                    line -> line.value().matches("(?s)\\d++[^\\s].*"),
                    "mosquitto and the import read only the leading digits"),
            new Rule(
                    TEXT,
                    line -> line.value().matches("(?s)\".*\"|.*\\s#.*"),
                    "quotes and comments are part of this value, in mosquitto and in the import"),
            new Rule(
                    "topic|(remote|local)_(username|clientid)",
                    line -> SitePlaceholders.occurIn(line.value()),
                    "mosquitto uses this text literally, but mqtt-dq replaces ${node} and ${site_id}"),
            new Rule(
                    TEXT,
                    line -> VariableReference.nameIn(line.value()).isPresent(),
                    "mosquitto uses this text literally, but mqtt-dq reads it as an environment variable"));

    private SurprisingLines() {}

    static Stream<String> warningsOf(Directive line) {
        return RULES.stream()
                .filter(rule -> line.key().matches(rule.keys) && rule.applies.test(line))
                .map(rule -> line.describe("WARNING: " + rule.warning));
    }
}
