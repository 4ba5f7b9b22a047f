package dev.mqttdq.listener.report;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.Refusal;
import dev.mqttdq.listener.transport.ClientErrors;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.ListenerView;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the listener's events as {@code mqtt_dq_listener_*} and logs client errors, at most one line per kind in five
 * seconds, whatever a client does. Thread-safe.
 */
public final class ListenerReports {

    private static final Logger log = LoggerFactory.getLogger(ListenerReports.class);
    private static final int LISTED_LOGINS = 20;

    private final LongSupplier nanoTime;
    private final Counter refusedConnections;
    private final Counter refusedLogins;
    private final Counter refusedSubscriptions;
    private final Counter violations;
    private final Counter resendRequests;
    private final ClientHistory history = new ClientHistory(MemoryBudget.OF_PROCESS, InstantSource.system());
    private final Map<String, ListenerView.RefusedLogin> recentLogins = new LinkedHashMap<>();
    private volatile ListenerView.@Nullable LastRefusal lastRefusal;

    /** The warnings, by message format. */
    private final Map<String, RepeatedWarning> warnings = new ConcurrentHashMap<>();

    public ListenerReports(MeterRegistry meters, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        refusedConnections = counter(meters, "refused_connections", "Connections closed at the connection limit");
        refusedLogins = counter(meters, "refused_logins", "Rejected CONNECT packets");
        refusedSubscriptions = counter(meters, "refused_subscriptions", "Rejected subscriptions");
        violations = counter(meters, "violations", "Connections closed for protocol violations");
        resendRequests =
                counter(meters, "resend_requests", "Connections closed because their messages could not be stored");
    }

    private static Counter counter(MeterRegistry meters, String name, String description) {
        return Counter.builder("mqtt_dq_listener_" + name)
                .description(description)
                .register(meters);
    }

    /**
     * @param line a format with one {@code %s} for each argument; the arguments may be untrusted input
     */
    private void warn(String line, Object... others) {
        repeated(line).warn(suppressed -> {
            Object[] printable =
                    Stream.of(others).map(String::valueOf).map(Printable::of).toArray();
            log.warn("Listener: {}{}", line.formatted(printable), RepeatedWarning.suppressed(suppressed));
        });
    }

    private RepeatedWarning repeated(String line) {
        return warnings.computeIfAbsent(line, first -> new RepeatedWarning(nanoTime));
    }

    public ClientHistory history() {
        return history;
    }

    public void refusedConnection(String event) {
        refusedConnections.increment();
        repeated("limit").warn(suppressed -> log.warn("Listener: {}{}", event, RepeatedWarning.suppressed(suppressed)));
    }

    public void evicted(SocketAddress from) {
        refusedConnections.increment();
        warn("connection limit reached for pending logins; closed %s", from);
    }

    /**
     * @param username null if it is absent or unknown
     */
    public void refusedLogin(
            @Nullable String username,
            @Nullable String clientId,
            InetSocketAddress from,
            Refusal refusal,
            String reason,
            Instant at) {
        // An alert takes this counter for a sign of wrong credentials.
        if (refusal != Refusal.SHUTTING_DOWN && refusal != Refusal.DRAINING_OR_IN_STANDBY) {
            refusedLogins.increment();
        }
        listRefusedLogin(username, clientId, from, reason, at);
        warn("login%s from %s refused: %s", username == null ? "" : " of " + username, from, reason);
    }

    /** A connected client has lost its authentication. */
    public void revoked(ClientName client, InetSocketAddress from, String reason, Instant at) {
        listRefusedLogin(client.username(), client.clientId(), from, reason, at);
        warn("disconnected %s: %s", client, reason);
    }

    /**
     * Lists a refused login, or a connection that fails before its CONNECT. Repeats share one entry, and so displace no
     * others.
     */
    public synchronized void listRefusedLogin(
            @Nullable String username, @Nullable String clientId, InetSocketAddress from, String reason, Instant at) {
        history.refused(ClientHistory.Action.LOGIN, username, clientId, null, reason);
        String user = username == null ? null : Printable.of(username);
        String address = from.getAddress().getHostAddress();
        String key = address + " " + reason + " " + user;
        ListenerView.RefusedLogin earlier = recentLogins.remove(key);
        recentLogins.put(
                key,
                new ListenerView.RefusedLogin(at, user, address, reason, earlier == null ? 1 : earlier.count() + 1));
        if (recentLogins.size() > LISTED_LOGINS) {
            recentLogins.remove(recentLogins.keySet().iterator().next());
        }
    }

    /** Newest first. */
    public synchronized List<ListenerView.RefusedLogin> refusedLogins() {
        List<ListenerView.RefusedLogin> all = new ArrayList<>(recentLogins.values());
        Collections.reverse(all);
        return all;
    }

    public void refusedSubscription(ClientName client, String topic, String reason) {
        refusedSubscriptions.increment();
        history.refused(ClientHistory.Action.SUBSCRIBE, client.username(), client.clientId(), topic, reason);
        warn("%s cannot subscribe to %s: %s", client, topic, reason);
    }

    public void remember(ListenerView.LastRefusal refusal) {
        lastRefusal = refusal;
    }

    public ListenerView.@Nullable LastRefusal lastRefusal() {
        return lastRefusal;
    }

    public void resendRequested(ClientName client, String cause) {
        resendRequests.increment();
        warn("disconnected %s, so that it sends its unacknowledged messages again: %s", client, cause);
    }

    /** @param client a name or an address */
    public void violation(Object client, String what) {
        violations.increment();
        warn("closed the connection of %s: %s", client, what);
    }

    public void tooLarge(ClientName client, String topic) {
        warn(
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
}
