package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.Login;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.PublishProperties;
import dev.mqttdq.mqtt.packet.Will;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodes;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption.RetainedHandlingPolicy;
import io.netty.handler.codec.mqtt.MqttUnsubAckMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the MQTT packets that a client sends, and reads those that a broker sends. */
public final class Packets {

    private Packets() {}

    /**
     * Creates a CONNECT. Topic Alias Maximum is not sent, so it is 0 and the broker uses no aliases (MQTT 5.0 section
     * 3.1.2.11.5).
     */
    static MqttMessage connect(ConnectionSettings settings, ProtocolVersion version, Login login) {
        MqttProperties properties = authentication(login.authMethod(), login.token());
        if (!settings.sessionExpiry().isZero()) {
            long seconds = settings.sessionExpiry().toSeconds();
            properties.add(new IntegerProperty(MqttProperties.SESSION_EXPIRY_INTERVAL, (int) seconds));
        }
        if (settings.receiving()) {
            properties.add(new IntegerProperty(MqttProperties.RECEIVE_MAXIMUM, settings.receiveMaximum()));
            // Maximum Packet Size is not sent by default, because the broker would have to discard larger messages
            // silently (MQTT-3.1.2-25).
        }
        if (settings.options().has(ConnectionOptions.Feature.ANNOUNCE_PACKET_LIMIT)) {
            properties.add(new IntegerProperty(MqttProperties.MAXIMUM_PACKET_SIZE, (int) settings.maxPacketSize()));
        }
        MqttMessageBuilders.ConnectBuilder connect = MqttMessageBuilders.connect()
                .protocolVersion(version(version))
                .clientId(settings.clientId())
                .cleanSession(settings.sessionExpiry().isZero()
                        || settings.options().has(ConnectionOptions.Feature.CLEAN_START))
                .keepAlive((int) settings.keepalive().toSeconds())
                .properties(properties);
        if (!login.username().isEmpty()) {
            connect.username(login.username());
        }
        // Only MQTT 5 allows a password without a user name.
        if (!login.password().isEmpty()
                && (version == ProtocolVersion.V5 || !login.username().isEmpty())) {
            connect.password(login.password().value().getBytes(StandardCharsets.UTF_8));
        }
        Will will = settings.will();
        if (will != null) {
            connect.willFlag(true)
                    .willTopic(will.topic())
                    .willMessage(will.payload())
                    .willQoS(MqttQoS.valueOf(will.qos().value()))
                    .willRetain(will.retain());
        }
        return connect.build();
    }

    /** Creates the AUTH packet that re-authenticates an open connection (MQTT 5.0 section 4.12.1). */
    static MqttMessage reauthenticate(String method, Secret token) {
        return MqttMessageBuilders.auth()
                .reasonCode(MqttReasonCodes.Auth.REAUTHENTICATE.byteValue())
                .properties(authentication(method, token))
                .build();
    }

    private static MqttProperties authentication(@Nullable String method, Secret token) {
        MqttProperties properties = new MqttProperties();
        if (method != null) {
            properties.add(new MqttProperties.StringProperty(MqttProperties.AUTHENTICATION_METHOD, method));
        }
        if (!token.isEmpty()) {
            properties.add(new MqttProperties.BinaryProperty(
                    MqttProperties.AUTHENTICATION_DATA, token.value().getBytes(StandardCharsets.UTF_8)));
        }
        return properties;
    }

    private static MqttVersion version(ProtocolVersion version) {
        return switch (version) {
            case V3 -> MqttVersion.MQTT_3_1;
            case V4 -> MqttVersion.MQTT_3_1_1;
            case V5 -> MqttVersion.MQTT_5;
        };
    }

    /** Creates a PUBLISH with its MQTT 5 properties, which the encoder omits for an older peer. */
    public static MqttPublishMessage delivery(OutboundPublish publish, int packetId, boolean duplicate) {
        return publish(publish, packetId, duplicate, null);
    }

    static MqttPublishMessage publish(
            OutboundPublish publish, int packetId, boolean duplicate, TopicAliases.@Nullable Alias alias) {
        MqttProperties properties = PublishProperties.encode(publish.properties());
        if (alias != null) {
            properties.add(new IntegerProperty(MqttProperties.TOPIC_ALIAS, alias.number()));
        }
        return new MqttPublishMessage(
                new MqttFixedHeader(
                        MqttMessageType.PUBLISH,
                        duplicate,
                        MqttQoS.valueOf(publish.qos().value()),
                        publish.retain(),
                        0),
                new MqttPublishVariableHeader(
                        alias != null && alias.isEstablished() ? "" : publish.topic(), packetId, properties),
                Unpooled.wrappedBuffer(publish.payload()));
    }

    static int topicAliasMaximum(MqttConnAckMessage message) {
        return number(message, MqttProperties.TOPIC_ALIAS_MAXIMUM, 0);
    }

