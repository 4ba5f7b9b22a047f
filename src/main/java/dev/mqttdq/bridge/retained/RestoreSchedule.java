package dev.mqttdq.bridge.retained;

import java.util.List;

/**
 * Decides when a bridge <i>restores</i> retained messages, which means that it requests them from its source and
 * forwards these <i>copies</i> again. Belongs to the bridge's ingress loop, which calls {@link #observe} once a second.
 * Each call is one <i>check</i>, the unit of all times here.
 *
 * <p>A restore is due after each connect to the remote, because a clean session cannot tell whether the remote
 * restarted. It is also due after each gap in the subscription, which may have missed a QoS 0 update, and after an edit
 * of the remote topics. While reconnects continue, the pause between restores grows, so that they do not crowd out new
 * messages.
 *
 * <p>A two-way bridge waits until the <i>opposite</i> bridges, which carry its topics in the other direction, have
 * forwarded what the remote has, so that its copies are up to date. A bridge with a gap goes before one without. If
 * both have one, the bridge with precedence goes first.
 */
final class RestoreSchedule {

    /**
     * The source's backlog counts as received after this many checks without a message, because no packet marks its
     * end.
     */
    private static final int QUIET_CHECKS = 2;

    /** It also counts as received after this many checks, because steady traffic never falls silent. */
    private static final int MAX_RECEIVING_CHECKS = 30;

    /**
     * A restore waits this long after a reconnect. A poison message, on which the remote closes the connection, ends
     * each connection sooner than that, so its retries trigger no restores.
     */
    private static final int SETTLED_CHECKS = 3;

    /** After this long without a reconnect, the link counts as stable. */
    private static final int STABLE_CHECKS = 60;

    private static final int MAX_PAUSE_CHECKS = 600;

    /**
     * The pause grows by this much for each check that the delivery of a restore takes. That leaves new messages four
     * fifths of the time.
     */
    private static final int PAUSE_PER_DELIVERY_CHECK = 4;

    /**
     * The totals of a bridge.
     *
     * @param epoch changes with each gap in the subscription; 0 before the first subscription
     * @param edits changes of the settings after which the remote lacks the retained messages
     * @param poisonMessages messages dropped because the remote closed the connection on them
     */
    record Totals(
            boolean subscribed,
            boolean connected,
            long epoch,
            long reconnects,
            long edits,
            long failedConnects,
            long poisonMessages,
            long arrivals,
            long enqueued,
            long dequeued) {}

    /**
     * What the opposite bridges need to know.
     *
     * @param caughtUp whether the source's backlog and the last restore have been forwarded
     * @param hasGap whether a restore is due because the subscription had a gap
     * @param precedence decides between two bridges that both have a gap; the lower value restores first
     */
    record Progress(boolean caughtUp, boolean hasGap, String precedence) {
        static final Progress UNKNOWN = new Progress(false, false, "");
    }

    private final String precedence;
    private Totals now = new Totals(false, false, 0, 0, 0, 0, 0, 0, 0, 0);
    private Totals restored = now;
    private int quietChecks;
    private int receivingChecks;
    private long backlogEnd;
    private long restoreEnd;
    private boolean justRequested;
    private long checksSinceReconnect;

    /** The number of checks for which a restore has been due. */
    private long dueChecks;

    /** The pause that follows the delivery of the last restore, and how much of it has passed. */
    private int pauseChecks;

    private long checksSinceDelivery;

    RestoreSchedule(String precedence) {
        this.precedence = precedence;
    }

    void observe(Totals totals) {
        if (!totals.subscribed() || totals.epoch() != now.epoch()) {
            expectBacklog();
        } else if (isReceiving()) {
            quietChecks = totals.arrivals() == now.arrivals() ? quietChecks + 1 : 0;
            receivingChecks++;
            backlogEnd = totals.enqueued();
        }
        if (!totals.connected() || totals.reconnects() != now.reconnects()) {
            backlogEnd = totals.enqueued();
        }
        if (justRequested) {
            justRequested = false;
            restoreEnd = totals.enqueued();
        }
        pace(totals);
        now = totals;
    }

    private void pace(Totals totals) {
        boolean reconnected = totals.reconnects() != now.reconnects() || totals.epoch() != now.epoch();
        checksSinceReconnect = reconnected ? 0 : checksSinceReconnect + 1;
        if (checksSinceReconnect >= STABLE_CHECKS) {
            pauseChecks = 0;
        } else if (totals.dequeued() < restoreEnd) {
            pauseChecks = Math.min(MAX_PAUSE_CHECKS, pauseChecks + PAUSE_PER_DELIVERY_CHECK);
        } else {
            checksSinceDelivery++;
        }
    }

    private void expectBacklog() {
        quietChecks = 0;
        receivingChecks = 0;
    }

    private boolean isReceiving() {
        return quietChecks < QUIET_CHECKS && receivingChecks < MAX_RECEIVING_CHECKS;
    }

    boolean hasGap() {
        return now.epoch() != restored.epoch();
    }

    /** Whether the remote was unreachable since the last restore. */
    boolean hadOutage() {
        return now.failedConnects() > restored.failedConnects();
    }

    Progress progress() {
        return new Progress(now.connected() && !isReceiving() && now.dequeued() >= backlogEnd, hasGap(), precedence);
    }

    /**
     * Returns whether to restore now, which then counts as done.
     *
     * @param afterReconnects false if only a gap calls for a restore
     */
    boolean beginIfDue(boolean afterReconnects, List<Progress> opposite) {
        boolean edited = now.edits() != restored.edits();
        boolean due = hasGap() || edited || (afterReconnects && now.reconnects() != restored.reconnects());
        dueChecks = due ? dueChecks + 1 : 0;
        boolean mayBePoison =
                !hasGap() && !hadOutage() && checksSinceReconnect < SETTLED_CHECKS && dueChecks < STABLE_CHECKS;
        if (mayBePoison || checksSinceDelivery < pauseChecks) {
            return false;
        }
        // Among other conditions, wait until the last restore is delivered, so that on a flapping link restores do not
        // pile up in the queue.
        if (!due || !now.subscribed() || !now.connected() || now.dequeued() < restoreEnd) {
            return false;
        }
        if (opposite.stream().anyMatch(other -> !other.caughtUp() || goesFirst(other))) {
            return false;
        }
        // Skip the restore if only a poison message has caused the reconnects. If that message is retained, each
        // restore would send it again and cause the next.
        justRequested = restored.epoch() == 0
                || edited
                || now.reconnects() == restored.reconnects()
                || now.poisonMessages() == restored.poisonMessages()
                || hadOutage();
        restored = now;
        dueChecks = 0;
        if (justRequested) {
            pauseChecks = Math.min(MAX_PAUSE_CHECKS, 2 * pauseChecks + 1);
            checksSinceDelivery = 0;
            expectBacklog();
        }
        return justRequested;
    }

    private boolean goesFirst(Progress other) {
        return other.hasGap() && (!hasGap() || other.precedence().compareTo(precedence) < 0);
    }
}
