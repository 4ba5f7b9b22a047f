package dev.mqttdq.listener.report;

import dev.mqttdq.response.ListenerView.LastRefusal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The latest refusals of each client. The list is bounded in such a way that one client or user with many refusals does
 * not displace the entries of others. Thread-safe.
 */
public final class RecentRefusals {

    private static final int MAX_PER_CLIENT = 3;
    private static final int MAX_REFUSALS = 30;

    private final List<LastRefusal> newestFirst = new ArrayList<>();

    public synchronized void add(LastRefusal refusal) {
        Predicate<LastRefusal> ofClient =
                ofUser(refusal).and(other -> other.clientid().equals(refusal.clientid()));
        boolean repeated = newestFirst.removeIf(ofClient.and(other ->
                Objects.equals(other.topic(), refusal.topic()) && other.reason().equals(refusal.reason())));
        newestFirst.add(0, refusal);
        if (!repeated && count(ofClient) > MAX_PER_CLIENT) {
            removeOldest(ofClient);
        } else if (newestFirst.size() > MAX_REFUSALS) {
            Map<Optional<String>, Long> byUser = newestFirst.stream()
                    .collect(Collectors.groupingBy(one -> Optional.ofNullable(one.username()), Collectors.counting()));
            Long largest = Collections.max(byUser.values());
            removeOldest(one -> largest.equals(byUser.get(Optional.ofNullable(one.username()))));
        }
    }

    private static Predicate<LastRefusal> ofUser(LastRefusal refusal) {
        return other -> Objects.equals(other.username(), refusal.username());
    }

    private long count(Predicate<LastRefusal> which) {
        return newestFirst.stream().filter(which).count();
    }

    private void removeOldest(Predicate<LastRefusal> which) {
        newestFirst.stream().filter(which).reduce((newer, older) -> older).ifPresent(newestFirst::remove);
    }

    /** Removes the refusals that match, and returns them. */
    synchronized List<LastRefusal> remove(Predicate<LastRefusal> which) {
        List<LastRefusal> removed = newestFirst.stream().filter(which).toList();
        newestFirst.removeAll(removed);
        return removed;
    }

    /** The newest refusal; null if there is none. */
    synchronized @Nullable LastRefusal latest() {
        return newestFirst.isEmpty() ? null : newestFirst.get(0);
    }

    /** Newest first. */
    public synchronized List<LastRefusal> all() {
        return List.copyOf(newestFirst);
    }
}
