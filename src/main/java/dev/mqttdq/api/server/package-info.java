/** Tomcat setup: connection limits, error pages and the web UI files. */
@NullMarked
package dev.mqttdq.api.server;

import org.jspecify.annotations.NullMarked;
