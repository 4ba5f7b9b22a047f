package dev.mqttdq.message;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A remote topic with placeholders for the source's topic or its levels, which count from 1. Immutable.
 *
 * <pre>
 * ${topic}      the whole topic
 * ${topic.3}    its third level
 * ${topic.3..}  its levels from the third on; without any, it vanishes with the slash before it
 * </pre>
 *
 * Replacement happens in one pass, so the text of a topic is never expanded. Any other text is literal.
 */
public final class TopicTemplate {

    public static final String PLACEHOLDER = "${topic}";

    /** Matches each of the three forms. */
    public static final Pattern ANY_PLACEHOLDER = Pattern.compile("\\$\\{topic(?:\\.([1-9]\\d{0,2})(\\.\\.)?)?}");

    /**
     * A placeholder and the text before it.
     *
     * @param toEnd whether it includes all later levels
     */
    private record Part(String textBefore, int level, boolean toEnd, String written) {}

    private final String value;
    private final List<Part> parts = new ArrayList<>();
    private final String textAfter;

    private final int requiredLevel;

    /** @param value the template as configured */
    public TopicTemplate(String value) {
        this.value = value;
        int end = 0;
        for (Matcher found = ANY_PLACEHOLDER.matcher(value); found.find(); end = found.end()) {
            boolean whole = found.group(1) == null;
            int level = whole ? 1 : Integer.parseInt(found.group(1));
            parts.add(new Part(
                    value.substring(end, found.start()), level, whole || found.group(2) != null, found.group()));
        }
        textAfter = value.substring(end);
        requiredLevel = parts.stream()
                .filter(part -> !part.toEnd)
                .mapToInt(Part::level)
                .max()
                .orElse(0);
    }

    public String value() {
        return value;
    }

    public boolean hasPlaceholders() {
        return !parts.isEmpty();
    }

    /** Whether a topic can have too few levels for it. */
    public boolean requiresLevels() {
        return requiredLevel > 1;
    }

    /** The number of levels that a topic needs; 0 if any will do. */
    public int requiredLevel() {
        return requiredLevel;
    }

    /** Whether this level of a topic appears in the result. */
    public boolean keepsLevel(int level) {
        return parts.stream().anyMatch(part -> part.toEnd ? part.level <= level : part.level == level);
    }

    /** Whether it uses only some levels of a topic, or rearranges them. */
    public boolean selectsLevels() {
        return requiredLevel > 0 || highestLevel() > 1;
    }

    /** The highest level that a placeholder names; 0 without placeholders. */
    public int highestLevel() {
        return parts.stream().mapToInt(Part::level).max().orElse(0);
    }

    /** Why the template cannot be applied to a topic; null if it can. */
    public @Nullable String problemWith(String topic) {
        if (startOf(requiredLevel, topic) >= 0) {
            return null;
        }
        return "its topic has no level %1$s, which ${topic.%1$s} in remote_topic needs".formatted(requiredLevel);
    }

    /** Keeps the placeholder of a level that the topic lacks; see {@link #problemWith}. */
    public String apply(String topic) {
        if (value.equals(PLACEHOLDER)) {
            return topic;
        }
        StringBuilder result = new StringBuilder(value.length() + topic.length());
        for (Part part : parts) {
            result.append(part.textBefore);
            int start = startOf(part.level, topic);
            if (start >= 0) {
                int slash = part.toEnd ? -1 : topic.indexOf('/', start);
                result.append(slash < 0 ? topic.substring(start) : topic.substring(start, slash));
            } else if (!part.toEnd) {
                result.append(part.written);
            } else if (part.textBefore.endsWith("/")) {
                result.setLength(result.length() - 1);
            }
        }
        return result.append(textAfter).toString();
    }

    /** The index at which a level begins, or -1. */
    private static int startOf(int level, String topic) {
        int start = 0;
        for (int skipped = 1; skipped < level; skipped++) {
            start = topic.indexOf('/', start) + 1;
            if (start == 0) {
                return -1;
            }
        }
        return start;
    }

    /**
     * Applies the template to all topics of a filter, whose wildcards stay in the results. These can include topics
     * that never occur, but omit none. The most general one comes last.
     */
    public List<String> applyToFilter(String filter) {
        return withNumberedLevels(filter).stream()
                .filter(topics -> problemWith(topics) == null)
                .map(this::apply)
                .distinct()
                .toList();
    }

    /** Splits a filter into several in which no {@code #} hides a level that a placeholder names. */
    private List<String> withNumberedLevels(String filter) {
        List<String> levels = List.of(filter.split("/", -1));
        int wildcard = levels.indexOf("#");
        if (!selectsLevels() || wildcard < 0 || wildcard >= highestLevel()) {
            return List.of(filter);
        }
        List<String> filters = new ArrayList<>();
        for (int count = Math.max(1, wildcard); count <= highestLevel(); count++) {
            List<String> expanded = new ArrayList<>(levels.subList(0, wildcard));
            expanded.addAll(Collections.nCopies(count - wildcard, "+"));
            if (count == highestLevel()) {
                expanded.add("#");
            }
            filters.add(String.join("/", expanded));
        }
        return filters;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TopicTemplate template && template.value.equals(value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public String toString() {
        return value;
    }
}
