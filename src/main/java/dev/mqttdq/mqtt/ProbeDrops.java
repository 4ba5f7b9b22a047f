package dev.mqttdq.mqtt;

import java.util.HashMap;
import java.util.Map;

/**
 * Counts the messages that one broker has dropped because of first-hop probes ({@code verify --first-hop}), which
 * overfill a queue at the broker on purpose. The broker's counter of dropped messages covers all clients, so each
 * session that watches it must subtract these. Thread-safe.
 */
public final class ProbeDrops {

    private long total;

    /** How many of these drops each session has already seen in the broker's counter, by client ID. */
    private final Map<String, Long> seen = new HashMap<>();

    /**
     * Adds drops, or subtracts them if the number is negative. The broker's counter may change before a probe knows its
     * result, so the probe first adds all its messages, and corrects the number afterwards.
     */
    public synchronized void add(long messages) {
        total += messages;
    }

    /** Records that the broker has restarted, so that its counter contains none of the earlier drops. */
    public synchronized void restart(String clientId) {
        if (total != 0) {
            seen.put(clientId, total);
        }
    }

    /**
     * Returns the part of an increase of the broker's counter that no probe explains. The result exceeds the increase
     * if a probe has lowered its number since the last call.
     */
    public synchronized long unexplained(String clientId, long increase) {
        long explained = Math.min(increase, total - seen.getOrDefault(clientId, 0L));
        if (explained != 0) {
            seen.merge(clientId, explained, Long::sum);
        }
        return increase - explained;
    }
}
