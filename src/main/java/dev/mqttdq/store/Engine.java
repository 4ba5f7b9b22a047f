package dev.mqttdq.store;

/** A storage engine. Queue semantics are implemented once, above these interfaces. Thread-safe. */
public interface Engine {

    LogStore logs();

    BridgeLogs bridgeLogs();

    /** The log of a message queue, by the queue's ID. */
    LogId queueLog(String queueId);

    LogId deadLetterLog(String queueId);

    Catalog catalog();

    Ownership ownership();
}
