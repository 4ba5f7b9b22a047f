package dev.mqttdq.mqtt.packet;

import io.netty.buffer.ByteBuf;

/** Decodes MQTT's lengths of one to four bytes (MQTT 5.0 section 1.5.5). */
public final class VariableByteInteger {

    /** The buffer ends before the number does. */
    public static final int INCOMPLETE = 0;

    /** The number has more than four bytes. */
    public static final int TOO_LONG = -1;

    private static final int MAX_BYTES = 4;

    private VariableByteInteger() {}

    /** The bytes of the number at this index, {@link #INCOMPLETE} or {@link #TOO_LONG}. */
    public static int size(ByteBuf in, int index) {
        for (int i = 0; i < MAX_BYTES; i++) {
            if (index + i >= in.writerIndex()) {
                return INCOMPLETE;
            }
            if (in.getByte(index + i) >= 0) {
                return i + 1;
            }
        }
        return TOO_LONG;
    }

    /** The value of a number whose {@link #size} is known. */
    public static int value(ByteBuf in, int index, int size) {
        int value = 0;
        for (int i = size - 1; i >= 0; i--) {
            value = (value << 7) | (in.getByte(index + i) & 0x7f);
        }
        return value;
    }

    /**
     * Consumes a number, or returns {@link #TOO_LONG}.
     *
     * @throws IndexOutOfBoundsException if it is incomplete, like any other read
     */
    public static int read(ByteBuf in) {
        int index = in.readerIndex();
        int size = size(in, index);
        if (size == INCOMPLETE) {
            throw new IndexOutOfBoundsException("the packet ends inside a variable byte integer");
        }
        if (size == TOO_LONG) {
            return TOO_LONG;
        }
        in.skipBytes(size);
        return value(in, index, size);
    }
}
