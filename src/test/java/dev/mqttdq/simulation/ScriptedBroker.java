package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.message.TopicFilter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption.RetainedHandlingPolicy;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A broker for scripted scenarios in virtual time. Unlike the {@link ModelBroker}, it carries any payload, implements the subscription
 * options and retained messages, and refuses chosen filters. It carries QoS 0 and 1 only.
 */
final class ScriptedBroker implements Link.Server {

    private record Published(String topic, String payload, int qos, boolean retain, MqttProperties properties) {}

    private record Subscription(MqttSubscriptionOption option, int identifier) {}

    private record Outgoing(Published message, boolean retain, int identifier) {}

    private static final class Session {
        final Map<String, Subscription> subscriptions = new TreeMap<>();
        final Map<Integer, Outgoing> unacknowledged = new LinkedHashMap<>();
        int lastPacketId;
        boolean persistent;

        @Nullable
        Client client;
    }

    /** Filters that get a SUBACK with a failure. */
    final Set<String> refused = new HashSet<>();

    /** Filters on which the connection is closed. */
    final Set<String> fatal = new HashSet<>();

    /** The filter of each SUBSCRIBE so far. */
    final List<String> subscribeRequests = new ArrayList<>();

    boolean supportsV5 = true;
    int sessionsCreated;

