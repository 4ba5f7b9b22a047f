package dev.mqttdq.api.device;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.messages.Room;
import dev.mqttdq.api.rest.Forwarding;
import dev.mqttdq.api.security.AuditLog;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueOperations;
import dev.mqttdq.queues.QueuedValues;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages.Place;
import dev.mqttdq.store.catalog.MessageClock;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Stores an operator's message in one queue. It passes no broker, so no bridge or other queue receives it. */
@RestController
class SendController {

    private static final Logger log = LoggerFactory.getLogger(SendController.class);
    private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFFL;
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** The request body. Its fields have the same names as those of a message in a list. */
    record Body(
            @Nullable String topic,
            @Nullable String payload,
            @Nullable String encoding,
            MessageView.@Nullable Properties properties) {}

    private final MessageQueues queues;
    private final MessageClock clock;

    SendController(MessageQueues queues, MessageClock clock) {
        this.queues = queues;
        this.clock = clock;
    }

    @PostMapping(PluginApi.ROOT + "/queue/{name}/messages")
    ResponseEntity<Void> send(@PathVariable String name, HttpServletRequest request) throws IOException {
        Body body = parse(Forwarding.body(request));
        QueueOperations queue = queues.contents(name);
        String topic = topic("topic", body.topic());
        TopicFilter filter = queue.settings().topicFilter();
        if (!filter.delivers(topic)) {
            throw badRequest("topic: must match the queue's topic_filter, " + filter.value());
        }
        ApplicationMessage message = new ApplicationMessage(
                topic, payload(body), Qos.AT_LEAST_ONCE, false, clock.millis(), properties(body.properties()));
        Place id;
        if (hasLimit(queue.settings())) {
            // Check and store under a lock, so that two requests cannot both count on the same free space.
            synchronized (queue) {
                id = sendIfRoom(queue, message);
            }
        } else {
            id = sendIfRoom(queue, message);
        }
        request.setAttribute(AuditLog.WHAT, topic);
        log.info("Queue {}: message on topic {} sent by an operator", name, Printable.of(topic));
        return ResponseEntity.noContent()
                .header(MessageView.ID_HEADER, id.toString())
                .build();
    }

    private static boolean hasLimit(MessageQueueSettings queue) {
        return LongStream.of(queue.maxMessages(), queue.maxMessageBytes(), queue.maxGroupMessages())
                .anyMatch(limit -> limit < Long.MAX_VALUE);
    }

    private static Place sendIfRoom(QueueOperations queue, ApplicationMessage message) {
        PartitionQueue partition = queue.partitionOf(message.topic());
        // No check is needed if the queue applies backpressure at its limit or cannot store. It then refuses the
        // message itself.
        if (queue.settings().waitsWhenFull() || partition.snapshot().broken()) {
            return queue.send(message);
        }
        String limit = new Room(partition).claim(message);
        if (limit != null && !replacesValue(queue, message)) {
            throw new ResponseStatusException(
                    HttpStatus.CONFLICT,
                    "The message was not stored: the queue would drop another, because " + limit
                            + ". Wait for a consumer, delete messages, or raise the limit");
        }
        return queue.send(message);
    }

    private static boolean replacesValue(QueueOperations queue, ApplicationMessage message) {
        if (!queue.settings().lastValue()) {
            return false;
        }
        try (QueuedValues values = queue.valuesFor(List.of(message))) {
            return values.hasKeyOf(message);
        }
    }

    private static Body parse(byte[] json) {
        String problem = "The body must be a JSON object with topic and payload";
        try {
            Body body = JSON.readValue(json, Body.class);
            if (body == null) {
                throw badRequest(problem);
            }
            return body;
        } catch (JacksonException e) {
            String field = e.getPath().stream()
                    .map(JacksonException.Reference::getPropertyName)
                    .filter(Objects::nonNull)
                    .collect(Collectors.joining("."));
            throw badRequest(field.isEmpty() ? problem : Printable.of(field) + ": unknown field, or wrong type", e);
        }
    }

    private static byte[] payload(Body body) {
        if (body.payload() == null) {
            throw badRequest("payload: is required");
        }
        return switch (Objects.requireNonNullElse(body.encoding(), "text")) {
            case "text" -> body.payload().getBytes(StandardCharsets.UTF_8);
            case "base64" -> base64("payload", body.payload());
            default -> throw badRequest("encoding: must be text or base64");
        };
    }

    private static MessageProperties properties(MessageView.@Nullable Properties given) {
        if (given == null) {
            return MessageProperties.NONE;
        }
        Long expiry = given.messageExpiryInterval();
        if (expiry != null && (expiry < 1 || expiry > MAX_EXPIRY_SECONDS)) {
            throw badRequest("message_expiry_interval: must be 1 to " + MAX_EXPIRY_SECONDS + " seconds");
        }
        if (given.contentType() != null) {
            text("content_type", given.contentType());
        }
        if (given.responseTopic() != null) {
            topic("response_topic", given.responseTopic());
        }
        byte[] correlation = null;
        if (given.correlationData() != null) {
            correlation = base64("correlation_data", text("correlation_data", given.correlationData()));
        }
        List<UserProperty> user = Objects.requireNonNullElse(given.userProperties(), List.of());
        for (UserProperty property : user) {
            if (property == null) {
                throw badRequest("user_properties: each needs a key and a value");
            }
            text("user_properties.key", property.key());
            text("user_properties.value", property.value());
        }
        Integer format = given.payloadFormatIndicator();
        if (format != null && format != 0 && format != 1) {
            throw badRequest("payload_format_indicator: must be 0 or 1");
        }
        return new MessageProperties(format, expiry, given.contentType(), given.responseTopic(), correlation, user);
    }

    private static String topic(String field, @Nullable String value) {
        String topic = text(field, value);
        if (topic.isEmpty() || topic.contains("+") || topic.contains("#")) {
            throw badRequest(field + ": must not be empty or contain + or #");
        }
        return topic;
    }

    /**
     * Requires a valid MQTT string without control characters. A consumer may close its connection on receiving any
     * other string (MQTT 5.0 section 1.5.4).
     */
    private static String text(String field, @Nullable String value) {
        if (value == null) {
            throw badRequest(field + ": is required");
        }
        if (value.chars().anyMatch(Character::isISOControl)
                || !StandardCharsets.UTF_8.newEncoder().canEncode(value)
                || value.getBytes(StandardCharsets.UTF_8).length > TopicFilter.MAX_BYTES) {
            throw badRequest(field + ": must be UTF-8 of at most 65535 bytes, without control characters");
        }
        return value;
    }

    private static byte[] base64(String field, String value) {
        try {
            return Base64.getDecoder().decode(value);
        } catch (IllegalArgumentException e) {
            throw badRequest(field + ": must be Base64", e);
        }
    }
}
