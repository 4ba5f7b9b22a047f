package dev.mqttdq.listener.report;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.Refusal;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.listener.publish.PublishRefusal;
import dev.mqttdq.listener.transport.ClientErrors;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.ListenerView;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts what goes wrong for clients as {@code mqtt_dq_listener_*}, logs it, lists it for the API, and shows stuck
 * clients in the status. Each event is one call. The log stays bounded, whatever a client does. Thread-safe.
 */
public final class ClientReports {

    private static final Logger log = LoggerFactory.getLogger(ClientReports.class);

    /**
     * The number of clients whose refusals are rate-limited separately in the log. Beyond the limit for one user, that
     * user's further clients share a rate limit. Beyond the total, all further clients with the same kind of refusal
     * share one.
     */
    private static final int MAX_OWN_WARNINGS = 32;

    private static final int MAX_OWN_WARNINGS_PER_USER = 8;

    private static final int LISTED_LOGINS = 20;

    private record Origin(
            Outcome outcome,
            boolean intended,
            @Nullable String user,
            @Nullable String client) {}

    private final ClientProblems problems;
    private final LongSupplier nanoTime;
    private final InstantSource clock = InstantSource.system();
    private final Counter refusedConnections;
    private final Counter refusedLogins;
    private final Counter refusedSubscriptions;
    private final Counter violations;
    private final Counter resendRequests;
    private final Counter skipped;
    private final Counter expired;
    private final Counter unintended;
    private final RecentRefusals recent = new RecentRefusals();
    private final Map<Origin, RepeatedWarning> refusalWarnings = new HashMap<>();
    private final Map<Outcome, Counter> refused = new EnumMap<>(Outcome.class);
    private final ClientHistory history = new ClientHistory(MemoryBudget.OF_PROCESS, clock);
    private final Map<String, ListenerView.RefusedLogin> recentLogins = new BoundedMap<>(LISTED_LOGINS);

    /** The rate limits of the other log lines, by kind of warning or by format string. */
    private final Map<String, RepeatedWarning> warnings = new ConcurrentHashMap<>();

    public ClientReports(ClientProblems problems, MeterRegistry meters, LongSupplier nanoTime) {
        this.problems = problems;
        this.nanoTime = nanoTime;
        refusedConnections = counter(meters, "refused_connections", "Connections closed at the connection limit");
        refusedLogins = counter(meters, "refused_logins", "Rejected CONNECT packets");
        refusedSubscriptions = counter(meters, "refused_subscriptions", "Rejected subscriptions");
        violations = counter(meters, "violations", "Connections closed for protocol violations");
        resendRequests =
                counter(meters, "resend_requests", "Connections closed because their messages could not be stored");
        skipped = counter(
                meters,
                "skipped_publishes",
                "Published messages that were acknowledged and not stored, because a setting skips them");
        expired = counter(
                meters,
                "expired_publishes",
                "Published messages and wills that expired while they waited for the local broker");
        unintended = counter(meters, "unintended_refusals", "Refused messages and wills that no deny rule asked for");
        for (Outcome outcome : List.of(Outcome.DENIED, Outcome.UNROUTED, Outcome.REJECTED, Outcome.FAILED)) {
            refused.put(
                    outcome,
                    Counter.builder("mqtt_dq_listener_refused_publishes")
                            .description("Published messages and wills that were not stored")
                            .tag("reason", outcome.name().toLowerCase(Locale.ROOT))
                            .register(meters));
        }
    }

    private static Counter counter(MeterRegistry meters, String name, String description) {
        return Counter.builder("mqtt_dq_listener_" + name)
                .description(description)
                .register(meters);
    }

    public ClientHistory history() {
        return history;
    }

    public void refusedConnection(String event) {
        refusedConnections.increment();
        warn("limit", event);
    }

    public void evicted(SocketAddress from) {
        refusedConnections.increment();
        warnFormatted("connection limit reached for pending logins; closed %s", from);
    }

