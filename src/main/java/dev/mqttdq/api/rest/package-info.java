/** REST controllers for bridges, queues and the configuration. */
@NullMarked
package dev.mqttdq.api.rest;

import org.jspecify.annotations.NullMarked;
