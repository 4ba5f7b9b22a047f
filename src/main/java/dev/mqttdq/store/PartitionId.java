package dev.mqttdq.store;

/**
 * Which partition of which bridge.
 *
 * @param bridge the name of the bridge or message queue, for thread names and log lines
 * @param index 0 to {@code buffer_pool_size - 1}
 */
public record PartitionId(String bridge, int index) {

    /** {@code bridge/index}, as the directory is named below {@code base_dir}. */
    @Override
    public String toString() {
        return bridge + "/" + index;
    }
}
