package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds valid topic filters that match other topics than their author meant. */
public final class FilterMistakes {

    static final String PADDED = " starts or ends with a space, which is part of the topic; remove it";

    private static final Pattern EDGE_SPACE = Pattern.compile("^\\h|\\h\\z");
    private static final Pattern COMMA_BETWEEN_TOPICS = Pattern.compile("/[^/,]*+,\\p{L}[^/,]*+/");
    private static final Pattern FOREIGN_WILDCARD = Pattern.compile("\\*|(?<![^/])>(?![^/])");
    private static final Pattern SEPARATOR = Pattern.compile("[\\s,;|]");

    /**
     * Matches the start of a broker's own topics, such as {@code $SYS/}. A single level, such as Homie's
     * {@code $state}, is more likely the end of a longer topic.
     */
    private static final Pattern RESERVED = Pattern.compile("\\$\\w+/");

    /** Matches a text in which the first level appears again after a separator, as in {@code a/1, a/2}. */
    private static final Pattern REPEATED_ROOT = Pattern.compile("^([^/]++/).*?[\\s,;|]\\1");

    private static final String WILDCARDS = "; use + for one level, or # for all remaining levels";
    private static final String IF_LITERAL = ". If the level has exactly this name, add the topic to filter_topic too";

    private FilterMistakes() {}

