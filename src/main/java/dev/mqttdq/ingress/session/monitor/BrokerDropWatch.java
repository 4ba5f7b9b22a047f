package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.ingress.session.stored.DropBaselines;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.ProbeDrops;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Follows the count of dropped messages that mosquitto and EMQX publish, the only proof that a queue for a client has
 * overflowed. Reports if there is no such counter. Belongs to the session's loop.
 *
 * <p>A persistent session subscribes to the counters only until it knows the broker. Otherwise they would be queued
 * during downtime, and displace messages. After that, mosquitto's retained counter is polled, and EMQX's is read by a
 * {@link DropCounterConnection}.
 */
public final class BrokerDropWatch {

    /** mosquitto's counter. */
    public static final String TOPIC = "$SYS/broker/publish/messages/dropped";

    /**
     * The topic that identifies mosquitto. mosquitto withdraws an unchanged counter after a minute, so this topic shows
     * that the next change of the counter will arrive.
     */
    private static final String VERSION_TOPIC = "$SYS/broker/version";

    private static final TopicFilter EMQX_COUNTERS =
            new TopicFilter("$SYS/brokers/+/metrics/delivery/dropped/queue_full");

    private static final int DEFAULT_BROKER_QUEUE = 1_000;

    /** How long to wait for a counter before reporting that there is none. EMQX publishes its counter once a minute. */
    private static final int COUNTER_TIMEOUT_SECONDS = 75;

    /**
     * The intervals for polling mosquitto's counter, which it offers for a minute after a change. The longer interval
     * saves traffic on a remote link.
     */
    private static final int LOCAL_POLL_SECONDS = 5;

    private static final int REMOTE_POLL_SECONDS = 30;

    /** Polling stops after this long without a message, because a session that receives nothing has lost nothing. */
    private static final int MAX_IDLE_POLL_SECONDS = 120;

    private static final int SEND_RETAINED = 0;

    private final LocalSubscription subscription;
    private final ClientRuntime runtime;
    private final BrokerSettings source;
    private final SourceMonitor monitor;
    private final SessionStore store;
    private final DropBaselines baselines;
    private final DropCounterRequests requests;
    private boolean resumed;
    private boolean createdSession;
    private boolean hadBurst;
    private long receivedAtCheck;
    private boolean isMosquitto;
    private int connectedSeconds;
    private int secondsSinceCounter;
    private int idleSeconds;
    private int secondsSincePoll;
    private boolean polling;

    /** Whether this connection has removed the counters from the session. */
    private boolean unsubscribed;

    /** The connection of the source session; null unless it is subscribed. */
    private @Nullable SubscribingConnection connection;

    private @Nullable DropCounterConnection emqxReader;

    /** The filter that has delivered a counter; null if none has. */
    private @Nullable String counterFilter;

