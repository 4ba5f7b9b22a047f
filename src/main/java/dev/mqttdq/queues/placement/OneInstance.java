package dev.mqttdq.queues.placement;

import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The {@link Instances} of the disk engine, where an instance owns all its queues and knows of no others. */
public class OneInstance implements Instances {

    @Override
    public Owner ownerOf(String queue) {
        return Owner.THIS;
    }

    @Override
    public boolean shareStorage() {
        return false;
    }

    @Override
    public List<PeerListenerEndpoint> endpoints(String queue) {
        return List.of();
    }

    @Override
    public void whenChanged(Runnable task) {
        // Ownership never changes.
    }

    @Override
    public CompletableFuture<Boolean> awaitSubscribed(String queue) {
        return noPeer();
    }

    @Override
    public CompletableFuture<Boolean> putAll(String queue, List<ApplicationMessage> messages) {
        return noPeer();
    }

    @Override
    public CompletableFuture<List<Boolean>> putDeadLetters(String queue, List<DeadLetter> letters) {
        return noPeer();
    }

    @Override
    public CompletableFuture<Response> send(String queue, Request request) {
        return noPeer();
    }

    @Override
    public Map<String, CompletableFuture<Response>> sendToPeers(Request request) {
        return Map.of();
    }

    private static <T> CompletableFuture<T> noPeer() {
        return CompletableFuture.failedFuture(new IllegalStateException("no other instance owns a queue"));
    }
}
