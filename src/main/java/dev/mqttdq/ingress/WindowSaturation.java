package dev.mqttdq.ingress;

/**
 * Notices that the broker's in-flight limit, not the publishers, sets the pace: the number of unacknowledged messages
 * keeps peaking at the same small value. The broker is then queueing, and one with a queue limit may be dropping.
 * Belongs to the I/O thread.
 */
final class WindowSaturation {

    /**
     * The number of messages over which one peak is measured. A full broker queue of 1,000 messages spans at least
     * three whole blocks.
     */
    private static final int BLOCK = 250;

    private static final int BLOCKS = 3;

    /**
     * The smallest default in-flight limit among common brokers. Smaller steady peaks come from publishers that send in
     * batches.
     */
    private static final int MIN_CEILING = 20;

    private int messages;
    private int peak;
    private int ceiling;
    private int blocksAtCeiling;

    /**
     * Records a batch. Returns the peak number of unacknowledged messages if it has stayed the same for long enough,
     * and otherwise 0.
     */
    int received(int batch, int unacknowledged) {
        messages += batch;
        peak = Math.max(peak, unacknowledged);
        if (messages < BLOCK) {
            return 0;
        }
        blocksAtCeiling = peak == ceiling ? blocksAtCeiling + 1 : 1;
        ceiling = peak;
        messages %= BLOCK;
        peak = 0;
        return blocksAtCeiling >= BLOCKS && ceiling >= MIN_CEILING && ceiling < BLOCK ? ceiling : 0;
    }
}
