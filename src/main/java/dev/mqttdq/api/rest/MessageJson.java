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

/** The JSON form of a message, as the caller's payload rights allow. */
public record MessageJson(MessageClock clock, int maxPayloadBytes, boolean redacted, boolean export) {

    /** For a list, with the start of each payload. */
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

    /** A replayed message is stored with the time of the replay, and with the expiry that was left then. */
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

    /** @param size of the original payload, of which a tail keeps only the start */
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

    /** JSON takes six bytes for each of these, which could make a line too long to import. */
    private static boolean needsLongEscape(int character) {
        return Character.isISOControl(character) && character != '\t' && character != '\n' && character != '\r';
    }

    /** An export has the time that a remote would get. A list has that of the present clock, as a search takes it. */
    private Instant arrival(ApplicationMessage message) {
        long stamp = message.arrivedAtMillis();
        return export ? Instant.ofEpochMilli(clock.originalTime(stamp)) : clock.toWallTime(stamp);
    }

    /** User properties and correlation data are application data, like the payload. */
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
