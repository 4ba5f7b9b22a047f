package dev.mqttdq.simulation;

import dev.mqttdq.simulation.BrokerPolicy.Verdict;
import dev.mqttdq.simulation.ModelBroker.Choice;
import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Queueing;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The broker's end of a connection. */
final class ModelConnection implements Link.Endpoint {

    private static final int MAX_PACKET_ID = 65_535;
    private static final int FIRST_ERROR = 0x80;
    private static final int PACKET_ID_NOT_FOUND = 0x92;
    private static final short NO_SUBSCRIPTION_EXISTED = 0x11;

    final ModelBroker broker;

    /** Later connections have higher numbers. */
    final int number;

    final String name;
    String clientId = "";
    boolean v5;

    @Nullable
    Session session;

    final Link.Connection transport;
    private final WireTap tap;
    private final EmbeddedChannel codec = new EmbeddedChannel(new MqttDecoder(16 << 20, 200), MqttEncoder.INSTANCE);
    private final Map<Integer, String> aliases = new HashMap<>();
    private boolean closed;

    /** The deliveries that may be in flight. A policy may change it. */
    int window;

    private String lastServedFilter = "";

    ModelConnection(ModelBroker broker, Link.Connection transport, int number) {
        this.broker = broker;
        this.transport = transport;
        this.number = number;
        tap = new WireTap(packet -> broker.policies.forEach(policy -> policy.written(packet)));
        name = broker.name + "/" + number;
        codec.config().setAllocator(new UnpooledByteBufAllocator(false, true));
    }

    @Override
    public void receive(byte[] bytes) {
        codec.writeInbound(Unpooled.wrappedBuffer(bytes));
        for (MqttMessage packet; !closed && (packet = codec.readInbound()) != null; ) {
            if (packet.decoderResult().isFailure()) {
                throw new AssertionError("malformed packet: " + packet.decoderResult());
            }
            handle(packet);
        }
    }

    @Override
    public void written(byte[] bytes) {
        tap.written(bytes);
    }

    @Override
    public void closedByPeer(boolean reset) {
        close(reset ? "reset" : "closed by the client");
    }

    /** @param code of the DISCONNECT that an MQTT 5 client gets first; 0 for none */
    void disconnect(int code, String why) {
        if (v5 && code != 0) {
            transport.sendToClient(new byte[] {(byte) 0xe0, 2, (byte) code, 0});
        }
        close(why);
    }

    void close(String why) {
        if (!closed) {
            closed = true;
            broker.trace.accept(name + " ends: " + why);
            broker.closed(this, session);
            transport.closeFromBroker();
        }
    }

    private void handle(MqttMessage packet) {
        MqttMessageType type = packet.fixedHeader().messageType();
        int id = packet.variableHeader() instanceof MqttMessageIdVariableHeader header ? header.messageId() : 0;
        if (type != MqttMessageType.PUBLISH && type != MqttMessageType.CONNECT) {
            broker.trace.accept(name + " receives " + type + " " + id);
        }
        switch (type) {
            case CONNECT -> connect((MqttConnectMessage) packet);
            case PUBLISH -> publish((MqttPublishMessage) packet);
            case PUBREL -> release(id);
            case PUBACK, PUBCOMP -> {
                acknowledged(session.inflight.remove(id));
                sendQueued();
            }
            case PUBREC -> {
                acknowledged(session.inflight.replace(id, null));
                reply(MqttMessageType.PUBREL, id, 0);
            }
            case SUBSCRIBE -> {
                if (broker.allows(BrokerPolicy::answersSubscribe)) {
                    subscribe((MqttSubscribeMessage) packet, id);
                }
            }
            case UNSUBSCRIBE -> unsubscribe((MqttUnsubscribeMessage) packet, id);
            case PINGREQ -> {
                if (broker.allows(BrokerPolicy::answersPing)) {
                    send(MqttMessage.PINGRESP);
                }
            }
            default -> close(type.toString());
        }
    }

