package dev.mqttdq.store;

/**
 * The stored messages of one group.
 *
 * @param messages includes those that are delayed or dispatched
 * @param oldestArrivalMillis the arrival of its first message; 0 if all are delayed
 */
public record GroupBacklog(String group, int messages, long oldestArrivalMillis) {}