    /**
     * @param username null if it is absent or unknown
     */
    public void refusedLogin(
            @Nullable String username,
            @Nullable String clientId,
            InetSocketAddress from,
            Refusal refusal,
            String reason) {
        // Do not count refusals during a shutdown, a drain or standby, because an alert rule takes this counter as a
        // sign of wrong credentials.
        if (refusal != Refusal.SHUTTING_DOWN && refusal != Refusal.DRAINING_OR_IN_STANDBY) {
            refusedLogins.increment();
        }
        listRefusedLogin(username, clientId, from, reason);
        warnFormatted("login%s from %s refused: %s", username == null ? "" : " of " + username, from, reason);
    }

    /** Reports a connected client that is disconnected because its certificate was revoked. */
    public void revoked(ClientName client, InetSocketAddress from, String reason) {
        listRefusedLogin(client.username(), client.clientId(), from, reason);
        warnFormatted("disconnected %s: %s", client, reason);
    }

    /**
     * Lists a refused login, or a connection that fails before its CONNECT. Repeats share one entry, and so displace no
     * others.
     */
    public synchronized void listRefusedLogin(
            @Nullable String username, @Nullable String clientId, InetSocketAddress from, String reason) {
        history.refused(ClientHistory.Action.LOGIN, username, clientId, null, reason, null);
        String user = username == null ? null : Printable.of(username);
        String address = from.getAddress().getHostAddress();
        String key = address + " " + reason + " " + user;
        ListenerView.RefusedLogin earlier = recentLogins.remove(key);
        recentLogins.put(
                key,
                new ListenerView.RefusedLogin(
                        clock.instant(), user, address, reason, earlier == null ? 1 : earlier.count() + 1));
    }

    /** Newest first. */
    public synchronized List<ListenerView.RefusedLogin> refusedLogins() {
        List<ListenerView.RefusedLogin> all = new ArrayList<>(recentLogins.values());
        Collections.reverse(all);
        return all;
    }

    public ListenerView.@Nullable LastRefusal lastRefusal() {
        return recent.latest();
    }

    public void resendRequested(ClientName client, String cause) {
        resendRequests.increment();
        warnFormatted("disconnected %s, so that it sends its unacknowledged messages again: %s", client, cause);
    }

    /** @param client a name or an address */
    public void violation(Object client, String what) {
        violations.increment();
        warnFormatted("closed the connection of %s: %s", client, what);
    }

    public void tooLarge(ClientName client, String topic) {
        warnFormatted(
                "the Maximum Packet Size of %s is too small for a message from %s; keeping it for other consumers",
                client, topic);
    }

