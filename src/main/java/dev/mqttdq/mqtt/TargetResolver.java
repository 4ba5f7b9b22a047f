package dev.mqttdq.mqtt;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.mqtt.packet.Login;
import dev.mqttdq.mqtt.transport.TlsClient;
import dev.mqttdq.mqtt.transport.TlsClients;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host name and reads the certificate files again for each connection attempt. Concurrent attempts for one
 * broker share that lookup, so a slow DNS server occupies at most one thread per broker. Thread-safe.
 */
public final class TargetResolver {

    /**
     * The resolved destination of a connection attempt.
     *
     * @param addresses of the server, or of its proxy, to be tried in this order
     * @param tls with the current certificate files; null without TLS
     * @param login from the current credential files
     */
    public record Target(
            List<InetAddress> addresses, @Nullable TlsClient tls, Login login) {}

    private final Executor blockingTasks;
    private final TlsClients tlsClients;
    private final Map<BrokerSettings, CompletableFuture<Target>> lookups = new ConcurrentHashMap<>();

    public TargetResolver(Executor blockingTasks, TlsClients tlsClients) {
        this.tlsClients = tlsClients;
        this.blockingTasks = blockingTasks;
    }

    /** Resolves the target on a thread that may block. */
    public CompletableFuture<Target> find(BrokerSettings broker) {
        CompletableFuture<Target> lookup = lookups.computeIfAbsent(
                broker, key -> CompletableFuture.supplyAsync(() -> resolve(key), blockingTasks));
        return lookup.whenComplete((target, failure) -> lookups.remove(broker, lookup));
    }

    private Target resolve(BrokerSettings broker) {
        ProxyAddress proxy = broker.access().proxy();
        ServerAddress first = proxy == null ? broker.broker() : proxy.address();
        try {
            if (!first.isKnown()) {
                throw new IOException("proxy is " + first + ", and that variable is not set");
            }
            // Before the name lookup, so that the certificates' expiry is known during an outage too.
            TlsClient tls = broker.ssl().enable() ? tlsClients.of(broker) : null;
            return new Target(List.of(InetAddress.getAllByName(first.host())), tls, Login.of(broker));
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
