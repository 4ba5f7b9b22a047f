package dev.mqttdq.ingress.session;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.ingress.session.monitor.GrantChecks;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionServers;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.ingress.session.stored.UndrainedSession;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drains the sessions that a bridge or queue has left at other servers, after a failover, a return or an edit. Each
 * gets a {@link FormerSessionDrain}, and is reported until it has ended or is given up. A primary server's session is
 * kept during a failover, because the bridge returns to it.
 *
 * <p>While a former server delivers its backlog, the newer messages of the <i>current</i> session are held in memory,
 * unacknowledged, which keeps their order. A server that is unreachable or silent holds up nothing. Belongs to the
 * session's loop.
 */
final class FormerSessions {

    private static final Logger log = LoggerFactory.getLogger(FormerSessions.class);
    private static final Duration POLL = Duration.ofMillis(250);

    /** The hold ends when no former server has connected or delivered anything for this long. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(5);

    /** The limit for a hold, because the broker's queue for the current session could overflow meanwhile. */
    private static final Duration MAX_HOLD = Duration.ofMinutes(5);

    /** The receiving side of a former session. */
    record Receiving(SessionContext context, Intake intake) {}

    interface Receivers {
        Receiving open(UndrainedSession session, FormerSessionDrain drain);
    }

    private final SourceSession current;
    private final LocalSubscription subscription;
    private final SessionContext context;
    private final SessionStore store;
    private final SessionServers servers;
    private final SerialLoop loop;
    private final Intake intake;
    private final SessionHandover.Intakes intakes;
    private final GrantChecks checks;

    /** By {@link UndrainedSession#name}. */
    private final Map<String, FormerSessionDrain> drains = new LinkedHashMap<>();

    /** The last drain at each server, whose intake the next one there reuses, because an intake is never removed. */
    private final Map<String, FormerSessionDrain> lastDrains = new HashMap<>();

    private final Map<String, Receiving> receivers = new HashMap<>();

    private List<UndrainedSession> undrained = List.of();
    private long loadedModifications = -1;
    private @Nullable Future<?> poll;
    private long connectedAtNanos;

    /** A former address whose session is the current one, unless a drain finds a separate session there. */
    private @Nullable String resumedFrom;

    private volatile boolean holding;

    /** The current session's arrivals when it last moved; negative if it has delivered messages since, or may have. */
    private volatile long arrivalsAtMove = -1;

    FormerSessions(SourceSession current, SessionContext context, Intake intake, SessionHandover.Intakes intakes) {
        this.current = current;
        this.context = context;
        this.intake = intake;
        this.intakes = intakes;
        subscription = current.subscription();
        store = context.store();
        servers = store.servers();
        loop = context.runtime().loop();
        checks = new GrantChecks(subscription, context.monitor());
    }

    /** Call it before each connection attempt, because messages can arrive before the session learns of its success. */
    void connecting(ServerAddress next) {
        String last = servers.lastServer(subscription.clientId());
        boolean moves = last != null && !last.equals(next.written());
        if (moves) {
            drains.values().forEach(FormerSessionDrain::interrupt);
        }
        if (holding || !context.deadline().get().isZero()) {
            return;
        }
        if (moves || (last == null && !load().isEmpty())) {
            arrivalsAtMove = intake.arrivals();
        } else if (isOvertaken()) {
            arrivalsAtMove = -1;
        }
        boolean leavesBacklog = last != null && moves && !isKept(last) && !servers.shareSessions(last, next.written());
        if (leavesBacklog || load().stream().anyMatch(session -> expectsBacklog(session, next))) {
            holding = true;
            intake.holdFrom(Intake.Holder.FORMER_SESSIONS, topic -> true);
        }
    }

    private boolean expectsBacklog(UndrainedSession session, ServerAddress inUse) {
        FormerSessionDrain drain = drains.get(session.name());
        return isDue(session, inUse) && (drain == null || drain.expectsBacklog());
    }

    private boolean isOvertaken() {
        return arrivalsAtMove < 0 || (!holding && intake.arrivals() > arrivalsAtMove);
    }

