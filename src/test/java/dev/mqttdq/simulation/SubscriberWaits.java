package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Demands a cause for each message that a bridge gives up after it has reached no subscriber. */
final class SubscriberWaits {

    /** By route, the beginning of the first connection on which it has lacked a subscriber. */
    private final Map<String, Long> firstWaitAt = new HashMap<>();

    /** By topic, when it last reached a subscriber. */
    private final Map<String, Long> heardAt = new HashMap<>();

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
        if (!route.waitsForAllTopics()) {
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
