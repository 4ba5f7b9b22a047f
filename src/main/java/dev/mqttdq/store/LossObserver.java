package dev.mqttdq.store;

/** Learns of each message that a bridge or queue drops, before the drop can be durable. */
public interface LossObserver {

    /** The time of a message for which it is not known when it was stored. */
    long UNKNOWN_TIME = Long.MAX_VALUE;

    LossObserver NONE = new LossObserver() {
        @Override
        public void losing(DropReason reason, long storedAtMillis) {}

        @Override
        public void notStored(DropReason reason) {}
    };

    /**
     * A stored message is about to be dropped. Runs on the partition's thread, and may block.
     *
     * @param storedAtMillis when it was stored, by the message clock, or {@link #UNKNOWN_TIME}
     */
    void losing(DropReason reason, long storedAtMillis);

    /** A received message is dropped instead of being stored. Runs on any thread, and must not block. */
    void notStored(DropReason reason);
}
