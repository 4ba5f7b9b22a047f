package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.NodeView;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.reload.KubernetesEvents;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.startup.DataPath;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;

/**
 * This pod's role in scaling: {@link FirstReplica} or {@link AdditionalReplica}. It polls its peers on the thread
 * {@code replica}.
 */
abstract class Replica implements DataPath, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Replica.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** The collaborators of both roles. */
    record Context(
            StatefulSetPod pod,
            LocalNode node,
            ConfigurationService configurations,
            List<LifecycleManager<?>> managers,
            PeerClient client,
            KubernetesEvents events,
            LongSupplier nanoTime) {

        ClusterSettings cluster() {
            return configurations.current().cluster();
        }

        boolean isSharing() {
            return managers.stream().allMatch(LifecycleManager::isSharing);
        }
    }

    final Context context;
    private final SerialLoop loop;

    Replica(Context context) {
        this.context = context;
        loop = new SerialLoop("replica", context.nanoTime());
    }

    /** Polls the peers once, and updates this replica's state. May block for the cluster timeout. */
    abstract void poll();

    /** Whether the pod may receive traffic. Thread-safe. */
    abstract boolean isReady();

    @EventListener(ApplicationReadyEvent.class)
    void start() {
        loop.execute(() -> loop.repeatFromNow(POLL_INTERVAL, this::poll));
    }

    /**
     * Requests a peer's view. The result is empty if the request fails; the status API reports that failure separately.
     */
    final CompletableFuture<Optional<NodeView>> query(ServerAddress peer) {
        return context.client()
                .ask(peer, context.cluster().timeout())
                .thenApply(Optional::of)
                .exceptionally(failure -> {
                    log.debug("Peer {} did not return its state: {}", peer, PeerException.deepest(failure));
                    return Optional.empty();
                });
    }

    @Override
    public void close() {
        loop.close();
    }
}
