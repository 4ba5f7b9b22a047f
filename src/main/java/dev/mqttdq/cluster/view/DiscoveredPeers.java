package dev.mqttdq.cluster.view;

import dev.mqttdq.config.settings.ServerAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/**
 * Finds the instances through Spring Cloud's discovery client. Lookups may block on the network, so they run one at a
 * time on a dedicated thread. Thread-safe.
 */
public final class DiscoveredPeers implements AutoCloseable {

    private final Supplier<@Nullable DiscoveryClient> clients;
    private final String service;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(task -> new Thread(task, "cluster-discovery"));
    private CompletableFuture<List<ServerAddress>> asking = CompletableFuture.completedFuture(List.of());

    /**
     * @param clients supplies the client on demand; may throw
     */
    public DiscoveredPeers(Supplier<@Nullable DiscoveryClient> clients, String service) {
        this.clients = clients;
        this.service = service;
    }

    String service() {
        return service;
    }

    /** All instances, this one included; fails with a {@link PeerException} if none are known. */
    public synchronized CompletableFuture<List<ServerAddress>> addresses() {
        if (asking.isDone()) {
            asking = CompletableFuture.supplyAsync(this::ask, thread);
        }
        return asking.copy();
    }

    private List<ServerAddress> ask() {
        List<ServerAddress> found;
        try {
            DiscoveryClient client = clients.get();
            List<ServiceInstance> instances = client == null ? List.of() : client.getInstances(service);
            found = instances.stream().map(DiscoveredPeers::address).distinct().toList();
        } catch (RuntimeException e) {
            // Third-party code that uses the network may throw anything; report it as the reason.
            throw new PeerException("the discovery client failed: " + e.getMessage());
        }
        if (found.isEmpty()) {
            throw new PeerException(
                    "the discovery client found no instance of this service, and mqtt-dq.cluster.peers is empty");
        }
        return found;
    }

    private static ServerAddress address(ServiceInstance instance) {
        return new ServerAddress(instance.getHost().replaceAll("[\\[\\]]", ""), instance.getPort());
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
