package dev.mqttdq.listener.transport;

import dev.mqttdq.mqtt.packet.VariableByteInteger;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;

/**
 * Rejects the malformed packets that Netty's codec accepts: invalid flags and options, properties that are misplaced,
 * duplicated or out of range, and invalid UTF-8 strings. One instance checks the packets of one connection.
 *
 * <p>One deliberate exception: a PUBACK may have any reason code.
 */
public final class PacketCheck {

    /**
     * The number of user properties in a packet is limited, because a decoded property takes up to 40 times its encoded
     * size on the heap.
     */
    static final int MAX_USER_PROPERTIES = 10_000;

    /**
     * The limit for a CONNECT is lower, because no memory budget covers that packet while it waits for its password
     * check.
     */
    private static final int MAX_CONNECT_USER_PROPERTIES = 128;

    private static final int MQTT_5 = 5;
    private static final int USER_PROPERTY = 0x26;
    private static final int TOPIC_ALIAS = 0x23;

    private static final Set<Integer> FLAGS = Set.of(0x01, 0x17, 0x19);
    private static final Set<Integer> NEVER_0 = Set.of(0x0B, 0x21, 0x27);

    /** The properties allowed in each packet type and in a will. User properties are allowed in all of them. */
    @SuppressWarnings("ImmutableEnumChecker") // unmodifiable sets
    private enum Place {
        CONNECT(0x11, 0x15, 0x16, 0x17, 0x19, 0x21, 0x22, 0x27),
        WILL(0x01, 0x02, 0x03, 0x08, 0x09, 0x18),
        PUBLISH(0x01, 0x02, 0x03, 0x08, 0x09, TOPIC_ALIAS),
        SUBSCRIBE(0x0B),
        UNSUBSCRIBE,
        ANSWER(0x1F),
        DISCONNECT(0x11, 0x1F);

        private final Set<Integer> properties;

        Place(Integer... properties) {
            this.properties = Set.of(properties);
        }
    }

    /** Signals a malformed packet. */
    public static final class Refused extends Exception {

        private static final long serialVersionUID = 1L;

        private final Disconnect reason;
        private final boolean mqtt5;

        Refused(Disconnect reason, boolean mqtt5, String what) {
            super(what, null, false, false);
            this.reason = reason;
            this.mqtt5 = mqtt5;
        }

        public Disconnect reason() {
            return reason;
        }

        public boolean mqtt5() {
            return mqtt5;
        }
    }

    private int level;

    PacketCheck() {}

    boolean isMqtt5() {
        return level == MQTT_5;
    }

    /** @param first the packet's first byte */
    void check(int first, ByteBuf body) throws Refused {
        try {
            checkFields(first, body);
        } catch (IndexOutOfBoundsException e) {
            throw malformed("field length exceeds the packet");
        }
    }

    Refused tooLarge(String what) {
        return new Refused(Disconnect.PACKET_TOO_LARGE, level == MQTT_5, what);
    }

    Refused malformed(String what) {
        return new Refused(Disconnect.MALFORMED_PACKET, level == MQTT_5, what);
    }

    private Refused violation(String what) {
        return new Refused(Disconnect.PROTOCOL_ERROR, level == MQTT_5, what);
    }

    private void require(boolean right, String otherwise) throws Refused {
        if (!right) {
            throw malformed(otherwise);
        }
    }

