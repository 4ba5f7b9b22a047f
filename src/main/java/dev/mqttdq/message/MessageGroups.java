package dev.mqttdq.message;

import java.util.List;

/** Derives the <i>group</i> of a message in a queue, which is the first levels of its topic. */
public final class MessageGroups {

    private MessageGroups() {}

    /** Returns the first levels of a topic, at least one. A shorter topic is its own group. */
    public static String of(String topic, int levels) {
        int end = -1;
        for (int level = 0; level < levels; level++) {
            end = topic.indexOf('/', end + 1);
            if (end < 0) {
                return topic;
            }
        }
        return topic.substring(0, end);
    }

    /** The number of levels up to the filter's only {@code +}; 0 if it has none, or several. */
    public static int levelsToWildcard(String filter) {
        List<String> levels = List.of(filter.split("/", -1));
        return levels.indexOf("+") == levels.lastIndexOf("+") ? levels.indexOf("+") + 1 : 0;
    }
}
