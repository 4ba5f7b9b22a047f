/** The identity of a site: its node name and its random ID, and how they are kept in the data directory. */
@NullMarked
package dev.mqttdq.config.site;

import org.jspecify.annotations.NullMarked;
