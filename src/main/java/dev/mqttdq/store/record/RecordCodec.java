package dev.mqttdq.store.record;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.store.RecordSize;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message as the body of a record.
 *
 * <pre>
 *  1  layout version, 1
 *  8  arrival, in milliseconds since the epoch
 *  1  flags: QoS (bits 0 and 1), retain (2), any property (3), key (4)
 *     key, only with its flag
 *     topic
 *     -- only with the property flag --
 *  1  which properties follow: payload format (bit 0), message expiry (1), content type (2), response topic (3),
 *     correlation data (4), user properties (5)
 *  1  payload format
 *  4  message expiry, in seconds, unsigned
 *     content type
 *     response topic
 *     correlation data
 *  4  number of user properties, each: key, value
 *     -- always --
 *     payload, to the end of the record
 * </pre>
 *
 * The key is that of a message queue, or holds the {@code Origin} of a bridge's message. Strings (UTF-8) and
 * correlation data are preceded by their length in bytes (4). All numbers are big-endian.
 */
public final class RecordCodec {

    private static final byte VERSION = 1;
    static final int ARRIVAL_AT = 1;
    private static final int FLAGS_AT = ARRIVAL_AT + Long.BYTES;

    /** The shortest body: no topic, no payload. */
    static final int SMALLEST_BYTES = RecordSize.FIXED_BYTES + 4;

    private static final int QOS_MASK = 0b11;
    private static final int RETAIN = 1 << 2;
    private static final int PROPERTIES = 1 << 3;
    private static final int KEY = 1 << 4;

    private static final int PAYLOAD_FORMAT = 1;
    private static final int MESSAGE_EXPIRY = 1 << 1;
    private static final int CONTENT_TYPE = 1 << 2;
    private static final int RESPONSE_TOPIC = 1 << 3;
    private static final int CORRELATION_DATA = 1 << 4;
    private static final int USER_PROPERTIES = 1 << 5;

    private RecordCodec() {}

    /** Writes the message; the target must have room for its {@link RecordSize#bound}. */
    public static void encode(ApplicationMessage message, @Nullable String key, ByteBuffer target) {
        MessageProperties properties = message.properties();
        int flags = message.qos().value()
                | (message.retain() ? RETAIN : 0)
                | (properties.isEmpty() ? 0 : PROPERTIES)
                | (key == null ? 0 : KEY);
        target.put(VERSION).putLong(message.arrivedAtMillis()).put((byte) flags);
        if (key != null) {
            putString(target, key);
        }
        putString(target, message.topic());
        if (!properties.isEmpty()) {
            encode(properties, target);
        }
        target.put(message.payload());
    }

    private static void encode(MessageProperties properties, ByteBuffer target) {
        int presentAt = target.position();
        int present = 0;
        target.put((byte) 0);
        if (properties.payloadFormat() != null) {
            present |= PAYLOAD_FORMAT;
            target.put(properties.payloadFormat().byteValue());
        }
        if (properties.messageExpiry() != null) {
            present |= MESSAGE_EXPIRY;
            target.putInt(properties.messageExpiry().intValue());
        }
        if (properties.contentType() != null) {
            present |= CONTENT_TYPE;
            putString(target, properties.contentType());
        }
        if (properties.responseTopic() != null) {
            present |= RESPONSE_TOPIC;
            putString(target, properties.responseTopic());
        }
        byte[] correlationData = properties.correlationData();
        if (correlationData != null) {
            present |= CORRELATION_DATA;
            putBytes(target, correlationData);
        }
        if (!properties.userProperties().isEmpty()) {
            present |= USER_PROPERTIES;
            target.putInt(properties.userProperties().size());
            for (UserProperty property : properties.userProperties()) {
                putString(target, property.key());
                putString(target, property.value());
            }
        }
        target.put(presentAt, (byte) present);
    }

    /** @throws StorageException of kind NEWER if this first byte of a record is an unknown layout version */
    static void requireKnown(byte version) {
        if (version != VERSION) {
            throw StorageException.newer("a message of layout " + version, VERSION);
        }
    }

    /**
     * Reads a message back.
     *
     * @throws StorageException of kind CORRUPT if the bytes are not a record, of kind NEWER if a newer version wrote
     *     them
     */
    static StoredMessage decode(long offset, ByteBuffer source) {
        int length = source.remaining();
        try {
            requireKnown(source.get());
            long arrivedAtMillis = source.getLong();
            int flags = source.get();
            String key = (flags & KEY) == 0 ? null : getString(source);
            String topic = getString(source);
            MessageProperties properties =
                    (flags & PROPERTIES) == 0 ? MessageProperties.NONE : decodeProperties(source);
            byte[] payload = new byte[source.remaining()];
            source.get(payload);
            Qos qos = Qos.of(flags & QOS_MASK);
            boolean retain = (flags & RETAIN) != 0;
            return new StoredMessage(
                    offset, new ApplicationMessage(topic, payload, qos, retain, arrivedAtMillis, properties), key);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, "a record of " + length + " bytes cannot be decoded", e);
        }
    }

    /** Reads only the key of a record; null if it has none, or if it is corrupt, which {@link #decode} reports. */
    static @Nullable String key(byte[] bytes, int from, int length) {
        int keyAt = from + FLAGS_AT + 1 + Integer.BYTES;
        if ((bytes[from + FLAGS_AT] & KEY) == 0) {
            return null;
        }
        int keyBytes = ByteBuffer.wrap(bytes).getInt(keyAt - Integer.BYTES);
        boolean fits = keyBytes >= 0 && keyBytes <= from + length - keyAt;
        return fits ? new String(bytes, keyAt, keyBytes, StandardCharsets.UTF_8) : null;
    }

    private static MessageProperties decodeProperties(ByteBuffer source) {
        int present = source.get();
        Integer payloadFormat = (present & PAYLOAD_FORMAT) == 0 ? null : Integer.valueOf(source.get());
        Long messageExpiry = (present & MESSAGE_EXPIRY) == 0 ? null : Integer.toUnsignedLong(source.getInt());
        String contentType = (present & CONTENT_TYPE) == 0 ? null : getString(source);
        String responseTopic = (present & RESPONSE_TOPIC) == 0 ? null : getString(source);
        byte[] correlationData = (present & CORRELATION_DATA) == 0 ? null : getBytes(source);
        List<UserProperty> userProperties = new ArrayList<>();
        if ((present & USER_PROPERTIES) != 0) {
            for (int left = source.getInt(); left > 0; left--) {
                userProperties.add(new UserProperty(getString(source), getString(source)));
            }
        }
        return new MessageProperties(
                payloadFormat, messageExpiry, contentType, responseTopic, correlationData, userProperties);
    }

    private static void putString(ByteBuffer target, String string) {
        putBytes(target, string.getBytes(StandardCharsets.UTF_8));
    }

    private static void putBytes(ByteBuffer target, byte[] bytes) {
        target.putInt(bytes.length).put(bytes);
    }

    private static String getString(ByteBuffer source) {
        return new String(getBytes(source), StandardCharsets.UTF_8);
    }

    private static byte[] getBytes(ByteBuffer source) {
        int length = source.getInt();
        if (length < 0 || length > source.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[length];
        source.get(bytes);
        return bytes;
    }
}
