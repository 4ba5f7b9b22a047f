package dev.mqttdq.listener.transport;

import dev.mqttdq.login.PasswordAuthenticator;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Unauthenticated connections by source network, so that a network with many cannot displace others. Not thread-safe.
 */
public final class PendingConnections {

    /** Oldest first. */
    private final Map<Channel, Network> channels = new LinkedHashMap<>();

    private final Map<String, Network> networks = new HashMap<>();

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
        String address =
                ((InetSocketAddress) channel.remoteAddress()).getAddress().getHostAddress();
        Network network = networks.computeIfAbsent(PasswordAuthenticator.network(address), Network::new);
        network.connections++;
        channels.put(channel, network);
    }

    /** Returns whether it was present. */
    public boolean remove(Channel channel) {
        Network network = channels.remove(channel);
        if (network != null && --network.connections == 0) {
            networks.remove(network.name);
        }
        return network != null;
    }

    public Channel oldestOfBusiestNetwork() {
        return select((older, newer) -> newer.connections > older.connections);
    }

    public Channel newestOfQuietestNetwork() {
        return select((older, newer) -> newer.connections <= older.connections);
    }

    private Channel select(BiPredicate<Network, Network> prefersNewer) {
        return channels.entrySet().stream()
                .reduce((older, newer) -> prefersNewer.test(older.getValue(), newer.getValue()) ? newer : older)
                .orElseThrow()
                .getKey();
    }
}
