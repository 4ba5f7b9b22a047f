package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.store.BacklogExpiry;
import dev.mqttdq.store.Overtaking;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the partitions of a connector {@linkplain PartitionQueue#scan scan} their backlogs. It decides whether messages
 * go ahead, and passes the rate at which none expires on to the {@link DrainPace}. Belongs to the connector's loop.
 */
public final class BacklogWatch {

    private static final Logger log = LoggerFactory.getLogger(BacklogWatch.class);

    private static final Duration CHECK = Duration.ofMillis(500);

    /** A partition has a backlog once its oldest message has this age. */
    private static final long BACKLOG_MILLIS = 1_000;

    /** Rare topics go first only if the drain takes longer. */
    private static final double LONG_DRAIN_SECONDS = 10;

    private static final class Backlog {
        BacklogExpiry expiry = BacklogExpiry.NEVER;
        boolean isLong;

        /** Null before the first request. */
        @Nullable
        Overtaking requested;

        /** Keeps the requests from piling up at a hung partition. */
        boolean awaitsResult;

        long checkedAtNanos;
        long takenAtCheck;
    }

    private final ConnectorContext context;
    private final Sender.Parts parts;
    private final Predicate<PartitionFeed> isPaced;
    private final Map<PartitionFeed, Backlog> backlogs = new HashMap<>();
    private boolean wasSending;
    private long nextCheckNanos;

    public BacklogWatch(Sender.Parts parts, Predicate<PartitionFeed> isPaced) {
        this.parts = parts;
        this.isPaced = isPaced;
        context = parts.context();
        nextCheckNanos = parts.loop().nanoTime();
        // The scan of a replaced connector ends with the first check, unless there is a backlog.
        parts.feeds().forEach(feed -> backlogs.put(feed, new Backlog()));
    }

    /** Call it before each turn of sending, and about once a second while nothing can be sent. */
    public void check(BridgeSettings settings, boolean sending, long nowNanos) {
        if (sending == wasSending && nowNanos - nextCheckNanos < 0) {
            return;
        }
        nextCheckNanos = nowNanos + CHECK.toNanos();
        for (PartitionFeed feed : parts.feeds().all()) {
            // A scan that begins with the outage sees each message as it is stored, and reads none back.
            if (!sending || hasBacklog(feed, settings)) {
                Backlog backlog = backlogs.computeIfAbsent(feed, any -> new Backlog());
                if (sending) {
                    measure(feed, backlog, settings, nowNanos);
                }
                request(feed, backlog, settings, sending);
            } else if (backlogs.remove(feed) != null) {
                feed.queue().endScan();
                context.pace().require(feed.queue(), 0);
            }
        }
        backlogs.keySet().stream()
                .filter(deleted -> !parts.feeds().all().contains(deleted))
                .toList()
                .forEach(deleted -> {
                    backlogs.remove(deleted);
                    context.pace().require(deleted.queue(), 0);
                });
        wasSending = sending;
        if (sending && !backlogs.isEmpty()) {
            parts.pump().runWithin(CHECK);
        }
    }

    private boolean hasBacklog(PartitionFeed feed, BridgeSettings settings) {
        if (settings.batch().isEnabled() && feed.unparked() == 0) {
            // The messages only wait for batch.max_delay, or for their receipt.
            return false;
        }
        PartitionSnapshot stored = feed.queue().snapshot();
        if (stored.messages() == 0 || stored.oldestArrivalMillis() == 0) {
            return false;
        }
        InstantSource clock = context.runtime().messageClock();
        long ageMillis = clock.millis() - AgeClock.corrected(clock, stored.oldestArrivalMillis());
        return ageMillis >= BACKLOG_MILLIS || isPaced.test(feed);
    }

    /** A drain stays long until it ends, so that rare topics also overtake its last seconds. */
    private void measure(PartitionFeed feed, Backlog backlog, BridgeSettings settings, long nowNanos) {
        long queued = feed.unparked();
        double rate = settings.pacesBacklog() ? context.pace().perSecond() : settings.fixedPublishRate();
        boolean longAtLimit = rate > 0 && context.pace().backlog() > LONG_DRAIN_SECONDS * rate;

        // Only the last period counts, because a drain starts with a burst that fills the window.
        boolean isMeasured = wasSending && backlog.requested != null;
        double seconds = isMeasured ? (nowNanos - backlog.checkedAtNanos) / 1e9 : 0;
        boolean longAsMeasured = queued * seconds > LONG_DRAIN_SECONDS * (feed.taken() - backlog.takenAtCheck + 1);
        backlog.checkedAtNanos = nowNanos;
        backlog.takenAtCheck = feed.taken();

        backlog.isLong = queued > 0 && (backlog.isLong || longAsMeasured || longAtLimit);
    }

    private void request(PartitionFeed feed, Backlog backlog, BridgeSettings settings, boolean sending) {
        boolean rareTopics = backlog.isLong && settings.sendsRareTopicsFirst() && !feed.ordersAllTopics();
        // Also while nothing is sent, or a message that arrives during a brief reconnect would join the history.
        Overtaking overtaking = new Overtaking(
                rareTopics, settings.liveFirst(), settings.batch().isEnabled());
        // During an outage, the partition follows its appends without being asked.
        if (overtaking.equals(backlog.requested) && (!sending || backlog.awaitsResult)) {
            return;
        }
        backlog.requested = overtaking;
        backlog.awaitsResult = true;
        feed.queue()
                .scan(overtaking)
                .whenComplete((expiry, failure) -> parts.loop().execute(() -> {
                    backlog.awaitsResult = false;
                    if (failure != null) {
                        // The partition reports its own failure in the status.
                        log.debug("Cannot scan a backlog; retrying", failure);
                    } else if (backlog.equals(backlogs.get(feed))) {
                        backlog.expiry = expiry;
                        context.pace().require(feed.queue(), expiry.requiredRate());
                    }
                }));
    }

    /** Whether the store may send messages of the feed ahead. */
    public boolean isScanned(PartitionFeed feed) {
        return !backlogs.isEmpty() && backlogs.containsKey(feed);
    }

    /** The time until the first message of the feed expires, as of the last check; {@link Long#MAX_VALUE} for never. */
    long millisUntilExpiry(PartitionFeed feed) {
        Backlog backlog = backlogs.get(feed);
        return backlog == null ? Long.MAX_VALUE : backlog.expiry.firstInMillis();
    }
}
