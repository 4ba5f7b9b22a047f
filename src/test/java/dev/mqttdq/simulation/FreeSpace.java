package dev.mqttdq.simulation;

import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.store.engine.PartitionLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Random;

/**
 * The free space of the hosts' volumes. In a third of the runs, another program takes and frees most of it, and an
 * automatic limit guarantees so little that the few messages exceed it.
 */
final class FreeSpace {

    private static final long GUARANTEED_BYTES = 64 << 10;

    private final Map<String, SimulatedDisk> disks = new HashMap<>();
    private final IdentityHashMap<PartitionLog, SimulatedDisk> automatic = new IdentityHashMap<>();

    /** @param random its own, so that the other choices of a seed stay as they are */
    void vary(String host, SimulatedDisk disk, Scheduler scheduler, Random random) {
        if (random.nextInt(3) == 0) {
            disks.put(host, disk);
            disk.guaranteeOnly(GUARANTEED_BYTES);
            alternate(disk, scheduler, random);
        }
    }

    private static void alternate(SimulatedDisk disk, Scheduler scheduler, Random random) {
        disk.setScarce(random.nextBoolean());
        scheduler.after(Duration.ofMillis(random.nextInt(90_000)), () -> alternate(disk, scheduler, random));
    }

    void opened(String host, PartitionLog log, PartitionSettings settings) {
        boolean drops = settings.growth() == PartitionSettings.Growth.BACKLOG && !settings.waitsWhenFull();
        if (drops && disks.containsKey(host)) {
            automatic.put(log, disks.get(host));
        }
    }

    /** Whether an automatic limit may drop from this log now. */
    boolean forcesDrops(PartitionLog log, boolean hasQuota) {
        SimulatedDisk disk = automatic.get(log);
        return disk != null && (hasQuota || !disk.hasRoom()) && log.totals().diskShare() > GUARANTEED_BYTES;
    }
}
