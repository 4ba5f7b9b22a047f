package dev.mqttdq.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.message.Printable;
import java.security.Principal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * An operator's pause of a bridge or message queue.
 *
 * @param since When it began; null if that was not recorded
 * @param by The account that requested it; null if that was not recorded
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
public record Pause(@Nullable Instant since, @Nullable String by) {

    /** A pause without details, as stored on a full disk or by a release before 0.17.0. */
    public static final Pause UNATTRIBUTED = new Pause(null, null);

    private static final double NEARLY_FULL = 0.8;

    public static Pause of(@Nullable Principal user, Instant now) {
        return new Pause(now.truncatedTo(ChronoUnit.SECONDS), user == null ? null : Printable.of(user.getName()));
    }

    /** Whether a paused backlog is so close to its limit that the pause becomes a problem. */
    public static boolean nearsLimit(long used, long limit) {
        return used > 0 && limit > 0 && used >= limit * NEARLY_FULL;
    }

    /** The words that follow "paused" in a status or a log line. */
    public String origin() {
        return "by " + (by == null ? "an operator" : by) + (since == null ? "" : " since " + since);
    }
}