    private void connect(MqttConnectMessage connect) {
        clientId = connect.payload().clientIdentifier();
        boolean clean = connect.variableHeader().isCleanSession();
        MqttProperties properties = connect.variableHeader().properties();
        v5 = connect.variableHeader().version() == 5;
        Verdict verdict = broker.decide(policy -> policy.onConnect(this));
        if (!verdict.equals(Verdict.ACCEPT)) {
            refuse(verdict);
            return;
        }
        window = number(properties, MqttProperties.RECEIVE_MAXIMUM, MAX_PACKET_ID);
        broker.policies.forEach(policy -> window = policy.window(window));
        Session resumed = broker.takeOver(clientId, clean);
        session = resumed == null ? broker.create(clientId) : resumed;
        session.persistent = v5 ? number(properties, MqttProperties.SESSION_EXPIRY_INTERVAL, 0) != 0 : !clean;
        session.connection = this;
        broker.trace.accept(
                "%s receives CONNECT %s, clean=%s, resumed=%s".formatted(name, clientId, clean, resumed != null));
        MqttProperties limits = new MqttProperties();
        broker.policies.forEach(policy -> policy.announce(limits));
        send(MqttMessageBuilders.connAck()
                .returnCode(MqttConnectReturnCode.CONNECTION_ACCEPTED)
                .sessionPresent(resumed != null)
                .properties(limits)
                .build());
        if (resumed != null) {
            broker.policies.forEach(policy -> policy.resumed(resumed, transport));
        }
        session.inflight.forEach((id, outgoing) -> {
            if (outgoing == null) {
                reply(MqttMessageType.PUBREL, id, 0);
            } else {
                send(outgoing, id, true);
            }
        });
        sendQueued();
    }

    /** A code below 0x80 gives the CONNACK of MQTT 3.1.1. */
    private void refuse(Verdict verdict) {
        if (verdict.action() == Verdict.Action.REJECT) {
            byte code = (byte) verdict.code();
            transport.sendToClient(code > 0 ? new byte[] {0x20, 2, 0, code} : new byte[] {0x20, 3, 0, code, 0});
        }
        close("CONNECT is refused");
    }

    private static int number(MqttProperties properties, int id, int absent) {
        return properties.getProperty(id) instanceof MqttProperties.IntegerProperty number ? number.value() : absent;
    }

    private void publish(MqttPublishMessage publish) {
        MqttFixedHeader flags = publish.fixedHeader();
        int qos = flags.qosLevel().value();
        int id = publish.variableHeader().packetId();
        Publication message = new Publication(
                topic(publish.variableHeader()),
                ByteBufUtil.getBytes(publish.payload()),
                qos,
                flags.isRetain(),
                publish.variableHeader().properties(),
                null);
        publish.release();
        boolean repeated = qos == 2 && session.unreleased.containsKey(id);
        Verdict verdict = repeated
                ? Verdict.DISCARD
                : broker.decide(policy -> policy.onPublish(this, message, id, flags.isDup()));
        broker.policies.forEach(policy -> policy.decided(this, message, verdict));
        if (verdict.action() == Verdict.Action.CLOSE) {
            disconnect(verdict.code(), "it hangs up on " + message.topic());
            return;
        }
        if (qos > 0) {
            reply(qos == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC, id, verdict.code());
        }
        // A broker need not read the alias of a message that it rejects or, with QoS 0, drops.
        if (qos > 0 && verdict.code() < FIRST_ERROR) {
            aliases.put(number(message.properties(), MqttProperties.TOPIC_ALIAS, 0), message.topic());
        }
        if (verdict.equals(Verdict.ACCEPT)) {
            if (qos == 2) {
                session.unreleased.put(id, message);
            }
            if (qos < 2 || broker.choices.contains(Choice.DELIVERS_QOS_2_BEFORE_RELEASE)) {
                deliver(message);
            }
        }
    }

    private void release(int id) {
        Publication released = session.unreleased.remove(id);
        if (released != null && !broker.choices.contains(Choice.DELIVERS_QOS_2_BEFORE_RELEASE)) {
            deliver(released);
        }
        boolean unknown = released == null && broker.choices.contains(Choice.REPORTS_UNKNOWN_RELEASE);
        reply(MqttMessageType.PUBCOMP, id, unknown ? PACKET_ID_NOT_FOUND : 0);
    }

    private String topic(MqttPublishVariableHeader header) {
        return header.topicName().isEmpty()
                ? aliases.getOrDefault(number(header.properties(), MqttProperties.TOPIC_ALIAS, -1), "unknown alias")
                : header.topicName();
    }

    private void deliver(Publication message) {
        if (broker.allows(policy -> policy.routes(this, message))) {
            broker.route(message, session);
        }
    }

