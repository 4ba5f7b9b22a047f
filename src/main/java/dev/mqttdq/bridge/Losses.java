package dev.mqttdq.bridge;

import dev.mqttdq.bridge.BridgeSnapshot.Losing;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a bridge loses messages, from its counters whenever somebody looks. So a loss is shown for some minutes from when it
 * could first be seen, however long ago it was. Thread-safe.
 */
final class Losses {

    static final Duration SHOWN = Duration.ofMinutes(5);

    /** Where nothing was lost by the way, or somebody wanted it. */
    private static final Set<DropReason> WANTED = EnumSet.of(
            DropReason.EXPIRED,
            DropReason.PURGED,
            DropReason.ORPHANED,
            DropReason.DELETED,
            DropReason.REPLACED,
            DropReason.TOO_OLD,
            DropReason.OFFLINE,
            DropReason.TOPIC_INTERVAL);

    private final QueueCounters counters;
    private long seen;
    /** Since when messages are lost with less than {@link #SHOWN} between them, and how many had been before. */
    private long since;

    private long before;
    private long last;
    private @Nullable String reason;

    Losses(QueueCounters counters) {
        this.counters = counters;
    }

    /** The counters now hold another owner's totals, whose losses are not recent. */
    synchronized void restart(long nanoTime) {
        now(nanoTime);
        reason = null;
    }

    /** @return null where none was lost lately */
    synchronized @Nullable Losing now(long nanoTime) {
        long lost = 0;
        long most = 0;
        String mostOften = "";
        for (DropReason one : DropReason.ofBridges()) {
            long count = WANTED.contains(one) ? 0 : counters.drop(one);
            lost += count;
            if (count > most) {
                most = count;
                mostOften = one.label();
            }
        }
        if (reason != null && nanoTime - last >= SHOWN.toNanos()) {
            reason = null;
        }
        if (lost > seen) {
            if (reason == null) {
                since = nanoTime;
                before = seen;
            }
            reason = mostOften;
            last = nanoTime;
            seen = lost;
        }
        double minutes =
                Math.max(1, (nanoTime - since) / (double) Duration.ofMinutes(1).toNanos());
        return reason == null ? null : new Losing(reason, (seen - before) / minutes);
    }
}
