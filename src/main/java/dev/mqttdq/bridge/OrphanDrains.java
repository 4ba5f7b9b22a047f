package dev.mqttdq.bridge;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.batch.Unbatcher;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.OrphanQueue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the messages that a source broker still holds for a removed bridge into its orphaned queue, and then ends the
 * session. The removal may be a rename whose {@code renamed_from} is added later. A stopped drain resumes at the next
 * {@link #update}.
 *
 * <p>Belongs to the bridge manager's thread.
 */
final class OrphanDrains {

    private static final Logger log = LoggerFactory.getLogger(OrphanDrains.class);

    private final BridgeContext context;
    private final Waiter waiter;
    private final StoredSelections selections;
    private final Map<String, Drain> running = new HashMap<>();
    private final RepeatedWarning failures;

    OrphanDrains(BridgeContext context) {
        this.context = context;
        waiter = context.network().platform().waiter();
        selections = new StoredSelections(context.engine().catalog());
        failures = new RepeatedWarning(context.nanoTime());
    }

    /** Starts and finishes drains; returns the client IDs of the unfinished ones. */
    List<String> update(List<OrphanQueue> orphans, Collection<BrokerSettings> brokers) {
        for (String bridge : List.copyOf(running.keySet())) {
            if (Objects.requireNonNull(running.get(bridge)).isFinished()) {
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

    /**
     * Closes all orphaned queues, so that they can be adopted, counted or purged. A hung volume delays this only up to
     * a timeout.
     */
    void stop() {
        waiter.awaitAll(running.values().stream().map(this::beginStop).toList(), LifecycleManager.Times.DEFAULT.stop());
        running.clear();
    }

    /** Drains stop in parallel, because each may wait several seconds for its broker. */
    private CompletableFuture<?> beginStop(Drain drain) {
        return CompletableFuture.runAsync(drain::stop, context.blockingTasks()).whenComplete((done, failure) -> {
            if (failure != null) {
                log.error("Cannot stop draining the broker session {}; this is a bug", drain.clientId, failure);
            }
        });
    }

    private final class Drain {

        private final List<PartitionQueue> partitions = new ArrayList<>();
        private final LogId root;
        private final Lease lease;
        private final String clientId;
        private final SerialLoop loop;
        private final InboundFlow flow;
        private @Nullable Unbatcher unbatcher;
        private @Nullable DeadLetters deadLetters;

        Drain(LogId root, Lease lease, LocalSubscription session) {
            this.root = root;
            this.lease = lease;
            clientId = session.clientId();
            String name = session.bridge();
            QueueCounters counters = new QueueCounters();
            loop = context.network().ingressLoop(name, context.nanoTime());
            try {
                BridgeLogs.Layout layout = context.engine().bridgeLogs().layout(root);
                for (LogId partition : layout.current()) {
                    PartitionId id = new PartitionId(name, partitions.size());
                    partitions.add(awaitOpen(
                            context.partitions().begin(partition, id, PartitionSettings.UNLIMITED, counters)));
                }
                EnqueueCounter enqueued =
                        new EnqueueCounter(name, counters, (message, latency) -> {}, context.nanoTime());
                ClientRuntime runtime = new ClientRuntime(loop, context.network(), context.messageClock(), lease);
                if (session.wanted().unbatch()) {
                    deadLetters = BridgePartitions.deadLetters(name, layout.deadLetters(), Long.MAX_VALUE, context);
                    Unbatcher.Target target = new Unbatcher.Target(
                            partitions,
                            enqueued,
                            Bridge.keepingIn(deadLetters, context),
                            stats -> {},
                            new SourceMonitor(name, context.nanoTime()));
                    unbatcher = new Unbatcher(
                            session, null, target, context.engine().catalog(), runtime);
                    unbatcher.start();
                }
                // The bridge may return with batches, whose receiver recognizes a duplicate only by its stream.
                List<String> streams = partitions.stream()
                        .map(partition ->
                                BatchHeader.newStreamId(context.network().random()))
                        .toList();
                flow = new InboundFlow(
                        name + "-orphan",
                        session,
                        unbatcher == null
                                ? InboundFlow.Target.of(partitions, streams::get, () -> false, enqueued)
                                : unbatcher.intake(),
                        new InboundFlow.Context(context.flows(), context.sessions(), runtime));
            } catch (RuntimeException e) {
                close();
                throw e;
            }
            if (unbatcher != null) {
                unbatcher.follow(flow.adapter().move());
            }
            flow.adapter().retire();
            flow.start();
        }

        /** Has no timeout, because recovery takes longer the larger the queue is. */
        private PartitionQueue awaitOpen(CompletableFuture<PartitionQueue> opening) {
            waiter.awaitCompletion(opening);
            return StoreFutures.await(opening);
        }

        boolean isFinished() {
            return flow.adapter().state().presence() == Presence.LEFT
                    || !lease.equals(context.engine().ownership().lease(root));
        }

        void stop() {
            try {
                flow.drainAndStop();
                if (unbatcher != null) {
                    unbatcher.stop();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                close();
            }
        }

        private void close() {
            partitions.forEach(PartitionQueue::close);
            if (deadLetters != null) {
                deadLetters.close(waiter);
            }
            loop.close();
        }
    }
}
