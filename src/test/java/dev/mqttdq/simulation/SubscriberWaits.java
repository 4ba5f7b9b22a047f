package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Demands a cause for each message that a bridge gives up after it has reached no subscriber. */
final class SubscriberWaits {

    /** A bridge can still settle messages for this long after the fault that ends it. */
    private static final Duration STOPPING = Duration.ofSeconds(30);

    private static final Set<Fault> REPLACES_BRIDGE =
            EnumSet.of(Fault.KILL, Fault.LEASE_LOSS, Fault.RENAME, Fault.REMOVE, Fault.DISABLE);

    /** By route, the beginning of the first connection on which it has lacked a subscriber. */
    private final Map<String, Long> firstWaitAt = new HashMap<>();

    /** By topic, when it last reached a subscriber. */
    private final Map<String, Long> heardAt = new HashMap<>();

    /** The messages whose last attempt was answered with a PUBACK that reports a subscriber. */
    private final Set<Message> reportedHeard = new HashSet<>();

    /** When the last attempt of each unsettled message has reached no subscriber. */
    private final Map<Message, Long> unheardAt = new HashMap<>();

    /** By topic, the times at which its bridge has certainly learned of a subscriber, since it last gave one up. */
    private final Map<String, NavigableSet<Long>> learnedAt = new HashMap<>();

    private final Scheduler scheduler;
    private final FaultHistory faults;

    /** Since when the subscriber has returned in time after each connect, so that no wait may fail. */
    private long reliableSince;

    /** The route to which that applies. */
    private @Nullable String reliableRoute;

    SubscriberWaits(Scheduler scheduler, FaultHistory faults) {
        this.scheduler = scheduler;
        this.faults = faults;
    }

    /** @param route one whose current settings have a wait; null for none */
    void setReliable(@Nullable String route) {
        reliableRoute = route;
        reliableSince = scheduler.nanoTime();
    }

    void heard(Message message) {
        heardAt.put(message.topic, scheduler.nanoTime());
    }

    void unheard(Message message, long connectedAt) {
        message.unheard = true;
        firstWaitAt.putIfAbsent(message.route, connectedAt);
        unheardAt.put(message, scheduler.nanoTime());
    }

    /** Call it for each attempt that the destination has received. */
    void answered(Message message, boolean reportsSubscriber) {
        if (reportsSubscriber) {
            reportedHeard.add(message);
        } else {
            reportedHeard.remove(message);
        }
    }

    /**
     * Call it after {@link #whyGivenUp}.
     *
     * @param isAcknowledged whether only the response to its last attempt can have settled the message
     */
    void settled(Message message, boolean isAcknowledged) {
        boolean wasUnheard = unheardAt.remove(message) != null;
        if (reportedHeard.remove(message) && isAcknowledged) {
            learnedAt.computeIfAbsent(message.topic, any -> new TreeSet<>()).add(scheduler.nanoTime());
        } else if (wasUnheard) {
            // A wait that has failed makes the bridge forget the topic.
            learnedAt.remove(message.topic);
        }
    }

    /** Whether the bridge must have known at the message's last attempt that its topic has had a subscriber. */
    private boolean wasKnown(Message message) {
        NavigableSet<Long> times = learnedAt.getOrDefault(message.topic, Collections.emptyNavigableSet());
        Long learned = times.lower(unheardAt.getOrDefault(message, 0L));
        if (learned == null) {
            return false;
        }
        Duration since = Duration.ofNanos(scheduler.nanoTime() - learned).plus(STOPPING);
        return !faults.within(since, SubscriberWaits::mayLoseKnownTopics);
    }

    private static boolean mayLoseKnownTopics(Fault fault) {
        return fault.cutsPower() || fault.affectsStorage() || REPLACES_BRIDGE.contains(fault);
    }

    /**
     * Returns why the message need not wait any longer; null if it must.
     *
     * @param later the messages that were published after it
     */
    @Nullable
    String whyGivenUp(Message message, Route route, List<Message> later) {
        if (route.subscriberWait().isZero()) {
            return "it had no subscriber, and its bridge has no wait";
        }
        // The route has the settings of the start, and an edit may have left it one partition.
        boolean allTopics = route.ordersAllTopics() || faults.ever(Fault.RELOAD::equals);
        if (later.stream().anyMatch(other -> passes(other, message, allTopics))) {
            return "it had no subscriber, and a retry would have broken the order";
        }
        if (message.route.equals(reliableRoute) && heardAt.getOrDefault(message.topic, 0L) > reliableSince) {
            return null;
        }
        if (!route.waitsForAllTopics() && !wasKnown(message)) {
            return "it had no subscriber, and the automatic wait may not have known its topic";
        }
        if (faults.ever(Fault.RELOAD::equals)) {
            return "it had no subscriber, and an edit may have changed the wait";
        }
        Duration waited = Duration.ofNanos(scheduler.nanoTime() - firstWaitAt.get(message.route));
        return waited.compareTo(route.subscriberWait()) >= 0
                ? "it had no subscriber, and the wait may have ended"
                : null;
    }

    /** Whether the later message has been sent and is not retried, because it has arrived or has another QoS. */
    private static boolean passes(Message later, Message earlier, boolean allTopics) {
        boolean sharesOrder = allTopics ? later.route.equals(earlier.route) : later.topic.equals(earlier.topic);
        return sharesOrder && later.firstSentAt > 0 && (later.deliveries > 0 || later.qos != 1 || later.isRetained());
    }
}
