package dev.mqttdq.simulation;

import dev.mqttdq.batch.Receipt;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.simulation.ModelBroker.Incoming;
import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Session;
import dev.mqttdq.simulation.ModelBroker.Subscription;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The broker's end of a connection. Like mosquitto, it delivers QoS 2 at PUBREL, reports success for an unknown PUBREL, and acknowledges
 * and drops QoS 1 and 2 messages while 20 QoS 2 exchanges are open.
 */
final class ModelConnection implements Link.Endpoint {

    private static final int QUOTA = 20;
    private static final int NOT_AUTHORIZED = 0x87;
    private static final int PACKET_TOO_LARGE = 0x95;
    private static final int QUOTA_EXCEEDED = 0x97;
    private static final short NO_SUBSCRIPTION_EXISTED = 0x11;

    private final ModelBroker broker;
    private final Link.Connection transport;
    private final int number;
    private final String name;
    private final WireTap tap = new WireTap(this::sent);
    private final EmbeddedChannel codec = new EmbeddedChannel(new MqttDecoder(16 << 20, 100), MqttEncoder.INSTANCE);
    private final Map<Integer, String> aliases = new HashMap<>();
    private final Deque<Long> publishTimes = new ArrayDeque<>();
    private @Nullable Session session;
    private boolean v5;
    private boolean closed;
    private int window;

    ModelConnection(ModelBroker broker, Link.Connection transport, int number) {
        this.broker = broker;
        this.transport = transport;
        this.number = number;
        name = broker.name + "/" + number;
        codec.config().setAllocator(new UnpooledByteBufAllocator(false, true));
    }

    @Override
    public void receive(byte[] bytes) {
        codec.writeInbound(Unpooled.wrappedBuffer(bytes));
        for (MqttMessage packet; !closed && (packet = codec.readInbound()) != null; ) {
            broker.ledger.require(packet.decoderResult().isSuccess(), "malformed packet: %s", packet.decoderResult());
            handle(packet);
        }
    }

    @Override
    public void written(byte[] bytes) {
        tap.written(bytes);
    }

    /** Batches, receipts and session markers do not end with the ID of a message. */
    private void sent(byte[] packet) {
        String topic = WireTap.topic(packet);
        if (!topic.startsWith("$") && !topic.startsWith(Scenario.BATCH_TOPIC) && Message.endsWithId(packet)) {
            broker.ledger.sent(broker.ledger.find(packet, packet.length));
        }
    }

    @Override
    public void closedByPeer(boolean reset) {
        close(reset ? "reset" : "closed by the client");
    }

    void close(String why) {
        if (!closed) {
            closed = true;
            broker.trace.add(name + " ends: " + why);
            broker.closed(this, session);
            transport.closeFromBroker();
        }
    }

    private void handle(MqttMessage packet) {
        MqttMessageType type = packet.fixedHeader().messageType();
        int id = packet.variableHeader() instanceof MqttMessageIdVariableHeader header ? header.messageId() : 0;
        if (type != MqttMessageType.PUBLISH && type != MqttMessageType.CONNECT) {
            broker.trace.add(name + " receives " + type + " " + id);
        }
        switch (type) {
            case CONNECT -> connect((MqttConnectMessage) packet);
            case PUBLISH -> publish((MqttPublishMessage) packet);
            case PUBREL -> {
                Incoming released = session.unreleased.remove(id);
                if (released != null) {
                    deliver(released);
                }
                reply(MqttMessageType.PUBCOMP, id, 0);
            }
            case PUBACK, PUBCOMP -> {
                acknowledged(session.inflight.remove(id));
                sendQueued();
            }
            case PUBREC -> {
                acknowledged(session.inflight.replace(id, null));
                reply(MqttMessageType.PUBREL, id, 0);
            }
            case SUBSCRIBE -> subscribe((MqttSubscribeMessage) packet, id);
            case UNSUBSCRIBE -> unsubscribe((MqttUnsubscribeMessage) packet, id);
            case PINGREQ -> {
                if (!broker.ignoresPings) {
                    send(MqttMessage.PINGRESP);
                }
            }
            default -> close(type.toString());
        }
    }

