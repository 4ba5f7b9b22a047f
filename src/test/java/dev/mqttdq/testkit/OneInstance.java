package dev.mqttdq.testkit;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Destination;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A standalone instance without peers. */
public class OneInstance implements Instances {

    @Override
    public boolean haveOwners() {
        return false;
    }

    @Override
    public Owner ownerOf(String queue) {
        return Owner.THIS;
    }

    @Override
    public List<PeerListenerEndpoint> endpoints(String queue) {
        return List.of();
    }

    @Override
    public boolean haveQueues() {
        return false;
    }

    @Override
    public void whenChanged(Runnable task) {
        // Ownership never changes.
    }

    @Override
    public CompletableFuture<Boolean> createIfMissing(MessageQueueSettings settings) {
        throw new IllegalStateException("there is nobody to ask");
    }

    @Override
    public CompletableFuture<Boolean> putAll(String queue, List<ApplicationMessage> messages) {
        throw new IllegalStateException("there is nobody to ask");
    }

    @Override
    public CompletableFuture<List<Boolean>> putDeadLetters(
            String queue, Destination destination, List<DeadLetter> letters) {
        throw new IllegalStateException("there is nobody to ask");
    }

    @Override
    public CompletableFuture<Response> send(String queue, Request request) {
        throw new IllegalStateException("there is nobody to ask");
    }

    @Override
    public List<CompletableFuture<Response>> sendToFormerOwners(String queue, Request request) {
        return List.of();
    }

    @Override
    public Map<String, CompletableFuture<Response>> sendToPeers(Request request) {
        return Map.of();
    }
}