    /** Whether the session at this server is kept for the return to it. */
    private boolean isKept(String server) {
        BrokerSettings source = subscription.source();
        return server.equals(source.server()) && source.link().returnsToPrimary();
    }

    private boolean isDue(UndrainedSession session, ServerAddress inUse) {
        if (!store.owners().isOurs(session.key())) {
            // The data directory may be a copy, and the session that of the original site.
            return false;
        }
        if (session.key().equals(subscription.clientId())) {
            return !session.server().equals(inUse.written()) && !isKept(session.server());
        }
        // A SessionHandover may still move the session of a former client ID to that server.
        return !store.exists(subscription.withClientId(session.key()));
    }

    /** Reports that a new address of the source has resumed a session that this service never created there. */
    void resumedFrom(String formerAddress) {
        resumedFrom = formerAddress;
    }

    void connected() {
        connectedAtNanos = loop.nanoTime();
        advance();
    }

    void disconnected(RemoteException reason) {
        releaseHeld();
        drains.values().forEach(drain -> drain.currentClosed(reason));
    }

    /** Whether a drain may have caused the last disconnect, which is then no conflict with another client. */
    boolean suspectsTakeover() {
        return drains.values().stream().anyMatch(FormerSessionDrain::suspectsTakeover);
    }

    /** Disconnects from the former servers until the next {@link #advance}. */
    void stop() {
        if (poll != null) {
            poll.cancel(false);
            poll = null;
        }
        drains.values().forEach(FormerSessionDrain::interrupt);
        releaseHeld();
    }

    boolean hasUndrained() {
        return !load().isEmpty();
    }

    private List<UndrainedSession> load() {
        long modifications = servers.modifications();
        if (modifications != loadedModifications) {
            loadedModifications = modifications;
            undrained = servers.undrainedOf(subscription);
        }
        return undrained;
    }

    /** Call it once a second while the current session is active. It polls faster by itself while it has work. */
    void advance() {
        if (context.budget().isShut()) {
            return;
        }
        ServerAddress inUse = context.runtime().network().currentServer(subscription.source());
        List<UndrainedSession> due =
                load().stream().filter(session -> isDue(session, inUse)).toList();
        List<String> names = due.stream().map(UndrainedSession::name).toList();
        for (String name : List.copyOf(drains.keySet())) {
            if (!names.contains(name)) {
                dropDrain(name);
            }
        }
        // While the current session is about to move, a result would apply to the wrong server.
        if (!due.isEmpty() && inUse.written().equals(servers.lastServer(subscription.clientId()))) {
            due.forEach(session -> advance(session, inUse.written()));
        }
        if (holding && current.connection() != null && !mustHold(due, inUse)) {
            releaseHeld();
        }
        report();
        if (poll == null && !due.isEmpty()) {
            poll = loop.schedule(POLL, () -> {
                poll = null;
                advance();
            });
        }
    }

    private void advance(UndrainedSession session, String inUse) {
        long nowMillis = context.runtime().messageClock().millis();
        if (session.sinceMillis() == UndrainedSession.UNDATED) {
            servers.save(session.since(nowMillis));
            return;
        }
        boolean sameClientId = session.clientId().equals(subscription.wireClientId());
        if (sameClientId && servers.shareSessions(session.server(), inUse)) {
            finish(session);
            return;
        }
        FormerSessionDrain drain = drains.get(session.name());
        if (drain == null && current.state().subscribed()) {
            drain = startDrain(session);
        }
        if (drain == null) {
            return;
        }
        drain.advance();
        String id = Printable.of(session.clientId());
        if (drain.hasEnded()) {
            log.info("{}: drained and ended the session '{}' at {}", subscription.bridge(), id, drain.server());
            if (drain.wasMissing()) {
                checks.serverLacksSession(drain.server(), session.clientId());
            }
            finish(session);
        } else if (drain.isShared()) {
            log.info(
                    "{}: {} shares the session '{}' with the server in use", subscription.bridge(), drain.server(), id);
            servers.setShareSessions(session.server(), inUse, true);
            finish(session);
        } else if (drain.isUnreachable() && isResumed(session) && !hasExactClientId()) {
            finish(session);
        } else if (drain.isUnreachable()
                && nowMillis - session.sinceMillis() > drain.sessionExpiry().toMillis()) {
            giveUp(session, drain.server().toString(), "it has expired there (" + drain.problem() + ")");
        }
    }

