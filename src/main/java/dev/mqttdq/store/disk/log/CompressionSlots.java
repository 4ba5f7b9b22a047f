package dev.mqttdq.store.disk.log;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets only one log of a volume compress at a time, which bounds the processor time, the memory and the temporary
 * files. That log holds the volume's <i>slot</i>. Each volume has its own, so that a hung volume does not stop the
 * others. Thread-safe.
 */
final class CompressionSlots {

    private final Map<String, Compressor> holders = new HashMap<>();
    private final Set<Compressor> waiting = new LinkedHashSet<>();

    /** Returns whether the slot is free. If not, the compressor is woken up when it is released. */
    synchronized boolean isFreeOrWait(String volume, Compressor compressor) {
        if (holders.containsKey(volume)) {
            waiting.add(compressor);
            return false;
        }
        return true;
    }

    synchronized boolean tryAcquire(String volume, Compressor compressor) {
        if (!isFreeOrWait(volume, compressor)) {
            return false;
        }
        holders.put(volume, compressor);
        return true;
    }

    /** Gives up the slot, or the wait for it. */
    void release(Compressor compressor) {
        List<Compressor> woken = new ArrayList<>();
        synchronized (this) {
            waiting.remove(compressor);
            if (holders.values().remove(compressor)) {
                woken.addAll(waiting);
                waiting.clear();
            }
        }
        woken.forEach(Compressor::wakeUp);
    }
}
