package dev.mqttdq.ingress.session;

import dev.mqttdq.status.Warning;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a source session.
 *
 * @param problem why no messages arrive or, if subscribed, what is wrong with them; null while the broker's response is
 *     pending, and after the session has ended
 * @param warnings the active warnings about the source broker
 */
public record IngressState(
        boolean connected, boolean subscribed, @Nullable String problem, Presence presence, List<Warning> warnings) {

    IngressState(boolean connected, boolean subscribed, @Nullable String problem, Presence presence) {
        this(connected, subscribed, problem, presence, List.of());
    }

    /** The state before the first attempt has ended. */
    public static final IngressState INITIAL = new IngressState(false, false, null, Presence.STAYING);

    /** The problem, or else the most severe degrading warning with its remedy; null if there is neither. */
    public @Nullable String problemOrWarning() {
        return problem != null
                ? problem
                : warnings.stream()
                        .filter(Warning::degraded)
                        .findFirst()
                        .map(warning -> warning.message() + ". " + warning.advice())
                        .orElse(null);
    }

    /** The most severe warning of lost messages, with its remedy; null if there is none. */
    public @Nullable String loss() {
        return warnings.stream()
                .filter(Warning::lost)
                .findFirst()
                .map(warning -> warning.message() + ". " + warning.advice())
                .orElse(null);
    }

    /** The warnings that do not degrade the status, each with its remedy. */
    public List<String> notices() {
        return warnings.stream()
                .filter(warning -> !warning.degraded())
                .map(warning -> warning.message() + ". " + warning.advice())
                .toList();
    }

    /** Why a session that is being drained has not ended yet. */
    public String whyNotLeft() {
        if (problem != null) {
            return connected ? problem : "local broker not connected: " + problem;
        }
        return connected
                ? "the local broker still holds messages, or has not yet confirmed that the session is empty"
                : "the session at the local broker has not been ended yet";
    }

    /** Whether this instance receives new messages. */
    public enum Presence {
        STAYING,
        /** It has unsubscribed, and is storing the broker's backlog. */
        LEAVING,
        /** The backlog is stored, and the session has ended. */
        LEFT
    }
}
