package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes a client's repeated disconnects for the operator, as a pure function of the recent ones at its broker. The
 * result is at best a guess, so no delivery decision may depend on it.
 */
final class CloseDiagnosis {
    static final Duration PERIOD = Duration.ofMinutes(5);

    private static final int CLOSES_FOR_PATTERN = 3;
    private static final int CLOSES_FOR_REPORT = 5;

    /**
     * A connection that another client with the same ID takes over lasts at most this long, which exceeds the longest
     * reconnect delay of such a client.
     */
    static final Duration SHORT_LIVED = Duration.ofSeconds(90);

    /**
     * Regular closes after less than this are not attributed to a timer, because a client with the same ID that
     * reconnects at once causes them too.
     */
    private static final Duration MIN_TIMER = Duration.ofMillis(3_500);

    private static final Pattern WITH_SITE_ID = Pattern.compile("dq-[0-9a-f]{8}-.*");

    /** @param besideOwnConnect whether this service was opening another connection with the same credentials */
    record Close(long atNanos, Disconnect facts, boolean besideOwnConnect) {}

    private CloseDiagnosis() {}

    /**
     * Returns the warning for the client of the last close, or null.
     *
     * @param closes oldest first
     * @param limited whether the broker is proven to allow only one connection
     */
    static @Nullable Warning of(BrokerSettings broker, List<Close> closes, boolean limited) {
        Close last = closes.get(closes.size() - 1);
        String clientId = last.facts.clientId();
        if (last.facts.code() == ReasonCodes.SESSION_TAKEN_OVER && !last.besideOwnConnect) {
            String hint = "";
            if (WITH_SITE_ID.matcher(clientId).matches()) {
                hint = "; a disk image may have been cloned with its site-id file, so give this site its own node name";
            }
            return WarningKind.CLIENT_ID_CONFLICT.with(
                    "session taken over: another client uses the same client ID '" + Printable.of(clientId) + "'"
                            + hint,
                    "Give each site its own clientid_prefix");
        }
        List<Close> own = closes.stream()
                .filter(close -> close.facts.clientId().equals(clientId))
                .toList();
        if (own.size() < CLOSES_FOR_PATTERN) {
            return null;
        }
        List<Close> series = own.subList(own.size() - CLOSES_FOR_PATTERN, own.size());
        List<Close> recent = own.stream()
                .filter(close -> last.atNanos - close.atNanos <= PERIOD.toNanos())
                .toList();
        if (limited && series.stream().allMatch(Close::besideOwnConnect)) {
            return WarningKind.CONNECTIONS_DISPLACED.with(
                    broker.displayName()
                            + " allows one connection for these credentials, and several source sessions keep displacing each other",
                    "Set " + broker.key() + ".clientid, so that all bridges subscribe in one session");
        }
        if (isIdleTimer(series) && !isCutWhateverTheTraffic(series, closes)) {
            return idleTimeout(broker, seconds(last.facts.idle()));
        }
        if (recent.size() < CLOSES_FOR_REPORT) {
            return null;
        }
        return WarningKind.FREQUENT_DISCONNECTS.with(
                "the connection to " + broker.displayName() + " is unstable: it was " + observed(recent),
                "Check the link, and the broker's log for the client ID '" + Printable.of(clientId) + "'");
    }

    private static boolean isIdleTimer(List<Close> series) {
        return series.stream().allMatch(close -> close.facts.mayBeTakeover() && close.facts.hadNothingInFlight())
                && isTimer(series, Disconnect::idle);
    }

    /**
     * Whether the closes came after nearly equal times, as from a timer. The jittered back-off of a client with the
     * same ID would vary more.
     */
    private static boolean isTimer(List<Close> series, Function<Disconnect, Duration> time) {
        LongSummaryStatistics millis = series.stream()
                .mapToLong(close -> time.apply(close.facts).toMillis())
                .summaryStatistics();
        return millis.getMin() >= MIN_TIMER.toMillis()
                && millis.getMax() - millis.getMin() <= Math.max(300, millis.getMin() / 50);
    }

    /**
     * Whether the connections are cut at regular intervals, which on an idle connection looks like an idle timeout.
     * There are two signs: connections that had traffic also lasted equally long, or another connection was closed
     * after a shorter idle time.
     */
    private static boolean isCutWhateverTheTraffic(List<Close> series, List<Close> all) {
        Disconnect last = series.get(series.size() - 1).facts;
        boolean hadTraffic = last.lifetime().minus(last.idle()).compareTo(MIN_TIMER) > 0;
        if (hadTraffic && isTimer(series, Disconnect::lifetime)) {
            return true;
        }
        long sinceNanos = series.get(0).atNanos;
        Duration busy = last.idle().minus(MIN_TIMER.dividedBy(2));
        return all.stream()
                .filter(close -> close.atNanos - sinceNanos >= 0 && close.facts.mayBeTakeover())
                .anyMatch(close -> close.facts.idle().compareTo(busy) < 0);
    }

    private static String observed(List<Close> recent) {
        LongSummaryStatistics lifetimes = recent.stream()
                .mapToLong(close -> seconds(close.facts.lifetime()))
                .summaryStatistics();
        return String.format(
                Locale.ROOT,
                "closed %d times in %d minutes, after %s%d s",
                recent.size(),
                PERIOD.toMinutes(),
                lifetimes.getMin() == lifetimes.getMax() ? "" : lifetimes.getMin() + " to ",
                lifetimes.getMax());
    }

    private static long seconds(Duration time) {
        return time.plusMillis(500).toSeconds();
    }

    private static Warning idleTimeout(BrokerSettings broker, long seconds) {
        return WarningKind.IDLE_TIMEOUT.with(
                String.format(
                        Locale.ROOT,
                        "connections to %s are closed after %d s without traffic, probably by the idle timeout of a proxy, a firewall or the broker",
                        broker.displayName(),
                        seconds),
                String.format(
                        Locale.ROOT,
                        "Set keepalive_s below %d in %s and its bridges, or raise the timeout. If that does not help, check the broker's log",
                        seconds,
                        broker.key()));
    }
}
