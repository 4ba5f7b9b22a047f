package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.ConnectorPool;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.retry.RetryAdvice;
import dev.mqttdq.egress.send.RemotePublisher;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.store.PartitionQueue;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;

/**
 * The sending half of a running bridge. Its connectors can be replaced while the source keeps filling the partitions.
 * The manager makes one change at a time; any thread may read its state and call {@link #retire}.
 */
final class OutboundFlow {

    private static final Duration INFLIGHT_GRACE = Duration.ofSeconds(3);

    private final BridgePartitions partitions;
    private final ClientRuntime runtime;
    private final Flows flows;
    private final Function<BridgeSettings, SendingContext> sending;
    private final DirectChannel channel = new DirectChannel();
    private final IntegrationFlowRegistration registration;
    private volatile Current current;

    /**
     * @param earlierReconnects the reconnects of the pools that were replaced, plus one for each replacement
     * @param wasReachable whether the destination was reachable when this pool replaced the previous one
     */
    private record Current(ConnectorPool pool, long earlierReconnects, boolean wasReachable) {}

    OutboundFlow(
            BridgeSettings settings,
            BridgePartitions partitions,
            ClientRuntime runtime,
            Flows flows,
            Function<BridgeSettings, SendingContext> sending) {
        this.partitions = partitions;
        this.runtime = runtime;
        this.flows = flows;
        this.sending = sending;
        IntegrationFlow flow = IntegrationFlow.from(channel)
                .handle(new RemotePublisher(), endpoint -> endpoint.advice(new RetryAdvice()))
                .get();
        registration = flows.outbound(settings.name() + "-out", flow, channel);
        current = new Current(createPool(settings), 0, false);
    }

    private ConnectorPool createPool(BridgeSettings settings) {
        return new ConnectorPool(settings, partitions.oldestFirst(), runtime, channel, sending.apply(settings));
    }

    ConnectorPool connectors() {
        return current.pool;
    }

    /** Waits briefly for the messages in flight, and disconnects. Returns whether {@link #replace} may follow. */
    boolean stop() throws InterruptedException {
        return current.pool.stop(INFLIGHT_GRACE);
    }

    /**
     * Creates new connectors, not started yet, which begin at the first message of each partition that is neither
     * delivered nor dropped.
     */
    synchronized void replace(BridgeSettings next) {
        partitions.oldestFirst().stream().flatMap(List::stream).forEach(PartitionQueue::rewind);
        current = new Current(createPool(next), reconnects() + 1, isReachable());
    }

    /**
     * Tells the connectors that these drained partitions, which remained from an earlier partition count, are deleted.
     * The lock keeps a pool that is just being created from missing that and waiting for them.
     */
    synchronized void retire(List<PartitionQueue> deleted) {
        current.pool.retire(deleted);
    }

    /**
     * Whether the destination is connected. Replacing the connectors does not count as an outage, unless the new ones
     * fail to connect.
     */
    boolean isReachable() {
        Current now = current;
        if (now.pool.isConnected()) {
            return true;
        }
        return now.wasReachable && now.pool.snapshots().stream().anyMatch(ConnectorSnapshot::untried);
    }

    /** The reconnects of all connectors since the bridge started. A replacement counts as one. */
    long reconnects() {
        Current now = current;
        return now.earlierReconnects
                + now.pool.snapshots().stream()
                        .mapToLong(ConnectorSnapshot::reconnects)
                        .sum();
    }

    /** Unregisters the flow. Call it after {@link #stop}. */
    void close() {
        flows.remove(registration);
    }
}
