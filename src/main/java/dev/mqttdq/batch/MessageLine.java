package dev.mqttdq.batch;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.message.Utf8;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** One message of a batch, with the field names of the export format. */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonPropertyOrder({"time", "qos", "retain", "properties", "encoding", "topic", "payload"})
record MessageLine(
        @Nullable String time,
        int qos,
        boolean retain,
        @Nullable Properties properties,
        @Nullable String encoding,
        @Nullable String topic,
        @Nullable PayloadText payload) {

    private static final String TEXT = "text";
    private static final String BASE64 = "base64";
    private static final long MAX_EXPIRY = 0xFFFF_FFFFL;

    /**
     * A payload up to this size may be sent as text however much escaping it needs. Even if that doubles it, it stays
     * within the size that every receiver can unpack.
     */
    private static final int SMALL_TEXT_BYTES = 1 << 20;

    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Properties(
            @Nullable Integer payloadFormatIndicator,
            @Nullable Long messageExpiryInterval,
            @Nullable String contentType,
            @Nullable String responseTopic,
            byte @Nullable [] correlationData,
            @Nullable List<UserProperty> userProperties) {}

    static MessageLine of(ApplicationMessage message) {
        MessageProperties all = message.properties();
        boolean text = isText(message.payload());
        return new MessageLine(
                Instant.ofEpochMilli(message.arrivedAtMillis()).toString(),
                message.qos().value(),
                message.retain(),
                all.isEmpty()
                        ? null
                        : new Properties(
                                all.payloadFormat(),
                                all.messageExpiry(),
                                all.contentType(),
                                all.responseTopic(),
                                all.correlationData(),
                                all.userProperties().isEmpty() ? null : all.userProperties()),
                text ? TEXT : BASE64,
                message.topic(),
                new PayloadText(text ? message.payload() : Base64.getEncoder().encode(message.payload())));
    }

    /**
     * Whether the payload is written as text instead of Base64. It must be valid UTF-8. A payload with control
     * characters counts as binary, because JSON needs six bytes for each. So does a large text that escaping would make
     * longer than Base64, because a receiver has no room for that.
     */
    private static boolean isText(byte[] payload) {
        int escaped = 0;
        for (byte each : payload) {
            if (each >= 0 && each < ' ' && each != '\n' && each != '\r' && each != '\t') {
                return false;
            }
            if ((each >= 0 && each < ' ') || each == '"' || each == '\\') {
                escaped++;
            }
        }
        if (payload.length > SMALL_TEXT_BYTES && escaped > payload.length / 3) {
            return false;
        }
        return Utf8.isValid(payload);
    }

    /** @throws IllegalArgumentException if MQTT cannot carry it */
    ApplicationMessage toMessage(String topicPrefix, long arrivedAtMillis) {
        if (topic == null
                || topic.isEmpty()
                || topic.chars().anyMatch(each -> each == '+' || each == '#' || each == 0)) {
            throw new IllegalArgumentException("its topic is empty or contains +, # or NUL");
        }
        if (payload == null || !(encoding == null || encoding.equals(TEXT) || encoding.equals(BASE64))) {
            throw new IllegalArgumentException("it needs a payload with the encoding text or base64");
        }
        if (qos < 0 || qos > 2) {
            throw new IllegalArgumentException("its QoS is not 0, 1 or 2");
        }
        return new ApplicationMessage(
                topicPrefix + topic,
                BASE64.equals(encoding) ? Base64.getDecoder().decode(payload.utf8()) : payload.utf8(),
                Qos.of(qos),
                retain,
                arrivedAtMillis,
                properties == null ? MessageProperties.NONE : checked(properties));
    }

    private static MessageProperties checked(Properties read) {
        List<UserProperty> users = Objects.requireNonNullElse(read.userProperties(), List.of());
        if (users.size() > BatchCodec.MAX_USER_PROPERTIES) {
            throw new IllegalArgumentException(
                    "it has more than " + BatchCodec.MAX_USER_PROPERTIES + " user properties");
        }
        Integer format = read.payloadFormatIndicator();
        Long expiry = read.messageExpiryInterval();
        boolean valid = (format == null || format == 0 || format == 1)
                && (expiry == null || (expiry >= 0 && expiry <= MAX_EXPIRY))
                && (read.contentType() == null || fits(read.contentType()))
                && (read.responseTopic() == null || fits(read.responseTopic()))
                && (read.correlationData() == null || read.correlationData().length <= TopicFilter.MAX_BYTES)
                && users.stream().allMatch(user -> user != null && fits(user.key()) && fits(user.value()));
        if (!valid) {
            throw new IllegalArgumentException("a property is incomplete or out of range");
        }
        return new MessageProperties(
                format, expiry, read.contentType(), read.responseTopic(), read.correlationData(), users);
    }

    private static boolean fits(@Nullable String text) {
        return text != null && text.getBytes(StandardCharsets.UTF_8).length <= TopicFilter.MAX_BYTES;
    }
}
