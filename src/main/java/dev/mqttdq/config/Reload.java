package dev.mqttdq.config;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to load the configuration from its sources.
 *
 * @param problems why it was rejected or failed; empty otherwise
 * @param waitingEdits the settings that a rejected file would change, without their values
 * @param copySavedAt after a rejection, the date of the last good file if the service started from it and still uses it
 */
public record Reload(
        Instant at,
        Outcome outcome,
        List<Problem> problems,
        List<String> waitingEdits,
        @Nullable Instant copySavedAt) {

    public Reload(Instant at, Outcome outcome, List<Problem> problems) {
        this(at, outcome, problems, List.of(), null);
    }

    /** The result of the attempt. */
    public enum Outcome {
        /** A new configuration is active. */
        APPLIED,
        /** Nothing changed. */
        UNCHANGED,
        /** The candidate was rejected as a whole; the previous configuration stays active. */
        REJECTED,
        /** A valid configuration is active, but parts of it could not be applied. */
        FAILED
    }
}
