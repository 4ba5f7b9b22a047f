package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides when a session has <i>caught up</i>, which means that it has received the backlog that its broker held. MQTT
 * does not mark the end of a backlog, so this class looks for a broker that responds but sends nothing or, with steady
 * traffic, waits for a long time of reading. That time adds up over connections. Before an UNSUBSCRIBE,
 * {@code unsubscribe_delay} can replace that estimate. Belongs to the session's loop.
 *
 * <p>A <i>probe</i> is two pings in a row. It is <i>empty</i> if no message arrives meanwhile, which a backlog would
 * hardly allow. A <i>held session</i> is the new session of a {@link SessionHandover}, whose messages are not
 * acknowledged until this one has caught up.
 */
public final class CatchUp {

    private static final Logger log = LoggerFactory.getLogger(CatchUp.class);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration FIRST_POLL = Duration.ofMillis(1);

    /** The silence before a ping, and again after its response. */
    static final int QUIET_SECONDS = 5;

    private static final int PING_IGNORED_SECONDS = 20;
    static final int MAX_READING_SECONDS = 600;

    /** This much reading is enough if the traffic is light, and something else suggests that the backlog was short. */
    static final int SHORT_READING_SECONDS = 30;

    /**
     * This much reading is enough to receive what was queued during a reconnect, if the session was keeping up until
     * then.
     */
    static final int BRIEF_READING_SECONDS = 3;

    /** Fewer messages than this cannot be the in-flight window of a common broker. */
    private static final int SMALL_WINDOW = 10;

    /**
     * The rate, in messages per second, from which the broker's queue for a held session could soon overflow. It is low
     * because the in-flight window of that session hides a higher rate.
     */
    private static final int OVERFLOWING_RATE = 3;

    /**
     * One empty probe in this many seconds suggests that there is no backlog. Steady traffic spoils some probes, but a
     * backlog spoils nearly all.
     */
    private static final int SECONDS_PER_EMPTY_PROBE = 4;

    private static final int EMPTY_PROBES_FOR_LIKELY = 3;

    /**
     * A probe has two pings because, after a QoS 2 message, the broker needs a second round trip before it may send the
     * next.
     */
    private static final int PINGS_PER_PROBE = 2;

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final Intake intake;
    private final SerialLoop loop;
    private final PauseWatch pause;

    /** A reload leaves only a short backlog at a local broker, unless the broker is then out of reach. */
    private boolean expectsShortBacklog;

    /** The configured {@code unsubscribe_delay}; null if the end of the backlog is estimated. */
    private @Nullable Duration fixedDelay;

    /** Null unless the session is at a {@linkplain #drainsFormerServer former server}. */
    private @Nullable BooleanSupplier mirrored;

    private boolean legacyProtocol;

    /** The connection scope whose UNSUBSCRIBE is waiting, if any. */
    private @Nullable ConnectionScope waiting;

    private long lastArrivals;
    private long arrivedBefore = Long.MAX_VALUE;
    private int interruptedSeconds;
    private int quietSeconds;
    private long responsesBeforePing;
    private long responses;
    private int quietSecondsAfterResponse;
    private int readingSeconds;
    private int lightSeconds;
    private int emptyProbes;
    private boolean probing;
    private boolean keptUp;
    private boolean hadLongBacklog;
    private @Nullable OverlapDuplicates duplicates;

    public CatchUp(LocalSubscription subscription, SessionContext context, Intake intake) {
        this.subscription = subscription;
        this.context = context;
        this.intake = intake;
        loop = context.runtime().loop();
        fixedDelay = subscription.source().fixedUnsubscribeDelay().orElse(null);
        pause = new PauseWatch(loop, context.createdNanos());

        expectsShortBacklog = subscription.source().isLocal() && context.move().isFromReload();
    }

    /**
     * Declares that the session is at a server that is no longer in use. What is known about the server in use does not
     * apply there, and the wait has no time limit, unless new messages arrive at both servers.
     *
     * @param mirrored whether the session in use receives about as much, so that waiting only adds duplicates
     */
    void drainsFormerServer(BooleanSupplier mirrored) {
        this.mirrored = mirrored;
        pause.windowArrived();
    }

