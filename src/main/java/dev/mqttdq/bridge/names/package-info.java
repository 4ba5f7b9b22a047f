/** What becomes of a bridge's backlog when the name of the bridge or of the site changes. */
@NullMarked
package dev.mqttdq.bridge.names;

import org.jspecify.annotations.NullMarked;
