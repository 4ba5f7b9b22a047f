package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.message.UserProperty;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * A message, as the caller's payload rights allow.
 *
 * @param id Absent in a tail
 * @param size Payload size in bytes
 * @param reason Why the message was dead-lettered
 * @param detail More about a dead letter; why the remote refuses a queued message; or why a delivered one may not
 *     have arrived
 * @param deliveredAt When a kept message was delivered
 * @param state "waiting", "inflight", "dead" or "delivered"; absent in an export of one state
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record MessageView(
        @Nullable String id,
        String topic,
        Instant time,
        int size,
        int qos,
        boolean retain,
        Properties properties,
        String payload,
        String encoding,
        boolean truncated,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean redacted,
        @Nullable String reason,
        @Nullable String detail,
        @Nullable Integer attempts,
        @Nullable Instant givenUpAt,
        @Nullable Instant deliveredAt,
        @Nullable String state) {

    /** @param otherDetail replaces the detail, unless it is null */
    public MessageView withState(String other, @Nullable String otherDetail) {
        return new MessageView(
                id,
                topic,
                time,
                size,
                qos,
                retain,
                properties,
                payload,
                encoding,
                truncated,
                redacted,
                reason,
                otherDetail == null ? detail : otherDetail,
                attempts,
                givenUpAt,
                deliveredAt,
                other);
    }

    /** @param correlationData In Base64 */
    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Properties(
            @Nullable Integer payloadFormatIndicator,
            @Nullable Long messageExpiryInterval,
            @Nullable String contentType,
            @Nullable String responseTopic,
            @Nullable String correlationData,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<UserProperty> userProperties) {}

    /** The response header with the {@link #id} of a message that was just stored. */
    public static final String ID_HEADER = "X-Message-Id";
}
