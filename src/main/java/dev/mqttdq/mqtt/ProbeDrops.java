package dev.mqttdq.mqtt;

import java.util.HashMap;
import java.util.Map;

/**
 * The messages that first-hop probes have made one broker drop. Its counter covers all clients, so each session that
 * watches it must leave these out. Thread-safe.
 */
public final class ProbeDrops {

    private long total;

    /** How many of them each session has seen in the counter, by client ID. */
    private final Map<String, Long> seen = new HashMap<>();

    /** The counter may change before a probe knows its result, so the probe first adds all, and then corrects that. */
    public synchronized void add(long messages) {
        total += messages;
    }

    /** After a restart of the broker, its counter has none of them. */
    public synchronized void restart(String clientId) {
        if (total != 0) {
            seen.put(clientId, total);
        }
    }

    /** The part of an increase of the counter that no probe explains. A correction can make it larger. */
    public synchronized long unexplained(String clientId, long increase) {
        long explained = Math.min(increase, total - seen.getOrDefault(clientId, 0L));
        if (explained != 0) {
            seen.merge(clientId, explained, Long::sum);
        }
        return increase - explained;
    }
}
