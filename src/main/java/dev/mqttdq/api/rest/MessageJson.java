package dev.mqttdq.api.rest;

import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Utf8;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.catalog.MessageClock;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts messages to their JSON form. If {@code redacted} is set, because the caller may not read payloads, it omits
 * the payload, the correlation data and the user properties.
 */
public record MessageJson(MessageClock clock, int maxPayloadBytes, boolean redacted, boolean export) {

    /** Creates a converter for a list, which shows only the first {@code maxPayloadBytes} of each payload. */
    public MessageJson(MessageClock clock, int maxPayloadBytes, boolean redacted) {
        this(clock, maxPayloadBytes, redacted, false);
    }

    public static MessageJson forExport(MessageClock clock, boolean redacted) {
        return new MessageJson(clock, Integer.MAX_VALUE, redacted, true);
    }

    public static boolean isRedactedFor(HttpServletRequest request) {
        return SecurityConfiguration.isViewer(request) && !request.isUserInRole(SecurityConfiguration.PAYLOADS);
    }

    public MessageView stored(Found found, boolean dead) {
        ApplicationMessage message = dead ? found.stored().message() : asFirstReceived(found.stored());
        boolean isLetter = dead || DeadLetter.forwardedBy(found.stored().key()) != null;
        DeadLetter letter = isLetter ? DeadLetters.letter(found.stored()) : null;
        return view(found.place().toString(), message, message.payload().length, letter, null);
    }

    /**
     * Restores the original arrival time and expiry interval of a message. They differ for a replayed message, which is
     * stored with the time of the replay and with the expiry that was left then.
     */
    private static ApplicationMessage asFirstReceived(StoredMessage stored) {
        ApplicationMessage message = stored.message();
        long arrival = stored.firstArrivalMillis();
        Long expiry = message.properties().messageExpiry();
        if (expiry == null || arrival == message.arrivedAtMillis()) {
            return message.withArrival(arrival);
        }
        MessageProperties properties =
                message.properties().withMessageExpiry(expiry + (message.arrivedAtMillis() - arrival) / 1000);
        return new ApplicationMessage(
                message.topic(), message.payload(), message.qos(), message.retain(), arrival, properties);
    }

    public MessageView kept(DeliveredMessages.DeliveredMessage entry) {
        ApplicationMessage message = entry.message();
        return view(
                "0-" + entry.offset(),
                message,
                message.payload().length,
                null,
                clock.toWallTime(entry.deliveredAtMillis()));
    }

    /**
     * Converts a message for a live tail.
     *
     * @param size the size of the original payload, of which a tail keeps only the start
     */
    MessageView tailed(ApplicationMessage message, int size) {
        return view(null, message, size, null, null);
    }

    private MessageView view(
            @Nullable String id,
            ApplicationMessage message,
            int size,
            @Nullable DeadLetter letter,
            @Nullable Instant deliveredAt) {
        int limit = redacted ? 0 : maxPayloadBytes;
        boolean truncated = message.payload().length > limit;
        byte[] shown = truncated ? Arrays.copyOf(message.payload(), limit) : message.payload();
        String text = Utf8.text(message.payload(), shown.length);
        if (export && text != null && text.chars().anyMatch(MessageJson::needsLongEscape)) {
            text = null;
        }
        return new MessageView(
                id,
                message.topic(),
                arrival(message),
                size,
                message.qos().value(),
                message.retain(),
                properties(message.properties()),
                text == null ? Base64.getEncoder().encodeToString(shown) : text,
                text == null ? "base64" : "text",
                truncated,
                redacted,
                letter == null ? null : letter.reason().label(),
                letter == null ? null : letter.detail(),
                letter == null ? null : letter.attempts(),
                letter == null ? null : clock.toWallTime(letter.givenUpAtMillis()),
                deliveredAt,
                null);
    }

    /**
     * Whether JSON needs a six-byte escape for this character. An export uses Base64 for such payloads, because the
     * escapes could make a line too long to import.
     */
    private static boolean needsLongEscape(int character) {
        return Character.isISOControl(character) && character != '\t' && character != '\n' && character != '\r';
    }

    /**
     * The arrival time to show. An export has the time at which the message originally arrived, which is also what a
     * remote would get. A list converts it to the present system clock, which may have been set since, so that it
     * matches the times that a search accepts.
     */
    private Instant arrival(ApplicationMessage message) {
        long stamp = message.arrivedAtMillis();
        return export ? Instant.ofEpochMilli(clock.originalTime(stamp)) : clock.toWallTime(stamp);
    }

    /**
     * Converts the MQTT 5 properties. User properties and correlation data are redacted like the payload, because they
     * are application data too.
     */
    private MessageView.Properties properties(MessageProperties properties) {
        byte[] correlation = properties.correlationData();
        return new MessageView.Properties(
                properties.payloadFormat(),
                properties.messageExpiry(),
                properties.contentType(),
                properties.responseTopic(),
                redacted || correlation == null ? null : Base64.getEncoder().encodeToString(correlation),
                redacted ? List.of() : properties.userProperties());
    }
}
