package dev.mqttdq.queues.listener;

import dev.mqttdq.login.PasswordAuthenticator;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Bounds the connections: all of them, those that have not logged in yet, and those of clients without a user name. Strangers
 * keep nobody out: when there are too many, the oldest of the address with the most makes room. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // What fails ends the connection, and that is heard of.
final class Admission {

    private final Limits limits;
    private final ListenerReports reports;

    /** The network that each comes from, the oldest first. */
    private final Map<SocketChannel, String> strangers = new LinkedHashMap<>();

    private final ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final ChannelGroup anonymous = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    Admission(Limits limits, ListenerReports reports, MeterRegistry meters) {
        this.limits = limits;
        this.reports = reports;
        Gauge.builder("mqtt_dq_listener_connections", all, ChannelGroup::size)
                .description("Consumer connections, including unauthenticated ones")
                .register(meters);
    }

    /** Whether a new connection may stay; it counts until it is closed, and is a stranger until {@link #isNoStranger}. */
    boolean admit(SocketChannel channel) {
        SocketChannel oldest = null;
        synchronized (this) {
            boolean full = all.size() >= limits.connections();
            if (full && strangers.isEmpty()) {
                return false;
            }
            if (full || strangers.size() >= limits.strangers()) {
                oldest = oldestOfWhoHasMost();
                strangers.remove(oldest);
            }
            strangers.put(
                    channel,
                    PasswordAuthenticator.network(
                            channel.remoteAddress().getAddress().getHostAddress()));
            all.add(channel);
        }
        if (oldest != null) {
            reports.refusedConnection(oldest.remoteAddress());
            oldest.close();
        }
        return true;
    }

    private SocketChannel oldestOfWhoHasMost() {
        Map<String, Integer> counts = new HashMap<>();
        strangers.values().forEach(network -> counts.merge(network, 1, Integer::sum));
        int most = Collections.max(counts.values());
        return strangers.entrySet().stream()
                .filter(stranger -> counts.getOrDefault(stranger.getValue(), 0) == most)
                .findFirst()
                .orElseThrow()
                .getKey();
    }

    /** A connection that was admitted has logged in, or is gone without. */
    synchronized void isNoStranger(SocketChannel channel) {
        strangers.remove(channel);
    }

    /** Whether a client without a user name may stay; it counts until its connection is closed. */
    synchronized boolean admitAnonymous(SocketChannel channel) {
        return anonymous.size() < limits.anonymous() && anonymous.add(channel);
    }
}
