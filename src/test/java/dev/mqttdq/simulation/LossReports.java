package dev.mqttdq.simulation;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.status.Warning;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** While messages are being lost, the first sentence of the status says so, whatever else is wrong. For one process. */
final class LossReports {

    /** The drop reasons that no setting asks for, and that keep no dead letter. */
    private static final List<String> REASONS =
            List.of("overflow", "too_large", "corrupt", "loop", "unmatched", "malformed");

    private static final String LOSING = "Messages are being lost: ";
    private static final String LOST = "Messages were lost: ";

    private final World world;
    private final IdentityHashMap<Object, Long> lostByBridge = new IdentityHashMap<>();

    LossReports(World world) {
        this.world = world;
    }

    /** @param unit the object that has the counters */
    void check(Object unit, BridgeSnapshot bridge) {
        Map<String, Long> drops = bridge.counts().dropByReason();
        long lost = REASONS.stream()
                .mapToLong(reason -> drops.getOrDefault(reason, 0L))
                .sum();
        Long before = lostByBridge.put(unit, lost);
        String first = String.valueOf(bridge.statusReason()).split("\\. ", -1)[0];
        if (before != null && lost > before) {
            require(first.startsWith(LOSING), bridge, "drops messages");
            require(
                    REASONS.stream()
                            .anyMatch(
                                    reason -> drops.getOrDefault(reason, 0L) > 0 && first.startsWith(LOSING + reason)),
                    bridge,
                    "names no cause of its drops");
        }
        if (first.startsWith(LOSING + "overflow") || first.startsWith(LOST + "overflow")) {
            require(first.contains("queue.max_total_bytes"), bridge, "does not name the setting");
            require(!bridge.advice().contains("on disk"), bridge, "advises " + bridge.advice());
        }
        if (bridge.sourceReport().warnings().stream().anyMatch(Warning::lost)) {
            require(
                    (bridge.losses().lossEnded() && first.startsWith(LOST))
                            || first.startsWith(LOSING)
                            || first.startsWith("Possible message loss"),
                    bridge,
                    "has lost messages at its source");
        }
    }

    private void require(boolean holds, BridgeSnapshot bridge, String fact) {
        world.ledger.require(
                holds && bridge.status() != BridgeStatus.OK,
                "%s %s, but its status is %s: %s",
                bridge.name(),
                fact,
                bridge.status(),
                bridge.statusReason());
    }
}
