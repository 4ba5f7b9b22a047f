package dev.mqttdq.config.source;

import dev.mqttdq.config.RegularFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Variables of the operating system and, for what more people see there than should, files: where a variable is not set, its
 * value is the file of its name in the directory that {@code MQTT_DQ_SECRETS_DIR} names, without a line break at the end.
 */
public final class SecretFiles {

    private static final String DIRECTORY = "MQTT_DQ_SECRETS_DIR";

    private SecretFiles() {}

    /** Beside the variables of this process. */
    public static Function<String, @Nullable String> ofProcess() {
        return name -> read(name, System::getenv);
    }

    /** What a file holds, without a line break at the end. */
    public static String text(Path file) throws IOException {
        return RegularFile.text(file).replaceFirst("\\R\\z", "");
    }

    static @Nullable String read(String name, Function<String, @Nullable String> system) {
        String value = system.apply(name);
        String directory = system.apply(DIRECTORY);
        Path file = Path.of(String.valueOf(directory), name);
        if (value != null || directory == null || !Files.exists(file)) {
            return value;
        }
        try {
            return text(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
