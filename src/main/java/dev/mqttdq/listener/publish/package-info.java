/** Carries what clients publish to the bridges and queues that store it, or to the local broker. */
@NullMarked
package dev.mqttdq.listener.publish;

import org.jspecify.annotations.NullMarked;
