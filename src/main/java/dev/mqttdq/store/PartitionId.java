package dev.mqttdq.store;

/**
 * Identifies one partition of a bridge or message queue.
 *
 * @param bridge the name of the bridge or message queue, for thread names and log lines
 * @param index 0 to {@code buffer_pool_size - 1}
 */
public record PartitionId(String bridge, int index) {

    private static final String QUEUE_PREFIX = "$queue/";

    /** {@code bridge/index}, as the directory is named below {@code base_dir}. */
    @Override
    public String toString() {
        return bridge + "/" + index;
    }

    /** Names the bridge or message queue in a sentence. */
    public String owner() {
        if (bridge.startsWith(QUEUE_PREFIX)) {
            return "queue " + bridge.substring(QUEUE_PREFIX.length());
        }
        return "bridge " + bridge;
    }
}
