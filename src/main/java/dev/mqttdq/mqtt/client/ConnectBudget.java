package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.mqtt.client.ClosePolicy.State;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often one client ID connects. All publishers and subscribers (<i>users</i>) of a shared connection draw on
 * the same budget. {@link ClosePolicy} explains the terms for the search for a poison message. Thread-safe; times are
 * monotonic nanoseconds.
 *
 * <ul>
 *   <li>A token bucket paces the reconnects. A reconnect is <i>free</i>, and needs no token, if messages are getting
 *       through and the cause is a bad link or a short search for a poison message.
 *   <li>A hard limit applies to every CONNECT: that of the settings, of a {@link Ban}, and of the provider's profile.
 * </ul>
 */
final class ConnectBudget {

    /**
     * @param status the text for the bridge's status; null for the short interval that a cloud provider requires
     *     between two connects
     */
    record Wait(Duration delay, @Nullable String status) {}

    private static final String WAITING = "waiting for the connect budget, which allows ";

    private static final int CAPACITY = 6;
    private static final Duration REFILL = Duration.ofSeconds(10);

    /**
     * The refill interval for the local broker and for cluster peers. Their links are not metered, and they may drop
     * messages while we are disconnected.
     */
    private static final Duration NEARBY_REFILL = Duration.ofSeconds(1);

    /**
     * A connect that follows no close, such as the second one of a persistent session, does not wait for a token. It
     * takes one afterwards, so the bucket may go this far below zero.
     */
    private static final int MAX_DEBT = 1;

    /** A link is making progress if one of this many connections had an acknowledgement. */
    private static final int PROGRESS_WINDOW = 8;

    /**
     * This many free reconnects are kept while messages are suspected but not searched for, so that other topics do not
     * have to wait for tokens during a later search.
     */
    private static final int KEPT_FOR_SEARCH = 4;

    private static final Duration RESERVED_POLL = Duration.ofSeconds(1);
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long UNUSED_NANOS = Duration.ofHours(1).toNanos();

    private final Ban ban;
    private final RetryTurns retryTurns = new RetryTurns();

    /** The connects of the last minute, each at the time of its outcome, when the broker has surely counted it. */
    private final Deque<Long> connects = new ArrayDeque<>();

    /** The states in which the users' {@link ClosePolicy close policies} have classified the last close. */
    private final Set<State> lastClose = EnumSet.noneOf(State.class);

    private double tokens = CAPACITY;
    private long refilledAtNanos;

    /** The settings of the last request for a token. A deadline shortens their refill, also during the attempt. */
    private @Nullable BrokerSettings requestedWith;

    private int openSockets;

    /** The CONNECTs in transit. There can be several, because a failover tests two servers with one client ID. */
    private int reserved;

    private boolean everLost;
    private boolean subscribes;

    /** When the login last worked; null if it never has, or has been refused since. */
    private @Nullable Long acceptedAtNanos;

    private volatile int closesSinceProgress = PROGRESS_WINDOW;

    ConnectBudget(Ban ban, long now) {
        this.ban = ban;
        refilledAtNanos = now;
    }

    RetryTurns retryTurns() {
        return retryTurns;
    }

    synchronized void usedBySubscriber() {
        subscribes = true;
    }

    synchronized void opening() {
        openSockets++;
    }

    synchronized void closed() {
        openSockets--;
    }

    /** Whether a connection or an attempt exists, which further users join at no cost. */
    synchronized boolean isOpen() {
        return openSockets > 0;
    }

    synchronized boolean isUnused(long now) {
        return openSockets == 0 && now - refilledAtNanos > UNUSED_NANOS;
    }

    /** Counts a CONNECT toward the hard limit only. */
    synchronized void count(long now) {
        forgetOldConnects(now);
        connects.add(now);
    }

    /** Counts an attempt that has reached the broker, or may have, and takes a token unless the reconnect is free. */
    synchronized void charge(BrokerSettings broker, boolean accepted, long now) {
        count(now);
        refill(Objects.requireNonNullElse(requestedWith, broker), now);
        if (!isFree()) {
            tokens = Math.max(-MAX_DEBT, tokens - 1);
        }
        if (accepted) {
            acceptedAtNanos = now;
        }
    }

    /**
     * Records that the broker has refused the credentials. Other failures do not show that they have stopped working.
     */
    synchronized void loginRefused() {
        acceptedAtNanos = null;
    }

    /** The connects of the last minute if the login has worked in that time, with no refusal since; otherwise 0. */
    synchronized int recentConnectsIfAccepted(long now) {
        forgetOldConnects(now);
        return acceptedAtNanos != null && now - acceptedAtNanos < MINUTE_NANOS ? connects.size() : 0;
    }

    void progressed() {
        if (closesSinceProgress != 0) {
            closesSinceProgress = 0;
        }
    }

    /** An accepted connection has ended. Its users {@link #report} next. */
    synchronized void lost() {
        everLost = true;
        lastClose.clear();
        closesSinceProgress = Math.min(closesSinceProgress, PROGRESS_WINDOW) + 1;
    }

    synchronized void report(State judgement) {
        boolean first = lastClose.add(judgement);
        if (first && judgement == State.SUSPECTING && closesSinceProgress > PROGRESS_WINDOW - KEPT_FOR_SEARCH) {
            // This reconnect costs a token, so it need not also use up a free one.
            closesSinceProgress--;
        }
    }

