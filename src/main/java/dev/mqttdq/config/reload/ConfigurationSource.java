package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Supplies the versions of the configuration, and keeps the last good one. Thread-safe. */
interface ConfigurationSource {

    /**
     * One parsed content of the source.
     *
     * @param load binds and validates it
     * @param accept makes it the last good version
     */
    record Version(Map<String, Object> tree, Supplier<Configuration> load, Runnable accept) {}

    /** Identifies the newest content, valid or not. */
    String fingerprint();

    /** @throws InvalidConfigurationException if the version cannot be read or parsed */
    Version newest();

    /** The version that was accepted last. This method and {@link #fallback} fail as {@link #newest} does. */
    Optional<Version> lastGood();

    /** When the last good version was stored, if that is known. */
    default Optional<Instant> lastGoodSavedAt() {
        return Optional.empty();
    }

    /** The version to start from if the newest one is rejected. */
    default Optional<Version> fallback() {
        return lastGood();
    }

    /** Checks for changes for which no event arrives, such as an updated ConfigMap mount. */
    default void poll() {}

    /** Writes the last good version to the data directory, unless it is stored already. */
    default void save() {}
}
