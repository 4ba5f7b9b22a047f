package dev.mqttdq.cli.mosquitto;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One line of mosquitto.conf.
 *
 * @param location file name and line number
 * @param value the rest of the line; as in mosquitto, a string option includes any {@code #} in it
 */
record Directive(String location, String key, String value) {

    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"(?!\\S)|\\S+");

    private static final Pattern NUMBER = Pattern.compile("\\d{1,10}(?!\\d)");

    /** The arguments before a trailing comment. The first one can be the topic filter {@code #}. */
    List<String> words() {
        List<String> words = new ArrayList<>();
        Matcher word = WORD.matcher(value);
        while (word.find() && (words.isEmpty() || !word.group().startsWith("#"))) {
            words.add(word.group(1) == null ? word.group() : word.group(1));
        }
        if (words.isEmpty()) {
            throw invalid("missing value");
        }
        return words;
    }

    boolean isTrue() {
        return switch (words().get(0)) {
            case "true", "1" -> true;
            case "false", "0" -> false;
            default -> throw invalid("expected true or false");
        };
    }

    /**
     * Parses the leading digits of the word at this position, as mosquitto does. The result is capped at the largest
     * int, since MQTT uses 2^32 - 1 for "never".
     */
    int number(int position) {
        Matcher digits = NUMBER.matcher(words().get(position));
        if (!digits.lookingAt()) {
            throw invalid("'" + words().get(position) + "' is not a number");
        }
        return (int) Math.min(Long.parseLong(digits.group()), Integer.MAX_VALUE);
    }

    IllegalArgumentException invalid(String cause) {
        return new IllegalArgumentException(describe(cause));
    }

    /** Formats a note about this line, with its location. It omits the value if that is a secret. */
    String describe(String note) {
        return location + ": " + key + (key.endsWith("password") || key.endsWith("psk") ? "" : " " + value) + ": "
                + note;
    }
}
