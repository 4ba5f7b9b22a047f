package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to the {@code $SYS} filters of a {@link BrokerDropWatch}, one at a time. Some brokers deny a filter by
 * closing the connection, so a denied one is not requested again for an hour, and then only on a new connection.
 * Belongs to the session's loop.
 */
final class DropCounterRequests {

    private static final int SEND_RETAINED = 0;
    private static final long RETRY_NANOS = Duration.ofHours(1).toNanos();

    /** A broker may send its SUBACK before it closes the connection. */
    private static final long CLOSE_AFTER_DENIAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final List<String> filters;
    private final EventLoop loop;
    private final Set<String> granted = new HashSet<>();
    private final Set<String> denied = new HashSet<>();
    private long deniedAtNanos;
    private @Nullable SubscribingConnection awaited;

    DropCounterRequests(List<String> filters, EventLoop loop) {
        this.filters = filters;
        this.loop = loop;
    }

    /** @param needed is tested when a filter's turn comes */
    void begin(SubscribingConnection connection, Predicate<String> needed) {
        if (loop.nanoTime() - deniedAtNanos >= RETRY_NANOS) {
            denied.clear();
        }
        awaited = connection;
        requestFrom(0, connection, needed);
    }

    private void requestFrom(int index, SubscribingConnection connection, Predicate<String> needed) {
        if (index == filters.size()) {
            awaited = null;
            return;
        }
        String filter = filters.get(index);
        if (denied.contains(filter) || !needed.test(filter)) {
            requestFrom(index + 1, connection, needed);
            return;
        }
        granted.remove(filter);
        connection.subscribe(
                filter,
                0,
                Qos.AT_MOST_ONCE,
                SEND_RETAINED,
                suback -> loop.execute(() -> {
                    if (connection == awaited) {
                        if (suback.refusal() == null) {
                            granted.add(filter);
                        } else {
                            deny(filter);
                        }
                        requestFrom(index + 1, connection, needed);
                    }
                }));
    }

    private void deny(String filter) {
        denied.add(filter);
        deniedAtNanos = loop.nanoTime();
    }

    /** Returns whether a request may have caused the disconnect. */
    boolean disconnected() {
        boolean suspected =
                awaited != null || (!denied.isEmpty() && loop.nanoTime() - deniedAtNanos < CLOSE_AFTER_DENIAL_NANOS);
        awaited = null;
        if (suspected) {
            filters.stream().filter(filter -> !granted.contains(filter)).forEach(denied::add);
            // The next disconnect has another cause, however soon it follows.
            deniedAtNanos = loop.nanoTime() - CLOSE_AFTER_DENIAL_NANOS;
        }
        return suspected;
    }

    boolean isGranted(String filter) {
        return granted.contains(filter);
    }

    boolean areAllDenied() {
        return denied.containsAll(filters);
    }
}
