package dev.mqttdq.ingress.session;

import dev.mqttdq.config.NameChange;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.monitor.SourceMonitor.Kind;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionOwners;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.MessageListener;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the active {@link SourceSession}, and moves to a new client ID without loss when {@code clientid_prefix} has
 * changed. The new session subscribes first and then disconnects, so that the broker queues for it while the old one is
 * drained and ended. That keeps the order; messages published while both are subscribed arrive twice. An interrupted
 * handover is repeated at the next start.
 *
 * <p>Belongs to the loop; any thread may call {@link #state} and {@link #subscribed}.
 */
public final class SessionHandover {

    private static final Logger log = LoggerFactory.getLogger(SessionHandover.class);
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration ANSWER_POLL = Duration.ofSeconds(1);

    /** The old ID may be unauthorized by now, or in use by another site. It must not block the new session. */
    private static final int MAX_DISCONNECTS = 3;

    private enum Phase {
        SUBSCRIBING_NEW,
        DRAINING_OLD,
        DONE
    }

    private final LocalSubscription subscription;
    private final Deque<LocalSubscription> oldSessions = new ArrayDeque<>();
    private final EventLoop loop;
    private final SessionContext context;
    private final Intake intake;
    private final CompletableFuture<Void> subscribed = new CompletableFuture<>();
    private volatile SourceSession session;
    private volatile Phase phase = Phase.DONE;
    private volatile boolean leaving;
    private boolean stopped;
    private HandoverPlan plan;
    private @Nullable NameChange plannedFor;

    public SessionHandover(LocalSubscription subscription, SessionContext context, Intake intake) {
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
        // Until the old sessions are drained, the new one acknowledges nothing, so that the broker keeps its messages.
        return phase == Phase.DONE
                ? receiving(plan.target())
                : new SourceSession(plan.target(), context, intake, MessageListener.NONE);
    }

    private SourceSession receiving(LocalSubscription source) {
        return new SourceSession(source, context, intake, plan.topics().before(intake.newListener()));
    }

    public SourceSession session() {
        return session;
    }

    public IngressState state() {
        boolean done = phase == Phase.DONE;
        IngressState state = session.state();
        return done
                ? state
                : new IngressState(
                        state.connected(), false, state.problem(), leaving ? Presence.LEAVING : Presence.STAYING);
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
        session.stop();
    }

    public void setLeaving(boolean leave) {
        leaving = leave;
        if (phase == Phase.DONE && leave) {
            session.leave();
        } else if (phase == Phase.DONE) {
            session.stay();
        }
    }

    private void advance() {
        if (stopped || phase == Phase.DONE) {
            return;
        }
        IngressState state = session.state();
        if (phase == Phase.SUBSCRIBING_NEW) {
            if (state.subscribed()) {
                nextSession();
            }
        } else if (state.presence() == Presence.LEFT) {
            oldSessions.remove();
            nextSession();
        } else if (session.disconnects() >= MAX_DISCONNECTS || (state.connected() && state.problem() != null)) {
            LocalSubscription old = oldSessions.remove();
            context.monitor()
                    .warn(
                            Kind.HANDOVER_INCOMPLETE,
                            true,
                            "the previous session '%s' could not be drained (%s) and may still hold messages"
                                    .formatted(Printable.of(old.wireClientId()), state.whyNotLeft()),
                            old.source().equals(subscription.source())
                                    ? "Make sure that this client ID is authorized and that no other site uses it, then restart the service"
                                    : "Let the former account '"
                                            + Printable.of(old.source().username())
                                            + "' log in with the current password, then restart the service");
            nextSession();
        }
        loop.schedule(POLL, this::advance);
    }

    private void nextSession() {
        session.stop();
        LocalSubscription old = oldSessions.peek();
        LocalSubscription target = plan.target();
        session = receiving(old == null ? target : old);
        phase = old == null ? Phase.DONE : Phase.DRAINING_OLD;
        if (old != null) {
            log.info(
                    "{}: client ID changed to '{}'; draining the previous session '{}'",
                    target.bridge(),
                    Printable.of(target.wireClientId()),
                    Printable.of(old.wireClientId()));
        }
        if (old != null || leaving) {
            session.leave();
        }
        session.start();
    }
}
