/** Integration with the host that runs the service: the container image and systemd. */
@NullMarked
package dev.mqttdq.host;

import org.jspecify.annotations.NullMarked;
