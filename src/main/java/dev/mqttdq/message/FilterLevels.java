package dev.mqttdq.message;

import org.jspecify.annotations.Nullable;

/**
 * A topic filter as a set of topics (MQTT 5.0 section 4.7), for comparison with other filters. Authorizing a
 * subscription concerns all the topics that it matches.
 */
public final class FilterLevels {

    private static final String ALL = "#";
    private static final String ONE = "+";

    private final String[] levels;

    public FilterLevels(String filter) {
        levels = filter.split("/", -1);
    }

    /** Null after the last level. */
    private @Nullable String level(int index) {
        return index < levels.length ? levels[index] : null;
    }

    /** Whether this filter matches every topic of the other; false if in doubt. */
    public boolean covers(FilterLevels other) {
        return !isHiddenFrom(other) && takes(other, true);
    }

    /** Whether some topic matches both filters. */
    public boolean overlaps(FilterLevels other) {
        return !isHiddenFrom(other) && !other.isHiddenFrom(this) && takes(other, false);
    }

    /**
     * @param all whether every topic of the other filter must match, or at least one
     */
    private boolean takes(FilterLevels other, boolean all) {
        for (int i = 0; ; i++) {
            String mine = level(i);
            String theirs = other.level(i);
            // "a/#" also matches "a" (4.7.1.2)
            if (ALL.equals(mine) || ALL.equals(theirs)) {
                return ALL.equals(mine) || !all;
            }
            if (mine == null || theirs == null) {
                return mine == null && theirs == null;
            }
            boolean same = mine.equals(ONE) || mine.equals(theirs) || !all && theirs.equals(ONE);
            if (!same) {
                return false;
            }
        }
    }

    /** A leading wildcard does not match a {@code $…} topic (4.7.2). */
    private boolean isHiddenFrom(FilterLevels other) {
        return (levels[0].equals(ALL) || levels[0].equals(ONE)) && other.levels[0].startsWith("$");
    }
}