    /**
     * Waits until the session can unsubscribe without loss. The broker may discard the backlog of a filter at that
     * moment (MQTT 5.0 section 3.10.4). Call it once for each {@link ConnectionScope}, when all new subscriptions are
     * in place.
     */
    void beforeUnsubscribe(ConnectionScope round, Runnable done) {
        pause.interrupted();
        quietSeconds = 0;
        probing = false;
        lastArrivals = intake.arrivals();
        expectsShortBacklog = false;
        keptUp = mirrored == null && PaceWatch.keptUpRecently(subscription, context);
        legacyProtocol = !round.isV5();
        // Wait half a second before the first sample. mosquitto, which keeps the backlog and so needs no wait,
        // identifies itself only a few round trips after the first SUBACK.
        long firstSampleNanos = loop.nanoTime() + SECOND.toNanos() / 2;
        poll(
                round,
                FIRST_POLL,
                () -> hasNothingToLose(round) || loop.nanoTime() - firstSampleNanos >= 0,
                () -> sampleEachSecond(round, done));
    }

    /**
     * Like {@link #beforeUnsubscribe}, for filters that the session's new ones may overlap. At a remote, it also
     * watches for the resulting duplicates, because a slow link may not carry the doubled traffic.
     */
    void beforeReplacing(ConnectionScope round, TopicFilters earlier, Runnable done) {
        if (duplicates == null && fixedDelay == null && !subscription.source().isLocal()) {
            duplicates = new OverlapDuplicates(earlier, subscription.wanted().filter());
        }
        intake.watchFor(duplicates);
        beforeUnsubscribe(round, () -> {
            intake.watchFor(null);
            done.run();
        });
    }

    private boolean hasNothingToLose(ConnectionScope round) {
        boolean keepsBacklog = fixedDelay == null
                ? mirrored == null
                        && context.store().keepsBacklog(subscription.source().server())
                : fixedDelay.isZero();
        return keepsBacklog || !round.connack().sessionPresent();
    }

    boolean isWaitingIn(ConnectionScope round) {
        return round.equals(waiting);
    }

    /** Whether the wait lasts for {@code unsubscribe_delay}, however soon the backlog ends. */
    boolean isFixed() {
        return fixedDelay != null && !fixedDelay.isZero();
    }

    /**
     * Ends the wait when the backlog has arrived instead of after {@code unsubscribe_delay}, because another session
     * cannot connect meanwhile.
     */
    void ignoreFixedDelay() {
        if (isFixed()) {
            fixedDelay = null;
        }
    }

    private void sampleEachSecond(ConnectionScope round, Runnable done) {
        if (!context.move().awaited().isEmpty()) {
            restart();
        } else if (hasNothingToLose(round) || isOver(round.connection())) {
            waiting = null;
            done.run();
            return;
        } else if (!probing && intake.isIdle() && !(isFixed() && isTakingLong())) {
            probing = true;
            probe(round, intake.arrivals(), PINGS_PER_PROBE);
        }
        waiting = round;
        round.schedule(SECOND, () -> sampleEachSecond(round, done));
    }

    private boolean isOver(SubscribingConnection connection) {
        Duration delay = fixedDelay;
        if (delay == null) {
            return sample(connection);
        }
        if (canRead(connection)) {
            readingSeconds++;
            lightSeconds++;
        }
        // Subtract one, because the first sample covers less than a second.
        return Duration.ofSeconds(readingSeconds - 1L).compareTo(delay) >= 0;
    }

    /** Whether the last second had neither a wait for the disk, nor a broker that does not respond. */
    private boolean canRead(SubscribingConnection connection) {
        long arrived = intake.arrivals() - lastArrivals;
        lastArrivals += arrived;
        if (context.budget().isShut() || intake.isHolding()) {
            return false;
        }
        if (arrived > 0 || !intake.isIdle()) {
            quietSeconds = 0;
            return arrived > 0 || deliversToOtherBridges(connection);
        }
        if (staysSilent(connection)) {
            quietSeconds = 0;
        }
        return !isStalled();
    }

    private boolean isStalled() {
        return quietSeconds > QUIET_SECONDS && quietSecondsAfterResponse == 0;
    }

    /**
     * Runs one probe. It is empty if the broker has all acknowledgements, and answers the pings without sending a
     * message.
     */
    private void probe(ConnectionScope round, long arrivalsBefore, int pingsLeft) {
        if (intake.arrivals() != arrivalsBefore || !intake.isIdle()) {
            probing = false;
        } else if (pingsLeft == 0) {
            probing = false;
            // NATS can slow to a trickle after its first window, so that empty probes show nothing.
            hadLongBacklog |= delivery() == BacklogDelivery.WINDOWED
                    && emptyProbes == 0
                    && arrivalsBefore >= BacklogDelivery.WINDOW;
            emptyProbes++;
        } else {
            AtomicBoolean answered = new AtomicBoolean();
            round.connection().ping(() -> answered.set(true));
            poll(round, FIRST_POLL, answered::get, () -> probe(round, arrivalsBefore, pingsLeft - 1));
        }
    }

