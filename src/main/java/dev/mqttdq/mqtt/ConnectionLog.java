package dev.mqttdq.mqtt;

import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.RemoteException.Reason;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says in the log that a broker is away, and that it is back: one line for all connections that belong together. A connection that
 * was lost and is there again at the next attempt is one line too. Thread-safe.
 */
public final class ConnectionLog {

    private static final Logger log = LoggerFactory.getLogger(ConnectionLog.class);
    /** A broker that is away may have another reason for that after a while, but not with each attempt. */
    private static final long BETWEEN_REASONS = Duration.ofMinutes(1).toNanos();

    private final String name;
    private final LongSupplier nanoTime;
    private final RepeatedWarning blips;
    private final Set<Object> down = new HashSet<>();
    /** Why the last of them was lost; null where none was, or nobody can connect any more. */
    private @Nullable String lost;
    /** Why nobody can connect, as it was said last; null while the broker is not away. */
    private @Nullable String said;

    private boolean refusalLogged;
    private long saidAt;
    private long since;

    /** @param name of the bridge, or of whatever else the connections are for */
    public ConnectionLog(String name, LongSupplier nanoTime) {
        this.name = name;
        this.nanoTime = nanoTime;
        blips = new RepeatedWarning(nanoTime);
    }

    synchronized void disconnected(Object connection, ServerAddress broker, RemoteException reason) {
        long now = nanoTime.getAsLong();
        if (down.isEmpty()) {
            since = now;
        }
        down.add(connection);
        String why = String.valueOf(reason.getMessage());
        // A refusal needs the operator, so an outage just before it does not delay the log line.
        boolean firstRefusal = reason.reason() == Reason.REASON_CODE && !refusalLogged;
        if (reason.reason() != Reason.CONNECT_FAILED && reason.reason() != Reason.REASON_CODE) {
            lost = why;
        } else if (said == null || firstRefusal || !why.equals(said) && now - saidAt >= BETWEEN_REASONS) {
            refusalLogged |= firstRefusal;
            said = why;
            saidAt = now;
            log.warn("{}: cannot connect to {} ({}); retrying", name, broker, why);
        }
    }

    synchronized void connected(Object connection, ServerAddress broker) {
        if (!down.remove(connection) || !down.isEmpty()) {
            return;
        }
        if (said != null) {
            long seconds = Duration.ofNanos(nanoTime.getAsLong() - since).toSeconds();
            log.info("{}: reconnected to {} after {} s", name, broker, seconds);
        } else {
            String why = lost;
            blips.warn(more ->
                    log.info("{}: reconnected to {} ({}){}", name, broker, why, RepeatedWarning.suppressed(more)));
        }
        said = null;
        refusalLogged = false;
        lost = null;
    }

    /** Nobody wants it connected any more. */
    synchronized void stopped(Object connection) {
        down.remove(connection);
    }
}
