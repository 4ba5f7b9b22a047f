/** The embedded engine: MVStore segments and small state files on a local disk. */
@NullMarked
package dev.mqttdq.store.disk;

import org.jspecify.annotations.NullMarked;
