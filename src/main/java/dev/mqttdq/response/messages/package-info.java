/** The results of operations on many stored messages. */
@NullMarked
package dev.mqttdq.response.messages;

import org.jspecify.annotations.NullMarked;
