package dev.mqttdq.store.disk.log;

import java.util.HashSet;
import java.util.Set;

/**
 * Limits how many logs keep their segment files open while they have no thread. An open MVStore retains a write buffer
 * and a page cache, which hundreds of partitions cannot afford. Thread-safe.
 */
final class OpenFileBudget {

    private final int capacity;
    private final Set<DiskLog> holders = new HashSet<>();

    OpenFileBudget(int capacity) {
        this.capacity = capacity;
    }

    /** Idle logs get at most half of the capacity, so that busy ones always find some. */
    synchronized boolean retain(DiskLog log, boolean idle) {
        holders.remove(log);
        return holders.size() < (idle ? capacity / 2 : capacity) && holders.add(log);
    }

    synchronized void release(DiskLog log) {
        holders.remove(log);
    }
}
