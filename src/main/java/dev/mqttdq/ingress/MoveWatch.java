package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.Intake;
import dev.mqttdq.ingress.session.SessionContext;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports a {@link TopicMove} that cannot finish, and finishes one when the session has caught up. MQTT does not mark
 * the end of a backlog, so that takes a broker that responds but sends nothing or, with steady traffic, a long time of
 * reading. Belongs to the session's loop.
 */
final class MoveWatch {

    private static final int WARN_AFTER_SECONDS = 10;
    private static final int QUIET_SECONDS = 5;
    private static final int READING_SECONDS = 600;

    /** A reload leaves only a short backlog at a local broker. */
    private static final int READING_SECONDS_AFTER_RELOAD = 30;

    /** Messages per second from which a local broker may be sending a backlog. */
    private static final int BACKLOG_RATE = 1_000;

    private final SessionContext context;
    private final Intake intake;
    private boolean expectsShortBacklog;
    private long lastArrivals;
    private int waitingSeconds;
    private int unsubscribedSeconds;
    private int quietSeconds;
    private long responsesBeforePing;
    private int quietSecondsAfterResponse;
    private int readingSeconds;
    private int slowReadingSeconds;

    MoveWatch(SessionContext context, Intake intake, boolean localSource) {
        this.context = context;
        this.intake = intake;
        expectsShortBacklog = localSource && context.move().isFromReload();
    }

    /** Call it once a second. */
    void check(IngressState session, @Nullable SubscribingConnection connection) {
        TopicMove move = context.move();
        if (move.isFinished()) {
            return;
        }
        long arrived = intake.arrivals() - lastArrivals;
        lastArrivals += arrived;
        List<String> awaited = move.awaited();
        waitingSeconds = awaited.isEmpty() || !session.connected() ? 0 : waitingSeconds + 1;
        context.monitor().moveAwaits(waitingSeconds >= WARN_AFTER_SECONDS ? awaited : List.of());
        if (connection == null || !session.subscribed() || context.budget().isShut()) {
            quietSeconds = 0;
            expectsShortBacklog &= ++unsubscribedSeconds < QUIET_SECONDS;
        } else if (!awaited.isEmpty()) {
            quietSeconds = 0;
            readingSeconds = 0;
            slowReadingSeconds = 0;
        } else if (hasCaughtUp(arrived, connection)) {
            move.finish();
        }
    }

    private boolean hasCaughtUp(long arrived, SubscribingConnection connection) {
        if (arrived == 0 && intake.isIdle()) {
            return isSessionEmpty(connection);
        }
        if (quietSeconds > QUIET_SECONDS && quietSecondsAfterResponse == 0) {
            // The ping got no response during the gap. A stall is no progress, and lets the backlog grow.
            expectsShortBacklog = false;
            quietSeconds = 0;
        }
        // Other gaps belong to steady traffic. Waiting for the disk is no progress.
        if (arrived > 0) {
            int seconds = 1 + Math.min(quietSeconds, QUIET_SECONDS);
            readingSeconds += seconds;
            slowReadingSeconds = arrived < BACKLOG_RATE ? slowReadingSeconds + seconds : 0;
        }
        quietSeconds = 0;
        return readingSeconds >= READING_SECONDS
                || (expectsShortBacklog && slowReadingSeconds >= READING_SECONDS_AFTER_RELOAD);
    }

    /** Silence alone could be a hung broker or a stalled link, so it must continue after the response to a ping. */
    private boolean isSessionEmpty(SubscribingConnection connection) {
        quietSeconds++;
        if (quietSeconds == QUIET_SECONDS) {
            responsesBeforePing = connection.pingResponses();
            connection.ping();
        }
        boolean responded = quietSeconds > QUIET_SECONDS && connection.pingResponses() > responsesBeforePing;
        quietSecondsAfterResponse = responded ? quietSecondsAfterResponse + 1 : 0;
        return quietSecondsAfterResponse >= QUIET_SECONDS;
    }
}
