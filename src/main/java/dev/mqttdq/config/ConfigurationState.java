package dev.mqttdq.config;

import dev.mqttdq.config.value.Records;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/**
 * The active configuration and its origin.
 *
 * @param generation 1 at startup, incremented with each new configuration
 * @param source the file, or {@code environment} if there is none
 * @param since when it became active
 * @param lastReload the latest reload attempt; startup counts as the first
 */
public record ConfigurationState(
        Configuration configuration, long generation, String source, Instant since, Reload lastReload) {

    /** Whether the sources hold a rejected configuration, and so differ from the active one. */
    public boolean isRejected() {
        return lastReload.outcome() == Reload.Outcome.REJECTED;
    }

    public List<String> warnings() {
        return configuration.notices().stream().map(Notice::text).toList();
    }

    /** Returns the same state for display, with warnings that arise while the service runs. */
    public ConfigurationState withWarnings(List<String> added) {
        if (added.isEmpty()) {
            return this;
        }
        List<Notice> notices = Stream.concat(
                        added.stream().map(text -> new Notice(Level.WARN, text)), configuration.notices().stream())
                .toList();
        return with(configuration.with(notices));
    }

    public ConfigurationState with(Reload reload) {
        return new ConfigurationState(configuration, generation, source, since, reload);
    }

    public ConfigurationState next(Configuration following, Reload reload) {
        return new ConfigurationState(following, generation + 1, source, reload.at(), reload);
    }

    /** The same generation with an equivalent configuration. */
    public ConfigurationState with(Configuration equivalent) {
        return Records.copy(ConfigurationState.class, this, Map.of("configuration", equivalent));
    }
}
