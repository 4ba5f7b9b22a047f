package dev.mqttdq.traffic;

import dev.mqttdq.message.ApplicationMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A buffer of the latest delivered messages that match a filter. Viewers read it with a cursor, and the bridge
 * overwrites the oldest messages whether or not they were read, so a slow viewer misses messages and never slows the
 * bridge. Thread-safe.
 */
public final class Tail implements Consumer<ApplicationMessage> {

    /** Payloads are shown up to this length. */
    public static final int PAYLOAD_BYTES = 4 << 10;

    private static final int MAX_BYTES = 512 << 10;

    /** Distinguishes the cursors of this tail from those of other instances and of earlier tails. */
    private final String prefix = UUID.randomUUID().toString().substring(0, 8) + "-";

    private final Predicate<ApplicationMessage> filter;
    private final Deque<TailedMessage> entries = new ArrayDeque<>();
    private long bytes;
    private long total;

    /**
     * One message in the buffer.
     *
     * @param message the message, with its payload cut to one byte more than is shown
     * @param size the size of the whole payload
     */
    public record TailedMessage(ApplicationMessage message, int size) {}

    /**
     * The result of one read.
     *
     * @param missed the number of messages that were overwritten before this read
     * @param resumed whether one of the viewer's cursors belongs to this tail; otherwise the viewer starts with the
     *     next message
     */
    public record Page(List<TailedMessage> entries, long missed, boolean resumed, String cursor) {}

    Tail(Predicate<ApplicationMessage> filter) {
        this.filter = filter;
    }

    @Override
    public void accept(ApplicationMessage message) {
        if (filter.test(message)) {
            add(new TailedMessage(truncated(message), message.payload().length));
        }
    }

    private static ApplicationMessage truncated(ApplicationMessage message) {
        return message.payload().length <= PAYLOAD_BYTES
                ? message
                : new ApplicationMessage(
                        message.topic(),
                        Arrays.copyOf(message.payload(), PAYLOAD_BYTES + 1),
                        message.qos(),
                        message.retain(),
                        message.arrivedAtMillis(),
                        message.properties());
    }

    private synchronized void add(TailedMessage entry) {
        entries.add(entry);
        total++;
        bytes += entry.message().weight();
        while (bytes > MAX_BYTES) {
            bytes -= entries.removeFirst().message().weight();
        }
    }

    /**
     * Returns the messages since the viewer's last read.
     *
     * @param cursors the cursors from the previous read, one for each instance
     */
    Page read(List<String> cursors) {
        OptionalLong position = cursors.stream()
                .filter(cursor -> cursor.matches(prefix + "[0-9]{1,18}"))
                .mapToLong(cursor -> Long.parseLong(cursor.substring(prefix.length())))
                .findFirst();
        List<TailedMessage> kept;
        long end;
        synchronized (this) {
            kept = new ArrayList<>(entries);
            end = total;
        }
        long unread = Math.max(0, end - position.orElse(end));
        int available = (int) Math.min(unread, kept.size());
        return new Page(
                kept.subList(kept.size() - available, kept.size()),
                unread - available,
                position.isPresent(),
                prefix + end);
    }
}
