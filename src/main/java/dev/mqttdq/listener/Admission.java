package dev.mqttdq.listener;

import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.listener.transport.ConnectionLimit;
import dev.mqttdq.listener.transport.PendingConnections;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Limits the number of connections: in total, unauthenticated, and anonymous. Unauthenticated connections cannot lock
 * others out: at their limit, the oldest one from the busiest address is evicted.
 *
 * <p>A login that needs a TLS handshake or a password hash waits for a <i>permit</i>, which it gets when few such tasks
 * are queued. The newest connection goes first, because the oldest is the most likely to time out halfway and waste the
 * work.
 *
 * <p>TLS handshakes in progress have their own limit, at which further logins wait. If new logins evicted the
 * handshakes in progress instead, slow devices would keep displacing each other. Confined to the listener's thread.
 */
final class Admission {

    private static final int THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    private static final int MAX_BACKLOG = 3 * THREADS;
    private static final long POLL_MILLIS = 10;

    /**
     * After this many polls, one waiting login starts even if no permit is free. Otherwise a flood of wrong passwords
     * could use all permits, and no TLS handshake would ever start.
     */
    private static final int MAX_SKIPPED_POLLS = 100;

    /**
     * How many connections may wait for a permit, for each login that may be in progress. A waiting connection holds
     * much less memory than one in the middle of its login.
     */
    private static final int WAITING_PER_ACTIVE = 4;

    private static final int WAITING_PER_HANDSHAKE = 2;