    private final Map<String, Session> sessions = new TreeMap<>();
    private final Map<String, Published> retained = new TreeMap<>();
    private final List<Published> history = new ArrayList<>();

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        return new Client(transport);
    }

    void publish(String topic, String payload) {
        route(new Published(topic, payload, 1, false, MqttProperties.NO_PROPERTIES), null);
    }

    void retain(int qos, String topic, String payload) {
        route(new Published(topic, payload, qos, true, MqttProperties.NO_PROPERTIES), null);
    }

    /** The payloads that a permanent subscriber would have seen on a topic. */
    List<String> values(String topic) {
        return history.stream()
                .filter(message -> message.topic.equals(topic))
                .map(Published::payload)
                .toList();
    }

    /** The QoS of each message that was published to a topic. */
    List<Integer> qosLevels(String topic) {
        return history.stream()
                .filter(message -> message.topic.equals(topic))
                .map(Published::qos)
                .toList();
    }

    Set<String> clientIds() {
        return Set.copyOf(sessions.keySet());
    }

    Set<String> filtersOf(String clientId) {
        return Set.copyOf(sessions.get(clientId).subscriptions.keySet());
    }

    /** Restarts without persistence. */
    void restart() {
        List.copyOf(sessions.values()).stream()
                .filter(session -> session.client != null)
                .forEach(session -> session.client.close());
        sessions.clear();
        retained.clear();
        history.clear();
    }

    private void route(Published message, @Nullable Session sender) {
        history.add(message);
        if (message.retain) {
            retained.put(message.topic, message);
        }
        for (Session session : sessions.values()) {
            session.subscriptions.forEach((filter, subscription) -> {
                MqttSubscriptionOption option = subscription.option;
                if (new TopicFilter(filter).matches(message.topic) && !(option.isNoLocal() && session.equals(sender))) {
                    deliver(
                            session,
                            new Outgoing(
                                    message, message.retain && option.isRetainAsPublished(), subscription.identifier));
                }
            });
        }
    }

    private static void deliver(Session session, Outgoing outgoing) {
        int packetId = outgoing.message.qos == 0 ? 0 : ++session.lastPacketId;
        if (packetId > 0) {
            session.unacknowledged.put(packetId, outgoing);
        }
        if (session.client != null) {
            session.client.send(packetId, outgoing);
        }
    }

    private static int number(MqttProperties properties, int id) {
        return properties.getProperty(id) instanceof MqttProperties.IntegerProperty number ? number.value() : 0;
    }

    private final class Client implements Link.Endpoint {

        private final Link.Connection transport;
        private final EmbeddedChannel codec = new EmbeddedChannel(new MqttDecoder(1 << 20, 100), MqttEncoder.INSTANCE);
        private Session session = new Session();
        private boolean closed;

        Client(Link.Connection transport) {
            this.transport = transport;
        }

        @Override
        public void receive(byte[] bytes) {
            codec.writeInbound(Unpooled.wrappedBuffer(bytes));
            for (MqttMessage packet; !closed && (packet = codec.readInbound()) != null; ) {
                int id = packet.variableHeader() instanceof MqttMessageIdVariableHeader header ? header.messageId() : 0;
                switch (packet.fixedHeader().messageType()) {
                    case CONNECT -> connect((MqttConnectMessage) packet);
                    case PUBLISH -> publish((MqttPublishMessage) packet);
                    case PUBACK -> session.unacknowledged.remove(id);
                    case SUBSCRIBE -> subscribe((MqttSubscribeMessage) packet, id);
                    case UNSUBSCRIBE -> unsubscribe((MqttUnsubscribeMessage) packet, id);
                    case PINGREQ -> send(MqttMessage.PINGRESP);
                    case DISCONNECT -> close();
                    default -> throw new AssertionError("unexpected packet " + packet);
                }
            }
        }

        @Override
        public void closedByPeer(boolean reset) {
            close();
        }

        void close() {
            if (!closed) {
                closed = true;
                session.client = null;
                if (!session.persistent) {
                    sessions.values().remove(session);
                }
                transport.closeFromBroker();
            }
        }

        private void connect(MqttConnectMessage connect) {
            boolean v5 = connect.variableHeader().version() == 5;
            if (v5 && !supportsV5) {
                // The CONNACK of MQTT 3.1.1 for an unacceptable protocol version.
                transport.sendToClient(new byte[] {0x20, 2, 0, 1});
                close();
                return;
            }
            String clientId = connect.payload().clientIdentifier();
            boolean clean = connect.variableHeader().isCleanSession();
            if (sessions.containsKey(clientId) && sessions.get(clientId).client != null) {
                sessions.get(clientId).client.close();
            }
            boolean present = !clean && sessions.containsKey(clientId);
            sessionsCreated += present ? 0 : 1;
            session = present ? sessions.get(clientId) : session;
            sessions.put(clientId, session);
            session.client = this;
            session.persistent = v5
                    ? number(connect.variableHeader().properties(), MqttProperties.SESSION_EXPIRY_INTERVAL) != 0
                    : !clean;
            send(MqttMessageBuilders.connAck()
                    .returnCode(MqttConnectReturnCode.CONNECTION_ACCEPTED)
                    .sessionPresent(present)
                    .build());
            session.unacknowledged.forEach(this::send);
        }

        private void publish(MqttPublishMessage publish) {
            int qos = publish.fixedHeader().qosLevel().value();
            if (qos > 0) {
                send(MqttMessageBuilders.pubAck()
                        .packetId(publish.variableHeader().packetId())
                        .build());
            }
            route(
                    new Published(
                            publish.variableHeader().topicName(),
                            publish.payload().toString(UTF_8),
                            qos,
                            publish.fixedHeader().isRetain(),
                            publish.variableHeader().properties()),
                    session);
            publish.release();
        }

        /** The service sends one filter per SUBSCRIBE. */
        private void subscribe(MqttSubscribeMessage subscribe, int id) {
            MqttTopicSubscription request =
                    subscribe.payload().topicSubscriptions().get(0);
            String filter = request.topicFilter();
            subscribeRequests.add(filter);
            if (fatal.contains(filter)) {
                close();
                return;
            }
            MqttQoS granted = refused.contains(filter) ? MqttQoS.FAILURE : request.qualityOfService();
            send(MqttMessageBuilders.subAck()
                    .packetId(id)
                    .addGrantedQos(granted)
                    .build());
            if (granted == MqttQoS.FAILURE) {
                return;
            }
            int identifier = number(
                    subscribe.idAndPropertiesVariableHeader().properties(), MqttProperties.SUBSCRIPTION_IDENTIFIER);
            boolean isNew = session.subscriptions.put(filter, new Subscription(request.option(), identifier)) == null;
            RetainedHandlingPolicy policy = request.option().retainHandling();
            if (policy == RetainedHandlingPolicy.SEND_AT_SUBSCRIBE
                    || (isNew && policy == RetainedHandlingPolicy.SEND_AT_SUBSCRIBE_IF_NOT_YET_EXISTS)) {
                retained.values().stream()
                        .filter(message -> new TopicFilter(filter).matches(message.topic))
                        .forEach(message -> deliver(session, new Outgoing(message, true, identifier)));
            }
        }

        private void unsubscribe(MqttUnsubscribeMessage unsubscribe, int id) {
            MqttMessageBuilders.UnsubAckBuilder unsuback =
                    MqttMessageBuilders.unsubAck().packetId(id);
            for (String filter : unsubscribe.payload().topics()) {
                session.subscriptions.remove(filter);
                unsuback.addReasonCode((short) 0);
            }
            send(unsuback.build());
        }

        private void send(int packetId, Outgoing outgoing) {
            Published message = outgoing.message;
            MqttProperties properties = new MqttProperties();
            message.properties.listAll().forEach(properties::add);
            if (outgoing.identifier > 0) {
                properties.add(new MqttProperties.IntegerProperty(
                        MqttProperties.SUBSCRIPTION_IDENTIFIER, outgoing.identifier));
            }
            send(MqttMessageBuilders.publish()
                    .messageId(packetId)
                    .topicName(message.topic)
                    .qos(MqttQoS.valueOf(message.qos))
                    .retained(outgoing.retain)
                    .properties(properties)
                    .payload(Unpooled.copiedBuffer(message.payload, UTF_8))
                    .build());
        }

        private void send(MqttMessage packet) {
            codec.writeOutbound(packet);
            ByteBuf bytes = codec.readOutbound();
            transport.sendToClient(ByteBufUtil.getBytes(bytes));
            bytes.release();
        }
    }
}
