package dev.mqttdq.store;

import dev.mqttdq.message.Labelled;

/**
 * Selects groups that have messages.
 *
 * @param from the lowest name
 * @param containing a part of the name
 */
public record GroupQuery(String from, String containing, Order order, int limit) {

    public enum Order implements Labelled {
        NAME,
        /** The most messages first. */
        BACKLOG,
        /** The group whose first message is the oldest comes first. */
        AGE
    }
}
