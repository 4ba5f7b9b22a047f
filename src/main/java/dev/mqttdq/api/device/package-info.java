/** The REST endpoints for supporting one device: its view, sending it a message, and disconnecting it. */
@NullMarked
package dev.mqttdq.api.device;

import org.jspecify.annotations.NullMarked;