    /**
     * Reports the failed connection of the client with this name or address, and distinguishes client errors from
     * internal ones.
     */
    public void failed(Object client, Throwable failure) {
        Optional<String> clientError = ClientErrors.describe(failure);
        if (clientError.isPresent()) {
            violation(client, clientError.get());
        } else if (!(failure instanceof IOException)) {
            repeated("bug")
                    .warn(suppressed -> log.error(
                            "Listener: unexpected failure of the connection of {}; please report this bug",
                            Printable.of(client.toString()),
                            ClientErrors.withoutMessage(failure)));
        }
        // Anything else is a connection reset, which is not worth logging.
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

    /**
     * Counts, logs and lists a refused message, and shows it in the status unless a deny rule intends it.
     *
     * @param rule the index of the deny rule that has matched; null if none has
     * @param closes whether the refusal closes the connection, so that the client is likely to resend the message for
     *     ever
     */
    public ListenerView.LastRefusal refusedPublish(
            ClientName name,
            String topic,
            List<Destination> route,
            PublishRefusal refusal,
            @Nullable Integer rule,
            boolean closes) {
        String client = name.toString();
        String user = name.username();
        Outcome outcome = refusal.outcome();
        Objects.requireNonNull(refused.get(outcome)).increment();
        String event = refusalOfMessage(client, Printable.of(topic))
                + (closes ? " and disconnected it: " : ": ")
                + refusal.reason();
        log(warningOf(new Origin(outcome, refusal.isIntended(), user, client)), event + ". " + refusal.advice());
        if (!refusal.isIntended()) {
            unintended.increment();
            // FAILED means that the destination is unavailable. Its own status already shows that, so this warning does
            // not degrade the status.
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
        history.refused(ClientHistory.Action.PUBLISH, user, name.clientId(), topic, refusal.reason(), rule);
        return listRefusal(name, ClientHistory.Action.PUBLISH.label(), topic, refusal.shortReason(), rule);
    }

    private static String refusalOfMessage(String client, String shownTopic) {
        return "refused a message for " + shownTopic + " from " + Printable.of(client);
    }

    /**
     * Removes the publishes that these rules allow from the lists and the status, so that a corrected client does not
     * look refused. They remain in the counters and the log.
     */
    public void rulesChanged(AccessControl access) {
        for (ListenerView.LastRefusal corrected : recent.remove(refusal -> isAllowedNow(refusal, access))) {
            String client = new ClientName(corrected.username(), corrected.clientid()).toString();
            problems.remove(
                    client, "the listener " + refusalOfMessage(client, Objects.requireNonNull(corrected.topic())));
        }
        history.forgetPublishes(refusal -> {
            ClientName client = new ClientName(refusal.username(), Objects.toString(refusal.clientid(), ""));
            return isAllowedNow(client, refusal.topic(), refusal.reason(), access);
        });
    }

    /** Whether earlier rules have denied this publish, and these allow it. */
    public static boolean isAllowedNow(ListenerView.LastRefusal refusal, AccessControl access) {
        ClientName client = new ClientName(refusal.username(), refusal.clientid());
        return ClientHistory.Action.PUBLISH.label().equals(refusal.action())
                && isAllowedNow(client, refusal.topic(), refusal.reason(), access);
    }

    private static boolean isAllowedNow(
            ClientName client, @Nullable String topic, String reason, AccessControl access) {
        return topic != null
                && reason.startsWith(PublishRefusal.DENIED.reason())
                && access.allowsPublishing(client, topic);
    }

    public static boolean isOfSubscription(ListenerView.LastRefusal refusal, String topic) {
        return ClientHistory.Action.SUBSCRIBE.label().equals(refusal.action())
                && Printable.of(topic).equals(refusal.topic());
    }

    /** Lists a packet that is refused before its topic is known. */
    public ListenerView.LastRefusal refusedPacket(ClientName name, String reason) {
        return listRefusal(name, null, null, reason, null);
    }

    private ListenerView.LastRefusal listRefusal(
            ClientName name, @Nullable String action, @Nullable String topic, String reason, @Nullable Integer rule) {
        String shownTopic = topic == null ? null : Printable.of(topic);
        ListenerView.LastRefusal refusal = new ListenerView.LastRefusal(
                clock.instant(), name.clientId(), name.username(), shownTopic, reason, action, rule);
        recent.add(refusal);
        return refusal;
    }

    private static List<String> flowsOf(List<Destination> route) {
        return route.stream()
                .filter(one -> one.kind() != Destination.Kind.BROKER)
                .map(one -> one.kind() == Destination.Kind.QUEUE ? ListenerSources.nameOfQueue(one.name()) : one.name())
                .toList();
    }

    /**
     * Returns the rate limit for logging a refusal. As far as the limits allow, each client has its own, so that one
     * client's refusals do not suppress the log lines of another.
     */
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

    /**
     * Counts, logs and lists a refused subscription.
     *
     * @param queues the queues that the topic refers to, whose status shows the refusal; empty if it refers to none
     * @param rule the index of the deny rule that has matched; null if none has
     * @param intended whether a deny rule names the client's user, in which case the status does not show the refusal
     */
    public ListenerView.LastRefusal refusedSubscription(
            ClientName name,
            String topic,
            List<String> queues,
            String reason,
            @Nullable Integer rule,
            String advice,
            boolean intended) {
        refusedSubscriptions.increment();
        history.refused(ClientHistory.Action.SUBSCRIBE, name.username(), name.clientId(), topic, reason, rule);
        warnFormatted("%s cannot subscribe to %s: %s", name, topic, reason);
        if (!intended) {
            showRefusedSubscription(name.toString(), topic, queues, reason, advice);
        }
        return listRefusal(name, ClientHistory.Action.SUBSCRIBE.label(), topic, reason, rule);
    }

    private void showRefusedSubscription(
            String client, String topic, List<String> queues, String reason, String advice) {
        Warning warning = WarningKind.SUBSCRIPTION_REFUSED.with(refusalOf(client, topic) + reason, advice);
        List<String> flows = queues.stream().map(ListenerSources::nameOfQueue).toList();
        problems.add(client, warning, flows, nanoTime.getAsLong());
    }

    private static String refusalOf(String client, String topic) {
        return "the listener refused the subscription of " + Printable.of(client) + " to " + Printable.of(topic) + ": ";
    }

    /** Removes an earlier refusal of this subscription from the lists and the status. */
    public void grantedSubscription(ClientName name, String topic) {
        String client = name.toString();
        problems.remove(client, refusalOf(client, topic));
        recent.remove(refusal -> name.equals(new ClientName(refusal.username(), refusal.clientid()))
                && isOfSubscription(refusal, topic));
        history.granted(name.username(), name.clientId(), topic);
    }

    /**
     * Reports a subscription that receives nothing. It was granted nevertheless, because its queue may still be created
     * or changed.
     */
    public void silentSubscription(String client, String topic, String cause, String advice) {
        String event = "the subscription of " + Printable.of(client) + " to " + Printable.of(topic)
                + " receives nothing: " + cause;
        warnAndShow(client, WarningKind.SUBSCRIPTION_SILENT, event, advice);
    }

    /**
     * Reports a client that has no subscription while messages wait for it.
     *
     * @param group the group in which the messages wait; null if the whole queue has no consumer
     */
    public void missingSubscription(String client, String queue, @Nullable String group) {
        String forGroup = group == null ? "" : "for " + Printable.of(group) + " ";
        String event = "client " + Printable.of(client)
                + " asked to resume a session that has no subscription, and has not subscribed, while messages wait "
                + forGroup + "in queue " + Printable.of(queue);
        String advice = "Restart that client, and make it subscribe at each connect";
        warn(WarningKind.SUBSCRIPTION_MISSING.label(), event + ". " + advice);
        // Problems are kept per client and list of flows. Naming the queue keeps this entry from replacing the client's
        // entry for another queue.
        problems.add(
                client,
                WarningKind.SUBSCRIPTION_MISSING.with(event, advice),
                List.of(ListenerSources.nameOfQueue(queue)),
                nanoTime.getAsLong());
    }

    /** Reports a plain filter that was granted, but has no queue any more after a change of the queues or the rules. */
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
        String destinations = "the listener";
        if (!route.isEmpty()) {
            destinations = route.stream().map(Destination::toString).collect(Collectors.joining(" and "));
        }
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
        log(repeated(kind), line);
    }

    /**
     * @param line a format with one {@code %s} for each argument; the arguments may be untrusted input
     */
    private void warnFormatted(String line, Object... others) {
        repeated(line).warn(suppressed -> {
            Object[] printable =
                    Stream.of(others).map(String::valueOf).map(Printable::of).toArray();
            log.warn("Listener: {}{}", line.formatted(printable), RepeatedWarning.suppressed(suppressed));
        });
    }

    private RepeatedWarning repeated(String kind) {
        return warnings.computeIfAbsent(kind, first -> new RepeatedWarning(nanoTime));
    }

    private static void log(RepeatedWarning warning, String line) {
        warning.warn(log, "Listener: {}", line);
    }
}
