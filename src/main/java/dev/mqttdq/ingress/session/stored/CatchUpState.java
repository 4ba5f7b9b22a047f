package dev.mqttdq.ingress.session.stored;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** What this process has observed about the backlogs at its source brokers. Thread-safe. */
public final class CatchUpState {

    /**
     * The servers that still deliver the backlog of a filter after its UNSUBSCRIBE. They are not stored, because
     * another broker may have the address after a restart.
     */
    private final Set<String> serversKeepingBacklog = ConcurrentHashMap.newKeySet();

    /** When each session was last seen without a backlog at its broker. Outlives a reload, but not a restart. */
    private final Map<String, Long> keptUpAtNanos = new ConcurrentHashMap<>();

    /** Whether a server is known to deliver the backlog of a filter after its UNSUBSCRIBE. */
    boolean keepsBacklog(String server) {
        return serversKeepingBacklog.contains(server);
    }

    /** When the session was last seen without a backlog; null if it may have one. */
    public @Nullable Long keptUpAtNanos(String key) {
        return keptUpAtNanos.get(key);
    }

    public void setKeptUpAtNanos(String key, @Nullable Long nanos) {
        keptUpAtNanos.compute(key, (any, earlier) -> nanos);
    }

    public void setKeepsBacklog(String server, boolean keeps) {
        if (keeps) {
            serversKeepingBacklog.add(server);
        } else {
            serversKeepingBacklog.remove(server);
        }
    }
}
