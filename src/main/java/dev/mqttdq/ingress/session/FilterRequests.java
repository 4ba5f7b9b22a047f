package dev.mqttdq.ingress.session;

import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the SUBSCRIBE of each filter of a session, so that only refused filters are requested again. Belongs to the
 * session's loop.
 *
 * <p>Some brokers refuse a filter by closing the connection. After a close with unanswered requests, filters are
 * therefore requested one at a time. One that is unanswered at repeated closes is a <i>suspect</i> and is held back,
 * which lets the others work between its retries. A bad link looks the same, so it counts as refused only when a retry
 * ends a connection that had been stable.
 */
final class FilterRequests {

    /**
     * A connection that has lasted this long counts as stable. That is shorter than the wait for the first retry, so a
     * connection can become stable before a suspect is retried.
     */
    private static final Duration STABLE_LIFETIME = Duration.ofSeconds(4);

    private final Set<TopicFilter> due = new LinkedHashSet<>();
    private final Set<TopicFilter> unanswered = new LinkedHashSet<>();
    private final Set<TopicFilter> granted = new LinkedHashSet<>();

    /** The refused filters, each with the cause. */
    private final Map<TopicFilter, String> refused = new LinkedHashMap<>();

    /**
     * For each filter, the consecutive closes while only that filter was unanswered. The counts outlive the connection.
     */
    private final Map<TopicFilter, Integer> closes = new HashMap<>();

    /** The suspects that wait for a retry. */
    private final Set<TopicFilter> heldBack = new LinkedHashSet<>();

    /** The suspects whose retry has ended a stable connection. Outlives the connection. */
    private final Set<TopicFilter> fatal = new HashSet<>();

    private @Nullable Qos lowestQos;
    private boolean isolating;

    /** @param held the filters that the session has, and that must not be requested again */
    void begin(List<TopicFilter> filters, List<TopicFilter> held) {
        clear();
        for (TopicFilter filter : filters) {
            if (held.contains(filter)) {
                granted.add(filter);
            } else if (fatal.contains(filter)) {
                refused.put(filter, "it closes the connection on receiving this subscription");
            } else if (closes.getOrDefault(filter, 0) >= Disconnect.CLOSES_FOR_SUSPICION) {
                heldBack.add(filter);
            } else {
                due.add(filter);
            }
        }
    }

    /** The filters to request now; none if all are granted or refused. */
    List<TopicFilter> next() {
        List<TopicFilter> next = due.stream()
                .sorted(Comparator.comparing(filter -> closes.getOrDefault(filter, 0)))
                .limit(isolating ? 1 : due.size())
                .toList();
        next.forEach(due::remove);
        return next;
    }

    boolean hasNext() {
        return !due.isEmpty();
    }

    void sent(TopicFilter filter) {
        unanswered.add(filter);
    }

    /** Returns whether the filter was granted. */
    boolean answered(TopicFilter filter, Suback suback) {
        unanswered.remove(filter);
        closes.remove(filter);
        fatal.remove(filter);
        RemoteException refusal = suback.refusal();
        if (refusal != null) {
            refused.put(filter, String.valueOf(refusal.getMessage()));
            return false;
        }
        granted.add(filter);
        lowestQos = lowestQos == null ? suback.grantedQos() : lowestQos.atMost(suback.grantedQos());
        isolating &= !due.isEmpty() || needsRetry() || !unanswered.isEmpty();
        return true;
    }

    boolean needsRetry() {
        return !refused.isEmpty() || !heldBack.isEmpty();
    }

    void retry() {
        due.addAll(heldBack);
        heldBack.clear();
        due.addAll(refused.keySet());
        refused.clear();
    }

    /** @param working filters that are known to be granted, and so did not cause the disconnect */
    void disconnected(RemoteException reason, List<TopicFilter> working) {
        working.forEach(unanswered::remove);
        boolean suspected = !unanswered.isEmpty() && reason.mayRefuseSubscription();
        isolating |= suspected;
        if (suspected && unanswered.size() == 1) {
            TopicFilter filter = unanswered.iterator().next();
            boolean wasStable =
                    Objects.requireNonNull(reason.disconnect()).lifetime().compareTo(STABLE_LIFETIME) >= 0;
            if (closes.merge(filter, 1, Integer::sum) > Disconnect.CLOSES_FOR_SUSPICION && wasStable) {
                fatal.add(filter);
            }
        }
        clear();
    }

    /** Forgets the requests of the current connection. */
    void clear() {
        due.clear();
        unanswered.clear();
        granted.clear();
        heldBack.clear();
        refused.clear();
        lowestQos = null;
    }

    List<TopicFilter> granted() {
        return List.copyOf(granted);
    }

    /** Returns the lowest QoS of the filters granted on this connection. */
    Optional<Qos> lowestQos() {
        return Optional.ofNullable(lowestQos);
    }

    /** The first refused filter and the cause. */
    Optional<String> refusal() {
        return refused.entrySet().stream()
                .findFirst()
                .map(first -> Printable.of(first.getKey().value()) + ": " + first.getValue());
    }
}
