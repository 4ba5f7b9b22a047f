package dev.mqttdq.store;

/**
 * A message that has left its queue because it was delivered or dropped. Its {@link Settlement} is not stored until a
 * reader has recorded this outcome.
 *
 * @param atMillis when it left, by the message clock
 */
public record Departure(StoredMessage stored, Settlement settlement, long atMillis) {}