    /**
     * Creates a SUBSCRIBE, in MQTT 5 with Retain As Published and No Local. No Local is omitted for a shared
     * subscription or a broker's queue, which must not have it (section 3.8.3.1).
     */
    static MqttMessage subscribe(int packetId, String filter, int identifier, Qos qos, int retainHandling, boolean v5) {
        MqttQoS level = MqttQoS.valueOf(qos.value());
        MqttSubscriptionOption option = v5
                ? new MqttSubscriptionOption(
                        level,
                        !filter.startsWith("$share/") && !TopicFilter.isBrokerQueue(filter),
                        true,
                        RetainedHandlingPolicy.valueOf(retainHandling))
                : MqttSubscriptionOption.onlyFromQos(level);
        MqttProperties properties = new MqttProperties();
        if (v5 && identifier > 0) {
            properties.add(new IntegerProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER, identifier));
        }
        return MqttMessageBuilders.subscribe()
                .messageId(packetId)
                .properties(properties)
                .addSubscription(filter, option)
                .build();
    }

    static MqttMessage unsubscribe(int packetId, List<String> filters) {
        MqttMessageBuilders.UnsubscribeBuilder unsubscribe =
                MqttMessageBuilders.unsubscribe().messageId(packetId);
        filters.forEach(unsubscribe::addTopicFilter);
        return unsubscribe.build();
    }

    /** Creates a PUBACK, PUBREC, PUBREL or PUBCOMP that reports success. */
    static MqttMessage reply(MqttMessageType type, int packetId) {
        // Section 3.6.1: the reserved bits of PUBREL are those of QoS 1.
        MqttQoS flags = type == MqttMessageType.PUBREL ? MqttQoS.AT_LEAST_ONCE : MqttQoS.AT_MOST_ONCE;
        return new MqttMessage(
                new MqttFixedHeader(type, false, flags, false, 0), MqttMessageIdVariableHeader.from(packetId));
    }

    static MqttMessage puback(int packetId, int reasonCode) {
        return new MqttMessage(
                new MqttFixedHeader(MqttMessageType.PUBACK, false, MqttQoS.AT_MOST_ONCE, false, 0),
                new MqttPubReplyMessageVariableHeader(packetId, (byte) reasonCode, MqttProperties.NO_PROPERTIES));
    }

    static Connack connack(MqttConnAckMessage message, ProtocolVersion version) {
        boolean v5 = version == ProtocolVersion.V5;
        Duration expiry = message.variableHeader().properties().getProperty(MqttProperties.SESSION_EXPIRY_INTERVAL)
                        instanceof IntegerProperty seconds
                ? Duration.ofSeconds(Integer.toUnsignedLong(seconds.value()))
                : null;
        Connack unlimited = Connack.UNLIMITED;
        return new Connack(
                message.variableHeader().isSessionPresent(),
                number(message, MqttProperties.RECEIVE_MAXIMUM, unlimited.receiveMaximum()),
                Integer.toUnsignedLong(
                        number(message, MqttProperties.MAXIMUM_PACKET_SIZE, (int) unlimited.maximumPacketSize())),
                Qos.of(number(message, MqttProperties.MAXIMUM_QOS, Qos.EXACTLY_ONCE.value())),
                number(message, MqttProperties.RETAIN_AVAILABLE, 1) == 1,
                new Connack.Features(
                        version,
                        v5 && number(message, MqttProperties.SUBSCRIPTION_IDENTIFIER_AVAILABLE, 1) == 1,
                        v5 && number(message, MqttProperties.SHARED_SUBSCRIPTION_AVAILABLE, 1) == 1,
                        expiry));
    }

    /** The effective keep-alive: the broker's, if it overrides the client's. */
    static Duration keepAlive(MqttConnAckMessage message, ConnectionSettings settings) {
        int wanted = (int) settings.keepalive().toSeconds();
        return Duration.ofSeconds(number(message, MqttProperties.SERVER_KEEP_ALIVE, wanted));
    }

    private static int number(MqttConnAckMessage message, int property, int otherwise) {
        return message.variableHeader().properties().getProperty(property) instanceof IntegerProperty number
                ? number.value()
                : otherwise;
    }

    public static InboundPublish inbound(MqttPublishMessage message) {
        MqttFixedHeader header = message.fixedHeader();
        Qos qos = Qos.of(header.qosLevel().value());
        return new InboundPublish(
                qos == Qos.AT_MOST_ONCE ? 0 : message.variableHeader().packetId(),
                message.variableHeader().topicName(),
                ByteBufUtil.getBytes(message.payload()),
                qos,
                header.isRetain(),
                header.isDup(),
                PublishProperties.decode(message.variableHeader().properties()),
                message.variableHeader().properties().getProperties(MqttProperties.SUBSCRIPTION_IDENTIFIER).stream()
                        .map(identifier -> (Integer) identifier.value())
                        .toList(),
                null);
    }

    static int packetId(MqttMessage message) {
        return ((MqttMessageIdVariableHeader) message.variableHeader()).messageId();
    }

    /** The reason code of a response, of a DISCONNECT, or the worst of a SUBACK or UNSUBACK; 0 if there is none. */
    static int reasonCode(MqttMessage message) {
        if (message instanceof MqttSubAckMessage suback) {
            return suback.payload().reasonCodes().stream().reduce(0, Math::max);
        }
        if (message instanceof MqttUnsubAckMessage unsuback) {
            return unsuback.payload().unsubscribeReasonCodes().stream()
                    .map(Short::intValue)
                    .reduce(0, Math::max);
        }
        if (message.variableHeader() instanceof MqttPubReplyMessageVariableHeader reply) {
            return Byte.toUnsignedInt(reply.reasonCode());
        }
        return message.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader header
                ? Byte.toUnsignedInt(header.reasonCode())
                : 0;
    }
}
