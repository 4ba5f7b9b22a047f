package dev.mqttdq.bridge.status;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.message.Labelled;
import dev.mqttdq.store.PartitionSnapshot;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * One partition of a bridge at one moment; or those with the same index on several nodes, added up.
 *
 * @param status missing: its store is not open
 * @param buffered Messages on disk, not yet handed to a connector
 * @param diskBytes Bytes of its files
 * @param limitBytes queue.max_total_bytes; if that is auto, the size that the free space lets it reach
 * @param oldestAgeMs Age of its oldest message; 0 if there is none
 * @param problem The current error; null if there is none
 * @param broken whether it cannot store now. Instances exchange this field, but the public API omits it.
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.ALWAYS)
@JsonIgnoreProperties(value = "broken", allowSetters = true)
public record BufferSnapshot(
        int index,
        Status status,
        long buffered,
        long diskBytes,
        long limitBytes,
        long oldestAgeMs,
        @Nullable String problem,
        boolean broken) {

    /**
     * A size that is added to each partition's own, so that the partitions of an empty bridge get equal shares of the
     * free space.
     */
    private static final long MIN_WEIGHT_BYTES = 1 << 20;

    /**
     * Computes the size limit to show for each partition of a bridge. Partitions with the limit {@code auto} compete
     * for the same free space, so each gets a part of it in proportion to its size.
     *
     * @param configuredBytes the configured limit or, with {@code auto}, the size that a partition is normally
     *     guaranteed
     * @param freeBytes the free space of the volume; empty unless the limit is {@code auto} and the engine has a volume
     */
    public static long[] limitsOf(List<PartitionSnapshot> partitions, long configuredBytes, OptionalLong freeBytes) {
        long[] limits = new long[partitions.size()];
        if (freeBytes.isEmpty()) {
            Arrays.fill(limits, configuredBytes);
            return limits;
        }
        // A partition measures the free space as it grows, so the largest one probably has the latest value.
        PartitionSnapshot largest = partitions.stream()
                .filter(partition -> partition.limitBytes() < Long.MAX_VALUE)
                .max(Comparator.comparingLong(PartitionSnapshot::diskShare))
                .orElse(PartitionSnapshot.empty(null, false));
        double spare = Math.max(0, largest.limitBytes() - largest.diskShare());
        double weights = partitions.stream()
                .mapToLong(partition -> partition.diskShare() + MIN_WEIGHT_BYTES)
                .sum();
        long freeForEach = freeBytes.getAsLong() / 4 * 3 / Math.max(1, limits.length);
        for (int i = 0; i < limits.length; i++) {
            PartitionSnapshot partition = partitions.get(i);
            long part = (long) (spare * (partition.diskShare() + MIN_WEIGHT_BYTES) / weights);
            // Show at least each partition's guaranteed size, as far as the volume can hold that for all of them.
            long floor = Math.min(configuredBytes, partition.limitBytes());
            long reachableFloor = Math.min(floor, partition.bytesOnDisk() + freeForEach);
            limits[i] = Math.max(reachableFloor, partition.bytesOnDisk() + part);
        }
        return limits;
    }

    /** Adds the same partition of another node. The problem of a node where it cannot store takes precedence. */
    public BufferSnapshot plus(BufferSnapshot other) {
        BufferSnapshot worse = problem == null || other.broken && !broken ? other : this;
        return new BufferSnapshot(
                index,
                status == other.status ? status : Status.MISSING,
                buffered + other.buffered,
                diskBytes + other.diskBytes,
                limitBytes + other.limitBytes,
                Math.max(oldestAgeMs, other.oldestAgeMs),
                worse.problem,
                broken || other.broken);
    }

    /** Whether there is a store. */
    public enum Status implements Labelled {
        /** The partition runs on every node. */
        @JsonEnumDefaultValue
        RUNNING,
        /** The partition is missing on at least one node. */
        MISSING
    }
}