    private final Limits limits;
    private final ConnectionLimit connectionLimit;
    private final ClientReports reports;
    private final IntSupplier passwordBacklog;
    private final PendingConnections active = new PendingConnections();
    private final PendingConnections handshaking = new PendingConnections();
    private final PendingConnections waiting = new PendingConnections();
    private final Map<Channel, Runnable> waitingLogins = new HashMap<>();
    private final ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final ChannelGroup anonymous = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    /**
     * Runs the cryptography of TLS handshakes. Its queue needs no limit, because it holds at most one task per
     * connection.
     */
    private final ThreadPoolExecutor handshakes = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            30,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("queue-listener-tls", true));

    private boolean polling;
    private int skippedPolls;

    /** @param passwordBacklog the number of queued password checks */
    Admission(
            Limits limits,
            ConnectionLimit connectionLimit,
            ClientReports reports,
            MeterRegistry meters,
            IntSupplier passwordBacklog) {
        this.limits = limits;
        this.connectionLimit = connectionLimit;
        this.reports = reports;
        this.passwordBacklog = passwordBacklog;
        handshakes.allowCoreThreadTimeOut(true);
        Gauge.builder("mqtt_dq_listener_connections", all, ChannelGroup::size)
                .description("Client connections, including unauthenticated ones")
                .register(meters);
        Gauge.builder("mqtt_dq_listener_max_connections", connectionLimit, ConnectionLimit::connections)
                .description("Current connection limit of the listener")
                .register(meters);
    }

    /** Whether the file descriptor limit leaves room for another socket. Thread-safe. */
    boolean hasFreeDescriptor() {
        return all.size() < connectionLimit.descriptors();
    }

    /** Whether a new connection is accepted. It counts as unauthenticated until {@link #loginEnded}. */
    boolean admit(Channel channel) {
        if (all.size() >= connectionLimit.connections() && !makeRoom()) {
            return false;
        }
        add(channel, active, limits.unauthenticated());
        all.add(channel);
        return true;
    }

    private boolean makeRoom() {
        PendingConnections larger = Collections.max(
                List.of(active, waiting, handshaking), Comparator.comparingInt(PendingConnections::size));
        // Most connections are unauthenticated, so report only an eviction. Reporting the connection limit would
        // degrade the status, which unauthenticated clients alone must not be able to do.
        if (waiting.size() + active.size() + handshaking.size() > all.size() / 2) {
            reports.evicted(evictFrom(larger));
            return true;
        }
        reports.refusedConnection(connectionLimit.refused());
        if (larger.size() == 0) {
            return false;
        }
        evictFrom(larger);
        return true;
    }

    private void add(Channel channel, PendingConnections pending, int limit) {
        if (pending.size() >= limit) {
            reports.evicted(evictFrom(pending));
        }
        pending.add(channel);
    }

    private SocketAddress evictFrom(PendingConnections pending) {
        Channel oldest = pending.oldestOfBusiestNetwork();
        loginEnded(oldest);
        SocketAddress address = oldest.remoteAddress();
        oldest.close();
        return address;
    }

    /** Starts the expensive part of a login now or later, but not after the connection has closed. */
    void awaitPermit(Channel channel, Runnable login) {
        if (waiting.size() == 0 && freePermits() > 0 && hasRoomForHandshake(channel)) {
            login.run();
        } else if (active.remove(channel)) {
            add(
                    channel,
                    waiting,
                    Math.max(
                            WAITING_PER_ACTIVE * limits.unauthenticated(),
                            WAITING_PER_HANDSHAKE * connectionLimit.handshakes()));
            waitingLogins.put(channel, login);
            schedulePoll(channel.eventLoop());
        }
    }

    private int freePermits() {
        return MAX_BACKLOG - handshakes.getQueue().size() - passwordBacklog.getAsInt();
    }

    /**
     * Whether a connection may begin its TLS handshake. At the limit, it may do so only by evicting another handshake:
     * one that has stalled, or one from a network that has at least two more handshakes in progress than its own.
     */
    private boolean hasRoomForHandshake(Channel next) {
        if (handshaking.size() < connectionLimit.handshakes()) {
            return true;
        }
        Channel oldest = handshaking.oldestOfBusiestNetwork();
        return handshaking.age(oldest).compareTo(limits.connectDeadline()) >= 0
                || handshaking.countInNetworkOf(oldest) > handshaking.countInNetworkOf(next) + 1;
    }

    private void schedulePoll(ScheduledExecutorService loop) {
        if (!polling && waiting.size() > 0) {
            polling = true;
            loop.schedule(() -> poll(loop), POLL_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void poll(ScheduledExecutorService loop) {
        polling = false;
        schedulePoll(loop);
        skippedPolls++;
        startWaiting();
    }

    /**
     * Starts waiting logins while permits are free. Besides the poll, each finished password check calls this method,
     * because polling alone would limit logins with fast hashes to a few hundred a second.
     */
    void startWaiting() {
        for (int free = freePermits(); waiting.size() > 0 && (free > 0 || skippedPolls > MAX_SKIPPED_POLLS); free--) {
            Channel next = waiting.newestOfQuietestNetwork();
            if (!hasRoomForHandshake(next)) {
                return;
            }
            skippedPolls = 0;
            Runnable login = Objects.requireNonNull(waitingLogins.remove(next));
            waiting.remove(next);
            if (next.isActive()) {
                add(next, active, limits.unauthenticated());
                login.run();
            }
        }
    }

    /**
     * Returns the executor for the cryptography of a connection's TLS handshake. The first task shows that a complete
     * ClientHello has arrived, so from then on the connection counts as handshaking.
     */
    Executor handshakesOf(Channel channel) {
        return task -> {
            // Later tasks may be submitted from a handshake thread, which must not touch the state of this class.
            if (channel.eventLoop().inEventLoop()) {
                handshakeBegan(channel);
            }
            handshakes.execute(() -> {
                task.run();
                // Start the next login now. Polling alone would start only a few hundred handshakes a second.
                if (!channel.eventLoop().isShuttingDown()) {
                    channel.eventLoop().execute(this::startWaiting);
                }
            });
        };
    }

    void handshakeBegan(Channel channel) {
        if (active.remove(channel)) {
            add(channel, handshaking, connectionLimit.handshakes());
        }
    }

    /** Records that an accepted connection has authenticated, or has closed without doing so. */
    void loginEnded(Channel channel) {
        active.remove(channel);
        handshaking.remove(channel);
        waiting.remove(channel);
        waitingLogins.remove(channel);
    }

    /** Whether an anonymous client is accepted. It counts until its connection is closed. */
    boolean admitAnonymous(Channel channel) {
        if (anonymous.size() >= connectionLimit.anonymous()) {
            reports.refusedConnection(connectionLimit.refusedAnonymous());
            return false;
        }
        return anonymous.add(channel);
    }
}
