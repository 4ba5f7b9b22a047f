package dev.mqttdq.listener.report;

import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.listener.publish.PublishRefusal;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs what goes wrong for authenticated clients, and shows those that are stuck in the status. Thread-safe.
 */
public final class ClientReports {

    private static final Logger log = LoggerFactory.getLogger(ClientReports.class);

    /** Beyond these, clients share the log lines of their user, and users those of their kind. */
    private static final int MAX_OWN_WARNINGS = 32;

    private static final int MAX_OWN_WARNINGS_PER_USER = 8;

    private record Origin(
            Outcome outcome,
            boolean intended,
            @Nullable String user,
            @Nullable String client) {}

    private final ClientProblems problems;
    private final LongSupplier nanoTime;
    private final Counter skipped;
    private final Counter expired;
    private final Counter unintended;
    private final RecentRefusals recent = new RecentRefusals();
    private final Map<Origin, RepeatedWarning> refusalWarnings = new HashMap<>();
    private final Map<Outcome, Counter> refused = new EnumMap<>(Outcome.class);
    private final Map<String, RepeatedWarning> warnings = new ConcurrentHashMap<>();

    public ClientReports(ClientProblems problems, MeterRegistry meters, LongSupplier nanoTime) {
        this.problems = problems;
        this.nanoTime = nanoTime;
        skipped = Counter.builder("mqtt_dq_listener_skipped_publishes")
                .description("Published messages that were acknowledged and not stored, because a setting skips them")
                .register(meters);
        expired = Counter.builder("mqtt_dq_listener_expired_publishes")
                .description("Published messages and wills that expired while they waited for the local broker")
                .register(meters);
        unintended = Counter.builder("mqtt_dq_listener_unintended_refusals")
                .description("Refused messages and wills that no deny rule asked for")
                .register(meters);
        for (Outcome outcome : List.of(Outcome.DENIED, Outcome.UNROUTED, Outcome.REJECTED, Outcome.FAILED)) {
            refused.put(
                    outcome,
                    Counter.builder("mqtt_dq_listener_refused_publishes")
                            .description("Published messages and wills that were not stored")
                            .tag("reason", outcome.name().toLowerCase(Locale.ROOT))
                            .register(meters));
        }
    }

    public void skipped() {
        skipped.increment();
    }

    public void expired(String client, String topic) {
        expired.increment();
        warn(
                "expired",
                "dropped a message for " + Printable.of(topic) + " from " + Printable.of(client)
                        + ": its Message Expiry Interval passed while it waited for the local broker. Check that broker");
    }

    public RecentRefusals recentRefusals() {
        return recent;
    }

    public long refusedPublishes() {
        return refused.values().stream()
                .mapToLong(counter -> (long) counter.count())
                .sum();
    }

    /** @param closes whether the refusal closes the connection, so that the client is likely to repeat it for ever */
    public void refusedPublish(
            String client,
            @Nullable String user,
            String topic,
            List<Destination> route,
            PublishRefusal refusal,
            boolean closes) {
        Outcome outcome = refusal.outcome();
        Objects.requireNonNull(refused.get(outcome)).increment();
        String event = "refused a message for " + Printable.of(topic) + " from " + Printable.of(client)
                + (closes ? " and disconnected it: " : ": ") + refusal.reason();
        log(warningOf(new Origin(outcome, refusal.isIntended(), user, client)), event + ". " + refusal.advice());
        if (!refusal.isIntended()) {
            unintended.increment();
            // A destination that is not available has a status of its own.
            boolean degraded = outcome != Outcome.FAILED;
            problems.add(
                    client,
                    new Warning(
                            WarningKind.PUBLISH_REFUSED.label(),
                            "the listener " + event,
                            refusal.advice(),
                            degraded,
                            !closes),
                    flowsOf(route),
                    nanoTime.getAsLong());
        }
    }

    private static List<String> flowsOf(List<Destination> route) {
        return route.stream()
                .filter(one -> one.kind() != Destination.Kind.BROKER)
                .map(one -> one.kind() == Destination.Kind.QUEUE ? ListenerSources.nameOfQueue(one.name()) : one.name())
                .toList();
    }

