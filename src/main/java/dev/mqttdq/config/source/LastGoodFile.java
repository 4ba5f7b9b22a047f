package dev.mqttdq.config.source;

import dev.mqttdq.file.JsonStateFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the last valid configuration file, as unresolved text that only the service's user can read. It stands in
 * only for the same path, so that a mistyped {@code --config} still fails. Thread-safe.
 */
public final class LastGoodFile {

    private static final int VERSION = 1;

    private final String path;
    private final Path location;
    private final JsonStateFile<Copy> stored;
    private @Nullable Copy copy;

    private record Copy(String path, String text) {}

    /** Writes nothing. */
    public LastGoodFile(ConfigFile file, Path dataDir) {
        path = file.path().toString();
        location = dataDir.resolve("last-good-file.json");
        stored = new JsonStateFile<>(location, VERSION, Copy.class);
        copy = stored.read().filter(found -> path.equals(found.path())).orElse(null);
    }

    public synchronized Optional<String> text() {
        return Optional.ofNullable(copy).map(Copy::text);
    }

    /** The copy is written only when its text changes. */
    public Optional<Instant> savedAt() {
        long millis = location.toFile().lastModified();
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }

    public synchronized void accepted(String text) {
        copy = new Copy(path, text);
    }

    /** An outdated copy is deleted if it cannot be replaced, because its limits and filters could drop messages. */
    public synchronized void save() {
        if (copy != null && !stored.write(copy)) {
            stored.delete();
        }
    }
}
