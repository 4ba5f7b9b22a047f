/** The version and commit of this build. */
@NullMarked
package dev.mqttdq.version;

import org.jspecify.annotations.NullMarked;
