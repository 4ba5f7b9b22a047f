package dev.mqttdq.config.source;

import dev.mqttdq.file.JsonStateFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the last valid configuration file, as unresolved text that only the service's user can read. The service
 * falls back to it only if the configured path is the same, so that a mistyped {@code --config} still fails.
 * Thread-safe.
 */
public final class LastGoodFile {

    private static final int VERSION = 1;

    private final String path;
    private final Path location;
    private final JsonStateFile<Copy> stored;
    private @Nullable Copy copy;

    private record Copy(String path, String text) {}

    /** Reads the stored copy. It writes nothing. */
    public LastGoodFile(ConfigFile file, Path dataDir) {
        path = file.path().toString();
        location = dataDir.resolve("last-good-file.json");
        stored = new JsonStateFile<>(location, VERSION, Copy.class);
        copy = stored.read().filter(found -> path.equals(found.path())).orElse(null);
    }

    public synchronized Optional<String> text() {
        return Optional.ofNullable(copy).map(Copy::text);
    }

    /** When the copy was saved. That is the time of its last change, because an unchanged text is not written again. */
    public Optional<Instant> savedAt() {
        long millis = location.toFile().lastModified();
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }

    public synchronized void accepted(String text) {
        copy = new Copy(path, text);
    }

    /**
     * Writes the copy. If that fails, the outdated copy is deleted, because a start with its old limits and filters
     * could drop messages.
     */
    public synchronized void save() {
        if (copy != null && !stored.write(copy)) {
            stored.delete();
        }
    }
}
