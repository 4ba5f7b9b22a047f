package dev.mqttdq.bridge;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Profile;
import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.mqtt.OutboundPublish;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.mqtt.RenewedFiles;
import dev.mqttdq.mqtt.SessionListener;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.mqtt.SessionSettings;
import dev.mqttdq.mqtt.SupervisedSession;
import dev.mqttdq.mqtt.Will;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Says how this instance is, for sites where nobody can come and ask: a retained message at each broker of {@code notify.at}, when
 * the state of a bridge has changed and after each interval. When the instance ends, or its connection does, the broker says
 * that it is offline. Nothing of it goes through the queue of a bridge.
 */
@Component
final class StatusMessages implements SmartLifecycle, ConfigurationListener {

    private static final Logger log = LoggerFactory.getLogger(StatusMessages.class);
    private static final JsonMapper JSON = JsonMapper.shared();
    private static final Duration LOOK = Duration.ofSeconds(1);
    private static final Duration ANSWER = Duration.ofSeconds(30);
    private static final Duration GOODBYE = Duration.ofSeconds(2);

    private final ConfigurationService configurations;
    private final BridgeOperations bridges;
    private final Network network;
    private final LongSupplier nanoTime;
    private final InstantSource clock = InstantSource.system();
    private @Nullable Sender sender;

    StatusMessages(
            ConfigurationService configurations, BridgeOperations bridges, Network network, LongSupplier nanoTime) {
        this.configurations = configurations;
        this.bridges = bridges;
        this.network = network;
        this.nanoTime = nanoTime;
        configurations.addListener(this);
    }

