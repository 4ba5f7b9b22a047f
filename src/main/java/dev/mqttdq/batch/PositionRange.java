package dev.mqttdq.batch;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;

/**
 * The positions from {@code first} to {@code last}, inclusive. A <i>position</i> is a message's number in its stream,
 * which is one partition of the sender. In JSON the range is an array of the two numbers.
 */
@JsonFormat(shape = JsonFormat.Shape.ARRAY)
@JsonPropertyOrder({"first", "last"})
public record PositionRange(long first, long last) {

    /** The largest integer that every JSON parser reads exactly. */
    private static final long MAX = (1L << 53) - 1;

    public PositionRange {
        if (first < 0 || last < first || last > MAX) {
            throw new IllegalArgumentException("invalid range of positions [" + first + ", " + last + "]");
        }
    }

    public boolean contains(long position) {
        return first <= position && position <= last;
    }

    public boolean contains(PositionRange other) {
        return first <= other.first && other.last <= last;
    }
}
