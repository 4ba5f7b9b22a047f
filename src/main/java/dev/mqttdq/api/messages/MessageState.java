package dev.mqttdq.api.messages;

import dev.mqttdq.message.Labelled;

/**
 * Where a message is stored: in the backlog, among the dead letters, or as the copy of a delivered message. A message
 * moves only from the backlog to one of the other two.
 */
enum MessageState implements Labelled {
    WAITING,
    DEAD,
    DELIVERED
}
