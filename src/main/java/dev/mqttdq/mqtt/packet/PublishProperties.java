package dev.mqttdq.mqtt.packet;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.UserProperty;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.BinaryProperty;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the properties of a PUBLISH (MQTT 5.0 section 3.3.2.3) to and from those of Netty's codec. */
public final class PublishProperties {

    private PublishProperties() {}

    public static MqttProperties encode(MessageProperties properties) {
        MqttProperties packed = new MqttProperties();
        Integer payloadFormat = properties.payloadFormat();
        if (payloadFormat != null && payloadFormat != 0) {
            // 0 is the default and not sent.
            packed.add(new IntegerProperty(MqttProperties.PAYLOAD_FORMAT_INDICATOR, payloadFormat));
        }
        Long expiry = properties.messageExpiry();
        if (expiry != null) {
            packed.add(new IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, (int) (long) expiry));
        }
        add(packed, MqttProperties.CONTENT_TYPE, properties.contentType());
        add(packed, MqttProperties.RESPONSE_TOPIC, properties.responseTopic());
        byte[] correlationData = properties.correlationData();
        if (correlationData != null) {
            packed.add(new BinaryProperty(MqttProperties.CORRELATION_DATA, correlationData));
        }
        for (UserProperty property : properties.userProperties()) {
            packed.add(new MqttProperties.UserProperty(property.key(), property.value()));
        }
        return packed;
    }

    private static void add(MqttProperties packed, int property, @Nullable String value) {
        if (value != null) {
            packed.add(new StringProperty(property, value));
        }
    }

    /** Returns the received properties, without those that apply only to this connection. */
    public static MessageProperties decode(MqttProperties packed) {
        if (packed.isEmpty()) {
            return MessageProperties.NONE;
        }
        Integer payloadFormat = (Integer) value(packed, MqttProperties.PAYLOAD_FORMAT_INDICATOR);
        Integer expiry = (Integer) value(packed, MqttProperties.PUBLICATION_EXPIRY_INTERVAL);
        List<UserProperty> userProperties = packed.getProperties(MqttProperties.USER_PROPERTY).stream()
                .map(property -> ((MqttProperties.UserProperty) property).value())
                .map(pair -> new UserProperty(pair.key, pair.value))
                .toList();
        MessageProperties properties = new MessageProperties(
                payloadFormat == null || payloadFormat == 0 ? null : payloadFormat,
                expiry == null ? null : Integer.toUnsignedLong(expiry),
                (String) value(packed, MqttProperties.CONTENT_TYPE),
                (String) value(packed, MqttProperties.RESPONSE_TOPIC),
                (byte[]) value(packed, MqttProperties.CORRELATION_DATA),
                userProperties);
        return properties.isEmpty() ? MessageProperties.NONE : properties;
    }

    private static @Nullable Object value(MqttProperties packed, int property) {
        MqttProperties.MqttProperty<?> found = packed.getProperty(property);
        return found == null ? null : found.value();
    }
}
