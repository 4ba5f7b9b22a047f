/** Storage: the partitions that hold the messages of bridges and queues, their settlements, and the interfaces of an engine. */
@NullMarked
package dev.mqttdq.store;

import org.jspecify.annotations.NullMarked;
