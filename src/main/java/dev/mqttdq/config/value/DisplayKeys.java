package dev.mqttdq.config.value;

import java.util.regex.Pattern;

/**
 * Spells keys in messages as users write them: {@code listener}, not {@code queues.listener}. The long form remains the
 * canonical key, because API clients and metric labels depend on it.
 */
public final class DisplayKeys {

    private static final Pattern LISTENER_PREFIX = Pattern.compile("(^|')queues\\.(?=listener\\b)");

    private DisplayKeys() {}

    /** Shortens the key at the start of a text, and any key in single quotes. */
    public static String shorten(String text) {
        return LISTENER_PREFIX.matcher(text).replaceAll("$1");
    }
}
