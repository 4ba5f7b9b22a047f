package dev.mqttdq.ingress.direct;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The recent problems of the listener's authenticated clients, for the status. Thread-safe. */
public final class ClientProblems {

    /**
     * The most clients that are listed. The limit applies to each kind of problem separately, so that a common problem
     * cannot hide another.
     */
    private static final int MAX_CLIENTS = 5;

    private record Group(String kind, boolean degraded, boolean lost) {}

    private record Subject(String client, List<String> flows) {}

    private record Problem(Warning warning, List<String> flows, long atNanos) {}

    /** The problems by kind, and within each kind by client, oldest first. */
    private final Map<Group, BoundedMap<Subject, Problem>> groups = new TreeMap<>(Comparator.comparing(Group::kind)
            .thenComparing(Group::degraded)
            .thenComparing(Group::lost, Comparator.reverseOrder()));

    public void add(String client, Warning warning, long nowNanos) {
        add(client, warning, List.of(), nowNanos);
    }

    /**
     * @param flows the inbound flows of the bridges and queues that the problem concerns; empty if its topic matches
     *     none
     */
    public synchronized void add(String client, Warning warning, List<String> flows, long nowNanos) {
        Group group = new Group(warning.kind(), warning.degraded(), warning.lost());
        groups.computeIfAbsent(group, any -> new BoundedMap<>(MAX_CLIENTS))
                .putLast(new Subject(client, flows), new Problem(warning, flows, nowNanos));
    }

    public synchronized void remove(String client, WarningKind kind) {
        groups.forEach((group, byClient) -> {
            if (group.kind.equals(kind.label())) {
                byClient.keySet().removeIf(subject -> subject.client.equals(client));
            }
        });
    }

    /** Removes those of the client's problems whose message starts with this text. */
    public synchronized void remove(String client, String messageStart) {
        groups.values()
                .forEach(byClient -> byClient.entrySet()
                        .removeIf(entry -> entry.getKey().client.equals(client)
                                && entry.getValue().warning.message().startsWith(messageStart)));
    }

    /**
     * The recent problems: refused publishes first, those with lost messages ahead of the others, and the latest first
     * within each kind.
     */
    public synchronized List<Warning> recent(long nowNanos) {
        return visible(nowNanos).map(Problem::warning).toList();
    }

    /** The first of the {@link #recent} problems that degrades this flow; null if none does. */
    public synchronized @Nullable Warning degrading(String flow, long nowNanos) {
        return visible(nowNanos)
                .filter(problem -> problem.flows.contains(flow))
                .map(Problem::warning)
                .filter(Warning::degraded)
                .findFirst()
                .orElse(null);
    }

    /**
     * Whether recent refusals may keep messages from a bridge. That is so if any publish was refused, or if several
     * clients had a subscription refused that concerns no queue, because some firmware stops publishing if it cannot
     * subscribe.
     */
    synchronized boolean mayStopPublishers(long nowNanos) {
        List<Problem> refusals =
                visible(nowNanos).filter(problem -> problem.warning.degraded()).toList();
        // A client has at most one problem of a kind without flows, so more than one means several clients.
        return refusals.stream().anyMatch(problem -> problem.warning.is(WarningKind.PUBLISH_REFUSED))
                || refusals.stream().filter(problem -> problem.flows.isEmpty()).count() > 1;
    }

    private Stream<Problem> visible(long nowNanos) {
        return groups.values().stream()
                .flatMap(group -> group.values().stream()
                        .filter(problem -> nowNanos - problem.atNanos < WarningKind.EVENT_VISIBLE.toNanos())
                        .sorted(Comparator.comparingLong(problem -> nowNanos - problem.atNanos)));
    }
}
