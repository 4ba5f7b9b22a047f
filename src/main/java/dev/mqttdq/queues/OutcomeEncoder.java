package dev.mqttdq.queues;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.message.Utf8;
import dev.mqttdq.queues.dispatch.DeliveryLog;
import dev.mqttdq.queues.dispatch.Dispatcher;
import dev.mqttdq.store.Departure;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.json.JsonMapper;

/** Builds the record that an {@code outcome_queue} gets for a message. Confined to the queue's loop. */
record OutcomeEncoder(String queue, Dispatcher dispatcher, InstantSource clock) {

    private static final int PAYLOAD_BYTES = 256;

    ApplicationMessage encode(Departure departure) {
        ApplicationMessage message = departure.stored().message();
        List<UserProperty> user = new ArrayList<>(message.properties().userProperties());
        user.removeIf(property -> property.key().equals(ApplicationMessage.DELAY)
                || property.key().equals(ApplicationMessage.PUBLISHER));
        MessageProperties properties = new MessageProperties(
                1,
                null,
                ApplicationMessage.OUTCOME_TYPE,
                null,
                message.properties().correlationData(),
                user);
        return new ApplicationMessage(
                message.topic(), json(departure), Qos.AT_LEAST_ONCE, false, clock.millis(), properties);
    }

    private byte[] json(Departure departure) {
        StoredMessage stored = departure.stored();
        DeliveryLog.Entry delivered = dispatcher.deliveryLog().take(stored.offset());
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(0);
        try (JsonGenerator json = JsonMapper.shared().createGenerator(bytes)) {
            json.writeStartObject();
            json.writeStringProperty(
                    "outcome",
                    departure.settlement() instanceof Settlement.Dropped dropped
                            ? dropped.reason().label()
                            : "acknowledged");
            json.writeStringProperty("queue", queue);
            json.writeStringProperty("id", new StoredMessages.Place(0, stored.offset()).toString());
            json.writeStringProperty("message_id", dispatcher.messageId(stored));
            json.writeStringProperty("stored_at", wallTime(stored.message().arrivedAtMillis()));
            json.writeStringProperty("settled_at", wallTime(departure.atMillis()));
            json.writeNumberProperty("deliveries", delivered.deliveries());
            if (delivered.clientId() != null) {
                json.writeStringProperty("client_id", delivered.clientId());
            }
            if (delivered.username() != null) {
                json.writeStringProperty("user", delivered.username());
            }
            if (delivered.reasonCode() != null) {
                json.writeNumberProperty("reason_code", delivered.reasonCode().intValue());
            }
            writePayload(json, stored.message().payload());
            json.writeEndObject();
        }
        return bytes.toByteArray();
    }

    /**
     * Writes the start of the payload, as text if it is UTF-8 and otherwise as Base64. If the cut falls inside a
     * multi-byte character, the payload still counts as text.
     */
    private void writePayload(JsonGenerator json, byte[] payload) {
        int length = Math.min(payload.length, PAYLOAD_BYTES);
        String text = Utf8.text(payload, length);
        if (text == null) {
            json.writeBinaryProperty("payload_base64", Arrays.copyOf(payload, length));
        } else {
            json.writeStringProperty("payload", text);
        }
        json.writeNumberProperty("payload_bytes", payload.length);
    }

    private String wallTime(long stamp) {
        return Instant.ofEpochMilli(AgeClock.originalTime(clock, stamp)).toString();
    }
}