    private boolean isFree() {
        return !everLost
                || (closesSinceProgress <= PROGRESS_WINDOW
                        && (lastClose.contains(State.INTERRUPTED) || lastClose.contains(State.SEARCHING))
                        && !lastClose.contains(State.SUSPECTING)
                        && !lastClose.contains(State.HUNG_UP));
    }

    /** The wait for a token; zero if there is one, or if the reconnect is free. */
    synchronized Duration untilToken(BrokerSettings broker, long now) {
        requestedWith = broker;
        refill(broker, now);
        return isFree() || tokens >= 1
                ? Duration.ZERO
                : Duration.ofNanos(
                        (long) Math.ceil((1 - tokens) * refillInterval(broker).toNanos()));
    }

    /** The wait for the limit per minute; zero if there is none. */
    private Duration untilBelowLimit(BrokerSettings broker, long now) {
        forgetOldConnects(now);
        int limit = ban.connectsPerMinute(broker, now);
        if (limit == 0) {
            return Duration.ZERO;
        }
        long allowedAt = now;
        if (connects.size() >= limit) {
            allowedAt =
                    connects.stream().skip(connects.size() - limit).findFirst().orElseThrow() + MINUTE_NANOS;
        } else if (connects.size() + reserved >= limit) {
            return RESERVED_POLL;
        } else if (subscribes && !connects.isEmpty()) {
            allowedAt = connects.getLast() + spacingNanos(limit);
        }
        return Duration.ofNanos(Math.max(0, allowedAt - now));
    }

    /**
     * Returns the minimum time between two connects of a subscriber. Its queue at the broker may overflow in one long
     * gap, so once half of a minute's connects are used, the others are spread over the rest of that minute.
     */
    private long spacingNanos(int limit) {
        long spacing = 0;
        int used = connects.size();
        for (long minuteStart : connects) {
            if (used * 2 < limit) {
                break;
            }
            long rest = minuteStart + MINUTE_NANOS - connects.getLast();
            spacing = Math.max(spacing, rest / (limit - used + 1));
            used--;
        }
        return spacing;
    }

    /** Like {@link #untilAllowed}. If there is no wait, it holds a place for one CONNECT until {@link #release}. */
    synchronized Duration reserve(BrokerSettings broker, long now) {
        Duration wait = untilAllowed(broker, now);
        if (wait.isZero()) {
            reserved++;
        }
        return wait;
    }

    synchronized void release() {
        reserved--;
    }

    /** The wait before any CONNECT may be sent. */
    synchronized Duration untilAllowed(BrokerSettings broker, long now) {
        Duration wait = untilBelowLimit(broker, now);
        Profile profile = broker.profile();
        if (profile == null || connects.isEmpty()) {
            return wait;
        }
        Duration spacing = profile.connectInterval().minusNanos(now - connects.getLast());
        return spacing.compareTo(wait) > 0 ? spacing : wait;
    }

    /**
     * Whether a suspected poison message may be sent. If the last close was caused by one, this requires that the next
     * reconnect needs no wait, so that another close does not leave the other topics without a connection.
     */
    synchronized boolean canAffordHangUp(BrokerSettings broker, long now) {
        refill(broker, now);
        return !(lastClose.contains(State.HUNG_UP) || lastClose.contains(State.SEARCHING))
                || (tokens >= 1 && untilBelowLimit(broker, now).isZero());
    }

    /**
     * Returns null if a user may connect now.
     *
     * @param needsToken false for a connect that follows no close, to which only the hard limit applies
     */
    synchronized @Nullable Wait request(BrokerSettings broker, boolean needsToken, long now) {
        Duration token = needsToken ? untilToken(broker, now) : Duration.ZERO;
        Duration delay = Collections.max(List.of(token, untilAllowed(broker, now)));
        if (delay.isZero() || isOpen()) {
            return null;
        }
        if (!untilBelowLimit(broker, now).isZero()) {
            return new Wait(
                    delay,
                    WAITING
                            + String.format(
                                    Locale.ROOT,
                                    "%d connects a minute (%s.max_connects_per_minute)",
                                    ban.connectsPerMinute(broker, now),
                                    broker.key()));
        }
        return new Wait(
                delay,
                token.isZero()
                        ? null
                        : WAITING + "one reconnect every "
                                + refillInterval(broker).toSeconds() + " s");
    }

    private void forgetOldConnects(long now) {
        while (!connects.isEmpty() && now - connects.getFirst() >= MINUTE_NANOS) {
            connects.removeFirst();
        }
    }

    private void refill(BrokerSettings broker, long now) {
        // Users on other threads may have read the clock a moment earlier.
        long elapsed = Math.max(0, now - refilledAtNanos);
        tokens = Math.min(
                CAPACITY, tokens + (double) elapsed / refillInterval(broker).toNanos());
        refilledAtNanos += elapsed;
    }

    /**
     * Returns the time to gain one token. {@code max_reconnect_delay_s} is the operator's bound on any wait, so it also
     * shortens this time.
     */
    private static Duration refillInterval(BrokerSettings broker) {
        Duration interval = broker.isLocal() || broker.certificates() != null ? NEARBY_REFILL : REFILL;
        Duration longest = broker.link().maxReconnectDelay();
        return longest != null && longest.compareTo(interval) < 0 ? longest : interval;
    }
}
