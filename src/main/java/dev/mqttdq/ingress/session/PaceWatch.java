package dev.mqttdq.ingress.session;

import static dev.mqttdq.ingress.session.CatchUp.BRIEF_READING_SECONDS;
import static dev.mqttdq.ingress.session.CatchUp.MAX_READING_SECONDS;
import static dev.mqttdq.ingress.session.CatchUp.QUIET_SECONDS;
import static dev.mqttdq.ingress.session.CatchUp.SHORT_READING_SECONDS;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import java.time.Duration;

/**
 * Records whether a session keeps up with its broker, which means that the broker has no backlog for it. It only
 * observes the arrivals, and sends nothing. A session that has kept up needs a shorter {@link CatchUp} after the next
 * reload. Belongs to the session's loop.
 */
final class PaceWatch {

    /** The silence that separates two bursts. */
    private static final int PAUSE_SECONDS = 2;

    /** After a longer interruption, a session is no longer known to keep up. */
    private static final long MAX_GAP_NANOS = Duration.ofSeconds(10).toNanos();

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final Intake intake;
    private long lastArrivals;
    private long arrivedBefore;
    private long arrivalsAtPause;
    private int diskWaitSeconds;
    private int quietSeconds;
    private int lightSeconds;
    private int secondsSincePause = MAX_READING_SECONDS;
    private boolean keepsUp;

    PaceWatch(LocalSubscription subscription, SessionContext context, Intake intake) {
        this.subscription = subscription;
        this.context = context;
        this.intake = intake;
    }

    static boolean keptUpRecently(LocalSubscription subscription, SessionContext context) {
        Long at = context.store().keptUpAtNanos(subscription.clientId());
        return at != null && context.runtime().loop().nanoTime() - at < MAX_GAP_NANOS;
    }

    /** Call it once a second. */
    void observe(boolean subscribed) {
        long arrived = intake.arrivals() - lastArrivals;
        lastArrivals += arrived;
        boolean waitsForDisk = arrived == 0 && context.budget().held() > 0 && !intake.isHolding();
        diskWaitSeconds = waitsForDisk ? diskWaitSeconds + 1 : 0;
        BacklogDelivery delivery = BacklogDelivery.of(subscription, context.store());
        boolean heavy = delivery.isHeavy(arrived, arrivedBefore);
        arrivedBefore = arrived;
        if (heavy || diskWaitSeconds >= BRIEF_READING_SECONDS) {
            possibleBacklog();
            restart();
        } else if (!subscribed || intake.isHolding()) {
            restart();
        } else {
            quietSeconds = arrived == 0 && intake.isIdle() ? quietSeconds + 1 : 0;
            secondsSincePause++;
            if (quietSeconds >= PAUSE_SECONDS) {
                observePause(delivery);
            }
            observeLightTraffic(delivery);
        }
    }

    private void observePause(BacklogDelivery delivery) {
        if (delivery == BacklogDelivery.WINDOWED && lastArrivals - arrivalsAtPause >= BacklogDelivery.WINDOW) {
            possibleBacklog();
            restart();
        }
        arrivalsAtPause = lastArrivals;
        secondsSincePause = 0;
    }

    private void observeLightTraffic(BacklogDelivery delivery) {
        lightSeconds++;
        int needed = subscription.source().isLocal() ? SHORT_READING_SECONDS : MAX_READING_SECONDS;
        boolean longEnough = quietSeconds >= 2 * QUIET_SECONDS || lightSeconds >= needed;
        keepsUp |= keptUpRecently(subscription, context) || (longEnough && lightSeconds >= delivery.maxPauseSeconds());
        // Traffic without a pause may be a backlog: on a slow link, the backlog of a burst or of a stall arrives at the
        // rate of light traffic.
        if (secondsSincePause > BRIEF_READING_SECONDS && secondsSincePause < needed) {
            possibleBacklog();
        } else if (keepsUp) {
            noBacklog();
        }
    }

    /** Records that the broker holds nothing for the session now. */
    void noBacklog() {
        context.store()
                .setKeptUpAtNanos(
                        subscription.clientId(), context.runtime().loop().nanoTime());
    }

    private void possibleBacklog() {
        context.store().setKeptUpAtNanos(subscription.clientId(), null);
    }

    private void restart() {
        keepsUp = false;
        quietSeconds = 0;
        lightSeconds = 0;
    }
}
