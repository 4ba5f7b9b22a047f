package dev.mqttdq.ingress.session;

import dev.mqttdq.config.NameChange;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionOwners;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the current {@link SourceSession} of a bridge or queue, and drains and ends its previous sessions, which remain
 * after its client ID has changed or it has taken over another bridge. The current session subscribes first, and stays
 * connected so that it misses no QoS 0 message. Its messages are <i>held</i> in memory, unacknowledged, until the
 * previous backlog has arrived, which keeps the order. Messages published while both are subscribed arrive twice. An
 * interrupted handover is repeated at the next start.
 *
 * <p>Belongs to the loop; any thread may call {@link #state} and {@link #subscribed}.
 */
public final class SessionHandover {

    private static final Logger log = LoggerFactory.getLogger(SessionHandover.class);
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration ANSWER_POLL = Duration.ofSeconds(1);

    /**
     * A previous session is given up after this many disconnects. Its client ID may be unauthorized by now, or in use
     * by another site, and it must not block the new session.
     */
    private static final int MAX_DISCONNECTS = 3;

    /** A connection that lasts this long shows that the old ID works. */
    private static final long STABLE_NANOS = Duration.ofSeconds(10).toNanos();

    /** Creates the receiving side of a previous session. */
    public interface Intakes {
        Intake create(SessionContext context, Supplier<Intake.Session> session);
    }

    private enum Phase {
        SUBSCRIBING_NEW,
        DRAINING_OLD,
        /** The current session is disconnected, because the broker may allow only one connection. */
        DRAINING_OLD_ALONE,
        DONE
    }

    private final LocalSubscription subscription;
    private final Deque<LocalSubscription> oldSessions = new ArrayDeque<>();
    private final SerialLoop loop;
    private final SessionContext context;
    private final Intake intake;
    private final Intakes previousIntakes;
    private final CompletableFuture<Void> subscribed = new CompletableFuture<>();
    private volatile SourceSession session;

    /** The last previous session that was started; null if there was none. */
    private volatile @Nullable SourceSession previous;

    private volatile boolean holding;
    private boolean retiring;

    /**
     * Whether the previous session receives all configured topics, so that holding the current session's messages
     * delays none of them.
     */
    private boolean previousCoversAll;

    /**
     * Whether the previous session has received all topics for long enough that the status reports the bridge as
     * subscribed.
     */
    private volatile boolean previousServes;

    private int failures;
    private int seenDisconnects;
    private long disconnectedAtNanos;
    private volatile Phase phase = Phase.DONE;
    private volatile boolean leaving;
    private boolean stopped;
    private HandoverPlan plan;
    private @Nullable NameChange plannedFor;

    public SessionHandover(
            LocalSubscription subscription, SessionContext context, Intake intake, Intakes previousIntakes) {
        this.previousIntakes = previousIntakes;
        this.context = context;
        this.intake = intake;
        loop = context.runtime().loop();
        this.subscription = subscription;
        plannedFor = context.store().owners().change();
        plan = HandoverPlan.prepare(subscription, context.store());
        session = firstSession();
    }

    private SourceSession firstSession() {
        oldSessions.addAll(plan.drained());
        phase = oldSessions.isEmpty() ? Phase.DONE : Phase.SUBSCRIBING_NEW;
        List<TopicFilters> older = oldSessions.stream()
                .filter(old -> !sharesConnection(old))
                .map(old -> LocalSubscription.withoutShareGroup(context.store().filters(old.clientId())))
                .toList();
        holding = !older.isEmpty();
        if (holding) {
            // Hold every topic if the old topics are unknown: an interrupted drain has forgotten its filters, and a new
            // node name changes the topics.
            boolean anyTopic = older.contains(TopicFilters.NONE)
                    || !plan.topics().successors().isEmpty();
            intake.holdFrom(
                    Intake.Holder.HANDOVER,
                    topic -> anyTopic || older.stream().anyMatch(filters -> filters.matches(topic)));
        }
        return newSession(plan.target(), context, intake);
    }

    /**
     * Whether the old session has the same client ID at the broker, as with a fixed {@code clientid}. It is then one
     * session there, which keeps the order itself, so nothing needs to be held.
     */
    private boolean sharesConnection(LocalSubscription old) {
        return old.wireClientId().equals(plan.target().wireClientId());
    }

    private SourceSession newSession(LocalSubscription source, SessionContext itsContext, Intake itsIntake) {
        MessageListener messages = plan.topics().before(itsIntake.newListener());
        return new SourceSession(source, itsContext, itsIntake, messages, previousIntakes);
    }

    /** Whether no previous session is left. */
    public boolean isDone() {
        return phase == Phase.DONE;
    }

    private Optional<SourceSession> draining() {
        Phase now = phase;
        return Optional.ofNullable(previous).filter(any -> now != Phase.DONE && now != Phase.SUBSCRIBING_NEW);
    }

    /** Updates the warnings. Call it once a second. */
    public void check() {
        session.check();
        draining().ifPresent(SourceSession::check);
        boolean catchingUp = session.isCatchingUp()
                || draining().filter(SourceSession::isCatchingUp).isPresent();
        context.monitor().unsubscribePending(subscription.source(), catchingUp);
    }

    public SourceSession session() {
        return session;
    }

    public IngressState state() {
        if (isDone()) {
            return session.state();
        }
        boolean waiting = holding || phase == Phase.DRAINING_OLD_ALONE;
        IngressState state = draining().filter(any -> waiting).orElse(session).state();
        boolean receiving = waiting ? previousServes && state.connected() : state.subscribed();
        Presence presence = leaving ? Presence.LEAVING : Presence.STAYING;
        return new IngressState(state.connected(), receiving, state.problem(), presence);
    }

    /** Completes when the broker first grants the subscription. */
    public CompletableFuture<Void> subscribed() {
        return subscribed;
    }

    public void start() {
        stopped = false;
        begin();
        if (plannedFor != null) {
            followAnswer();
        }
    }

    private void begin() {
        var unused = session.subscribed().thenRun(() -> subscribed.complete(null));
        session.start();
        advance();
    }

    /** Plans again when the operator has said why the node name changed. */
    private void followAnswer() {
        if (stopped) {
            return;
        }
        SessionOwners owners = context.store().owners();
        NameChange change = Objects.requireNonNull(owners.change());
        if (phase == Phase.DONE && !leaving && !change.equals(plannedFor)) {
            plannedFor = change;
            HandoverPlan next = HandoverPlan.prepare(subscription, context.store());
            if (!next.target().equals(plan.target()) || !next.drained().isEmpty()) {
                session.stop();
                plan = next;
                session = firstSession();
                begin();
            }
        } else if (change.answer() != NameChange.Answer.PENDING && state().subscribed()) {
            owners.release(plan.target().clientId());
        }
        loop.schedule(ANSWER_POLL, this::followAnswer);
    }

    public void stop() {
        stopped = true;
        draining().ifPresent(SourceSession::stop);
        session.stop();
    }

    /** Unsubscribes and ends the session, but only after its backlog has arrived. */
    public void retire() {
        retiring = true;
        setLeaving(true);
    }

    public void setLeaving(boolean leave) {
        leaving = leave;
        if (!isDone()) {
            return;
        }
        if (!leave) {
            session.stay();
        } else if (retiring) {
            session.retire();
        } else {
            session.leave();
        }
    }

    private void advance() {
        if (stopped || isDone() || context.budget().isShut()) {
            return;
        }
        if (phase != Phase.SUBSCRIBING_NEW) {
            followDrain(Objects.requireNonNull(previous));
        } else if (session.state().subscribed() || (isBlockedByHold() && isGranted())) {
            phase = Phase.DRAINING_OLD;
            drainNext();
        } else if (isBlockedByHold()) {
            // The SUBACK is queued behind more messages than fit into memory, so stop holding them.
            releaseHeld();
        }
        loop.schedule(POLL, this::advance);
    }

    private boolean isBlockedByHold() {
        return intake.isHolding() && context.budget().isFull();
    }

    /** Whether the current session was subscribed before this handover, or in an interrupted one. */
    private boolean isGranted() {
        return session.connection() != null
                && context.store()
                        .confirmed(plan.target())
                        .containsAll(plan.target().filters());
    }

    private void followDrain(SourceSession old) {
        IngressState state = old.state();
        boolean ended = state.presence() == Presence.LEFT;
        countFailures(old);
        if (phase == Phase.DRAINING_OLD_ALONE) {
            old.catchUp().ignoreFixedDelay();
        }
        previousServes = previousCoversAll && old.catchUp().isTakingLong();
        if (leaving && !retiring) {
            old.skipCatchUp();
        }
        if (ended || failures >= MAX_DISCONNECTS || (state.connected() && state.problem() != null)) {
            LocalSubscription finished = oldSessions.remove();
            if (!ended) {
                warnOfIncomplete(finished, state);
            }
            old.stop();
            drainNext();
        } else if ((holding && failures == MAX_DISCONNECTS - 1 && !state.connected()) || allowsOneConnection()) {
            pauseCurrent();
        } else if (mayOvertake(old.catchUp())) {
            releaseHeld();
        }
    }

    /**
     * Counts the disconnects of the previous session. One during an outage that also affects the current session does
     * not count, because it says nothing about the old client ID.
     */
    private void countFailures(SourceSession old) {
        if (old.disconnects() > seenDisconnects && (session.state().connected() || phase == Phase.DRAINING_OLD_ALONE)) {
            failures++;
        }
        if (old.disconnects() > seenDisconnects || !old.state().connected()) {
            disconnectedAtNanos = loop.nanoTime();
        } else if (loop.nanoTime() - disconnectedAtNanos >= STABLE_NANOS) {
            failures = 0;
        }
        seenDisconnects = old.disconnects();
    }

    /**
     * Whether to release the held messages before the previous session has ended. They must not wait so long that the
     * broker's queue for the current session overflows, because some of them reach only that session.
     */
    private boolean mayOvertake(CatchUp backlog) {
        if (backlog.isNearlyOver() || ((intake.isHolding() || backlog.isFixed()) && backlog.isLikely())) {
            return true;
        }
        boolean mayOverflow = intake.isHolding() && backlog.isOutpacedBy(intake.arrivals());
        return (!previousCoversAll || backlog.isFixed()) && (backlog.isTakingLong() || mayOverflow);
    }

    private boolean allowsOneConnection() {
        return context.runtime().network().allowsOneConnection(subscription.source())
                || context.store().exclusiveClientId(subscription.source()).isPresent();
    }

    private void pauseCurrent() {
        if (phase == Phase.DRAINING_OLD && !sharesConnection(oldSessions.element())) {
            phase = Phase.DRAINING_OLD_ALONE;
            session.pause();
        }
    }

    private void releaseHeld() {
        intake.releaseHeld(Intake.Holder.HANDOVER);
        holding = false;
    }

    private void warnOfIncomplete(LocalSubscription old, IngressState state) {
        String advice = "Make sure that this client ID is authorized and that no other site uses it";
        if (!old.source().equals(subscription.source())) {
            advice = "Let the former account '" + Printable.of(old.source().username())
                    + "' log in with the current password";
        }
        context.monitor()
                .registry()
                .raise(
                        WarningKind.HANDOVER_INCOMPLETE,
                        "the previous session '%s' could not be drained (%s) and may still hold messages"
                                .formatted(Printable.of(old.wireClientId()), state.whyNotLeft()),
                        advice + ", then restart the service");
    }

    private void drainNext() {
        LocalSubscription old = oldSessions.peek();
        if (old == null) {
            finish();
            return;
        }
        log.info(
                "{}: client ID changed to '{}'; draining the previous session '{}'",
                old.bridge(),
                Printable.of(plan.target().wireClientId()),
                Printable.of(old.wireClientId()));
        failures = 0;
        seenDisconnects = 0;
        TopicFilters oldFilters =
                LocalSubscription.withoutShareGroup(context.store().filters(old.clientId()));
        previousCoversAll =
                old.shareGroup() == null && subscription.filters().stream().allMatch(oldFilters::deliversAllOf);
        if (allowsOneConnection()) {
            pauseCurrent();
        }
        SessionContext oldContext = context.forPreviousSession();
        AtomicReference<SourceSession> created = new AtomicReference<>();
        SourceSession next = newSession(
                old, oldContext, previousIntakes.create(oldContext, () -> Objects.requireNonNull(created.get())));
        created.set(next);
        previous = next;
        next.retire();
        next.start();
    }

    private void finish() {
        boolean paused = phase == Phase.DRAINING_OLD_ALONE;
        releaseHeld();
        phase = Phase.DONE;
        setLeaving(leaving);
        if (paused) {
            session.start();
        }
    }
}
