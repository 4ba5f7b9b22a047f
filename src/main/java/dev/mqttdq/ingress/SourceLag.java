package dev.mqttdq.ingress;

import dev.mqttdq.config.settings.BrokerSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Estimates up to which time a session has received what was published at its broker. MQTT does not mark the end of a
 * backlog, so it goes by the time at which the session last <i>kept up</i>, meaning that its traffic showed no sign of
 * one. It sends nothing. Times are monotonic nanoseconds. Belongs to the session's loop.
 */
final class SourceLag {

    /** A burst that has begun this recently is not yet recognized as a backlog. */
    private static final Duration BURST = Duration.ofSeconds(4);

    /**
     * Heavy traffic looks like a backlog that never ends. After this much reading, the messages from its start count as
     * received, as they do before an UNSUBSCRIBE.
     */
    private static final Duration MAX_BACKLOG = Duration.ofMinutes(10);

    private final BrokerSettings source;
    private @Nullable Long readingSince;
    private long lastArrivals;
    private long heardAt;

    SourceLag(BrokerSettings source) {
        this.source = source;
    }

    /** Replaces {@link #sample} for a second in which the session cannot receive, or cannot store. */
    void interrupted() {
        readingSince = null;
    }

    /**
     * Returns the lag, or null if it is unknown. Call it once a second.
     *
     * @param keptUpAt null if the broker may have a backlog
     */
    @Nullable
    Duration sample(long now, long arrivals, @Nullable Long keptUpAt) {
        if (readingSince == null || arrivals != lastArrivals) {
            heardAt = now;
            lastArrivals = arrivals;
        }
        if (readingSince == null) {
            readingSince = now;
        }
        long lag;
        if (keptUpAt != null && now - keptUpAt < MAX_BACKLOG.toNanos()) {
            lag = now - keptUpAt + BURST.toNanos();
        } else if (now - readingSince >= MAX_BACKLOG.toNanos()) {
            lag = MAX_BACKLOG.toNanos();
        } else {
            return null;
        }
        // The link to a remote may have failed silently since the last message. The keep-alive bounds that time.
        long silence = source.isLocal()
                ? 0
                : Math.min(now - heardAt, 2 * source.keepalive().toNanos());
        return Duration.ofNanos(Math.max(lag, silence));
    }
}
