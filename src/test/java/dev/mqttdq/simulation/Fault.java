package dev.mqttdq.simulation;

/** What can go wrong in a run, and what an operator can do. */
enum Fault {
    CUT,
    OUTAGE,
    SILENT_LINK,
    ONE_WAY_LINK,
    BROKER_RESTART,
    FOREIGN_CLIENT,
    DENIED_TOPIC,
    POISON,
    HANG_UP_ON_TOPIC,
    HANG_UP_ON_ALL,
    RATE_LIMIT,
    DEAD_NODES,
    BATCH_CHAOS,
    BATCH_LIMIT,
    CONSUMER_RECONNECT,
    CONSUMER_REJECTS,
    CONSUMER_HANGS,
    DISK_FULL,
    DISK_EXHAUSTED,
    DISK_FAILURE,
    DISK_DIRECTORY_FAILURE,
    DISK_HANG,
    KILL,
    KILL_IN_WRITE,
    POWER_FAILURE,
    POWER_FAILURE_IN_WRITE,
    LEASE_LOSS,
    RESTART,
    RELOAD,
    RENAME,
    REMOVE,
    DISABLE,
    PAUSE,
    REPLAY;

    boolean cutsPower() {
        return this == POWER_FAILURE || this == POWER_FAILURE_IN_WRITE || this == KILL_IN_WRITE;
    }

    boolean affectsStorage() {
        return name().startsWith("DISK");
    }

    boolean affectsOneTopic() {
        return this == DENIED_TOPIC || this == POISON || this == HANG_UP_ON_TOPIC;
    }
}
