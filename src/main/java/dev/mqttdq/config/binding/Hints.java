package dev.mqttdq.config.binding;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the wording of the errors and warnings that arise while a configuration is read. A hint never decides
 * whether a setting is accepted, or what it means.
 */
public interface Hints {

    /** Plain wording without hints, for a caller that discards the errors and warnings. */
    Hints NONE = new Hints() {};

    /** The error for a name that is no key of these settings. It never quotes the value. */
    default String unknownKey(Settings<?> settings, String name, @Nullable Object value) {
        return "unknown key";
    }

    /** The error for a value that cannot be parsed, as a phrase that follows the key. */
    default String refusedValue(IllegalArgumentException refusal, Setting setting, Object value, boolean fromVariable) {
        return String.valueOf(refusal.getMessage());
    }

    /** The likely cause of a missing required value, as the end of a message; empty if there is none. */
    default String missingValue(String key) {
        return "";
    }

    /** The warnings about a valid value, as phrases that follow the key. */
    default Stream<String> oddValue(Setting setting, Object written, Object parsed, boolean fromVariable) {
        return Stream.empty();
    }
}
