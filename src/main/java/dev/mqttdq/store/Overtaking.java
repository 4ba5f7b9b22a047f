package dev.mqttdq.store;

/**
 * Which messages of a bridge's backlog go ahead of older ones; see {@link PartitionQueue#pollAhead}.
 *
 * @param rareTopics all queued messages of the topics that have few
 * @param newMessages those that are stored from now on, whatever their topic has queued
 * @param sentTwice whether the reader sends them again with the history, so that fewer should go ahead
 */
public record Overtaking(boolean rareTopics, boolean newMessages, boolean sentTwice) {

    public static final Overtaking NONE = new Overtaking(false, false, false);

    /** A topic with a larger message is not rare, because that would delay the alarms behind it. */
    public static final int MAX_RARE_BYTES = 32 << 10;
}
