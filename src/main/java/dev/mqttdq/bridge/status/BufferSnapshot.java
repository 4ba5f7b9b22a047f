package dev.mqttdq.bridge.status;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.message.Labelled;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * One partition of a bridge at one moment; or those with the same index on several nodes, added up.
 *
 * @param status missing: its store is not open
 * @param buffered Messages on disk, not yet handed to a connector
 * @param diskBytes Bytes of its files
 * @param limitBytes queue.max_total_bytes
 * @param oldestAgeMs Age of its oldest message; 0 if there is none
 * @param problem The current error; null if there is none
 * @param broken whether it cannot store now; only nodes tell one another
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

    /** Together with the same partition of another node; what is wrong where it cannot store comes first. */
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