    static void check(String key, List<TopicFilter> filters, ValidationReport findings) {
        List<String> values = filters.stream().map(TopicFilter::value).toList();
        boolean isOfQueue = key.endsWith("topic_filter");
        if (values.stream().anyMatch(FilterMistakes::hasForeignWildcard) && !findings.warnsOf(key)) {
            findings.warn(key + " has a '*' or '>', which is not an MQTT wildcard and matches only itself" + WILDCARDS);
        }
        checkNegations(key, values, isOfQueue, findings);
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

    /**
     * Reports filters that start with {@code !}, which MQTT reads literally. If another filter matches the rest, the
     * author meant an exclusion that does not work, so it is refused. Otherwise it is a warning.
     */
    private static void checkNegations(String key, List<String> values, boolean isOfQueue, ValidationReport findings) {
        String remedy = isOfQueue ? "a queue has no exclusions" : "list such topics in exclude_topic, without the '!'";
        String effect = "'!', which is part of the topic and excludes nothing; " + remedy;
        List<String> negated = values.stream()
                .filter(filter -> filter.startsWith("!"))
                .map(filter -> filter.substring(1))
                .toList();
        List<String> others =
                values.stream().filter(filter -> !filter.startsWith("!")).toList();
        if (negated.stream().anyMatch(filter -> overlapsAny(filter, others))) {
            findings.mistake(key, "must not start with " + effect);
        } else if (!negated.isEmpty() && !findings.concern(key)) {
            findings.warn(key + " starts with " + effect);
        }
    }

    /**
     * Checks {@code exclude_topic}. An exclusion that misses its topics lets them be forwarded, so some mistakes that
     * are only warnings in other filters are refused here.
     */
    public static void checkExclusions(Configuration configuration, BridgeSettings bridge, ValidationReport findings) {
        String path = "bridges." + bridge.name();
        String key = path + ".exclude_topic";
        if (bridge.excluded().all().isEmpty()
                || findings.concern(key)
                || bridge.unsetExclusion().isPresent()) {
            return;
        }
        List<String> received = received(bridge);
        for (TopicFilter excluded : bridge.excluded().all()) {
            String misreading = misreading(excluded.value(), received);
            if (misreading != null && !findings.concern(key)) {
                findings.mistake(key, misreading);
            }
        }
        check(key, bridge.excluded().all(), findings);
        if (!findings.concern(key) && !findings.concern(path + ".filter_topic")) {
            compareWithFilters(configuration, bridge, path, findings);
        }
    }

    /** How an exclusion misses the topics that it seems to name; null if it does not. */
    private static @Nullable String misreading(String excluded, List<String> received) {
        if (excluded.contains("${")) {
            return "excludes nothing, because it has a placeholder that is not replaced; write the level itself, or + for any one level";
        }
        // A level that also occurs in one of the bridge's filters is evidently a literal name, whatever characters it
        // has.
        Set<String> names = received.stream()
                .flatMap(filter -> Stream.of(filter.split("/", -1)))
                .collect(Collectors.toSet());
        List<String> unproven = Stream.of(excluded.split("/", -1))
                .filter(level -> !names.contains(level))
                .toList();
        if (unproven.stream().anyMatch(SEPARATOR.asPredicate()) && holdsSeveral(excluded, received)) {
            return "must not hold several filters in one text; write a list with commas, such as [\"a/1\", \"a/2\"]"
                    + IF_LITERAL;
        }
        if (unproven.stream().anyMatch(FilterMistakes::hasForeignWildcard)) {
            return "must not have a '*' or '>', which is not an MQTT wildcard" + WILDCARDS + IF_LITERAL;
        }
        if (excluded.startsWith("!") && !unproven.isEmpty() && overlapsAny(excluded.substring(1), received)) {
            return "must not start with '!', which is part of the topic; remove it" + IF_LITERAL;
        }
        return null;
    }

    /**
     * Whether one exclusion seems to hold several filters. A comma alone proves nothing, because a level can contain
     * one, so the text after it must itself be a topic that the bridge receives.
     */
    private static boolean holdsSeveral(String excluded, List<String> received) {
        if (REPEATED_ROOT.matcher(excluded).find()) {
            return true;
        }
        return isCommaList(excluded)
                && Stream.of(excluded.split(",", -1)).skip(1).anyMatch(rest -> overlapsAny(rest.strip(), received));
    }

    private static boolean overlapsAny(String filter, List<String> others) {
        return others.stream().map(FilterLevels::new).anyMatch(new FilterLevels(filter)::overlaps);
    }

    private static boolean hasForeignWildcard(String filter) {
        return FOREIGN_WILDCARD.matcher(filter).find();
    }

    /** The filters for the topics that a bridge stores. An unpacked message has more levels than its batch. */
    private static List<String> received(BridgeSettings bridge) {
        return bridge.filterTopic().all().stream()
                .map(filter -> filter.delivered().value())
                .map(filter -> bridge.unbatch() && !filter.endsWith("#") ? filter + "/#" : filter)
                .toList();
    }

    /**
     * Whether an exclusion that matches no received topic is merely needless, and not a failed attempt to exclude one.
     */
    private static boolean isHarmless(Configuration configuration, String excluded, List<String> received) {
        return isOfAnotherBridge(configuration, excluded) || !ExclusionReadings.mayMeanAny(excluded, received);
    }

    /**
     * Whether the exclusion matches a filter of any bridge that begins with a literal level. It is then a correctly
     * written topic, although this bridge does not receive it.
     */
    private static boolean isOfAnotherBridge(Configuration configuration, String excluded) {
        List<String> named = configuration.bridges().values().stream()
                .flatMap(other -> received(other).stream())
                .filter(filter -> !filter.startsWith("#") && !filter.startsWith("+"))
                .toList();
        return !excluded.startsWith("+") && overlapsAny(excluded, named);
    }

    private static void compareWithFilters(
            Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        List<String> received = received(bridge);
        if (received.stream().anyMatch(FilterMistakes::isUnsetVariable)) {
            return;
        }
        List<FilterLevels> forwarded = received.stream().map(FilterLevels::new).toList();
        String key = path + ".exclude_topic";
        String remotePrefix = bridge.remoteTopic().value().replaceFirst("(?s)\\$\\{.*", "");
        for (TopicFilter excluded : bridge.excluded().all()) {
            FilterLevels levels = new FilterLevels(excluded.value());
            String shown = Printable.of(configuration.shown(key, excluded.value()));
            boolean isNeedless = forwarded.stream().noneMatch(levels::overlaps);
            if (isNeedless && RESERVED.matcher(excluded.value()).lookingAt()) {
                // A leading wildcard never matches topics that start with $, but a careful author may exclude them
                // anyway.
                continue;
            }
            if (isNeedless && isHarmless(configuration, excluded.value(), received)) {
                findings.warn(key + " has no effect for " + shown + ", which no topic of filter_topic matches");
            } else if (isNeedless) {
                String first = configuration.shown(path + ".filter_topic", received.get(0));
                String example = "";
                if (first.endsWith("/#") && !shown.startsWith("/")) {
                    example = ", as in " + Printable.of(first).replace("#", shown);
                }
                findings.mistake(
                        key,
                        "excludes nothing, because no topic of filter_topic matches " + shown
                                + "; write the whole topic at the source" + example + ", or remove it");
            } else if (forwarded.stream().anyMatch(levels::covers)) {
                findings.warn(path + ".filter_topic has a filter without effect, because exclude_topic " + shown
                        + " covers all of it");
            } else if (isRemoteForm(bridge, remotePrefix, excluded)) {
                findings.warn(
                        key + " starts like remote_topic, but exclusions use the topic at the source; check " + shown);
            }
        }
    }

    /**
     * Whether the exclusion starts with the prefix of {@code remote_topic}, as if it applied to remote topics. That
     * does not count if the source's topics have this prefix too.
     */
    private static boolean isRemoteForm(BridgeSettings bridge, String remotePrefix, TopicFilter excluded) {
        if (!remotePrefix.endsWith("/") || !excluded.value().startsWith(remotePrefix)) {
            return false;
        }
        return bridge.filterTopic().all().stream()
                .noneMatch(filter -> filter.value().startsWith(remotePrefix));
    }

    /**
     * Refuses an exclusion whose variable is not set. Only the service calls this, because a command often runs without
     * the service's variables.
     */
    public static void refuseUnsetExclusions(Configuration configuration, ValidationReport findings) {
        configuration.bridges().values().stream()
                .filter(bridge -> bridge.unsetExclusion().isPresent())
                .forEach(bridge -> findings.mistake(
                        "bridges." + bridge.name() + ".exclude_topic",
                        "excludes nothing, because its environment variable is not set"));
    }

    private static boolean isUnsetVariable(String value) {
        return VariableReference.nameIn(value).isPresent();
    }

    /**
     * Whether a filter looks like a comma-separated list: a comma precedes a space, or has what looks like a topic on
     * both sides. Other commas can be intended, as in coordinates.
     */
    private static boolean isCommaList(String filter) {
        return filter.contains(", ") || COMMA_BETWEEN_TOPICS.matcher(filter).find();
    }

    static boolean isPadded(String topic) {
        return EDGE_SPACE.matcher(topic).find();
    }
}
