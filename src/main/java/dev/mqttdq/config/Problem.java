package dev.mqttdq.config;

import dev.mqttdq.config.value.DisplayKeys;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One validation error of a configuration. Never holds a secret.
 *
 * @param key the setting, such as {@code bridges.to-cloud.pool_size}
 * @param value its value, truncated and without control characters; null if there is nothing to show
 * @param allowed the error text, as a phrase that follows the key. The name is a JSON field of the API.
 */
public record Problem(String key, @Nullable String value, String allowed) {

    public static String lines(List<Problem> problems) {
        return problems.stream().map(problem -> "  - " + problem).collect(Collectors.joining("\n"));
    }

    @Override
    public String toString() {
        return DisplayKeys.shorten(key) + ": " + allowed + (value == null ? "" : ", not '" + value + "'");
    }
}
