package dev.mqttdq.store;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The queue of a bridge that was removed or has moved to another directory.
 *
 * @param bridge the name it had
 * @param directory of the whole bridge, absolute
 * @param bytesOnDisk bytes of all files in it
 */
public record OrphanQueue(
        String bridge,
        LogId directory,
        @JsonProperty("disk_bytes") long bytesOnDisk) {}