    private void connect(MqttConnectMessage connect) {
        String clientId = connect.payload().clientIdentifier();
        boolean clean = connect.variableHeader().isCleanSession();
        MqttProperties properties = connect.variableHeader().properties();
        v5 = connect.variableHeader().version() == 5;
        window = v5 ? number(properties, MqttProperties.RECEIVE_MAXIMUM, QUOTA) : QUOTA;
        Session resumed = broker.takeOver(clientId, clean);
        session = resumed == null ? broker.create(clientId) : resumed;
        session.persistent = v5 ? number(properties, MqttProperties.SESSION_EXPIRY_INTERVAL, 0) != 0 : !clean;
        session.connection = this;
        broker.trace.add(
                "%s receives CONNECT %s, clean=%s, resumed=%s".formatted(name, clientId, clean, resumed != null));
        MqttProperties limits = new MqttProperties();
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.RECEIVE_MAXIMUM, QUOTA));
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.TOPIC_ALIAS_MAXIMUM, 3));
        send(MqttMessageBuilders.connAck()
                .returnCode(MqttConnectReturnCode.CONNECTION_ACCEPTED)
                .sessionPresent(resumed != null)
                .properties(limits)
                .build());
        session.inflight.forEach((id, outgoing) -> {
            if (outgoing == null) {
                reply(MqttMessageType.PUBREL, id, 0);
            } else {
                send(outgoing, id, true);
            }
        });
        sendQueued();
    }

    private static int number(MqttProperties properties, int id, int absent) {
        return properties.getProperty(id) instanceof MqttProperties.IntegerProperty number ? number.value() : absent;
    }

    private void publish(MqttPublishMessage publish) {
        int qos = publish.fixedHeader().qosLevel().value();
        int id = publish.variableHeader().packetId();
        Incoming incoming = new Incoming(
                topic(publish.variableHeader(), qos),
                ByteBufUtil.getBytes(publish.payload()),
                publish.fixedHeader().isRetain());
        publish.release();
        if (incoming.topic().startsWith("$")) {
            if (session.subscriptions.containsKey(incoming.topic())) {
                send(new MqttPublishMessage(
                        header(0, false, false),
                        new MqttPublishVariableHeader(incoming.topic(), 0),
                        Unpooled.wrappedBuffer(incoming.payload())));
            }
            return;
        }
        if (incoming.topic().startsWith(Scenario.BATCH_TOPIC)) {
            publishBatch(broker.batches.read(incoming.topic(), qos, incoming.payload()), id);
            return;
        }
        Message message = broker.ledger.of(incoming.payload());
        broker.trace.add(name + " receives PUBLISH " + id + " with QoS " + qos + ": " + message);
        broker.ledger.published(message);
        checkRate();
        MqttMessageType response = qos == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC;
        if (message.poison) {
            close("poison message");
        } else if (!broker.isWithinQuota()) {
            close("over the quota");
        } else if (qos == 0) {
            deliver(incoming);
        } else if (qos == 2 && session.unreleased.containsKey(id)) {
            reply(response, id, 0);
        } else if (v5 && broker.deniedSuffix != null && incoming.topic().endsWith(broker.deniedSuffix)) {
            broker.ledger.rejected(message);
            reply(response, id, NOT_AUTHORIZED);
        } else if (session.unreleased.size() >= QUOTA) {
            broker.ledger.require(!v5, "%s exceeds the Receive Maximum", message);
            reply(response, id, v5 ? QUOTA_EXCEEDED : 0);
        } else {
            if (qos == 1) {
                deliver(incoming);
            } else {
                session.unreleased.put(id, incoming);
            }
            reply(response, id, 0);
        }
    }

    private void publishBatch(Message batch, int id) {
        broker.trace.add(name + " receives PUBLISH " + id + ": " + batch);
        batch.contents.forEach(broker.ledger::sent);
        batch.contents.forEach(broker.ledger::publishedInBatch);
        checkRate();
        boolean tooLarge = !Receipt.isTopic(batch.topic) && batch.payload().length > broker.batches.maxBytes;
        if (tooLarge && (!v5 || broker.batches.maxBytes % 2 == 0)) {
            batch.contents.forEach(broker.ledger::rejected);
            broker.ledger.batchReordered(batch);
            close("the batch is too large");
        } else if (tooLarge || (v5 && broker.deniedSuffix != null)) {
            batch.contents.forEach(broker.ledger::rejected);
            broker.ledger.batchReordered(batch);
            reply(MqttMessageType.PUBACK, id, tooLarge ? PACKET_TOO_LARGE : NOT_AUTHORIZED);
        } else {
            reply(MqttMessageType.PUBACK, id, 0);
            broker.batches.accept(batch);
        }
    }

    /** Like a broker over its quota, it does not read the alias that a QoS 0 message defines. */
    private String topic(MqttPublishVariableHeader header, int qos) {
        int alias = number(header.properties(), MqttProperties.TOPIC_ALIAS, 0);
        if (header.topicName().isEmpty()) {
            return aliases.getOrDefault(alias, "unknown alias");
        }
        if (alias > 0 && qos > 0) {
            aliases.put(alias, header.topicName());
        }
        return header.topicName();
    }

    /** Allows the service's burst of a tenth of a second. */
    private void checkRate() {
        long now = broker.scheduler.nanoTime();
        publishTimes.add(now);
        publishTimes.removeIf(time -> now - time >= Duration.ofSeconds(1).toNanos());
        broker.ledger.require(
                broker.rateLimit == 0 || publishTimes.size() <= broker.rateLimit * 1.1 + 1,
                "%s received %d messages in a second",
                name,
                publishTimes.size());
    }

    private void deliver(Incoming incoming) {
        Message message = broker.ledger.of(incoming.payload());
        broker.ledger.delivered(message, incoming.topic(), number);
        if (incoming.retain()) {
            broker.ledger.retainedAtDestination(message);
        }
    }

    private void acknowledged(@Nullable Outgoing outgoing) {
        if (outgoing != null && !outgoing.copy() && outgoing.message().contents == null) {
            broker.ledger.acknowledgedToSource(outgoing.message());
        }
    }

    private void subscribe(MqttSubscribeMessage subscribe, int id) {
        MqttMessageBuilders.SubAckBuilder suback = MqttMessageBuilders.subAck().packetId(id);
        int identifier = subscribe
                .idAndPropertiesVariableHeader()
                .properties()
                .getProperties(MqttProperties.SUBSCRIPTION_IDENTIFIER)
                .stream()
                .mapToInt(property -> (Integer) property.value())
                .sum();
        for (MqttTopicSubscription requested : subscribe.payload().topicSubscriptions()) {
            Subscription subscription = new Subscription(
                    requested.qualityOfService().value(),
                    identifier,
                    requested.option().isRetainAsPublished());
            boolean isNew = session.subscriptions.put(requested.topicFilter(), subscription) == null;
            int retainHandling = requested.option().retainHandling().value();
            if (retainHandling == 0 || (retainHandling == 1 && isNew)) {
                broker.retained().stream()
                        .filter(message -> new TopicFilter(requested.topicFilter()).matches(message.topic))
                        .forEach(message -> session.queued.add(
                                new Outgoing(message, Math.min(message.qos, subscription.qos()), subscription, true)));
            }
            suback.addGrantedQos(requested.qualityOfService());
        }
        send(suback.build());
        sendQueued();
    }

    private void unsubscribe(MqttUnsubscribeMessage unsubscribe, int id) {
        MqttMessageBuilders.UnsubAckBuilder unsuback =
                MqttMessageBuilders.unsubAck().packetId(id);
        for (String filter : unsubscribe.payload().topics()) {
            unsuback.addReasonCode(session.subscriptions.remove(filter) == null ? NO_SUBSCRIPTION_EXISTED : 0);
        }
        send(unsuback.build());
    }

    void sendQueued() {
        while (!session.queued.isEmpty() && session.inflight.size() < window) {
            Outgoing next = session.queued.remove();
            if (next.qos() > 0) {
                session.inflight.put(++session.lastPacketId, next);
            }
            send(next, session.lastPacketId, false);
        }
    }

    private void send(Outgoing outgoing, int id, boolean duplicate) {
        Message message = outgoing.message();
        broker.trace.add(name + " sends PUBLISH " + id + ": " + message + (outgoing.copy() ? ", a retained copy" : ""));
        if (message.contents == null) {
            broker.ledger.sentBySource(message, duplicate);
        }
        MqttProperties properties = new MqttProperties();
        if (outgoing.subscription().identifier() > 0) {
            properties.add(new MqttProperties.IntegerProperty(
                    MqttProperties.SUBSCRIPTION_IDENTIFIER,
                    outgoing.subscription().identifier()));
        }
        boolean retain = outgoing.copy()
                || (message.isRetained() && outgoing.subscription().retainAsPublished());
        send(new MqttPublishMessage(
                header(outgoing.qos(), duplicate, retain),
                new MqttPublishVariableHeader(message.topic, id, properties),
                Unpooled.wrappedBuffer(message.payload())));
    }

    private static MqttFixedHeader header(int qos, boolean duplicate, boolean retain) {
        return new MqttFixedHeader(MqttMessageType.PUBLISH, duplicate, MqttQoS.valueOf(qos), retain, 0);
    }

    private void reply(MqttMessageType type, int id, int reasonCode) {
        MqttQoS flags = type == MqttMessageType.PUBREL ? MqttQoS.AT_LEAST_ONCE : MqttQoS.AT_MOST_ONCE;
        send(new MqttMessage(
                new MqttFixedHeader(type, false, flags, false, 0),
                new MqttPubReplyMessageVariableHeader(id, (byte) reasonCode, MqttProperties.NO_PROPERTIES)));
    }

    private void send(MqttMessage packet) {
        codec.writeOutbound(packet);
        ByteBuf bytes = codec.readOutbound();
        transport.sendToClient(ByteBufUtil.getBytes(bytes));
        bytes.release();
    }
}
