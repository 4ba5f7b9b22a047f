package dev.mqttdq.status;

import java.time.Instant;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;

/**
 * A bridge's claim: its destination has confirmed every message that the bridge stored at or after {@code from}, and
 * before {@code until}. The period is empty unless {@code from} is before {@code until}.
 *
 * @param reason why the period does not begin earlier
 * @param doubts the last time of each kind of doubt
 */
public record Completeness(Instant from, Instant until, Reason reason, Map<Doubt, Instant> doubts) {

    /** For how many past days headquarters can check the claims. */
    public static final int MAX_AGE_DAYS = 35;

    /** Why a period begins. The labels are short, because each status message repeats them. */
    public enum Reason {
        NEW("new data directory or bridge"),
        DROPPED("messages were dropped"),
        EXPIRED("messages expired"),
        DELETED("messages were deleted or exported"),
        DEAD("a message became a dead letter"),
        DAMAGED("stored messages were damaged"),
        SETTINGS("the earlier settings allowed no claim"),
        UNKNOWN("the earlier period is unknown");

        private final String description;

        Reason(String description) {
            this.description = description;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        public String description() {
            return description;
        }

        /** A label of a later release reads as {@link #UNKNOWN}. */
        public static Reason of(String label) {
            return Arrays.stream(values())
                    .filter(reason -> reason.label().equals(label))
                    .findFirst()
                    .orElse(UNKNOWN);
        }
    }

    /** An event that may have cost messages before they were stored, or after they were confirmed. */
    public enum Doubt {
        SESSION_LOST("the source broker lost the session"),
        SESSION_UNDRAINED("a former session was not drained"),
        SOURCE_DROPS("the source broker dropped messages"),
        FILTER_REFUSED("the source broker refused a filter"),
        REFUSED("a message was refused or skipped on arrival"),
        QOS0("messages travelled with QoS 0"),
        UNHEARD("a message reached no subscriber"),
        OTHER("a doubt of a later release");

        private final String description;

        Doubt(String description) {
            this.description = description;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        public String description() {
            return description;
        }

        /** A label of a later release reads as {@link #OTHER}. */
        public static Doubt of(String label) {
            return Arrays.stream(values())
                    .filter(doubt -> doubt.label().equals(label))
                    .findFirst()
                    .orElse(OTHER);
        }
    }

    public boolean isEmpty() {
        return !from.isBefore(until);
    }
}