    /** One client's refusals must not suppress the log lines of another. */
    private synchronized RepeatedWarning warningOf(Origin origin) {
        RepeatedWarning own = refusalWarnings.get(origin);
        if (own != null) {
            return own;
        }
        refusalWarnings.values().removeIf(RepeatedWarning::hasEnded);
        long ofUser = refusalWarnings.keySet().stream()
                .filter(known -> Objects.equals(known.user, origin.user))
                .count();
        Origin key = origin;
        if (refusalWarnings.size() >= MAX_OWN_WARNINGS) {
            key = new Origin(origin.outcome, origin.intended, null, null);
        } else if (ofUser >= MAX_OWN_WARNINGS_PER_USER) {
            key = new Origin(origin.outcome, origin.intended, origin.user, null);
        }
        return refusalWarnings.computeIfAbsent(key, any -> new RepeatedWarning(nanoTime));
    }

    /** @param queues those that the topic means; without any, the client may depend on a broker to keep publishing */
    public void refusedSubscription(String client, String topic, List<String> queues, String reason, String advice) {
        String event =
                "the listener refused the subscription of " + Printable.of(client) + " to " + Printable.of(topic);
        Warning warning = WarningKind.SUBSCRIPTION_REFUSED.with(event + ": " + reason, advice);
        List<String> flows = queues.stream().map(ListenerSources::nameOfQueue).toList();
        problems.add(client, warning, flows, nanoTime.getAsLong());
    }

    /** The subscription is granted, because its queue may still be created or changed. */
    public void silentSubscription(String client, String topic, String cause, String advice) {
        String event = "the subscription of " + Printable.of(client) + " to " + Printable.of(topic)
                + " receives nothing: " + cause;
        warnAndShow(client, WarningKind.SUBSCRIPTION_SILENT, event, advice);
    }

    public void missingSubscription(String client, String queue, String group) {
        String event = "client " + Printable.of(client)
                + " asked to resume a session that has no subscription, and has not subscribed, while messages wait for "
                + Printable.of(group) + " in queue " + Printable.of(queue);
        warnAndShow(
                client,
                WarningKind.SUBSCRIPTION_MISSING,
                event,
                "Restart that client, and make it subscribe at each connect");
    }

    /** A plain filter was granted, and a change of the queues or the rules has left it without a queue. */
    public void unservedSubscription(String client, String topic, String cause, String advice) {
        String event = "the subscription of " + Printable.of(client) + " to " + Printable.of(topic)
                + " no longer has a queue: " + cause;
        warnAndShow(client, WarningKind.SUBSCRIPTION_MISSING, event, advice);
    }

    public void subscribed(String client) {
        problems.remove(client, WarningKind.SUBSCRIPTION_MISSING);
    }

    public void acknowledgementTimedOut(String client, String queue) {
        warn(
                "ack_timeout",
                "closed the connection of " + Printable.of(client)
                        + ": it did not acknowledge a message within the ack_timeout of queue " + Printable.of(queue)
                        + ". Its next connection gets the message again");
    }

    public void waitsForBroker(String client, String topic) {
        PublishRefusal outage = PublishRefusal.BROKER_UNREACHABLE;
        String event =
                "a message for " + Printable.of(topic) + " from " + Printable.of(client) + " waits: " + outage.reason();
        warnAndShow(client, WarningKind.PUBLISH_WAITING_FOR_BROKER, event, outage.advice());
    }

    public void stalled(String client, String topic, List<Destination> route, Duration waited) {
        String destinations = route.isEmpty()
                ? "the listener"
                : route.stream().map(Destination::toString).collect(Collectors.joining(" and "));
        String event = String.format(
                Locale.ROOT,
                "a message for %s from %s has waited over %d s for %s",
                Printable.of(topic),
                Printable.of(client),
                waited.toSeconds(),
                destinations);
        String advice = "Check the status of that destination; if it is ok, raise the heap size for large uploads";
        warnAndShow(client, WarningKind.PUBLISH_WAITING, event, advice);
    }

    private void warnAndShow(String client, WarningKind kind, String event, String advice) {
        warn(kind.label(), event + ". " + advice);
        problems.add(client, kind.with(event, advice), nanoTime.getAsLong());
    }

    public void keepAliveExpired(String client) {
        warn(
                "keep-alive",
                "closed the connection of " + Printable.of(client)
                        + ": keep-alive timeout. Check the client and its network");
    }

    private void warn(String kind, String line) {
        log(warnings.computeIfAbsent(kind, any -> new RepeatedWarning(nanoTime)), line);
    }

    private static void log(RepeatedWarning warning, String line) {
        warning.warn(suppressed -> log.warn("Listener: {}{}", line, RepeatedWarning.suppressed(suppressed)));
    }
}
