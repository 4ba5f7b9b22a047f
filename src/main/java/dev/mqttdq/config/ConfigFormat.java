package dev.mqttdq.config;

import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The syntax of a configuration text. The file's extension or the request's content type selects it. */
public enum ConfigFormat {
    /** HOCON, which includes JSON. */
    HOCON,
    YAML;

    public static ConfigFormat ofFile(String fileName) {
        return fileName.matches("(?i).*\\.ya?ml") ? YAML : HOCON;
    }

    /** The format that a content type names. Empty if it names none, like the form type that curl sends by default. */
    public static Optional<ConfigFormat> ofContentType(@Nullable String contentType) {
        String type = String.valueOf(contentType).toLowerCase(Locale.ROOT);
        if (type.contains("yaml")) {
            return Optional.of(YAML);
        }
        return type.contains("json") || type.contains("hocon") ? Optional.of(HOCON) : Optional.empty();
    }
}
