package dev.mqttdq.listener.publish;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.time.Duration;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The messages on which the local broker has closed the connection. They are refused for a while without being sent
 * again, because all clients share the connection, and each close interrupts them all. Confined to the forwarder's
 * loop.
 */
final class PoisonMessages {

    private static final long REMEMBERED_NANOS = Duration.ofMinutes(5).toNanos();
    private static final int CAPACITY = 1_000;

    /**
     * The one fingerprint of all messages with characters that a receiver may treat as malformed (MQTT 5.0 section
     * 1.5.4). If the broker closes the connection on one such message, all of them are refused.
     */
    private static final long DISALLOWED_CHARACTERS = 0;

    private final LongSupplier nanoTime;

    /** When each poison message was detected, by its fingerprint, oldest first. */
    private final Map<Long, Long> foundAtNanos = new BoundedMap<>(CAPACITY);

    PoisonMessages(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    void add(InboundPublish publish) {
        foundAtNanos.put(fingerprint(publish), nanoTime.getAsLong());
    }

    boolean contains(InboundPublish publish) {
        return !foundAtNanos.isEmpty() && foundAtNanos.containsKey(fingerprint(publish));
    }

    void expire() {
        long now = nanoTime.getAsLong();
        foundAtNanos.values().removeIf(found -> now - found >= REMEMBERED_NANOS);
    }

    private static long fingerprint(InboundPublish publish) {
        return hasDisallowedCharacters(publish) ? DISALLOWED_CHARACTERS : publish.checksum();
    }

    static boolean hasDisallowedCharacters(InboundPublish publish) {
        MessageProperties properties = publish.properties();
        return isDisallowed(publish.topic())
                || isDisallowed(properties.contentType())
                || isDisallowed(properties.responseTopic())
                || properties.userProperties().stream()
                        .anyMatch(property -> isDisallowed(property.key()) || isDisallowed(property.value()));
    }

    /** Whether the text contains a control character or a Unicode non-character. */
    private static boolean isDisallowed(@Nullable String text) {
        return text != null
                && text.codePoints()
                        .anyMatch(c ->
                                Character.isISOControl(c) || (c >= 0xfdd0 && c <= 0xfdef) || (c & 0xfffe) == 0xfffe);
    }
}
