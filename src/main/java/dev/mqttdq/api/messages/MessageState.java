package dev.mqttdq.api.messages;

import dev.mqttdq.message.Labelled;

/** Where a message is stored. Messages move only from the first to the others. */
enum MessageState implements Labelled {
    WAITING,
    DEAD,
    DELIVERED
}
