package dev.mqttdq.response.queue;

import dev.mqttdq.message.Labelled;

/**
 * One condition of a message queue. The labels are text, because a newer release may add others.
 *
 * @param kind The condition, such as {@code stalled}
 * @param severity {@code critical}, {@code warning}, or {@code notice}, which is not a problem
 * @param message The cause, and what to do
 */
public record QueueFinding(String kind, String severity, String message) {

    public enum Severity implements Labelled {
        CRITICAL,
        WARNING,
        NOTICE
    }

    /**
     * The conditions, with their default severity. Dropping messages is only a warning, because drops have an alert
     * rule of their own.
     */
    public enum Kind implements Labelled {
        DROPPING(Severity.WARNING),
        DROPPING_DEAD_LETTERS(Severity.WARNING),
        SOURCE_LOSS(Severity.CRITICAL),
        NOT_RUNNING(Severity.CRITICAL),
        FULL(Severity.CRITICAL),
        STORAGE(Severity.CRITICAL),
        SOURCE(Severity.CRITICAL),
        SILENT_SUBSCRIPTIONS(Severity.WARNING),
        STALLED(Severity.WARNING),
        RETRYING(Severity.WARNING),
        GROUP_FAILING(Severity.WARNING),
        GROUP_CONTESTED(Severity.WARNING),
        CLIENT_REFUSED(Severity.WARNING),
        OUTCOMES(Severity.WARNING),
        DEAD_LETTERS(Severity.WARNING),
        PAUSED(Severity.NOTICE),
        NO_CONSUMERS(Severity.NOTICE),
        RETENTION(Severity.NOTICE),
        // These two are only notices, because a device that is merely offline causes them.
        GROUP_STALLED(Severity.NOTICE),
        GROUP_LIMIT(Severity.NOTICE);

        private final Severity severity;

        Kind(Severity severity) {
            this.severity = severity;
        }

        public QueueFinding with(String message) {
            return with(severity, message);
        }

        public QueueFinding with(Severity other, String message) {
            return new QueueFinding(label(), other.label(), message);
        }
    }

    public boolean has(Kind other) {
        return kind.equals(other.label());
    }

    public boolean has(Severity other) {
        return severity.equals(other.label());
    }
}