    /** With an exact client ID, a connection test may have created the session that a new address has resumed. */
    private boolean hasExactClientId() {
        return subscription.source().link().clientid() != null;
    }

    private boolean isResumed(UndrainedSession session) {
        return session.server().equals(resumedFrom) && session.key().equals(subscription.clientId());
    }

    /** Returns null if the session cannot or need not be drained, and has been removed instead. */
    private @Nullable FormerSessionDrain startDrain(UndrainedSession session) {
        BrokerSettings broker = servers.settingsFor(session, subscription).orElse(null);
        boolean wasPersistent = !Objects.requireNonNullElse(broker, subscription.source())
                .sessionExpiry()
                .isZero();
        if (!wasPersistent || (broker == null && isResumed(session))) {
            finish(session);
            return null;
        }
        if (broker == null) {
            // An address that came from a variable is not displayed.
            boolean isHidden = subscription.source().broker().variable() != null;
            giveUp(session, isHidden ? "the former server" : session.server(), "that server is no longer configured");
            return null;
        }
        FormerSessionDrain drain = new FormerSessionDrain(session, broker, current, this::open, this::isOvertaken);
        drains.put(session.name(), drain);
        return drain;
    }

    private Receiving open(UndrainedSession session, FormerSessionDrain drain) {
        String name = session.name();
        lastDrains.put(name, drain);
        return receivers.computeIfAbsent(name, any -> {
            SessionContext own = context.forPreviousSession();
            return new Receiving(own, intakes.create(own, () -> Objects.requireNonNull(lastDrains.get(name))));
        });
    }

    private void giveUp(UndrainedSession session, String server, String cause) {
        // A bridge with a deadline would not have read the session, and has reported the period that it missed.
        if (context.deadline().get().isZero()) {
            checks.sessionGivenUp(server, session.clientId(), cause);
        }
        finish(session);
    }

    private void finish(UndrainedSession session) {
        dropDrain(session.name());
        store.remove(session);
    }

    private void dropDrain(String name) {
        FormerSessionDrain drain = drains.remove(name);
        if (drain != null) {
            drain.interrupt();
        }
    }

    private boolean mustHold(List<UndrainedSession> due, ServerAddress inUse) {
        long now = loop.nanoTime();
        if (context.budget().isFull() || now - connectedAtNanos > MAX_HOLD.toNanos()) {
            return false;
        }
        for (UndrainedSession session : due) {
            FormerSessionDrain drain = drains.get(session.name());
            long silentNanos =
                    Math.min(now - connectedAtNanos, drain == null ? Long.MAX_VALUE : now - drain.activeAtNanos());
            boolean isListed = servers.find(session.server(), session.key()) != null;
            if (isListed && expectsBacklog(session, inUse) && silentNanos < MAX_SILENCE.toNanos()) {
                return true;
            }
        }
        return false;
    }

    private void releaseHeld() {
        if (holding) {
            holding = false;
            intake.releaseHeld(Intake.Holder.FORMER_SESSIONS);
        }
    }

    private void report() {
        long nowMillis = context.runtime().messageClock().millis();
        for (FormerSessionDrain drain : drains.values()) {
            boolean isSlow = nowMillis - drain.session().sinceMillis() > SourceSession.USUAL_DRAIN.toMillis();
            if (context.deadline().get().isZero() && (drain.problem() != null || isSlow)) {
                String cause = Objects.requireNonNullElse(drain.problem(), "it is still being drained");
                checks.sessionUndrained(drain.server(), drain.session().clientId(), cause);
                return;
            }
        }
        checks.sessionsDrained();
    }
}
