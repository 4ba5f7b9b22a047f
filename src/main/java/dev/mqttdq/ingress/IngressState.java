package dev.mqttdq.ingress;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The session at the local broker at one moment.
 *
 * @param problem why no messages come in, or where subscribed, what is wrong with them; null while the broker has not
 *     answered yet, and where none are wanted
 * @param warnings the active warnings about the source broker
 */
public record IngressState(
        boolean connected,
        boolean subscribed,
        @Nullable String problem,
        Presence presence,
        List<SourceWarning> warnings) {

    IngressState(boolean connected, boolean subscribed, @Nullable String problem, Presence presence) {
        this(connected, subscribed, problem, presence, List.of());
    }

    /** Before the first attempt has ended. */
    public static final IngressState INITIAL = new IngressState(false, false, null, Presence.STAYING);

    /** The problem, or else the most severe degrading warning with its remedy; null if there is neither. */
    public @Nullable String problemOrWarning() {
        return problem != null
                ? problem
                : warnings.stream()
                        .filter(SourceWarning::degraded)
                        .findFirst()
                        .map(warning -> warning.message() + ". " + warning.advice())
                        .orElse(null);
    }

    /** Why the broker has not forgotten the session yet, of one that is leaving. */
    public String whyNotLeft() {
        if (problem != null) {
            return connected ? problem : "local broker not connected: " + problem;
        }
        return connected
                ? "the local broker still holds messages, or has not yet confirmed that the session is empty"
                : "the session at the local broker has not been ended yet";
    }

    /** Whether this instance wants messages. */
    public enum Presence {
        STAYING,
        /** Takes what the broker still holds for it. */
        LEAVING,
        /** The broker has forgotten the session; all it held is stored here. */
        LEFT
    }
}