    private void checkFields(int first, ByteBuf in) throws Refused {
        int type = first >> 4;
        int flags = first & 0xf;
        if (type == 0 || type > MqttMessageType.AUTH.value()) {
            throw malformed("invalid packet type");
        }
        MqttMessageType kind = MqttMessageType.valueOf(type);
        if (kind == MqttMessageType.CONNECT) {
            connect(flags, in);
            return;
        }
        if (level == 0) {
            // The client uses MQTT 3.1, which has fewer rules. Check only the topic, because a message with an invalid
            // one could not be forwarded.
            if (kind == MqttMessageType.PUBLISH) {
                topic(text(in));
            }
            return;
        }
        boolean marked = kind == MqttMessageType.SUBSCRIBE
                || kind == MqttMessageType.UNSUBSCRIBE
                || kind == MqttMessageType.PUBREL;
        require(kind == MqttMessageType.PUBLISH || flags == (marked ? 2 : 0), "reserved flags (2.1.3)");
        switch (kind) {
            case PUBLISH -> publish(flags, in);
            case SUBSCRIBE -> subscribe(in);
            case UNSUBSCRIBE -> {
                identified(in, Place.UNSUBSCRIBE);
                while (in.isReadable()) {
                    filter(in);
                }
            }
            case PUBACK, PUBREC, PUBREL, PUBCOMP -> {
                packetId(in);
                reason(in, Place.ANSWER);
            }
            case PINGREQ -> require(!in.isReadable(), "PINGREQ with a payload");
            case DISCONNECT -> reason(in, Place.DISCONNECT);
            default -> {
                // Not a packet that a client may send here; the next handler rejects it.
            }
        }
    }

    private void connect(int fixed, ByteBuf in) throws Refused {
        ByteBuf name = bytes(in);
        // A mosquitto bridge sets the top bit of the protocol version by default (try_private). Netty's codec does not
        // know that convention, so clear the bit in the packet.
        int version = in.readUnsignedByte() & 0x7f;
        in.setByte(in.readerIndex() - 1, version);
        boolean known = name.toString(StandardCharsets.UTF_8).equals("MQTT") && (version == 4 || version == MQTT_5);
        if (!known) {
            // Check nothing more: the codec rejects unknown versions, and MQTT 3.1 has fewer rules.
            return;
        }
        level = version;
        require(fixed == 0, "reserved flags (2.1.3)");
        int flags = in.readUnsignedByte();
        boolean will = (flags & 0x04) != 0;
        boolean username = (flags & 0x80) != 0;
        boolean password = (flags & 0x40) != 0;
        require((flags & 0x01) == 0, "reserved CONNECT flag set (3.1.2.3)");
        require(will ? (flags & 0x18) != 0x18 : (flags & 0x38) == 0, "invalid will flags (3.1.2.6)");
        require(username || !password || version == MQTT_5, "a password without a user name (3.1.2.9)");
        in.skipBytes(2);
        properties(in, Place.CONNECT);
        text(in);
        if (will) {
            properties(in, Place.WILL);
            topic(text(in));
            bytes(in);
        }
        if (username) {
            text(in);
        }
        if (password) {
            bytes(in);
        }
        require(!in.isReadable(), "trailing bytes in CONNECT");
    }

    private void publish(int flags, ByteBuf in) throws Refused {
        int qos = flags >> 1 & 3;
        require(qos != 3, "QoS 3 (3.3.1.2)");
        require(qos != 0 || (flags & 8) == 0, "DUP with QoS 0 (3.3.1.1)");
        String topic = text(in);
        if (qos != 0) {
            packetId(in);
        }
        if (properties(in, Place.PUBLISH).contains(TOPIC_ALIAS)) {
            throw new Refused(Disconnect.TOPIC_ALIAS_INVALID, true, "topic aliases are not supported (3.3.2.3.4)");
        }
        topic(topic);
    }

    private void topic(String topic) throws Refused {
        require(
                !topic.isEmpty() && topic.indexOf('#') < 0 && topic.indexOf('+') < 0,
                "the topic is empty or contains + or # (3.3.2.1)");
    }

    private void subscribe(ByteBuf in) throws Refused {
        identified(in, Place.SUBSCRIBE);
        while (in.isReadable()) {
            String filter = filter(in);
            int options = in.readUnsignedByte();
            require((options & (level == MQTT_5 ? 0xC0 : 0xFC)) == 0, "reserved options of SUBSCRIBE (3.8.3.1)");
            require((options & 3) != 3, "QoS 3 (3.8.3.1)");
            if ((options & 0x30) == 0x30 || (options & 4) != 0 && filter.startsWith("$share/")) {
                throw violation("invalid subscription options (3.8.3.1)");
            }
        }
    }

