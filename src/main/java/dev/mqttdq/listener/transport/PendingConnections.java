package dev.mqttdq.listener.transport;

import dev.mqttdq.login.PasswordAuthenticator;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;

/**
 * Unauthenticated connections by source network, so that a network with many cannot displace others. Not thread-safe.
 */
public final class PendingConnections {

    /** Oldest first. */
    private final Map<Channel, Entry> channels = new LinkedHashMap<>();

    private final Map<String, Network> networks = new HashMap<>();

    private record Entry(Channel channel, Network network, long sinceNanos) {}

    private static final class Network {
        private final String name;
        private int connections;

        Network(String name) {
            this.name = name;
        }
    }

    public int size() {
        return channels.size();
    }

    public void add(Channel channel) {
        Network network = networks.computeIfAbsent(networkOf(channel), Network::new);
        network.connections++;
        channels.put(
                channel,
                new Entry(channel, network, channel.eventLoop().ticker().nanoTime()));
    }

    private static String networkOf(Channel channel) {
        return PasswordAuthenticator.network(
                ((InetSocketAddress) channel.remoteAddress()).getAddress().getHostAddress());
    }

    /** Returns whether it was present. */
    public boolean remove(Channel channel) {
        Entry entry = channels.remove(channel);
        if (entry != null && --entry.network.connections == 0) {
            networks.remove(entry.network.name);
        }
        return entry != null;
    }

    /** The time since a connection was added. The connection must be in this collection. */
    public Duration age(Channel channel) {
        return Duration.ofNanos(
                channel.eventLoop().ticker().nanoTime() - Objects.requireNonNull(channels.get(channel)).sinceNanos);
    }

    public int countInNetworkOf(Channel channel) {
        Network network = networks.get(networkOf(channel));
        return network == null ? 0 : network.connections;
    }

    public Channel oldestOfBusiestNetwork() {
        return select((older, newer) -> newer.connections > older.connections);
    }

    public Channel newestOfQuietestNetwork() {
        return select((older, newer) -> newer.connections <= older.connections);
    }

    private Channel select(BiPredicate<Network, Network> prefersNewer) {
        return channels.values().stream()
                .reduce((older, newer) -> prefersNewer.test(older.network, newer.network) ? newer : older)
                .orElseThrow()
                .channel;
    }
}
