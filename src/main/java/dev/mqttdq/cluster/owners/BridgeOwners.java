package dev.mqttdq.cluster.owners;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.Ownership;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Reaches the instance that runs a bridge in a shared engine. Thread-safe. */
public final class BridgeOwners {
    /**
     * The timeout for requests other than GET. It exceeds the duration of the longest end-to-end verification of a
     * bridge.
     */
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(15);

    private final Ownership ownership;
    private final BridgeOperations bridges;
    private final PeerClient client;

    public BridgeOwners(Ownership ownership, BridgeOperations bridges, PeerClient client) {
        this.ownership = ownership;
        this.bridges = bridges;
        this.client = client;
    }

    /**
     * Whether this instance can answer a request about the bridge: it owns the bridge, or the bridge does not exist.
     */
    public boolean isHere(String bridge) {
        return bridges.unit(bridge).map(ownership::isLocal).orElse(true);
    }

    /**
     * Forwards a request to the instance that owns the bridge. Fails with the reason if there is no owner or it does
     * not respond.
     */
    public CompletableFuture<Response> send(String bridge, Request request) {
        LogId unit = bridges.unit(bridge).orElseThrow(() -> new UnknownBridgeException(bridge));
        Ownership.Member owner = ownership.owner(unit);
        if (owner == null) {
            return CompletableFuture.failedFuture(new PeerException(ownership.whyUnowned(unit)));
        }
        Duration timeout = request.method().equals("GET") ? READ_TIMEOUT : CHANGE_TIMEOUT;
        return client.pass(owner.address(), request, timeout).exceptionally(failure -> {
            throw new PeerException(owner.node() + " " + PeerException.reason(failure, timeout));
        });
    }
}
