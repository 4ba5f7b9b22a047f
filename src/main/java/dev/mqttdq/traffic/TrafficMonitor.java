package dev.mqttdq.traffic;

import dev.mqttdq.bridge.DeliveryTap;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.config.reload.ConfigurationChangedEvent;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.response.TopicCounts;
import dev.mqttdq.startup.DataPath;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Attaches topic counters and {@linkplain Tail tails}, which are live views of delivered messages, to bridges when they
 * are requested, and detaches them a minute after the last request. With {@code traffic.count_topics}, every bridge
 * keeps its counter. Thread-safe; the bridges never take this lock.
 */
public final class TrafficMonitor implements DataPath {

    /** The most topics that one instance reports. */
    public static final int MAX_TOPICS = TopicCounter.CAPACITY;

    private static final Logger log = LoggerFactory.getLogger(TrafficMonitor.class);

    static final Duration LINGER = Duration.ofMinutes(1);
    static final int MAX_COUNTERS = 32;

    /** The maximum number of tails. It applies separately to the operator and to read-only accounts. */
    static final int MAX_TAILS = 8;

    private final Function<String, DeliveryTap> taps;
    private final Supplier<Set<String>> alwaysCounted;
    private final LongSupplier nanoTime;
    private final InstantSource clock;
    private final Map<String, Attached<TopicCounter>> counters = new HashMap<>();
    private final Map<TailKey, Attached<Tail>> tails = new HashMap<>();

    /** When the operator (false) and read-only accounts (true) last used each tail. */
    private final Map<Boolean, Map<TailKey, Long>> tailUses = Map.of(false, new HashMap<>(), true, new HashMap<>());

    /** Too many counters or tails are attached. The message says when to retry. */
    public static final class BusyException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private BusyException(String observers, int limit) {
            super("This instance already has " + limit + " " + observers + "; retry a minute after one was last used");
        }
    }

    private record TailKey(String bridge, TopicFilter filter) {}

    private static final class Attached<T extends Consumer<ApplicationMessage>> {
        final T observer;
        final DeliveryTap tap;
        long usedAt;

        Attached(DeliveryTap tap, T observer) {
            this.tap = tap;
            this.observer = observer;
            tap.add(observer);
        }
    }

    /**
     * @param taps throws {@link UnknownBridgeException} for a bridge that is not enabled
     * @param alwaysCounted the bridges that count without being asked
     */
    public TrafficMonitor(
            Function<String, DeliveryTap> taps,
            Supplier<Set<String>> alwaysCounted,
            LongSupplier nanoTime,
            InstantSource clock) {
        this.taps = taps;
        this.alwaysCounted = alwaysCounted;
        this.nanoTime = nanoTime;
        this.clock = clock;
    }

    /** Returns the topic counts of a bridge, and starts counting if that has not begun yet. */
    public TopicCounts top(String bridge) {
        return counter(bridge, alwaysCounted.get().contains(bridge) ? Integer.MAX_VALUE : MAX_COUNTERS)
                .counts();
    }

    private synchronized TopicCounter counter(String bridge, int limit) {
        DeliveryTap tap = taps.apply(bridge);
        if (!counters.containsKey(bridge) && counters.size() >= limit) {
            throw new BusyException("topic counters", limit);
        }
        return use(counters, bridge, tap, () -> new TopicCounter(clock.instant()));
    }

    /**
     * Reads the latest messages of a bridge that match a filter. Clients with the same filter share a tail. Here
     * {@code #} also matches topics that start with {@code $}.
     *
     * @param readOnly whether the caller has a read-only account; those have a limit of their own, so that they cannot
     *     lock the operator out
     */
    public Tail.Page tail(String bridge, TopicFilter filter, List<String> cursors, boolean readOnly) {
        return tail(new TailKey(bridge, filter), readOnly).read(cursors);
    }

    private synchronized Tail tail(TailKey key, boolean readOnly) {
        DeliveryTap tap = taps.apply(key.bridge);
        Map<TailKey, Long> uses = Objects.requireNonNull(tailUses.get(readOnly));
        if (!uses.containsKey(key) && uses.size() >= MAX_TAILS) {
            throw new BusyException("tails with different filters", MAX_TAILS);
        }
        uses.put(key, nanoTime.getAsLong());
        boolean all = key.filter.value().equals("#");
        return use(tails, key, tap, () -> new Tail(message -> all || key.filter.matches(message.topic())));
    }

    private <K, T extends Consumer<ApplicationMessage>> T use(
            Map<K, Attached<T>> attached, K key, DeliveryTap tap, Supplier<T> factory) {
        Attached<T> present = attached.get(key);
        if (present != null && !present.tap.equals(tap)) {
            // The bridge was removed and added again.
            present.tap.remove(present.observer);
            attached.remove(key);
            present = null;
        }
        if (present == null) {
            present = new Attached<>(tap, factory.get());
            attached.put(key, present);
        }
        present.usedAt = nanoTime.getAsLong();
        return present.observer;
    }

    /** Attaches the permanent counters, and detaches the observers that are no longer used. */
    @Scheduled(fixedDelay = 5_000)
    @EventListener(ConfigurationChangedEvent.class)
    public synchronized void refresh() {
        for (String bridge : alwaysCounted.get()) {
            try {
                counter(bridge, Integer.MAX_VALUE);
            } catch (UnknownBridgeException e) {
                log.debug("Bridge {} is not applied yet; counting its topics later", bridge, e);
            }
        }
        detachUnused(counters);
        detachUnused(tails);
        tailUses.values().forEach(uses -> uses.values().removeIf(this::hasLapsed));
    }

    private boolean hasLapsed(long usedAt) {
        return nanoTime.getAsLong() - usedAt >= LINGER.toNanos();
    }

    private <T extends Consumer<ApplicationMessage>> void detachUnused(Map<?, Attached<T>> attached) {
        attached.values().removeIf(one -> {
            boolean unused = hasLapsed(one.usedAt);
            if (unused) {
                one.tap.remove(one.observer);
            }
            return unused;
        });
    }
}
