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

    /**
     * Returns whether this log may keep its files open. Idle logs get at most half of the capacity, so that some is
     * always left for busy ones.
     */
    synchronized boolean retain(DiskLog log, boolean idle) {
        holders.remove(log);
        return holders.size() < (idle ? capacity / 2 : capacity) && holders.add(log);
    }

    synchronized void release(DiskLog log) {
        holders.remove(log);
    }
}
