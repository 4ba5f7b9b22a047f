/** Collections that remember only their latest entries. */
@NullMarked
package dev.mqttdq.cache;

import org.jspecify.annotations.NullMarked;
