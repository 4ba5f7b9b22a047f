package dev.mqttdq.queues.dispatch;

/** Why a device's connection ended, which decides whether that counts against its command. */
public enum CloseCause {
    /** A close of ours that has nothing to do with the command. */
    NORMAL(0),
    /** The device has sent a normal DISCONNECT, and so has no further SUBSCRIBE on its way. */
    DISCONNECT(0x04),
    /** The link has failed or the device has crashed; both look the same. */
    LOST(0x80),
    /** The device did not respond within {@code ack_timeout}. */
    TIMEOUT(0x83);

    private final int reasonCode;

    CloseCause(int reasonCode) {
        this.reasonCode = reasonCode;
    }

    /** The reason code of the DISCONNECT with which a relay passes it to the queue's owner. */
    public int reasonCode() {
        return reasonCode;
    }

    /** Whether it counts against a command in flight. */
    boolean isFailure() {
        return this == LOST || this == TIMEOUT;
    }

    public static CloseCause ofDisconnect(int reasonCode, boolean fromRelay) {
        if (reasonCode < LOST.reasonCode) {
            return fromRelay && reasonCode == NORMAL.reasonCode ? NORMAL : DISCONNECT;
        }
        return fromRelay && reasonCode == TIMEOUT.reasonCode ? TIMEOUT : LOST;
    }
}
