package dev.mqttdq.bridge.notify;

import dev.mqttdq.bridge.notify.StatusMessages.Channel;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.RenewedFiles;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.mqtt.packet.Will;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a connection to one broker for one {@link Channel}, and publishes its messages while connected. Belongs to the
 * loop of {@link StatusMessages}; any thread may call {@link #warnings}.
 */
final class StatusRecipient implements ConnectionListener<PublishingConnection> {

    private static final Logger log = LoggerFactory.getLogger(StatusMessages.class);
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(30);

    private final Supplier<byte[]> currentMessage;
    private final byte[] offlineMessage;
    final Channel channel;
    private final String name;

    /** The names of all brokers in {@code notify.at}. */
    private final List<String> recipientNames;

    private final BrokerSettings broker;
    private final ClientRuntime runtime;
    private final SupervisedConnection supervisor;
    private final String topic;
    private final boolean retained;

    /** The topic on which each report is retained a second time; null if there is none. */
    private final @Nullable String reportTopic;

    private @Nullable PublishingConnection connection;
    private Connack announced = Connack.UNLIMITED;

    /** Why the broker has refused the last attempt, or does not retain the messages. Any thread may read it. */
    private volatile @Nullable String connectionWarning;
    /** The time since which an acknowledgement is outstanding; null if none is. */
    private @Nullable Long awaitingSince;

    private final @Nullable Will will;
    /**
     * Whether the offline status was sent but not acknowledged yet. The connection is then aborted, so that the broker
     * publishes the will instead.
     */
    private boolean needsWill;

    private boolean ending;

    /** A warning for each topic whose last message was rejected. Any thread may read it. */
    private final Map<String, String> denials = new ConcurrentSkipListMap<>();

    StatusRecipient(
            Configuration configuration,
            Channel channel,
            String name,
            BrokerSettings broker,
            ClientRuntime runtime,
            Supplier<byte[]> currentMessage,
            byte[] offlineMessage) {
        this.currentMessage = currentMessage;
        this.offlineMessage = offlineMessage;
        this.channel = channel;
        this.name = name;
        recipientNames = configuration.notifying().at();
        this.broker = broker;
        this.runtime = runtime;
        String node = configuration.nodeName();
        topic = Objects.requireNonNull(channel.topic(configuration));
        Profile.Limits limits = broker.limits();
        retained = (limits == null || limits.retained())
                && (broker.profile() == null || broker.profile().allowsRetain(topic, 0));
        reportTopic = retained
                        && channel == Channel.STATUS
                        && configuration.notifying().keepReport()
                ? topic + NotifySettings.REPORT_SUFFIX
                : null;
        Qos qos = limits == null ? Qos.AT_LEAST_ONCE : Qos.AT_LEAST_ONCE.atMost(limits.qos());
        will = limits == null || limits.wills() ? new Will(topic, offlineMessage, qos, retained) : null;

        supervisor = SupervisedConnection.publishing(
                new ConnectionLog(channel.label() + " messages", runtime.loop()::nanoTime),
                runtime.loop(),
                runtime.network().nextIoThread(),
                () -> ConnectionSettings.ofPublisher(
                                broker,
                                broker.protoVer(),
                                // This client ID has 23 bytes with the default prefix, a length that every broker
                                // accepts.
                                (broker.isLocal() ? "mqtt-dq-" : broker.clientidPrefix()) + channel.label() + "-"
                                        + ClientIdHash.of(name + "@" + node),
                                broker.keepalive())
                        .withWill(will)
                        .negotiatingVersion(),
                new BackOff(runtime.network().random()),
                this);
    }

    Stream<String> warnings() {
        Stream<String> wait = Stream.ofNullable(supervisor.budgetWait())
                .map(text ->
                        "notify.at: the connection for status messages to %s closes repeatedly, and is %s; check that no other site has this node name"
                                .formatted(broker.displayName(), text));
        return Stream.of(Stream.ofNullable(connectionWarning), denials.values().stream(), wait)
                .flatMap(warnings -> warnings);
    }

    void start() {
        if (broker.address() == null) {
            log.error(
                    "Cannot publish status messages to {}: its server is {}, and that variable is not set",
                    name,
                    broker.server());
            return;
        }
        RenewedFiles.watch(broker, runtime, supervisor::reconnect);
        runtime.network().setSharedWill(broker, will);
        supervisor.start();
    }

    @Override
    public void connected(PublishingConnection accepted, Connack connack) {
        connection = accepted;
        announced = connack;
        connectionWarning = retained && !connack.retainAvailable()
                ? "notify.at: %s does not support retained messages, so only current subscribers receive %s"
                        .formatted(broker.displayName(), Printable.of(topic))
                : null;
        awaitingSince = null;
        send(currentMessage.get());
    }

    @Override
    public void disconnected(RemoteException reason) {
        connection = null;
        connectionWarning = reason.isRefusedConnect()
                ? "notify.at: %s does not accept the connection for %s messages (%s); check that it is running, and allows this client and a retained will on %s"
                        .formatted(broker.displayName(), channel.label(), reason.getMessage(), Printable.of(topic))
                : null;
        if (ending) {
            // Do not reconnect after the last message, because that would publish the online status again.
            supervisor.stop();
        }
    }

    void send(byte[] message) {
        PublishingConnection current = connection;
        if (current == null) {
            return;
        }
        long now = runtime.loop().nanoTime();
        if (awaitingSince != null && now - awaitingSince >= ACK_TIMEOUT.toNanos() && !current.isTransferring()) {
            supervisor.renew(new RemoteException(Reason.TIMEOUT, "no acknowledgement of a status message"));
            return;
        }
        if (awaitingSince == null) {
            awaitingSince = now;
        }
        publish(current, topic, message, () -> {});
        if (reportTopic != null && announced.retainAvailable()) {
            publish(current, reportTopic, message, () -> {});
        }
    }

    private void publish(PublishingConnection current, String to, byte[] message, Runnable onResponse) {
        current.publish(
                new OutboundPublish(
                        to,
                        message,
                        Qos.AT_LEAST_ONCE.atMost(announced.maximumQos()),
                        retained && announced.retainAvailable(),
                        MessageProperties.NONE),
                refusal -> runtime.loop().execute(() -> {
                    responded(to, refusal);
                    onResponse.run();
                }));
    }

    private void responded(String to, @Nullable RemoteException refusal) {
        awaitingSince = null;
        if (refusal == null) {
            supervisor.progressed();
            denials.remove(to);
        } else if (refusal.reason() == Reason.REASON_CODE) {
            String warning =
                    "notify.at: %s rejected the status message for %s (%s); allow this account to publish retained messages there"
                            .formatted(broker.displayName(), Printable.of(to), refusal.getMessage());
            if (!warning.equals(denials.put(to, warning))) {
                log.warn("{}", warning);
            }
        } else {
            log.warn(
                    "Cannot publish the status message for {} to {}: {}", Printable.of(to), name, refusal.getMessage());
        }
    }

    /**
     * Whether the next configuration gives up this message on purpose. Another address, remote or status topic is no
     * such case: it may be mistyped, and the site would then vanish from the fleet instead of being offline.
     */
    private boolean isWithdrawnBy(Configuration next) {
        if (channel == Channel.STATE && !topic.equals(channel.topic(next))) {
            return true;
        }
        List<String> nextRecipients = next.notifying().at();
        boolean mayBeReplaced = !recipientNames.containsAll(nextRecipients);
        return !nextRecipients.contains(name) && !mayBeReplaced;
    }

    /** Publishes the offline status, or clears the retained status if the next configuration withdraws it. */
    void sendLast(@Nullable Configuration next, Runnable finished) {
        PublishingConnection current = connection;
        connection = null;
        if (current == null) {
            stop();
            finished.run();
            return;
        }
        boolean offline = next == null || !isWithdrawnBy(next);
        needsWill = offline && will != null;
        ending = true;
        if (reportTopic != null && next != null && !(offline && next.notifying().keepReport())) {
            publish(current, reportTopic, new byte[0], () -> {});
        }
        publish(current, topic, offline ? offlineMessage : new byte[0], () -> {
            needsWill = false;
            finished.run();
        });
    }

    void stop() {
        if (needsWill) {
            supervisor.abort();
        } else {
            supervisor.stop();
        }
        runtime.network().setSharedWill(broker, null);
    }
}
