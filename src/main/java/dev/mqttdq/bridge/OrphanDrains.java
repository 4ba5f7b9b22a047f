package dev.mqttdq.bridge;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.IngressAdapter;
import dev.mqttdq.ingress.IngressState.Presence;
import dev.mqttdq.ingress.LocalSubscription;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.ParallelTasks;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.OrphanQueue;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionQueues;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;

/**
 * Moves the messages that a source broker still holds for a removed bridge into its orphaned queue, and then ends the session. The
 * removal may be a rename whose {@code renamed_from} is added later. A stopped drain resumes at the next {@link #update}.
 *
 * <p>Belongs to the bridge manager's thread.
 */
final class OrphanDrains {

    private static final Logger log = LoggerFactory.getLogger(OrphanDrains.class);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private final BridgeContext context;
    private final StoredSelections selections;
    private final Map<String, Drain> running = new HashMap<>();
    private final RepeatedWarning failures;

    OrphanDrains(BridgeContext context) {
        this.context = context;
        selections = new StoredSelections(context.engine().catalog());
        failures = new RepeatedWarning(context.nanoTime());
    }

    /** Starts and finishes drains; returns the client IDs of the unfinished ones. */
    List<String> update(List<OrphanQueue> orphans, Collection<BrokerSettings> brokers) {
        for (String bridge : List.copyOf(running.keySet())) {
            if (Objects.requireNonNull(running.get(bridge)).isOver()) {
                running.remove(bridge).stop();
            }
        }
        List<String> pending = new ArrayList<>();
        for (OrphanQueue orphan : orphans) {
            for (BrokerSettings broker : brokers) {
                LocalSubscription.storedClientId(orphan.bridge(), broker, context.sessions())
                        .ifPresent(clientId -> {
                            pending.add(clientId);
                            start(orphan, broker, clientId);
                        });
            }
        }
        running.values().forEach(drain -> pending.add(drain.clientId));
        return pending;
    }

    private void start(OrphanQueue orphan, BrokerSettings broker, String clientId) {
        Lease lease = context.engine().ownership().lease(orphan.directory());
        if (lease == null) {
            return;
        }
        try {
            running.computeIfAbsent(
                    orphan.bridge(),
                    bridge -> new Drain(
                            orphan.directory(),
                            lease,
                            new LocalSubscription(bridge, broker, selections.load(bridge), clientId, null)));
        } catch (RuntimeException e) {
            failures.warn(suppressed -> log.warn(
                    "Removed bridge {}: cannot store the messages in its broker session: {}; retrying",
                    orphan.bridge(),
                    e.getMessage()));
        }
    }

    /** Closes all orphaned queues, so that they can be adopted, counted or purged. */
    void stop() {
        ParallelTasks.forEach(running.values(), Drain::stop, "orphan-stop", LifecycleManager.Times.DEFAULT.stop());
        running.clear();
    }

    private final class Drain {

        private final List<PartitionQueue> partitions = new ArrayList<>();
        private final LogId root;
        private final Lease lease;
        private final String clientId;
        private final EventLoop loop;
        private final IngressAdapter ingress;
        private final IntegrationFlowRegistration flow;

        Drain(LogId root, Lease lease, LocalSubscription session) {
            this.root = root;
            this.lease = lease;
            clientId = session.clientId();
            String name = session.bridge();
            QueueCounters counters = new QueueCounters();
            try {
                for (LogId partition :
                        context.engine().bridgeLogs().layout(root).current()) {
                    partitions.add(PartitionQueues.await(context.partitions()
                            .begin(
                                    partition,
                                    new PartitionId(name, partitions.size()),
                                    PartitionSettings.UNLIMITED,
                                    counters)));
                }
            } catch (RuntimeException e) {
                partitions.forEach(PartitionQueue::close);
                throw e;
            }
            loop = context.network().ingressLoop(name, context.nanoTime());
            ingress = new IngressAdapter(
                    session,
                    context.sessions(),
                    new SessionRuntime(loop, context.network(), context.wallClock(), lease),
                    new ReceiveBudget(context.network().held()::bytes),
                    new EnqueueCounter(name, counters, (message, latency) -> {}, context.nanoTime()));
            flow = context.flows().inbound(name + "-orphan-in", ingress, PartitionChannel.of(partitions));
            context.network().held().join();
            ingress.leave();
            flow.start();
        }

        boolean isOver() {
            return ingress.state().presence() == Presence.LEFT
                    || !lease.equals(context.engine().ownership().lease(root));
        }

        void stop() {
            try {
                ingress.drain(STOP_TIMEOUT);
                context.flows().remove(flow);
                loop.executeAndWait(() -> {}, STOP_TIMEOUT);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                partitions.forEach(PartitionQueue::close);
                loop.close();
                context.network().held().leave();
            }
        }
    }
}
