package dev.mqttdq.bridge;

import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.batch.Unbatcher;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.QueueCounters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Moves the messages that a source broker still holds for a removed or disabled bridge into the queue that the bridge
 * has left, and then ends the session. They are kept because the removal may be a rename whose {@code renamed_from} is
 * added later. The drain starts when it is created, and leaves the queue open.
 */
final class OrphanDrain {

    private final String clientId;
    private final SerialLoop loop;
    private final InboundFlow flow;
    private @Nullable Unbatcher unbatcher;

    OrphanDrain(LocalSubscription session, BridgePartitions orphan, Lease lease, BridgeContext context) {
        clientId = session.clientId();
        String name = session.bridge();
        List<PartitionQueue> partitions = orphan.present();
        loop = context.network().ingressLoop(name, context.nanoTime());
        try {
            EnqueueCounter enqueued =
                    new EnqueueCounter(name, new QueueCounters(), (message, latency) -> {}, context.nanoTime());
            ClientRuntime runtime = new ClientRuntime(loop, context.network(), context.messageClock(), lease);
            if (session.wanted().unbatch()) {
                Unbatcher.Target target = new Unbatcher.Target(
                        partitions,
                        enqueued,
                        Bridge.keepingIn(orphan.deadLetters(), context),
                        stats -> {},
                        new SourceMonitor(name, context.nanoTime()));
                unbatcher =
                        new Unbatcher(session, null, target, context.engine().catalog(), runtime);
                unbatcher.start();
            }
            // Store a stream ID with each message. The bridge may be added again as a sender of batches, whose receiver
            // recognizes a duplicate only by its stream.
            List<String> streams = orphan.newStreamIds(context.network().random());
            flow = new InboundFlow(
                    name + "-orphan",
                    session,
                    unbatcher == null
                            ? InboundFlow.Target.of(partitions, streams::get, () -> false, enqueued)
                            : unbatcher.intake(),
                    new InboundFlow.Context(context.flows(), context.sessions(), runtime));
        } catch (RuntimeException e) {
            loop.close();
            throw e;
        }
        if (unbatcher != null) {
            unbatcher.follow(flow.adapter().move());
        }
        flow.adapter().retire();
        flow.start();
    }

    String clientId() {
        return clientId;
    }

    boolean isFinished() {
        return flow.adapter().state().presence() == Presence.LEFT;
    }

    /** Stops the drain. This may wait several seconds for the broker. */
    void stop() {
        try {
            flow.drainAndStop();
            if (unbatcher != null) {
                unbatcher.stop();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            loop.close();
        }
    }
}