    private static void poll(ConnectionScope round, Duration delay, BooleanSupplier condition, Runnable then) {
        if (condition.getAsBoolean()) {
            then.run();
            return;
        }
        Duration next = Duration.ofNanos(Math.min(SECOND.toNanos(), delay.toNanos() * 5 / 4));
        round.schedule(delay, () -> poll(round, next, condition, then));
    }

    /** Whether the backlog has probably arrived. That is enough to release a held session, but not to unsubscribe. */
    boolean isLikely() {
        return emptyProbes >= EMPTY_PROBES_FOR_LIKELY;
    }

    /**
     * Whether the longest wait is nearly over. A held session is released then, so that it has time to empty its queue
     * before this one unsubscribes.
     */
    boolean isNearlyOver() {
        return readingSeconds >= MAX_READING_SECONDS - 4 * SHORT_READING_SECONDS;
    }

    /** Whether a held session that has received this many messages meanwhile could soon overflow. */
    boolean isOutpacedBy(long arrivals) {
        return hasReadBriefly() && arrivals >= (long) OVERFLOWING_RATE * lightSeconds;
    }

    private boolean hasReadBriefly() {
        return lightSeconds >= BRIEF_READING_SECONDS;
    }

    boolean isTakingLong() {
        return readingSeconds >= SHORT_READING_SECONDS;
    }

    /** Starts over, because the backlog that matters is still growing. */
    public void restart() {
        lastArrivals = intake.arrivals();
        quietSeconds = 0;
        readingSeconds = 0;
        lightSeconds = 0;
        emptyProbes = 0;
    }

    /** Replaces {@link #sample} for a second in which the session cannot receive. */
    public void interrupted() {
        pause.interrupted();
        lastArrivals = intake.arrivals();
        quietSeconds = 0;
        expectsShortBacklog &= ++interruptedSeconds < QUIET_SECONDS;
    }

    /** Returns whether the session has caught up. Call it once a second. */
    public boolean sample(SubscribingConnection connection) {
        if (context.budget().isShut() || intake.isHolding()) {
            interrupted();
            return false;
        }
        long arrived = intake.arrivals() - lastArrivals;
        lastArrivals += arrived;
        boolean heavy = delivery().isHeavy(arrived, arrivedBefore);
        boolean pauses = delivery() == BacklogDelivery.WINDOWED;
        if (pauses) {
            watchForWindow(connection, arrived, heavy);
        }
        arrivedBefore = arrived;
        if (arrived == 0 && intake.isIdle()) {
            return staysSilent(connection) && !(pauses && pause.mayExplainSilence());
        }
        countReading(arrived, heavy, connection);
        return hasReadLongEnough(pauses && pause.mayHideInTraffic());
    }

    private void watchForWindow(SubscribingConnection connection, long arrived, boolean heavy) {
        boolean doubled = duplicates != null && duplicates.keptArriving();
        pause.sample(connection, lastArrivals, doubled);
        if (doubled ? delivery().isSurge(arrived, arrivedBefore) : heavy) {
            pause.windowArrived();
        }
    }

    private BacklogDelivery delivery() {
        if (mirrored != null) {
            return BacklogDelivery.ofUnknown(subscription.source(), legacyProtocol);
        }
        return BacklogDelivery.of(subscription, context.store());
    }

    /**
     * Whether the broker is responsive but has nothing to send. Silence alone could be a hung broker or a stalled link,
     * so it must continue after the response to a ping.
     */
    private boolean staysSilent(SubscribingConnection connection) {
        quietSeconds++;
        if (quietSeconds == QUIET_SECONDS) {
            responsesBeforePing = responses;
            connection.ping(this::countResponse);
        } else if (quietSeconds == PING_IGNORED_SECONDS) {
            connection.unsubscribe(List.of(SubscribingConnection.UNUSED_FILTER), any -> countResponse());
        }
        boolean responded = quietSeconds > QUIET_SECONDS && responses > responsesBeforePing;
        quietSecondsAfterResponse = responded ? quietSecondsAfterResponse + 1 : 0;
        return quietSecondsAfterResponse >= QUIET_SECONDS;
    }

    private void countResponse() {
        loop.execute(() -> responses++);
    }