    @Override
    public synchronized void start() {
        if (sender == null) {
            sender = new Sender(configurations.current());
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
    public synchronized void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        boolean same =
                before.notifying().equals(after.notifying()) && brokers(before).equals(brokers(after));
        if (isRunning() && !same) {
            Objects.requireNonNull(sender).end(after);
            sender = new Sender(after);
        }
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

    /** Who tells all brokers of one configuration. Its loop owns everything in it. */
    private final class Sender {

        private final Configuration configuration;
        private final EventLoop loop = new EventLoop("status-message", nanoTime);
        private final List<Recipient> recipients;
        private List<String> told = List.of();
        private long toldAt;

        Sender(Configuration configuration) {
            this.configuration = configuration;
            recipients = brokers(configuration).entrySet().stream()
                    .map(broker -> new Recipient(this, broker.getKey(), broker.getValue()))
                    .toList();
            if (!recipients.isEmpty()) {
                loop.execute(() -> {
                    recipients.forEach(Recipient::start);
                    look();
                });
            }
        }

        private void look() {
            List<BridgeSnapshot> now = bridges.bridges();
            List<String> states = now.stream()
                    .map(bridge -> bridge.name() + " " + bridge.status() + " " + bridge.statusReason())
                    .toList();
            if (!states.equals(told)
                    || loop.nanoTime() - toldAt
                            >= configuration.notifying().interval().toNanos()) {
                told = states;
                toldAt = loop.nanoTime();
                byte[] message = online(now);
                recipients.forEach(recipient -> recipient.send(message));
            }
            loop.schedule(LOOK, this::look);
        }

        private byte[] online(List<BridgeSnapshot> now) {
            Map<String, Object> message = message("online");
            String version = StatusMessages.class.getPackage().getImplementationVersion();
            message.put("version", Objects.requireNonNullElse(version, "development"));
            message.put("time", clock.instant().truncatedTo(ChronoUnit.SECONDS).toString());
            message.put("bridges", now.stream().map(StatusMessages::bridge).toList());
            return JSON.writeValueAsBytes(message);
        }

        private byte[] offline() {
            return JSON.writeValueAsBytes(message("offline"));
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
                    loop.execute(() -> recipients.forEach(recipient -> recipient.sendLast(next, finished::countDown)));
                    if (!finished.await(GOODBYE.toNanos(), TimeUnit.NANOSECONDS)) {
                        log.warn("The last status message was not acknowledged within {} s", GOODBYE.toSeconds());
                    }
                    loop.executeAndWait(() -> recipients.forEach(Recipient::stop), GOODBYE);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                loop.close();
            }
        }
    }

    private static Map<String, Object> bridge(BridgeSnapshot bridge) {
        Map<String, Object> told = new LinkedHashMap<>();
        told.put("name", bridge.name());
        told.put("status", bridge.status().label());
        told.put("reason", bridge.statusReason());
        told.put("waiting", bridge.buffered() + bridge.backlog() + bridge.inflight());
        told.put("disk_bytes", bridge.diskBytes());
        told.put("oldest_age_ms", bridge.oldestAgeMs());
        told.put("publish", bridge.publish());
        told.put("drop", bridge.drop());
        told.put("dead_letters", bridge.deadLetters());
        return told;
    }

    /** One broker that is told, while it can be. */
    private final class Recipient implements SessionListener<PublishingConnection> {

        private final Sender sender;
        private final String name;
        private final BrokerSettings broker;
        private final SessionRuntime runtime;
        private final SupervisedSession session;
        private final String topic;
        private final boolean retained;
        private @Nullable PublishingConnection connection;
        /** Since when an answer is waited for; null where none is. */
        private @Nullable Long asked;

        private final @Nullable Will will;
        /** Whether the offline status was sent and is not acknowledged, so that the will has to stand in for it. */
        private boolean needsWill;

        private boolean ending;

        Recipient(Sender sender, String name, BrokerSettings broker) {
            this.sender = sender;
            this.name = name;
            this.broker = broker;
            runtime = new SessionRuntime(sender.loop, network, clock);
            String node = sender.configuration.nodeName();
            topic = sender.configuration.notifying().topicOf(node);
            Profile.Limits limits = broker.limits();
            retained = (limits == null || limits.retained())
                    && (broker.profile() == null || broker.profile().allowsRetain(topic, 0));
            will = limits == null || limits.wills() ? new Will(topic, sender.offline()) : null;
            SessionListener<PublishingConnection> listener = this;
            session = SupervisedSession.publishing(
                    new ConnectionLog("status messages", nanoTime),
                    sender.loop,
                    network.lane(),
                    () -> new SessionSettings(
                                    broker,
                                    broker.isLocal() ? broker.protoVer() : ProtocolVersion.V4,
                                    // 23 bytes with the default prefix, which every broker accepts.
                                    (broker.isLocal() ? "mqtt-dq-" : broker.clientidPrefix()) + "status-"
                                            + ClientIdHash.of(name + "@" + node),
                                    broker.keepalive(),
                                    Duration.ZERO,
                                    0,
                                    0,
                                    will,
                                    ConnectionOptions.DEFAULT)
                            .negotiatingVersion(),
                    new BackOff(network.random()),
                    listener);
        }

        void start() {
            if (broker.address() == null) {
                log.error(
                        "Cannot publish status messages to {}: its server is {}, and that variable is not set",
                        name,
                        broker.server());
                return;
            }
            RenewedFiles.watch(broker, runtime, session::reconnect);
            network.setSharedWill(broker, will);
            session.start();
        }

        @Override
        public void connected(PublishingConnection accepted, Connack connack) {
            connection = accepted;
            asked = null;
            send(sender.online(bridges.bridges()));
        }

        @Override
        public void disconnected(RemoteException reason) {
            connection = null;
            if (ending) {
                // A reconnect would publish the online status again.
                session.stop();
            }
        }

        void send(byte[] message) {
            PublishingConnection present = connection;
            if (present == null) {
                return;
            }
            long now = sender.loop.nanoTime();
            if (asked != null && now - asked >= ANSWER.toNanos() && !present.isTransferring()) {
                session.renew(new RemoteException(Reason.TIMEOUT, "no acknowledgement of a status message"));
                return;
            }
            asked = asked == null ? Long.valueOf(now) : asked;
            publish(present, message, () -> {});
        }

        private void publish(PublishingConnection present, byte[] message, Runnable onResponse) {
            present.publish(
                    new OutboundPublish(topic, message, Qos.AT_LEAST_ONCE, retained, MessageProperties.NONE),
                    refusal -> sender.loop.execute(() -> {
                        answered(refusal);
                        onResponse.run();
                    }));
        }

        private void answered(@Nullable RemoteException refusal) {
            asked = null;
            if (refusal == null) {
                session.proved();
            } else {
                log.warn("{} rejected the status message for {}: {}", name, Printable.of(topic), refusal.getMessage());
            }
        }

        private boolean isToldBy(Configuration next) {
            BrokerSettings there = brokers(next).get(name);
            return there != null
                    && there.server().equals(broker.server())
                    && next.notifying().topicOf(next.nodeName()).equals(topic);
        }

        /** Publishes the offline status, or clears the retained status if the next configuration no longer reports here. */
        void sendLast(@Nullable Configuration next, Runnable finished) {
            PublishingConnection present = connection;
            connection = null;
            if (present == null) {
                stop();
                finished.run();
                return;
            }
            boolean offline = next == null || isToldBy(next);
            needsWill = offline && will != null;
            ending = true;
            publish(present, offline ? sender.offline() : new byte[0], () -> {
                needsWill = false;
                finished.run();
            });
        }

        void stop() {
            if (needsWill) {
                session.abort();
            } else {
                session.stop();
            }
            network.setSharedWill(broker, null);
        }
    }
}
