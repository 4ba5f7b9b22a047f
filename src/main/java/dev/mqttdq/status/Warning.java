package dev.mqttdq.status;

/**
 * A condition that loses messages, weakens a guarantee or wastes traffic. The kind is the label of a
 * {@link WarningKind}, and not the constant, because a newer peer may send one that this release does not know.
 *
 * @param kind A stable identifier, such as session_lost
 * @param message What was observed
 * @param advice The remedy
 * @param degraded Whether it prevents the status ok
 * @param lost Whether messages were lost, certainly or probably
 */
public record Warning(String kind, String message, String advice, boolean degraded, boolean lost) {

    public boolean is(WarningKind other) {
        return kind.equals(other.label());
    }

    /** Whether the listener has refused a client's message or subscription. */
    public boolean reportsRefusal() {
        return is(WarningKind.PUBLISH_REFUSED) || is(WarningKind.SUBSCRIPTION_REFUSED);
    }

    /** The same warning without its effect on the status, for a case in which it is probably harmless. */
    public Warning asNotice() {
        return new Warning(kind, message, advice, false, false);
    }
}
