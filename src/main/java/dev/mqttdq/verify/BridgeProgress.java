package dev.mqttdq.verify;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.cluster.view.ClusterView;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.TestMessage;
import java.nio.charset.StandardCharsets;

/**
 * Follows the messages of an end-to-end test through the bridge's own counters and status. That explains a failure, and
 * is the only evidence of delivery if the test cannot subscribe at the destination.
 */
final class BridgeProgress {

    private final String bridge;
    private final ClusterViews cluster;
    private final TestMessage last;
    private final BridgeSnapshot before;

    BridgeProgress(String bridge, BridgeOperations bridges, ClusterViews cluster) {
        this.bridge = bridge;
        this.cluster = cluster;
        last = bridges.follow(bridge);
        before = snapshot(cluster.current());
    }

    /**
     * The payload for the test's last message, which is the one that the bridge follows. A bridge sends a topic's
     * messages in order, so once that one is acknowledged, all are.
     */
    String lastPayload() {
        return new String(last.payload(), StandardCharsets.UTF_8);
    }

    boolean isAcknowledged(int count) {
        if (last.stored().isDone()) {
            return last.taken().isDone();
        }
        // Another instance may have received the last message. Then only the counters can tell.
        ClusterView view = cluster.current();
        BridgeSnapshot now = snapshot(view);
        return view.responded().size() > 1
                && now.status() == BridgeStatus.OK
                && now.counts().drop() == before.counts().drop()
                && now.counts().dequeue() >= before.counts().enqueue() + count;
    }

    /** Why the messages are not acknowledged. */
    String obstacle(BridgeSettings settings) {
        BridgeSnapshot now = snapshot(cluster.current());
        if (now.losses().deadLetters() > before.losses().deadLetters()) {
            return "The bridge dead-lettered a message: " + now.losses().lastDeadLetter();
        }
        if (now.paused()) {
            return "The bridge is paused. Resume it, and test again";
        }
        if (now.statusReason() != null) {
            return "The bridge reports: " + now.statusReason();
        }
        long backlog = now.counts().enqueue() - now.counts().dequeue();
        if (last.stored().isDone() || backlog > 0) {
            return "The bridge has not delivered the messages yet; its backlog is " + backlog
                    + ". Retry with a longer timeout";
        }
        return "The messages did not reach the bridge. Check that the source broker's ACL allows publishing and reading the topic"
                + (FirstHopProbe.consumesBrokerQueue(settings) ? ". " + FirstHopProbe.QUEUE_ADVICE : "");
    }

    private BridgeSnapshot snapshot(ClusterView view) {
        return view.bridge(bridge).orElseThrow(() -> new UnknownBridgeException(bridge));
    }
}
