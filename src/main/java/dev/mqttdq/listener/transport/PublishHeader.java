package dev.mqttdq.listener.transport;

import dev.mqttdq.mqtt.packet.VariableByteInteger;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What the first bytes of a PUBLISH tell about its topic and the memory that it needs. Nothing in it is validated yet.
 *
 * @param decodingBytes the most that the decoded message can take on the heap beyond its packet
 */
public record PublishHeader(String topic, boolean qos0, int packetBytes, int decodingBytes) {

    private static final int MIN_PROPERTY_BYTES = 5;

    /** The heap that one decoded user property takes: a record, two strings and their arrays. */
    private static final int DECODED_PROPERTY_BYTES = 128;

    /**
     * Reads the header without consuming any bytes. Returns null if more bytes are needed.
     *
     * @param body the bytes that have arrived, after the fixed header
     * @param last whether the caller will buffer no more bytes before it needs the header; a field that has not arrived
     *     is then assumed to have its largest size
     */
    static @Nullable PublishHeader peek(int firstByte, ByteBuf body, int packetBytes, boolean mqtt5, boolean last) {
        boolean qos0 = (firstByte & 0b110) == 0;
        int available = body.readableBytes();
        int topicBytes = available < Short.BYTES ? 0 : body.getUnsignedShort(0);
        int propertiesAt = Short.BYTES + topicBytes + (qos0 ? 0 : Short.BYTES);
        if (!last && available < propertiesAt + Integer.BYTES) {
            return null;
        }
        String topic = topicBytes == 0
                ? ""
                : body.toString(Short.BYTES, Math.min(topicBytes, available - Short.BYTES), StandardCharsets.UTF_8);
        int propertyBytes = mqtt5 ? Math.min(packetBytes, propertyLength(body, propertiesAt)) : 0;
        int properties = Math.min(propertyBytes / MIN_PROPERTY_BYTES, PacketCheck.MAX_USER_PROPERTIES);
        // Count the topic and the properties a second time, because a Java string can take two bytes for each byte of
        // UTF-8.
        return new PublishHeader(
                topic, qos0, packetBytes, topicBytes + propertyBytes + properties * DECODED_PROPERTY_BYTES);
    }

    private static int propertyLength(ByteBuf body, int at) {
        int size = VariableByteInteger.size(body, at);
        return size > 0 ? VariableByteInteger.value(body, at, size) : Integer.MAX_VALUE;
    }
}
