/** Loads certificates, keys and revocation lists, for validation, for clients and for the listener. */
@NullMarked
package dev.mqttdq.config.tls;

import org.jspecify.annotations.NullMarked;
