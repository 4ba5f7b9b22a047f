package dev.mqttdq.config.value;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The placeholders of ACL rules, which stand for the user name and the client ID of each client. */
public final class ClientPlaceholders {

    public static final String USERNAME = "${username}";
    public static final String CLIENT_ID = "${clientid}";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(username|clientid)}");
    private static final Pattern ONE_LEVEL = Pattern.compile("[^/+#]+");

    private ClientPlaceholders() {}

    public static boolean occurIn(String text) {
        return text.contains(USERNAME) || text.contains(CLIENT_ID);
    }

    /**
     * Replaces the placeholders with a client's values. Returns null if a value is missing, is not one literal topic
     * level, or would turn the text into a {@code $…} topic.
     */
    public static @Nullable String replace(String text, @Nullable String username, String clientId) {
        if (!occurIn(text)) {
            return text;
        }
        StringBuilder result = new StringBuilder();
        int copied = 0;
        for (Matcher found = PLACEHOLDER.matcher(text); found.find(); copied = found.end()) {
            String value = found.group().equals(USERNAME) ? username : clientId;
            if (value == null || !ONE_LEVEL.matcher(value).matches() || (found.start() == 0 && value.startsWith("$"))) {
                return null;
            }
            result.append(text, copied, found.start()).append(value);
        }
        return result.append(text, copied, text.length()).toString();
    }

    /** The whole levels in front of the first placeholder, each with its slash. */
    public static String fixedLevels(String filter) {
        String start = PLACEHOLDER.split(filter, 2)[0];
        return start.substring(0, start.lastIndexOf('/') + 1);
    }

    /** A filter that covers this one for every client. */
    public static String forAnyClient(String filter) {
        return Stream.of(filter.split("/", -1))
                .map(level -> occurIn(level) ? "+" : level)
                .collect(Collectors.joining("/"));
    }
}
