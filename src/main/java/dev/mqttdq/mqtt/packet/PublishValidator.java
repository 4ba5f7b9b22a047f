package dev.mqttdq.mqtt.packet;

import dev.mqttdq.mqtt.packet.InboundPublish.Defect;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.mqtt.MqttProperties;
import org.jspecify.annotations.Nullable;

/**
 * Finds the PUBLISH packets on which Netty's decoder would fail. It cannot resume after a failure, so they must not
 * reach it.
 */
final class PublishValidator {

    private PublishValidator() {}

    /**
     * Returns the reason to skip a packet, or null to decode it. A structurally broken QoS 0 packet is left to close
     * the connection, because it is not redelivered.
     */
    static @Nullable Defect check(ByteBuf packet, boolean v5) {
        boolean redelivered = (packet.readByte() & 0b110) != 0;
        try {
            variableInteger(packet);
            int topicBytes = packet.readUnsignedShort();
            if (packet.forEachByte(packet.readerIndex(), topicBytes, b -> b != '+' && b != '#' && b != 0) >= 0) {
                return Defect.INVALID_TOPIC;
            }
            if (!redelivered) {
                return null;
            }
            packet.skipBytes(topicBytes + 2);
            boolean aliased = v5 && scanProperties(packet.readSlice(variableInteger(packet)));
            return topicBytes == 0 && !aliased ? Defect.INVALID_TOPIC : null;
        } catch (IndexOutOfBoundsException | CorruptedFrameException e) {
            return redelivered ? Defect.MALFORMED_PROPERTIES : null;
        }
    }

    /**
     * Returns whether there is a Topic Alias. Accepts every property of MQTT 5.0 section 2.2.2.2, as the decoder does.
     */
    private static boolean scanProperties(ByteBuf properties) {
        boolean aliased = false;
        while (properties.isReadable()) {
            int id = variableInteger(properties);
            aliased |= id == MqttProperties.TOPIC_ALIAS;
            switch (id) {
                case 1, 23, 25, 36, 37, 40, 41, 42 -> properties.skipBytes(Byte.BYTES);
                case 19, 33, 34, 35 -> properties.skipBytes(Short.BYTES);
                case 2, 17, 24, 39 -> properties.skipBytes(Integer.BYTES);
                case 3, 8, 9, 18, 21, 22, 26, 28, 31 -> skipString(properties);
                case MqttProperties.SUBSCRIPTION_IDENTIFIER -> variableInteger(properties);
                case MqttProperties.USER_PROPERTY -> skipString(skipString(properties));
                default -> throw new CorruptedFrameException("unknown property " + id);
            }
        }
        return aliased;
    }

    private static ByteBuf skipString(ByteBuf in) {
        return in.skipBytes(in.readUnsignedShort());
    }

    private static int variableInteger(ByteBuf in) {
        int value = VariableByteInteger.read(in);
        if (value == VariableByteInteger.TOO_LONG) {
            throw new CorruptedFrameException("malformed variable byte integer");
        }
        return value;
    }
}
