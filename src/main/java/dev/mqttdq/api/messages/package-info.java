/** Searches, exports, imports, resends and deletes the stored messages of bridges and queues. */
@NullMarked
package dev.mqttdq.api.messages;

import org.jspecify.annotations.NullMarked;