    /**
     * Adds to the time of reading. Short gaps count, because they belong to steady traffic. A stall, or waiting for the
     * disk, does not.
     */
    private void countReading(long arrived, boolean heavy, SubscribingConnection connection) {
        int seconds = 1 + Math.min(quietSeconds, QUIET_SECONDS);
        boolean stalled = isStalled();
        quietSeconds = 0;
        if (stalled) {
            expectsShortBacklog = false;
            seconds = 1;
        }
        if (seconds > 1 && arrived >= SMALL_WINDOW) {
            // A burst after a pause may come from a broker that was loading its backlog, so the empty probes of that
            // pause prove nothing.
            emptyProbes = 0;
        }
        if (arrived > 0) {
            readingSeconds += seconds;
            lightSeconds += seconds;
        } else if (deliversToOtherBridges(connection)) {
            readingSeconds++;
        }
        if (stalled || heavy) {
            keptUp = false;
            lightSeconds = 0;
            emptyProbes = 0;
        }
    }

    /**
     * Whether the connection is busy with the messages of other bridges that share the session. That counts as reading,
     * because such a session is never idle while one of them has traffic.
     */
    private boolean deliversToOtherBridges(SubscribingConnection connection) {
        return context.budget().held() == 0
                && !connection.isCaughtUp()
                && connection.blockedBy().isEmpty();
    }

    private boolean hasReadLongEnough(boolean mayBePaused) {
        boolean oftenEmpty = !hadLongBacklog && emptyProbes * SECONDS_PER_EMPTY_PROBE >= lightSeconds;
        boolean mostlyEmpty = !hadLongBacklog && emptyProbes >= QUIET_SECONDS && emptyProbes * 2 >= lightSeconds;
        // The backlog of a remote's share group can arrive with pauses, while other members have their turn.
        boolean remoteGroup =
                subscription.shareGroup() != null && !subscription.source().isLocal();
        boolean briefIsEnough = (keptUp || mostlyEmpty) && !remoteGroup;
        boolean shortIsEnough = keptUp || expectsShortBacklog || oftenEmpty;
        boolean keepsUp =
                (briefIsEnough && hasReadBriefly()) || (shortIsEnough && lightSeconds >= SHORT_READING_SECONDS);
        boolean mayOverflow = readingSeconds >= BRIEF_READING_SECONDS && duplicates != null && duplicates.areArriving();
        // Do not wait out a possible pause if the session kept up before and duplicates are filling a busy link. Those
        // could overflow the session, which would lose more than the few messages that were queued during the reload.
        boolean awaitsPause = mayBePaused && !(keptUp && mayOverflow && !oftenEmpty);
        boolean mayEnd = (keepsUp || mayOverflow) && !awaitsPause;
        boolean timedOut = readingSeconds >= MAX_READING_SECONDS && (mirrored == null || mirrored.getAsBoolean());
        if (!mayEnd && !timedOut) {
            return false;
        }
        log.atLevel(keepsUp && mayEnd ? Level.INFO : Level.WARN)
                .log(
                        "{}: stopped waiting for the backlog at {} after {} s of continuous traffic; any messages that"
                                + " remain there from before the change may be lost",
                        subscription.bridge(),
                        subscription.source().displayName(),
                        readingSeconds);
        return true;
    }

    /**
     * Waits until a session without subscriptions is empty. No steady traffic can arrive, so a short silence is enough:
     * from before a second or later request until shortly after its response.
     *
     * @param request sends a request, and runs its argument on success
     */
    void afterUnsubscribe(ConnectionScope round, Consumer<Runnable> request, Runnable done) {
        long sentAtNanos = loop.nanoTime();
        request.accept(() -> {
            long roundTripNanos = loop.nanoTime() - sentAtNanos;
            round.schedule(SECOND, () -> confirmEmpty(round, request, roundTripNanos, done));
        });
    }

    private void confirmEmpty(ConnectionScope round, Consumer<Runnable> request, long fastestNanos, Runnable done) {
        long arrivalsBefore = intake.arrivals();
        boolean idleBefore = intake.isIdle();
        long sentAtNanos = loop.nanoTime();
        request.accept(() -> {
            long roundTripNanos = Math.min(fastestNanos, loop.nanoTime() - sentAtNanos);
            // Wait for one and a half round trips, which covers the second round trip of a QoS 2 message.
            Duration silence = Duration.ofNanos(Math.max(SECOND.toNanos(), roundTripNanos * 3 / 2));
            round.schedule(silence, () -> {
                boolean quiet = intake.arrivals() == arrivalsBefore && idleBefore && intake.isIdle();
                // A flow that is stopping reads nothing, so its silence says nothing about the backlog.
                if (quiet && !context.budget().isShut()) {
                    done.run();
                } else {
                    confirmEmpty(round, request, roundTripNanos, done);
                }
            });
        });
    }
}
