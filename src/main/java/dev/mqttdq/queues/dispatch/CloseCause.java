package dev.mqttdq.queues.dispatch;

/**
 * Why a device's connection ended. That decides whether the unacknowledged command, the queued message that the device
 * was handling, is charged with a failed delivery.
 */
public enum CloseCause {
    /** The service closed the connection, for a reason that has nothing to do with the command. */
    NORMAL(0),
    /** The device sent a normal DISCONNECT. It has therefore finished sending its SUBSCRIBE packets. */
    DISCONNECT(0x04),
    /** The link has failed or the device has crashed; both look the same. */
    LOST(0x80),
    /** The device did not respond within {@code ack_timeout}. */
    TIMEOUT(0x83);

    private final int reasonCode;

    CloseCause(int reasonCode) {
        this.reasonCode = reasonCode;
    }

    /** The DISCONNECT reason code with which a relay reports this cause to the instance that owns the queue. */
    public int reasonCode() {
        return reasonCode;
    }

    /** Whether this cause counts as a failed delivery of the command in flight. */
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
