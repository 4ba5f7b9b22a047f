package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to the {@code $SYS} filters of a {@link BrokerDropWatch}, one at a time. Some brokers deny a filter by
 * closing the connection, which differs from a bad link only by a reason code or by happening repeatedly. A denied
 * filter is not requested again for an hour, and then only on a new connection. Belongs to the session's loop.
 */
final class DropCounterRequests {

    private static final int SEND_RETAINED = 0;
    private static final long RETRY_NANOS = Duration.ofHours(1).toNanos();

    private final List<String> filters;
    private final SerialLoop loop;
    private final Set<String> granted = new HashSet<>();
    private final Set<String> denied = new HashSet<>();
    private long deniedAtNanos;

    /** The connections in a row that have ended with a request unanswered. */
    private int closes;

    private @Nullable SubscribingConnection awaited;

    DropCounterRequests(List<String> filters, SerialLoop loop) {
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

    void disconnected(RemoteException reason) {
        closes = awaited == null ? 0 : closes + 1;
        awaited = null;
        boolean byBroker = closes > 0 && reason.mayRefuseSubscription() && reason.code() != 0;
        if (byBroker || closes >= Disconnect.CLOSES_FOR_SUSPICION) {
            filters.stream().filter(filter -> !granted.contains(filter)).forEach(this::deny);
        }
    }

    boolean isGranted(String filter) {
        return granted.contains(filter);
    }

    void forgetGrants() {
        granted.clear();
    }

    boolean areAllDenied() {
        return denied.containsAll(filters);
    }
}
