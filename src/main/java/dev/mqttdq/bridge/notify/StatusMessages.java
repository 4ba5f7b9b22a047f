package dev.mqttdq.bridge.notify;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Labelled;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.startup.DataPath;
import dev.mqttdq.startup.Phases;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Publishes the status of this instance, for sites that cannot be polled: a retained message at each broker of
 * {@code notify.at}, on each change of a bridge's status and after each interval. When the instance stops or loses its
 * connection, the status becomes offline. These messages bypass the queues of the bridges. A connection has only one
 * will, so {@code notify.state_topic} gets a connection of its own.
 */
@Component
final class StatusMessages implements SmartLifecycle, DataPath, ConfigurationListener, RuntimeWarnings {

    private static final Logger log = LoggerFactory.getLogger(StatusMessages.class);
    private static final JsonMapper JSON = JsonMapper.shared();
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    /** The time after an outage in which a bridge's snapshot may still show its connection. */
    private static final Duration SNAPSHOT_LAG = Duration.ofMillis(250);

    private final MqttDqProperties properties;
    private final BridgeOperations bridges;
    private final InstanceReport instance;
    private final Network network;
    private final LongSupplier nanoTime;
    private final InstantSource clock = InstantSource.system();
    private volatile @Nullable Sender sender;

    StatusMessages(
            MqttDqProperties properties,
            BridgeOperations bridges,
            InstanceReport instance,
            Network network,
            LongSupplier nanoTime) {
        this.properties = properties;
        this.bridges = bridges;
        this.instance = instance;
        this.network = network;
        this.nanoTime = nanoTime;
        properties.addListener(this);
        network.addOutageListener(this::outage);
    }

    /**
     * Reports the loss of the connection to {@code notify.state_remote} at once, because a short outage can fall
     * between two polls.
     */
    private void outage(BrokerSettings broker) {
        Sender active = sender;
        if (active != null
                && !broker.isLocal()
                && broker.name().equals(active.configuration.notifying().stateRemote())) {
            active.loop.execute(active::uplinkLost);
        }
    }

    @Override
    public synchronized void start() {
        if (sender == null) {
            sender = new Sender(properties.current());
        }
    }

    @Override
    public synchronized void stop() {
        if (sender != null) {
            sender.end(null);
            sender = null;
        }
    }

    @Override
    public synchronized boolean isRunning() {
        return sender != null;
    }

    @Override
    public int getPhase() {
        return Phases.STATUS_MESSAGES;
    }

