package dev.mqttdq.store.kafka.ownership;

import dev.mqttdq.loop.BackOff;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when this instance <i>yields</i>: it leaves the consumer group, so that the other instances get its
 * <i>slots</i>. A slot is a Kafka partition whose assignee runs a part of the bridges and queues, after it has
 * <i>claimed</i> the slot by fencing the former owner. That is needed because Kafka keeps a member for as long as it
 * reaches the group coordinator, even if it cannot work. The last member never yields. Confined to one thread, except
 * for {@link #reason}.
 */
public final class YieldPolicy {
    private static final Logger log = LoggerFactory.getLogger(YieldPolicy.class);
    private static final int MAX_FAILED_CLAIMS = 3;
    /**
     * How long a node must stay unreachable, from the start of the stall, before this instance yields. By then Kafka
     * has stopped listing a node that died. A dead node affects all instances, so it is no reason to yield.
     */
    private static final Duration UNREACHABLE_LIMIT = Duration.ofSeconds(9);

    private static final Duration FIRST_ABSENCE = Duration.ofSeconds(10);
    private static final Duration LONGEST_ABSENCE = Duration.ofMinutes(5);

    /** The checks of the Kafka cluster. They block, and throw if Kafka does not answer. */
    public interface Cluster {
        /** The nodes that Kafka lists as alive, but that do not answer this instance. */
        List<String> unreachableNodes();

        int groupSize();
    }

    /** The consecutive claims of one slot that failed, and the last cause. */
    record FailedClaims(int count, String cause) {
        static final FailedClaims NONE = new FailedClaims(0, "");
    }

    private final Cluster cluster;
    private final LongSupplier nanoTime;
    private final BackOff absence = new BackOff(FIRST_ABSENCE, LONGEST_ABSENCE, () -> 0);
    private final Map<String, Long> unreachableSince = new HashMap<>();
    private volatile @Nullable String reason;
    private long returnsAt;

    public YieldPolicy(Cluster cluster, LongSupplier nanoTime) {
        this.cluster = cluster;
        this.nanoTime = nanoTime;
        returnsAt = nanoTime.getAsLong();
    }

    /** Why this instance must stay out of the group; null if it may have slots. */
    public @Nullable String reason() {
        return reason;
    }

    /**
     * Yields, or returns to the group, if the situation calls for it.
     *
     * @param stalled whether this instance has slots, but cannot commit a transaction to one, or does not read back the
     *     heartbeat records
     */
    public void evaluate(boolean stalled, FailedClaims claims) {
        if (reason != null) {
            considerReturn();
        } else if (stalled || !unreachableSince.isEmpty()) {
            // Keep watching an unreachable node even after the stall has ended, because a new claim can succeed without
            // that node and then stall again.
            String cause = cause(claims);
            if (stalled && cause != null && cluster.groupSize() > 1) {
                yieldBecause(cause);
            }
        }
    }

    private @Nullable String cause(FailedClaims claims) {
        long begun = nanoTime.getAsLong();
        List<String> unreachable = cluster.unreachableNodes();
        unreachableSince.keySet().retainAll(unreachable);
        long now = nanoTime.getAsLong();
        List<String> lasting = unreachable.stream()
                .filter(node ->
                        now - unreachableSince.computeIfAbsent(node, any -> begun) >= UNREACHABLE_LIMIT.toNanos())
                .toList();
        if (!lasting.isEmpty()) {
            return "it cannot reach the running Kafka node " + String.join(" and ", lasting)
                    + "; check the network and the node's advertised address";
        }
        return claims.count() < MAX_FAILED_CLAIMS
                ? null
                : claims.count() + " claims in a row failed: " + claims.cause();
    }

    private void yieldBecause(String cause) {
        long now = nanoTime.getAsLong();
        if (now - returnsAt > LONGEST_ABSENCE.toNanos()) {
            absence.reset();
        }
        returnsAt = now + absence.next().toNanos();
        unreachableSince.clear();
        reason = "this instance gave up its bridges and queues, because " + cause;
        log.warn("Kafka engine: {}", reason);
    }

    private void considerReturn() {
        boolean recovered = nanoTime.getAsLong() - returnsAt >= 0
                && cluster.unreachableNodes().isEmpty();
        if (recovered || cluster.groupSize() == 0) {
            reason = null;
            log.info(
                    "Kafka engine: rejoining the consumer group, because {}",
                    recovered ? "all Kafka nodes answer" : "it has no other member");
        }
    }
}