    public BrokerDropWatch(
            LocalSubscription subscription, SourceMonitor monitor, SessionStore store, ClientRuntime runtime) {
        this.runtime = runtime;
        this.subscription = subscription;
        this.monitor = monitor;
        this.store = store;
        baselines = store.dropBaselines();
        source = subscription.source();
        requests = new DropCounterRequests(
                source.profile() == Profile.EMQX
                        ? List.of(EMQX_COUNTERS.value())
                        : List.of(TOPIC, EMQX_COUNTERS.value(), VERSION_TOPIC),
                runtime.loop());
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

    /** Starts to read the counters on this connection. Call it after the session's own filters were granted. */
    public void subscribe(SubscribingConnection subscribed, boolean sessionPresent) {
        connection = subscribed;
        resumed = sessionPresent;
        unsubscribed = false;
        polling = false;
        idleSeconds = 0;
        secondsSincePoll = REMOTE_POLL_SECONDS;
        if (!sessionPresent) {
            createdSession = true;
            // The broker may have restarted with other settings.
            forgetBroker();
        }
        if (wasEmqx() && isPersistent()) {
            // An earlier release, or an interrupted first connection, may have left the subscription.
            if (sessionPresent) {
                unsubscribe(subscribed, List.of(EMQX_COUNTERS.value()), () -> {});
            }
            readEmqxCounters();
        }
        if (isEnabled()) {
            requests.begin(subscribed, this::needsRequest);
        }
    }

    /** Forgets what is known about the broker, because the counter of one server says nothing about that of another. */
    public void serverChanged() {
        forgetBroker();
        requests.forgetGrants();
        baselines.remove(subscription.targetClientId());
    }

    private void forgetBroker() {
        if (hasMosquittoCounter()) {
            store.setKeepsBacklog(source.server(), false);
        }
        counterFilter = null;
        isMosquitto = false;
        connectedSeconds = 0;
    }

    private boolean isPersistent() {
        return !source.sessionExpiry().isZero();
    }

    private boolean wasEmqx() {
        return source.profile() == Profile.EMQX || baselines.hasNodes(subscription.targetClientId());
    }

    private boolean hasMosquittoCounter() {
        return isMosquitto || TOPIC.equals(counterFilter);
    }

    /**
     * Whether the bridge's own filters match this one. A second subscription would then duplicate the bridge's
     * messages.
     */
    private boolean isForwarded(String filter) {
        return subscription.wanted().filter().overlaps(TopicFilters.of(filter));
    }

    private boolean needsRequest(String filter) {
        if (isForwarded(filter) || (isPersistent() && wasEmqx() && filter.equals(EMQX_COUNTERS.value()))) {
            return false;
        }
        if (isObservable()) {
            return !isPersistent() && filter.equals(Objects.requireNonNullElse(counterFilter, TOPIC));
        }
        return !unsubscribed && (!resumed || !requests.isGranted(filter));
    }

    private void unsubscribe(SubscribingConnection from, List<String> filters, Runnable done) {
        List<String> own =
                filters.stream().filter(filter -> !isForwarded(filter)).toList();
        if (!own.isEmpty()) {
            // After a refusal, the next connection tries again.
            from.unsubscribe(own, refusal -> runtime.loop().execute(done));
        }
    }

    private void readEmqxCounters() {
        if (!isEnabled() || connection == null || isForwarded(EMQX_COUNTERS.value())) {
            return;
        }
        if (emqxReader == null) {
            emqxReader = new DropCounterConnection(
                    subscription,
                    EMQX_COUNTERS.value(),
                    runtime,
                    counter -> observe(counter.topic(), counter.payload(), receivedAtCheck));
        }
        emqxReader.start();
    }

    public void disconnected(RemoteException reason) {
        requests.disconnected(reason);
        connection = null;
        if (emqxReader != null) {
            emqxReader.sourceDisconnected();
        }
    }

    /** The session has stopped, or is being drained. */
    public void stop() {
        connection = null;
        if (emqxReader != null) {
            emqxReader.stop();
        }
    }

    /** Call it once a second while connected. */
    public void check(long received) {
        // Half of a default queue within one check counts as a burst, because a full queue arrives at once, but may
        // span two checks.
        hadBurst |= received - receivedAtCheck >= DEFAULT_BROKER_QUEUE / 2;
        idleSeconds = received == receivedAtCheck ? Math.min(idleSeconds + 1, MAX_IDLE_POLL_SECONDS) : 0;
        receivedAtCheck = received;
        connectedSeconds = Math.min(connectedSeconds + 1, COUNTER_TIMEOUT_SECONDS);
        pollIfDue();
        secondsSinceCounter = Math.min(secondsSinceCounter + 1, COUNTER_TIMEOUT_SECONDS);
        boolean readerFails = emqxReader != null && emqxReader.isFailing() && !hasMosquittoCounter();
        if (readerFails && secondsSinceCounter == COUNTER_TIMEOUT_SECONDS) {
            counterFilter = null;
        }
        // At a remote without watch_drops, a missing counter is reported only after a suspected overflow, because
        // nobody has asked to watch it.
        boolean matters = source.isLocal() || source.watchDrops() || suspectsOverflow();
        if (isObservable() || !matters) {
            monitor.registry().clear(WarningKind.LOSS_UNOBSERVABLE);
        } else if (readerFails || requests.areAllDenied() || connectedSeconds == COUNTER_TIMEOUT_SECONDS) {
            monitor.registry()
                    .raise(
                            WarningKind.LOSS_UNOBSERVABLE,
                            "loss at " + source.displayName()
                                    + " cannot be observed, because no drop counter can be read",
                            howToObserve());
        }
    }

    /**
     * Reads mosquitto's retained counter by subscribing and unsubscribing. Both requests are sent together, so that a
     * disconnect can hardly leave the subscription in the session.
     */
    private void pollIfDue() {
        SubscribingConnection polled = connection;
        secondsSincePoll = Math.min(secondsSincePoll + 1, REMOTE_POLL_SECONDS);
        if (polled == null
                || polling
                || !isPersistent()
                || !hasMosquittoCounter()
                || idleSeconds == MAX_IDLE_POLL_SECONDS
                || secondsSincePoll < pollSeconds()
                || isForwarded(TOPIC)) {
            return;
        }
        polling = true;
        secondsSincePoll = 0;
        polled.execute(() -> {
            polled.subscribe(TOPIC, 0, Qos.AT_MOST_ONCE, SEND_RETAINED, suback -> {});
            unsubscribe(polled, List.of(TOPIC), () -> polling &= polled != connection);
        });
    }

    /**
     * The interval between two polls. An idle session polls less often, because hundreds of queues may be waiting for
     * their next message, and each has a session.
     */
    private int pollSeconds() {
        return source.isLocal() && idleSeconds < REMOTE_POLL_SECONDS ? LOCAL_POLL_SECONDS : REMOTE_POLL_SECONDS;
    }

    private String howToObserve() {
        if (isHosted()) {
            return "Monitor dropped messages in the provider's metrics";
        }
        if (emqxReader != null && emqxReader.isImpossible()) {
            return "EMQX's counter needs a second client ID, which this broker or " + source.key()
                    + ".clientid rules out. Monitor the broker's own metrics";
        }
        return "With mosquitto or EMQX, " + (isEnabled() ? "" : "set " + source.key() + ".watch_drops = true and ")
                + "allow this service to read $SYS/#. Otherwise monitor the broker's own metrics";
    }

    /** @param received the messages that this session has received so far */
    public void observe(String topic, byte[] payload, long received) {
        if (isEnabled()) {
            record(topic, payload, received);
            if (hasMosquittoCounter()) {
                store.setKeepsBacklog(source.server(), true);
            }
        }
        if (connection == null || unsubscribed || !isPersistent() || (isEnabled() && !isObservable())) {
            return;
        }
        unsubscribed = true;
        unsubscribe(connection, List.of(TOPIC, EMQX_COUNTERS.value(), VERSION_TOPIC), () -> {});
        if (!hasMosquittoCounter()) {
            readEmqxCounters();
        } else if (emqxReader != null) {
            emqxReader.stop();
        }
    }

    private void record(String topic, byte[] payload, long received) {
        String text = new String(payload, StandardCharsets.US_ASCII).strip();
        if (topic.equals(VERSION_TOPIC)) {
            isMosquitto = text.startsWith("mosquitto") && requests.isGranted(TOPIC);
        } else if (DropBaselines.COUNT.matcher(text).matches()) {
            secondsSinceCounter = 0;
            boolean emqx = !topic.equals(TOPIC);
            counterFilter = emqx ? EMQX_COUNTERS.value() : TOPIC;
            compare(emqx ? topic.split("/", -1)[2] : "", Long.parseLong(text), received);
            // Clear the warning that only guessed at drops from the traffic, because the counter shows them.
            monitor.registry().clear(WarningKind.BROKER_BACKLOG);
        }
    }

    private void compare(String node, long count, long received) {
        long lastCount = baselines.get(subscription.targetClientId(), node);
        // Only a session that has received as much as a default queue holds can have overflowed.
        boolean mayHaveOverflowed = received >= DEFAULT_BROKER_QUEUE;
        ProbeDrops probes = runtime.network().probeDrops(source);
        String clientId = subscription.targetClientId();
        if (lastCount != DropBaselines.UNKNOWN && count < lastCount) {
            // The broker has restarted.
            probes.restart(clientId);
        }
        boolean continues = lastCount != DropBaselines.UNKNOWN && count >= lastCount;
        long dropped = probes.unexplained(clientId, continues ? count - lastCount : count);
        if (lastCount != DropBaselines.UNKNOWN) {
            report(dropped, true, "");
        } else if (!createdSession) {
            report(dropped, mayHaveOverflowed, " since it started, possibly while this service was stopped");
        } else if (mayHaveOverflowed && (node.isEmpty() || hadBacklog())) {
            // This is the first reading in a new session. mosquitto publishes its counter when it changes, but EMQX
            // repeats one of any age, so EMQX's counts only if there was a backlog.
            report(dropped, true, " since it started");
        }
        baselines.put(subscription.targetClientId(), node, count);
    }

    private boolean hadBacklog() {
        return hadBurst || suspectsOverflow();
    }

    private boolean suspectsOverflow() {
        return monitor.registry().isActive(WarningKind.BROKER_BACKLOG)
                || monitor.registry().isActive(WarningKind.BROKER_QUEUE_FULL);
    }

    private void report(long dropped, boolean degraded, String when) {
        if (dropped > 0) {
            if (degraded) {
                monitor.countBrokerDrops(dropped);
            }
            boolean mosquitto = TOPIC.equals(counterFilter);
            String remedy = mosquitto
                    ? "Raise max_queued_messages"
                    : "Raise mqtt.max_mqueue_len and set force_shutdown.enable = false, or enable durable_sessions,";
            Warning drops = WarningKind.BROKER_DROPS.with(
                    String.format(
                            Locale.ROOT,
                            "%s dropped %d messages%s (counted over all its clients), probably at its limit %s",
                            source.displayName(),
                            dropped,
                            when,
                            mosquitto ? "max_queued_messages" : "mqtt.max_mqueue_len"),
                    "%s at the broker. If its log names only other clients, set %s.watch_drops = false"
                            .formatted(remedy, source.key()));
            boolean mayBeOurs = degraded && !monitor.readsBrokerQueues(subscription);
            monitor.registry().raise(mayBeOurs ? drops : drops.asNotice());
        }
    }
}
