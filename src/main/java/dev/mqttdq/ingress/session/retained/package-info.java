/** Requests the retained messages of a source, and tells their copies from live messages. */
@NullMarked
package dev.mqttdq.ingress.session.retained;

import org.jspecify.annotations.NullMarked;
