package dev.mqttdq.store;

/**
 * A message that has left its queue, and whose settlement waits until its outcome is recorded.
 *
 * @param atMillis when it left, by the message clock
 */
public record Departure(StoredMessage stored, Settlement settlement, long atMillis) {}