    private String filter(ByteBuf in) throws Refused {
        String filter = text(in);
        if (filter.isEmpty()) {
            throw new Refused(Disconnect.TOPIC_FILTER_INVALID, level == MQTT_5, "an empty filter (4.7.3)");
        }
        return filter;
    }

    private void identified(ByteBuf in, Place place) throws Refused {
        packetId(in);
        properties(in, place);
    }

    private void packetId(ByteBuf in) throws Refused {
        require(in.readUnsignedShort() != 0, "packet identifier 0 (2.2.1)");
    }

    /** Checks the reason code and properties, if they are present. */
    private void reason(ByteBuf in, Place place) throws Refused {
        if (level == MQTT_5 && in.isReadable()) {
            in.skipBytes(1);
            if (in.isReadable()) {
                properties(in, place);
            }
        }
        require(!in.isReadable(), "trailing bytes in the packet");
    }

    /** Checks the properties, if the protocol version has any, and returns their identifiers. */
    private Set<Integer> properties(ByteBuf in, Place place) throws Refused {
        Set<Integer> found = new HashSet<>();
        if (level != MQTT_5) {
            return found;
        }
        ByteBuf properties = in.readSlice(number(in));
        int userProperties = 0;
        int limit = place == Place.CONNECT || place == Place.WILL ? MAX_CONNECT_USER_PROPERTIES : MAX_USER_PROPERTIES;
        while (properties.isReadable()) {
            int id = number(properties);
            if (id == USER_PROPERTY && ++userProperties > limit) {
                throw tooLarge("more than " + limit + " user properties");
            }
            if (id != USER_PROPERTY && !place.properties.contains(id)) {
                throw malformed("property " + id + " is not allowed in this packet (2.2.2.2)");
            }
            if (!found.add(id) && id != USER_PROPERTY) {
                throw violation("property " + id + " is duplicated (2.2.2.2)");
            }
            long value = value(id, properties);
            if (FLAGS.contains(id) && value > 1 || NEVER_0.contains(id) && value == 0) {
                throw violation("property " + id + " has an invalid value");
            }
        }
        if (found.contains(0x16) && !found.contains(0x15)) {
            throw violation("authentication data without a method (3.1.2.11.10)");
        }
        return found;
    }

    /** The value of a property (2.2.2.2), or its length if it is not a number. */
    private long value(int id, ByteBuf in) throws Refused {
        return switch (id) {
            case 0x01, 0x17, 0x19 -> in.readUnsignedByte();
            case 0x21, 0x22, TOPIC_ALIAS -> in.readUnsignedShort();
            case 0x02, 0x11, 0x18, 0x27 -> in.readUnsignedInt();
            case 0x0B -> number(in);
            case 0x08 -> responseTopic(in).length();
            case 0x09, 0x16 -> bytes(in).readableBytes();
            case USER_PROPERTY -> text(in).length() + text(in).length();
            default -> text(in).length();
        };
    }

    private String responseTopic(ByteBuf in) throws Refused {
        String topic = text(in);
        if (topic.indexOf('#') >= 0 || topic.indexOf('+') >= 0) {
            throw violation("a wildcard in the Response Topic (3.3.2.3.5)");
        }
        return topic;
    }

    /** A variable byte integer (1.5.5). */
    private int number(ByteBuf in) throws Refused {
        int number = VariableByteInteger.read(in);
        if (number == VariableByteInteger.TOO_LONG) {
            throw malformed("variable byte integer longer than four bytes (1.5.5)");
        }
        return number;
    }

    private static ByteBuf bytes(ByteBuf in) {
        return in.readSlice(in.readUnsignedShort());
    }

    private String text(ByteBuf in) throws Refused {
        ByteBuf bytes = bytes(in);
        boolean isText = ByteBufUtil.isText(bytes, StandardCharsets.UTF_8)
                && bytes.indexOf(bytes.readerIndex(), bytes.writerIndex(), (byte) 0) < 0;
        require(isText, "invalid UTF-8 string (1.5.4)");
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
