package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionSnapshot;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Connects a replay, which sends the copies of delivered messages again, to its bridge, and tells it when the bridge
 * has room for more. Thread-safe.
 */
final class ReplayTarget implements Replays.Target {

    private final Bridge bridge;
    private final BridgePartitions partitions;
    private final BridgeContext context;
    private final StoredGaps gaps;

    ReplayTarget(Bridge bridge, BridgePartitions partitions, BridgeContext context) {
        this.bridge = bridge;
        this.partitions = partitions;
        this.context = context;
        gaps = new StoredGaps(context.engine().catalog(), context.nanoTime());
    }

    @Override
    public BridgeSettings settings() {
        return bridge.currentSettings();
    }

    @Override
    public boolean excludes(String topic) {
        return bridge.excludes(topic);
    }

    @Override
    public @Nullable String obstacle() {
        boolean troubled = bridge.connectors().snapshots().stream()
                .anyMatch(connector -> !connector.connected() || connector.problem() != null);
        return bridge.isPaused() || troubled ? bridge.whyRemaining() : null;
    }

    /**
     * Whether the bridge has no backlog. Messages that wait for a batch to fill do not count, because a replay helps to
     * fill it.
     */
    @Override
    public boolean isCaughtUp() {
        List<ConnectorSnapshot> connectors = bridge.connectors().snapshots();
        boolean filling =
                settings().batch().isEnabled() && bridge.connectors().flow().bottleneck() == Bottleneck.NONE;
        return !partitions.hasSurplus()
                && partitions.allSnapshots().allMatch(partition -> partition.buffered() == 0 && !partition.broken())
                && connectors.stream().allMatch(connector -> filling || connector.backlog() == 0);
    }

    @Override
    public boolean isSettledThrough(long arrivalMillis) {
        return partitions
                .allSnapshots()
                .allMatch(partition -> partition.messages() == 0 || partition.oldestArrivalMillis() > arrivalMillis);
    }

    @Override
    public void append(ApplicationMessage message, String key, AppendListener listener) {
        bridge.append(message, key, listener);
    }

    @Override
    public long backlogBytes() {
        return partitions.allSnapshots().mapToLong(PartitionSnapshot::diskShare).sum();
    }

    @Override
    public boolean saveGap(long millis) {
        return gaps.save(settings().name(), millis);
    }

    @Override
    public OptionalLong freeBytes() {
        return context.freeBytes(settings());
    }
}
