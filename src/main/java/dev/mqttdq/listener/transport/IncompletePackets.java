package dev.mqttdq.listener.transport;

import io.netty.channel.Channel;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Bounds the buffers that hold the beginning of a packet, for all connections together. Beyond the bound, it closes the
 * connections whose packets have been incomplete for the longest. Confined to the listener's thread.
 */
public final class IncompletePackets {

    private final long maxBytes;
    private final Consumer<Channel> onEviction;

    /** The buffer size of each connection with an incomplete packet, the oldest packet first. */
    private final Map<Channel, Integer> buffers = new LinkedHashMap<>();

    private long bytes;

    public IncompletePackets(long maxBytes, Consumer<Channel> onEviction) {
        this.maxBytes = maxBytes;
        this.onEviction = onEviction;
    }

    /** Sets the size of a connection's buffer. It keeps its place in the order until {@link #remove}. */
    void put(Channel channel, int size) {
        Integer before = buffers.put(channel, size);
        bytes += before == null ? size : size - before;
        while (bytes > maxBytes) {
            Channel oldest = buffers.keySet().iterator().next();
            remove(oldest);
            onEviction.accept(oldest);
            oldest.close();
        }
    }

    void remove(Channel channel) {
        Integer size = buffers.remove(channel);
        if (size != null) {
            bytes -= size;
        }
    }
}