    @Override
    public synchronized void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        boolean same =
                before.notifying().equals(after.notifying()) && brokers(before).equals(brokers(after));
        if (isRunning() && !same) {
            Objects.requireNonNull(sender).end(after);
            sender = new Sender(after);
        }
    }

    @Override
    public List<String> warnings() {
        return Stream.ofNullable(sender)
                .flatMap(active -> active.recipients.stream())
                .flatMap(StatusRecipient::warnings)
                .toList();
    }

    private static Map<String, BrokerSettings> brokers(Configuration configuration) {
        Map<String, BrokerSettings> brokers = new LinkedHashMap<>();
        configuration
                .notifying()
                .at()
                .forEach(name -> brokers.put(name, Objects.requireNonNull(configuration.broker(name))));
        // Validation warns that these cannot receive status messages.
        brokers.values().removeIf(broker -> broker.profile() == Profile.AZURE_IOT_HUB);
        return brokers;
    }

    /** The kind of message that a connection publishes. */
    enum Channel implements Labelled {
        /** The JSON report. */
        STATUS,
        /** A short payload that reports only whether the instance is connected. */
        STATE;

        /** Null if it is not configured. */
        @Nullable
        String topic(Configuration configuration) {
            NotifySettings settings = configuration.notifying();
            return this == STATUS
                    ? settings.topicOf(configuration.nodeName())
                    : settings.stateTopicOf(configuration.nodeName());
        }
    }

    /** Publishes to all brokers of one configuration. Its state belongs to its loop. */
    private final class Sender {

        private final Configuration configuration;
        private final SerialLoop loop = new SerialLoop("status-message", nanoTime);
        private final List<StatusRecipient> recipients;
        private List<String> lastStates = List.of();
        private @Nullable String lastProblem;
        private long publishedAt;
        private boolean uplinkConnected;
        private @Nullable Long uplinkLostAt;

        Sender(Configuration configuration) {
            this.configuration = configuration;
            recipients = brokers(configuration).entrySet().stream()
                    .flatMap(broker -> Stream.of(Channel.values())
                            .filter(channel -> channel.topic(configuration) != null)
                            .map(channel -> new StatusRecipient(
                                    configuration,
                                    channel,
                                    broker.getKey(),
                                    broker.getValue(),
                                    new ClientRuntime(loop, network, clock),
                                    () -> current(channel),
                                    offline(channel))))
                    .toList();
            if (!recipients.isEmpty()) {
                loop.execute(() -> {
                    recipients.forEach(StatusRecipient::start);
                    loop.repeatFromNow(POLL_INTERVAL, this::poll);
                });
            }
        }

        private void poll() {
            List<BridgeSnapshot> now = bridges.bridges();
            List<String> states = now.stream()
                    .map(bridge -> bridge.name() + " " + bridge.status() + " " + reason(bridge))
                    .toList();
            String problem = instance.problem();
            if (!states.equals(lastStates)
                    || !Objects.equals(problem, lastProblem)
                    || loop.nanoTime() - publishedAt
                            >= configuration.notifying().interval().toNanos()) {
                lastStates = states;
                lastProblem = problem;
                publishedAt = loop.nanoTime();
                send(Channel.STATUS, online(now));
            }
            if (uplinkLostAt == null || loop.nanoTime() - uplinkLostAt >= SNAPSHOT_LAG.toNanos()) {
                setUplinkConnected(isUplinkConnected(now));
            }
        }

        private void uplinkLost() {
            uplinkLostAt = loop.nanoTime();
            setUplinkConnected(false);
        }

        private void setUplinkConnected(boolean connected) {
            if (uplinkConnected != connected) {
                uplinkConnected = connected;
                send(Channel.STATE, state(connected));
            }
        }

        private void send(Channel channel, byte[] message) {
            recipients.stream()
                    .filter(recipient -> recipient.channel == channel)
                    .forEach(recipient -> recipient.send(message));
        }

        /** Whether any bridge is connected to {@code notify.state_remote}; always true if that is not set. */
        private boolean isUplinkConnected(List<BridgeSnapshot> now) {
            String remote = configuration.notifying().stateRemote();
            return remote == null
                    || now.stream()
                            .anyMatch(bridge -> (remote.equals(bridge.source()) && bridge.localConnected())
                                    || (remote.equals(bridge.remote())
                                            && bridge.connectors().stream().anyMatch(ConnectorSnapshot::connected)));
        }

        private byte[] current(Channel channel) {
            return channel == Channel.STATUS ? online(bridges.bridges()) : state(uplinkConnected);
        }

        private byte[] online(List<BridgeSnapshot> now) {
            Map<String, Object> message = message("online");
            String version = StatusMessages.class.getPackage().getImplementationVersion();
            message.put("version", Objects.requireNonNullElse(version, "development"));
            message.put("time", clock.instant().truncatedTo(ChronoUnit.SECONDS).toString());
            message.putAll(instance.fields());
            List<String> fallbacks =
                    network.fallbackNotices(properties.current().brokers());
            if (!fallbacks.isEmpty()) {
                message.put("fallback", String.join("; ", fallbacks));
            }
            message.put(
                    "bridges",
                    now.stream()
                            .map(bridge -> bridge(bridge, properties.current()))
                            .toList());
            return JSON.writeValueAsBytes(message);
        }

        private byte[] offline(Channel channel) {
            return channel == Channel.STATUS ? JSON.writeValueAsBytes(message("offline")) : state(false);
        }

        private byte[] state(boolean online) {
            return configuration.notifying().statePayload().of(online).getBytes(StandardCharsets.UTF_8);
        }

        private Map<String, Object> message(String state) {
            Map<String, Object> message = new LinkedHashMap<>();
            message.put("node", configuration.nodeName());
            message.put("state", state);
            return message;
        }

        /**
         * Publishes the last status to each broker, waits for the acknowledgements and disconnects.
         *
         * @param next the configuration that takes over; null at shutdown
         */
        void end(@Nullable Configuration next) {
            try {
                if (!recipients.isEmpty()) {
                    CountDownLatch finished = new CountDownLatch(recipients.size());
                    loop.execute(() -> {
                        if (next == null) {
                            // Headquarters would otherwise lack the time since the last report until the next start.
                            send(Channel.STATUS, online(bridges.bridges()));
                        }
                        recipients.forEach(recipient -> recipient.sendLast(next, finished::countDown));
                    });
                    if (!finished.await(STOP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                        log.warn("The last status message was not acknowledged within {} s", STOP_TIMEOUT.toSeconds());
                    }
                    loop.executeAndWait(() -> recipients.forEach(StatusRecipient::stop), STOP_TIMEOUT);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                loop.close();
            }
        }
    }

    /**
     * The reason to report for a bridge. A pause is included because it explains an old backlog, but without the
     * operator's name, because other sites may read the report.
     */
    private static @Nullable String reason(BridgeSnapshot bridge) {
        String reason = bridge.statusReason();
        return reason == null && bridge.paused() ? "Paused by an operator" : reason;
    }

    private static Map<String, Object> bridge(BridgeSnapshot bridge, Configuration configuration) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", bridge.name());
        fields.put("status", bridge.status().label());
        fields.put("reason", reason(bridge));
        fields.put("waiting", bridge.buffered() + bridge.backlog() + bridge.inflight());
        fields.put("disk_bytes", bridge.diskBytes());
        fields.put("oldest_age_ms", bridge.oldestAgeMs());
        fields.put("publish", bridge.counts().publish());
        fields.put("drop", bridge.counts().drop());
        fields.put("dead_letters", bridge.losses().deadLetters());
        if (bridge.completeness().noClaim() == null) {
            fields.put("complete", period(bridge.completeness()));
        }
        BridgeSettings settings = configuration.bridges().get(bridge.name());
        if (settings != null && settings.renamedFrom() != null) {
            fields.put("renamed_from", settings.renamedFrom());
        }
        return fields;
    }

    /** Its times are epoch seconds, because each report repeats them, often on a metered link. */
    private static Map<String, Object> period(CompletenessReport claim) {
        Map<String, Object> fields = new LinkedHashMap<>();
        if (claim.completeFrom() != null && claim.completeUntil() != null) {
            fields.put("from", claim.completeFrom().getEpochSecond());
            fields.put("until", claim.completeUntil().getEpochSecond());
            fields.put("reason", claim.completeReason());
        }
        if (!claim.doubts().isEmpty()) {
            Map<String, Long> doubts = new LinkedHashMap<>();
            claim.doubts().forEach((doubt, time) -> doubts.put(doubt, time.getEpochSecond()));
            fields.put("doubts", doubts);
        }
        return fields;
    }
}
