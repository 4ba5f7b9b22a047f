package dev.mqttdq.listener;

import dev.mqttdq.login.PasswordAuthenticator;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the number of connections: in total, unauthenticated, and anonymous. Unauthenticated connections cannot lock others out: at their
 * limit, the oldest one from the busiest address is evicted. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure closes the connection, which is handled there.
final class Admission {

    private final Limits limits;
    private final ListenerReports reports;

    /** The source network of each unauthenticated connection, oldest first. */
    private final Map<Channel, String> strangers = new LinkedHashMap<>();

    private final ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final ChannelGroup anonymous = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    Admission(Limits limits, ListenerReports reports, MeterRegistry meters) {
        this.limits = limits;
        this.reports = reports;
        Gauge.builder("mqtt_dq_listener_connections", all, ChannelGroup::size)
                .description("Client connections, including unauthenticated ones")
                .register(meters);
    }

    /** Whether a new connection is accepted. It counts until it is closed, and as unauthenticated until {@link #isNoStranger}. */
    boolean admit(Channel channel) {
        Channel oldest = null;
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
                    PasswordAuthenticator.network(((InetSocketAddress) channel.remoteAddress())
                            .getAddress()
                            .getHostAddress()));
            all.add(channel);
        }
        if (oldest != null) {
            reports.refusedConnection(oldest.remoteAddress());
            oldest.close();
        }
        return true;
    }

    private Channel oldestOfWhoHasMost() {
        Map<String, Integer> counts = new HashMap<>();
        strangers.values().forEach(network -> counts.merge(network, 1, Integer::sum));
        int most = Collections.max(counts.values());
        return strangers.entrySet().stream()
                .filter(stranger -> counts.getOrDefault(stranger.getValue(), 0) == most)
                .findFirst()
                .orElseThrow()
                .getKey();
    }

    /** Records that an accepted connection has authenticated, or has closed without doing so. */
    synchronized void isNoStranger(Channel channel) {
        strangers.remove(channel);
    }

    /** Whether an anonymous client is accepted. It counts until its connection is closed. */
    synchronized boolean admitAnonymous(Channel channel) {
        return anonymous.size() < limits.anonymous() && anonymous.add(channel);
    }
}
