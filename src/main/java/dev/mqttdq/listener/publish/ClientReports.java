package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.ingress.session.monitor.SourceWarning;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs what goes wrong for authenticated clients, and shows those that are stuck in the status. Logs at most
 * one line per kind in five seconds. Thread-safe.
 */
public final class ClientReports {

    private static final Logger log = LoggerFactory.getLogger(ClientReports.class);

    private final ClientProblems problems;
    private final LongSupplier nanoTime;
    private final Counter skipped;
    private final Map<Outcome, Counter> refused = new EnumMap<>(Outcome.class);
    private final Map<Object, RepeatedWarning> warnings = new ConcurrentHashMap<>();

    public ClientReports(ClientProblems problems, MeterRegistry meters, LongSupplier nanoTime) {
        this.problems = problems;
        this.nanoTime = nanoTime;
        skipped = Counter.builder("mqtt_dq_listener_skipped_publishes")
                .description("Published messages that were acknowledged and not stored, because a setting skips them")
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

    public long refusedPublishes() {
        return refused.values().stream()
                .mapToLong(counter -> (long) counter.count())
                .sum();
    }

    /** @param closes whether the refusal closes the connection, so that the client is likely to repeat it for ever */
    public void refusedPublish(String client, String topic, PublishRefusal refusal, boolean closes) {
        Outcome outcome = refusal.outcome();
        Objects.requireNonNull(refused.get(outcome)).increment();
        String event = "refused a message for " + Printable.of(topic) + " from " + Printable.of(client)
                + (closes ? " and disconnected it: " : ": ") + refusal.reason();
        warn(outcome, event + ". " + refusal.advice());
        // A denial that blocks nothing, or only a user that the rule names, is what the rule asks for.
        if ((closes && !refusal.equals(PublishRefusal.LOCKED_OUT)) || outcome != Outcome.DENIED) {
            // A destination that is not available has a status of its own.
            show(
                    client,
                    ClientProblems.PUBLISH_REFUSED,
                    "the listener " + event,
                    refusal.advice(),
                    outcome != Outcome.FAILED);
        }
    }

    public void refusedSubscription(String client, String topic, String reason, String advice) {
        String event =
                "the listener refused the subscription of " + Printable.of(client) + " to " + Printable.of(topic);
        show(client, ClientProblems.SUBSCRIPTION_REFUSED, event + ": " + reason, advice, true);
    }

    public void stalled(String client, String topic, List<Destination> route, Duration waited) {
        String destinations = route.isEmpty()
                ? "the listener"
                : route.stream().map(Destination::toString).collect(Collectors.joining(" and "));
        String event = "a message for %s from %s has waited over %d s for %s"
                .formatted(Printable.of(topic), Printable.of(client), waited.toSeconds(), destinations);
        String advice = "Check the status of that destination; if it is ok, raise the heap size for large uploads";
        warn(ClientProblems.PUBLISH_WAITING, event + ". " + advice);
        show(client, ClientProblems.PUBLISH_WAITING, event, advice, false);
    }

    public void keepAliveExpired(String client) {
        warn(
                "keep-alive",
                "closed the connection of " + Printable.of(client)
                        + ": keep-alive timeout. Check the client and its network");
    }

    private void show(String client, String kind, String message, String advice, boolean degraded) {
        problems.add(client, new SourceWarning(kind, message, advice, degraded), nanoTime.getAsLong());
    }

    private void warn(Object kind, String line) {
        warnings.computeIfAbsent(kind, any -> new RepeatedWarning(nanoTime))
                .warn(suppressed -> log.warn("Queue listener: {}{}", line, RepeatedWarning.suppressed(suppressed)));
    }
}
