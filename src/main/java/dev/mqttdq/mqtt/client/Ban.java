package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a broker has banned one of our client IDs for connecting too often, and provides the limit on connects
 * that prevents the next ban. MQTT 3.1.1 reports a ban as "not authorized", so with that version a ban is a guess,
 * whose only effect is to slow connects down. Thread-safe.
 */
final class Ban {

    /** EMQX's {@code flapping_detect} bans the 15th connect of a minute by default. */
    private static final int BELOW_EMQX_LIMIT = 14;

    private static final long LIMIT_NANOS = Duration.ofDays(1).toNanos();

    /** If credentials that have just worked are refused after this many connects in a minute, a ban is assumed. */
    private static final int FREQUENT_CONNECTS = 10;

    /** A refusal that outlasts this is more likely a changed password. */
    private static final long GUESS_NANOS = Duration.ofMinutes(30).toNanos();

    /** Null if there was no ban. */
    private @Nullable Long bannedAtNanos;

    /** The budget of the banned client ID; null once that client is accepted again. */
    private @Nullable ConnectBudget bannedClient;

    private boolean certain;

    /**
     * Returns whether this failed attempt shows a ban. Call it before the attempt is charged to the client's budget.
     */
    synchronized boolean refused(ConnectBudget client, int recentConnects, RemoteException reason, long now) {
        boolean banned = reason.isBan() || (reason.refusesCredentials() && recentConnects >= FREQUENT_CONNECTS);
        if (banned) {
            bannedAtNanos = now;
            bannedClient = client;
            certain = reason.isBan();
        }
        return banned;
    }

    synchronized void accepted(ConnectBudget client) {
        if (client.equals(bannedClient)) {
            bannedClient = null;
        }
    }

    /** Whether refusals are attributed to the ban. */
    synchronized boolean isActive(long now) {
        return bannedClient != null && bannedAtNanos != null && now - bannedAtNanos < GUESS_NANOS;
    }

    private boolean isRecent(long now) {
        return bannedAtNanos != null && now - bannedAtNanos < LIMIT_NANOS;
    }

    /** Returns the maximum number of connects per minute for each client ID; 0 for no limit. */
    synchronized int connectsPerMinute(BrokerSettings broker, long now) {
        int configured = broker.link().maxConnectsPerMinute();
        if (configured > 0) {
            return configured;
        }
        return isRecent(now) || isEmqx(broker) ? BELOW_EMQX_LIMIT : 0;
    }

    /** With EMQX the limit applies before any ban, because even the first ban can destroy the session. */
    private static boolean isEmqx(BrokerSettings broker) {
        Profile profile = broker.profile();
        return profile != null && profile.isEmqx();
    }

    /** Null unless there was a ban within a day. */
    synchronized @Nullable Warning warning(BrokerSettings broker, long now) {
        if (!isRecent(now)) {
            return null;
        }
        String event = " has refused a working login after frequent connects, which may be a ban";
        if (certain) {
            event = " has banned a client ID of this service";
        }
        WarningKind kind = isActive(now) ? WarningKind.BANNED : WarningKind.CONNECTS_LIMITED;
        return kind.with(
                String.format(
                        Locale.ROOT,
                        "%s%s; each client ID connects at most %d times a minute",
                        broker.displayName(),
                        event,
                        connectsPerMinute(broker, now)),
                "Wait for the ban to end, or lift it at the broker. Set %s.max_connects_per_minute below the broker's limit%s"
                        .formatted(broker.key(), certain ? "" : ". If there is no ban, check the credentials"));
    }
}
