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
 * The latest delivered messages that match a filter. Viewers read it with a cursor, and the bridge overwrites it
 * without regard to them, so a slow viewer misses messages and never slows the bridge. Thread-safe.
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
     * @param message with at most one payload byte more than is shown
     * @param size of the whole payload
     */
    public record TailedMessage(ApplicationMessage message, int size) {}

    /**
     * @param missed messages that were overwritten before this read
     * @param resumed whether the viewer's cursors included one of this tail; otherwise it starts at the present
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

    /** @param cursors from the previous read, one for each instance */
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
