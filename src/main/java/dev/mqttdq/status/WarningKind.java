package dev.mqttdq.status;

import dev.mqttdq.message.Labelled;
import java.time.Duration;

/** Every kind of {@link Warning}, in the order in which a {@link WarningRegistry} lists them: most severe first. */
public enum WarningKind implements Labelled {
    // The bridge as a whole
    TASK_FAILED(Effect.DEGRADED, Lifetime.CONDITION, LogPolicy.NONE),
    MULTIPLE_RECEIVERS(Effect.DEGRADED, Lifetime.EVENT, LogPolicy.NONE),
    PUBLISH_RATE_TOO_LOW(Effect.DEGRADED, Lifetime.CONDITION, LogPolicy.HOURLY),
    PAUSED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.NONE),

    // The source of a bridge or queue
    CLIENT_ID_CONFLICT(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    CREDENTIALS_REFUSED(Effect.NOTICE, Lifetime.SESSION, LogPolicy.NONE),
    CERTIFICATE_UNTRUSTED(Effect.NOTICE, Lifetime.SESSION, LogPolicy.NONE),
    SESSION_RESUMING(Effect.NOTICE, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    SITE_CONFLICT(Effect.LOSS, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    SHARED_SESSION_BLOCKED(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    SESSION_LOST(Effect.LOSS, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    BROKER_DROPS(Effect.LOSS, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    BROKER_QUEUE_FULL(Effect.LOSS, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    MESSAGE_DISCARDED(Effect.LOSS, Lifetime.EVENT, LogPolicy.NONE),
    RESUMED_AFTER_REFUSAL(Effect.DEGRADED, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    PUBLISHERS_BLOCKED(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.NONE),

    // The listener's clients. Of these warnings, only the refusals affect the status of a bridge or queue.
    PUBLISH_REFUSED(Effect.LOSS, Lifetime.EVENT, LogPolicy.NONE),
    PUBLISH_WAITING(Effect.NOTICE, Lifetime.EVENT, LogPolicy.NONE),
    PUBLISH_WAITING_FOR_BROKER(Effect.NOTICE, Lifetime.EVENT, LogPolicy.NONE),
    SUBSCRIPTION_MISSING(Effect.NOTICE, Lifetime.EVENT, LogPolicy.NONE),
    SUBSCRIPTION_REFUSED(Effect.DEGRADED, Lifetime.EVENT, LogPolicy.NONE),
    SUBSCRIPTION_SILENT(Effect.NOTICE, Lifetime.EVENT, LogPolicy.NONE),

    // Batches and subscriptions
    BATCH_LOST(Effect.LOSS, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    RECEIPT_FAILED(Effect.DEGRADED, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    SHARED_SUBSCRIPTION_UNVERIFIED(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    HANDOVER_INCOMPLETE(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    SESSION_UNDRAINED(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.HOURLY),
    MOVE_PENDING(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    QOS_DOWNGRADED(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    SESSION_EXPIRY_REDUCED(Effect.DEGRADED, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    FIRST_HOP_FAILED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.ON_CHANGE),
    BROKER_BACKLOG(Effect.NOTICE, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    SESSION_DISCARDED(Effect.NOTICE, Lifetime.EVENT, LogPolicy.SUMMARIZED),
    UNSUBSCRIBE_PENDING(Effect.NOTICE, Lifetime.SESSION, LogPolicy.NONE),
    LEGACY_PROTOCOL(Effect.NOTICE, Lifetime.SESSION, LogPolicy.ON_CHANGE),
    LOSS_UNOBSERVABLE(Effect.NOTICE, Lifetime.SESSION, LogPolicy.NONE),
    ARRIVAL_FIELD_SKIPPED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY),
    LIVE_FIRST_LIMITED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY),
    CLOCK_BEHIND(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.ON_CHANGE),
    BATCH_OVERHEAD(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.DAILY),

    // The connections to a broker
    FALLBACK_SERVER(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.NONE),
    SERVER_FAILED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.NONE),
    PROTOCOL_DOWNGRADED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.NONE),
    SINGLE_CONNECTION(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.NONE),
    CONNECTIONS_DISPLACED(Effect.DEGRADED, Lifetime.EVENT, LogPolicy.HOURLY),
    FREQUENT_DISCONNECTS(Effect.NOTICE, Lifetime.EVENT, LogPolicy.HOURLY),
    IDLE_TIMEOUT(Effect.NOTICE, Lifetime.EVENT, LogPolicy.HOURLY),
    BANNED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY),
    CONNECTS_LIMITED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY),
    PINGS_IGNORED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY),
    INFLIGHT_LIMITED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY),
    CLIENT_ID_SUBSTITUTED(Effect.NOTICE, Lifetime.CONDITION, LogPolicy.HOURLY);

    /** How long a status shows an event, such as a loss, after it last occurred. */
    public static final Duration EVENT_VISIBLE = Duration.ofMinutes(5);

    /** What a warning does to the status of a bridge or queue. */
    enum Effect {
        /** The status stays unchanged. */
        NOTICE,
        /** The status cannot be {@code ok}. */
        DEGRADED,
        /** The status cannot be {@code ok}, and the warning is reported as message loss, ahead of any other problem. */
        LOSS
    }

    enum Lifetime {
        /** Expires after {@link #EVENT_VISIBLE}. */
        EVENT,
        /** Stays until it is cleared. */
        CONDITION,
        /** Stays until it is cleared, or the source session is rebuilt, possibly with other settings. */
        SESSION
    }

    enum LogPolicy {
        /** The registry does not log the warning: either the code that detects it does, or it is too common to log. */
        NONE,
        /** Logged when the warning becomes active, and when its message changes. */
        ON_CHANGE,
        /** Logged at once, and then with the number of repetitions, at growing intervals. */
        SUMMARIZED,
        /** At most once an hour. */
        HOURLY,
        /** At most once a day. */
        DAILY
    }

    private final Effect effect;
    final Lifetime lifetime;
    final LogPolicy logPolicy;

    WarningKind(Effect effect, Lifetime lifetime, LogPolicy logPolicy) {
        this.effect = effect;
        this.lifetime = lifetime;
        this.logPolicy = logPolicy;
    }

    /** Creates a warning of this kind. */
    public Warning with(String message, String advice) {
        return new Warning(label(), message, advice, effect != Effect.NOTICE, effect == Effect.LOSS);
    }
}
