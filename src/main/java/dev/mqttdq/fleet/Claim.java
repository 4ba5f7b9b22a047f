package dev.mqttdq.fleet;

import dev.mqttdq.status.Completeness;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bridge's {@link Completeness} as its site reports it, in epoch seconds of the site's clock.
 *
 * @param reason null if the bridge has no period yet
 */
public record Claim(long from, long until, @Nullable Reason reason, Map<Doubt, Long> doubts) {

    /** The bridge can make a claim, but has not subscribed or opened its queue yet. */
    static final Claim PENDING = new Claim(0, 0, null, Map.of());

    public Claim {
        doubts = Map.copyOf(doubts);
    }

    boolean pending() {
        return reason == null;
    }

    Claim cutAt(long limit) {
        return until <= limit ? this : new Claim(from, limit, reason, doubts);
    }
}