    private void acknowledged(@Nullable Outgoing outgoing) {
        if (outgoing != null) {
            broker.policies.forEach(policy -> policy.acknowledged(outgoing));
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
        List<Outgoing> copies = new ArrayList<>();
        for (MqttTopicSubscription requested : subscribe.payload().topicSubscriptions()) {
            Verdict verdict = broker.decide(policy -> policy.onSubscribe(this, requested));
            switch (verdict.action()) {
                case CLOSE -> {
                    disconnect(verdict.code(), "it hangs up on " + requested.topicFilter());
                    return;
                }
                case REJECT -> suback.addGrantedQos(MqttQoS.FAILURE);
                case ACCEPT -> {
                    copies.addAll(grant(
                            requested.topicFilter(),
                            new Subscription(requested.topicFilter(), requested.option(), identifier)));
                    suback.addGrantedQos(requested.qualityOfService());
                }
            }
        }
        if (broker.queueing.contains(Queueing.DELIVERS_BEFORE_SUBACK)) {
            copies.forEach(copy -> broker.queue(session, copy));
            copies.clear();
        }
        send(suback.build());
        copies.forEach(copy -> broker.queue(session, copy));
    }

    /** Returns the retained messages to send. */
    private List<Outgoing> grant(String filter, Subscription subscription) {
        boolean isNew = session.subscriptions.put(filter, subscription) == null;
        int retainHandling = subscription.option().retainHandling().value();
        boolean wanted = retainHandling == 0 || (retainHandling == 1 && isNew);
        List<Outgoing> copies = broker.retained.values().stream()
                .filter(message -> wanted && broker.matches(filter, message.topic()))
                .map(message -> new Outgoing(message, subscription, true))
                .toList();
        return broker.allows(policy -> policy.sendsRetained(session, filter, copies)) ? copies : List.of();
    }

    private void unsubscribe(MqttUnsubscribeMessage unsubscribe, int id) {
        MqttMessageBuilders.UnsubAckBuilder unsuback =
                MqttMessageBuilders.unsubAck().packetId(id);
        for (String filter : unsubscribe.payload().topics()) {
            unsuback.addReasonCode(broker.unsubscribe(session, filter) ? 0 : NO_SUBSCRIPTION_EXISTED);
        }
        send(unsuback.build());
    }

    void sendQueued() {
        while (!session.queued.isEmpty() && session.inflight.size() < window) {
            Outgoing next = takeQueued();
            if (next.qos() > 0) {
                session.lastPacketId = session.lastPacketId % MAX_PACKET_ID + 1;
                session.inflight.put(session.lastPacketId, next);
            }
            send(next, session.lastPacketId, false);
        }
    }

    private Outgoing takeQueued() {
        Outgoing next = session.queued.element();
        if (broker.queueing.contains(Queueing.QUEUE_PER_SUBSCRIPTION)) {
            next = session.queued.stream()
                    .filter(queued -> !queued.subscription().filter().equals(lastServedFilter))
                    .findFirst()
                    .orElse(next);
            lastServedFilter = next.subscription().filter();
        }
        session.queued.remove(next);
        return next;
    }

    /** Sends a message again that is not in flight any more, as a broker with a retry timer does. */
    void resend(int id, Outgoing outgoing) {
        session.inflight.put(id, outgoing);
        send(outgoing, id, true);
    }

    private void send(Outgoing outgoing, int id, boolean duplicate) {
        Publication message = outgoing.message();
        broker.policies.forEach(policy -> policy.sent(this, outgoing, duplicate));
        MqttProperties properties = new MqttProperties();
        message.properties().listAll().stream()
                .filter(property -> property.propertyId() != MqttProperties.TOPIC_ALIAS)
                .forEach(properties::add);
        if (outgoing.subscription().identifier() > 0) {
            properties.add(new MqttProperties.IntegerProperty(
                    MqttProperties.SUBSCRIPTION_IDENTIFIER,
                    outgoing.subscription().identifier()));
        }
        if (!v5 && message.tracked() != null) {
            message.tracked().sentOverMqtt3 = true;
        }
        boolean retain = outgoing.copy()
                || (message.retain() && outgoing.subscription().option().isRetainAsPublished());
        send(new MqttPublishMessage(
                header(outgoing.qos(), duplicate, retain),
                new MqttPublishVariableHeader(message.topic(), id, properties),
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
