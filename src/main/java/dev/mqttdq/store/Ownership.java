package dev.mqttdq.store;

/** Decides which instance runs a bridge or queue whose data several instances can reach. Thread-safe and non-blocking. */
public interface Ownership {

    /** For an engine whose data no other instance can reach. */
    Ownership EXCLUSIVE = new Ownership() {
        @Override
        public boolean isLocal(LogId unit) {
            return true;
        }

        @Override
        public void watch(Runnable changed) {
            // Ownership never changes.
        }
    };

    /** Whether this instance may run, purge or unsubscribe the bridge or queue that is stored there. */
    boolean isLocal(LogId unit);

    /** Registers a non-blocking listener for gained and lost units. */
    void watch(Runnable changed);
}
