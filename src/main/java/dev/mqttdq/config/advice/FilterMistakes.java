package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.regex.Pattern;

/** Finds valid topic filters that match other topics than their author meant. */
public final class FilterMistakes {

    static final String PADDED = " starts or ends with a space, which is part of the topic; remove it";

    private static final Pattern EDGE_SPACE = Pattern.compile("^\\h|\\h\\z");
    private static final Pattern COMMA_BETWEEN_TOPICS = Pattern.compile("/[^/,]*+,\\p{L}[^/,]*+/");
    private static final Pattern FOREIGN_WILDCARD = Pattern.compile("(?<![^/])(\\*\\*?|>)(?![^/])");

    /** The first level comes again behind a separator. */
    private static final Pattern REPEATED_ROOT = Pattern.compile("^([^/]++/).*?[\\s,;|]\\1");

    private static final String WILDCARDS = "; use + for one level, or # for all remaining levels";

    private FilterMistakes() {}

    static void check(String key, List<TopicFilter> filters, ValidationReport findings) {
        List<String> values = filters.stream().map(TopicFilter::value).toList();
        boolean isOfQueue = key.endsWith("topic_filter");
        if (values.stream().anyMatch(FOREIGN_WILDCARD.asPredicate())) {
            findings.mistake(key, "must not have a level '*' or '>', which is not an MQTT wildcard" + WILDCARDS);
        } else if (values.stream().anyMatch(filter -> filter.contains("*")) && !findings.warnsOf(key)) {
            findings.warn(key + " has a '*', which is not an MQTT wildcard" + WILDCARDS);
        }
        if (values.stream().anyMatch(filter -> filter.startsWith("!"))) {
            String remedy =
                    isOfQueue ? "a queue has no exclusions" : "list such topics in exclude_topic, without the '!'";
            findings.mistake(
                    key, "must not start with '!', which is part of the topic and excludes nothing; " + remedy);
        }
        if (values.stream().anyMatch(FilterMistakes::isCommaList) && !findings.concern(key)) {
            String remedy = isOfQueue ? "a queue has one filter" : "write a list, such as [\"a/1\", \"a/2\"]";
            findings.warn(key + " has a comma, which is part of the topic and does not separate filters; " + remedy);
        }
        // An unquoted # also leaves a slash at the end, and has its own warning.
        if (values.stream().anyMatch(filter -> filter.endsWith("/")) && !findings.warnsOf(key)) {
            findings.warn(key + " ends with an empty level, so it matches only topics that end with a slash; remove the"
                    + " slash, or add # for all levels below");
        }
        if (values.stream().anyMatch(FilterMistakes::isPadded)) {
            findings.warn(key + PADDED);
        }
    }

    /** An exclusion that misses its topics sends them out, so a doubt that is a warning elsewhere is refused here. */
    static void checkExclusions(Configuration configuration, BridgeSettings bridge, ValidationReport findings) {
        String path = "bridges." + bridge.name();
        String key = path + ".exclude_topic";
        List<String> values =
                bridge.excluded().all().stream().map(TopicFilter::value).toList();
        if (values.isEmpty() || findings.concern(key) || hasUnsetExclusion(bridge)) {
            return;
        }
        if (values.stream().anyMatch(filter -> filter.contains("${"))) {
            findings.mistake(
                    key,
                    "excludes nothing, because it has a placeholder that is not replaced; write the level itself, or + for any one level");
        } else if (values.stream()
                .anyMatch(filter ->
                        isCommaList(filter) || REPEATED_ROOT.matcher(filter).find())) {
            findings.mistake(
                    key,
                    "must not hold several filters in one text; write a list with commas, such as [\"a/1\", \"a/2\"]");
        } else if (values.stream()
                .anyMatch(filter -> filter.contains("*")
                        && !FOREIGN_WILDCARD.matcher(filter).find())) {
            findings.mistake(key, "must not have a '*', which is not an MQTT wildcard" + WILDCARDS);
        }
        check(key, bridge.excluded().all(), findings);
        if (!findings.concern(key) && !findings.concern(path + ".filter_topic")) {
            compareWithFilters(configuration, bridge, path, findings);
        }
    }

    private static void compareWithFilters(
            Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        // An unpacked message has more levels than its batch.
        List<String> received = bridge.filterTopic().all().stream()
                .map(filter -> filter.delivered().value())
                .map(filter -> bridge.unbatch() && !filter.endsWith("#") ? filter + "/#" : filter)
                .toList();
        if (received.stream().anyMatch(FilterMistakes::isUnsetVariable)) {
            return;
        }
        List<FilterLevels> forwarded = received.stream().map(FilterLevels::new).toList();
        String key = path + ".exclude_topic";
        String remotePrefix = bridge.remoteTopic().value().replaceFirst("(?s)\\$\\{.*", "");
        for (TopicFilter excluded : bridge.excluded().all()) {
            FilterLevels levels = new FilterLevels(excluded.value());
            String shown = Printable.of(configuration.shown(key, excluded.value()));
            if (forwarded.stream().noneMatch(levels::overlaps)) {
                String first = configuration.shown(path + ".filter_topic", received.get(0));
                String example = "";
                if (first.endsWith("/#") && !shown.startsWith("/")) {
                    example = ", as in " + Printable.of(first).replace("#", shown);
                }
                findings.mistake(
                        key,
                        "excludes nothing, because no topic of filter_topic matches " + shown
                                + "; write the whole topic at the source" + example);
            } else if (forwarded.stream().anyMatch(levels::covers)) {
                findings.warn(path + ".filter_topic has a filter without effect, because exclude_topic " + shown
                        + " covers all of it");
            } else if (isRemoteForm(bridge, remotePrefix, excluded)) {
                findings.warn(
                        key + " starts like remote_topic, but exclusions use the topic at the source; check " + shown);
            }
        }
    }

    /** A prefix that the source's own topics have too says nothing. */
    private static boolean isRemoteForm(BridgeSettings bridge, String remotePrefix, TopicFilter excluded) {
        if (!remotePrefix.endsWith("/") || !excluded.value().startsWith(remotePrefix)) {
            return false;
        }
        return bridge.filterTopic().all().stream()
                .noneMatch(filter -> filter.value().startsWith(remotePrefix));
    }

    /** For the service only: a command often runs without the service's variables. */
    public static void refuseUnsetExclusions(Configuration configuration, ValidationReport findings) {
        configuration.bridges().values().stream()
                .filter(FilterMistakes::hasUnsetExclusion)
                .forEach(bridge -> findings.mistake(
                        "bridges." + bridge.name() + ".exclude_topic",
                        "excludes nothing, because its environment variable is not set"));
    }

    private static boolean hasUnsetExclusion(BridgeSettings bridge) {
        return bridge.excluded().all().stream().map(TopicFilter::value).anyMatch(FilterMistakes::isUnsetVariable);
    }

    private static boolean isUnsetVariable(String value) {
        return VariableReference.nameIn(value).isPresent();
    }

    /**
     * A comma can be meant, as in coordinates. It is suspect before a space, or if both of its sides look like topics.
     */
    private static boolean isCommaList(String filter) {
        return filter.contains(", ") || COMMA_BETWEEN_TOPICS.matcher(filter).find();
    }

    static boolean isPadded(String topic) {
        return EDGE_SPACE.matcher(topic).find();
    }
}
