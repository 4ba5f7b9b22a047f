package dev.mqttdq.config.source;

import dev.mqttdq.config.RegularFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up environment variables, with files as a fallback for secrets that would be too exposed in the environment.
 * The value of an unset variable is the file of that name in the directory {@code MQTT_DQ_SECRETS_DIR}, without a
 * trailing newline.
 */
public final class SecretFiles {

    public static final String DIRECTORY = "MQTT_DQ_SECRETS_DIR";

    private SecretFiles() {}

    /** The lookup for this process's environment. */
    public static Function<String, @Nullable String> ofProcess() {
        return name -> read(name, System::getenv);
    }

    /** Removes a final CR. A shell that reads an environment file with CRLF line ends leaves one in each value. */
    static String withoutCarriageReturn(String value) {
        return value.endsWith("\r") ? value.substring(0, value.length() - 1) : value;
    }

    /** The content of a file, without a trailing newline. */
    public static String text(Path file) throws IOException {
        return RegularFile.text(file).replaceFirst("\\R\\z", "");
    }

    static @Nullable String read(String name, Function<String, @Nullable String> system) {
        String value = system.apply(name);
        String directory = system.apply(DIRECTORY);
        Path file = Path.of(withoutCarriageReturn(String.valueOf(directory)), name);
        if (value != null || directory == null || !Files.exists(file)) {
            return value == null ? null : withoutCarriageReturn(value);
        }
        try {
            return text(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
