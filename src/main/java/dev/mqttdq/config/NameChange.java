package dev.mqttdq.config;

import dev.mqttdq.message.Printable;

/**
 * The data directory was last used under another node name. Only the operator knows whether the site was renamed, or
 * whether it is a copy whose original still uses the stored broker sessions.
 *
 * @param mayPredateUpgrade whether the name may have changed while release 0.5.0 was running, which recorded only the
 *     first name that it saw
 */
public record NameChange(String formerName, Answer answer, boolean mayPredateUpgrade) {

    /** The operator's decision. */
    public enum Answer {
        PENDING,
        RENAMED,
        COPIED
    }

    public String question(String name) {
        return ("the data directory was used by node '%s', but this is node '%s'; messages that wait in the former broker"
                        + " sessions stay there until you run 'mqtt-dq site renamed' or 'mqtt-dq site copied'")
                .formatted(Printable.of(formerName), Printable.of(name));
    }
}
