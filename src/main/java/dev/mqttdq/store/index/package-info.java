/** The in-memory indexes of a partition: keys, groups and expiry times. They are rebuilt from the log at each start. */
@NullMarked
package dev.mqttdq.store.index;

import org.jspecify.annotations.NullMarked;
