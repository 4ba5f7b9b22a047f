/** The warnings that a status shows, and the detection of message loss. */
@NullMarked
package dev.mqttdq.status;

import org.jspecify.annotations.NullMarked;
