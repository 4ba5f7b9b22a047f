package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.ingress.session.monitor.SourceMonitor.Kind;
import dev.mqttdq.ingress.session.stored.DropBaselines;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Follows the count of dropped messages that mosquitto and EMQX publish, the only proof that a queue for a client has
 * overflowed. Reports if there is no such counter. Belongs to the session's loop.
 */
public final class BrokerDropWatch {

    /** mosquitto's counter. */
    public static final String TOPIC = "$SYS/broker/publish/messages/dropped";

    /** mosquitto withdraws an unchanged counter after a minute. This topic shows that the next change will arrive. */
    private static final String VERSION_TOPIC = "$SYS/broker/version";

    private static final TopicFilter EMQX_COUNTERS =
            new TopicFilter("$SYS/brokers/+/metrics/delivery/dropped/queue_full");

    private static final int DEFAULT_BROKER_QUEUE = 1_000;

    /** EMQX publishes its counter once a minute. */
    private static final int COUNTER_TIMEOUT_SECONDS = 75;

    private final LocalSubscription subscription;
    private final BrokerSettings source;
    private final SourceMonitor monitor;
    private final DropBaselines baselines;
    private final DropCounterRequests requests;
    private boolean resumed;
    private boolean createdSession;
    private boolean hadBurst;
    private long receivedAtCheck;
    private boolean isMosquitto;
    private int connectedSeconds;

    /** The filter that has delivered a counter; null if none has. */
    private @Nullable String counterFilter;

    public BrokerDropWatch(
            LocalSubscription subscription, SourceMonitor monitor, DropBaselines baselines, EventLoop loop) {
        this.subscription = subscription;
        this.monitor = monitor;
        this.baselines = baselines;
        source = subscription.source();
        requests = new DropCounterRequests(
                source.profile() == Profile.EMQX
                        ? List.of(EMQX_COUNTERS.value())
                        : List.of(TOPIC, EMQX_COUNTERS.value(), VERSION_TOPIC),
                loop);
    }

    /** Whether {@link #observe} needs the messages of this topic. */
    public static boolean watches(String topic) {
        return topic.startsWith("$SYS/")
                && (topic.equals(TOPIC) || topic.equals(VERSION_TOPIC) || EMQX_COUNTERS.matches(topic));
    }

    /** Whether the broker has published a counter. */
    public boolean hasCounter() {
        return counterFilter != null;
    }

    /** Whether further drops will be reported. */
    public boolean isObservable() {
        return hasCounter() || isMosquitto;
    }

    private boolean isEnabled() {
        return source.watchDrops() && !isHosted();
    }

    private boolean isHosted() {
        return source.profile() != null && source.profile().isHosted();
    }

    /** Call it after the session's own filters were granted. */
    public void subscribe(SubscribingConnection connection, boolean sessionPresent) {
        resumed = sessionPresent;
        if (!sessionPresent) {
            createdSession = true;
            // The broker may have restarted with other settings.
            counterFilter = null;
            isMosquitto = false;
            connectedSeconds = 0;
        }
        if (isEnabled()) {
            requests.begin(connection, this::needsRequest);
        }
    }

    /** A second subscription to a topic that the bridge forwards would duplicate its messages. */
    private boolean needsRequest(String filter) {
        if (subscription.wanted().filter().overlaps(TopicFilters.of(filter))) {
            return false;
        }
        if (isObservable()) {
            return filter.equals(Objects.requireNonNullElse(counterFilter, TOPIC));
        }
        return !resumed || !requests.isGranted(filter);
    }

    public void disconnected(RemoteException reason) {
        requests.disconnected(reason);
    }

    /** Call it once a second while connected. */
    public void check(long received) {
        // A full queue drains at once, but may span two checks.
        hadBurst |= received - receivedAtCheck >= DEFAULT_BROKER_QUEUE / 2;
        receivedAtCheck = received;
        connectedSeconds = Math.min(connectedSeconds + 1, COUNTER_TIMEOUT_SECONDS);
        if (isObservable()) {
            monitor.clear(Kind.LOSS_UNOBSERVABLE);
        } else if (requests.areAllDenied() || connectedSeconds == COUNTER_TIMEOUT_SECONDS) {
            monitor.lossUnobservable(
                    "loss at " + source.called() + " cannot be observed, because no drop counter can be read",
                    howToObserve());
        }
    }

    private String howToObserve() {
        if (isHosted()) {
            return "Monitor dropped messages in the provider's metrics";
        }
        return "With mosquitto or EMQX, " + (isEnabled() ? "" : "set " + source.key() + ".watch_drops = true and ")
                + "allow this service to read $SYS/#. Otherwise monitor the broker's own metrics";
    }

    /** @param received the messages that this session has received so far */
    public void observe(String topic, byte[] payload, long received) {
        if (!isEnabled()) {
            return;
        }
        String text = new String(payload, StandardCharsets.US_ASCII).strip();
        if (topic.equals(VERSION_TOPIC)) {
            isMosquitto = text.startsWith("mosquitto") && requests.isGranted(TOPIC);
        } else if (DropBaselines.COUNT.matcher(text).matches()) {
            boolean emqx = !topic.equals(TOPIC);
            counterFilter = emqx ? EMQX_COUNTERS.value() : TOPIC;
            compare(emqx ? topic.split("/", -1)[2] : "", Long.parseLong(text), received);
            // The counter replaces this guess.
            monitor.clear(Kind.BROKER_BACKLOG);
        }
    }

    private void compare(String node, long count, long received) {
        long lastCount = baselines.get(subscription.targetClientId(), node);
        // Only a session that has received as much as a default queue holds can have overflowed.
        boolean mayHaveOverflowed = received >= DEFAULT_BROKER_QUEUE;
        if (lastCount != DropBaselines.UNKNOWN) {
            // A lower count means that the broker restarted.
            long dropped = count >= lastCount ? count - lastCount : count;
            monitor.countBrokerDrops(dropped);
            report(dropped, true, "");
        } else if (!createdSession) {
            report(count, mayHaveOverflowed, " since it started, possibly while this service was stopped");
        } else if (mayHaveOverflowed && (node.isEmpty() || hadBacklog())) {
            // mosquitto publishes its counter when it changes, but EMQX repeats one of any age.
            report(count, true, " since it started");
        }
        baselines.put(subscription.targetClientId(), node, count);
    }

    private boolean hadBacklog() {
        return hadBurst || monitor.isActive(Kind.BROKER_BACKLOG) || monitor.isActive(Kind.BROKER_QUEUE_FULL);
    }

    private void report(long dropped, boolean degraded, String when) {
        if (dropped > 0) {
            String remedy = TOPIC.equals(counterFilter)
                    ? "Raise max_queued_messages"
                    : "Raise mqtt.max_mqueue_len and set force_shutdown.enable = false, or enable durable_sessions,";
            monitor.warn(
                    Kind.BROKER_DROPS,
                    degraded,
                    "%s dropped %d messages%s (counted over all its clients)".formatted(source.called(), dropped, when),
                    "%s at the broker. If its log names only other clients, set %s.watch_drops = false"
                            .formatted(remedy, source.key()));
        }
    }
}
