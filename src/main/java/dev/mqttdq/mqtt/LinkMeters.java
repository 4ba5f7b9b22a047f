package dev.mqttdq.mqtt;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** The bytes that the sockets to each remote have sent and received since the process started. Thread-safe. */
public final class LinkMeters {

    private final Map<String, LongAdder> byRemote = new ConcurrentHashMap<>();

    public LongAdder of(String remote) {
        return byRemote.computeIfAbsent(remote, any -> new LongAdder());
    }

    public Map<String, Long> totals() {
        Map<String, Long> totals = new TreeMap<>();
        byRemote.forEach((remote, bytes) -> totals.put(remote, bytes.sum()));
        return totals;
    }
}
