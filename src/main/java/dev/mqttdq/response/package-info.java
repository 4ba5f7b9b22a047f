/** The responses of the REST API that the commands read too. They depend on nothing of the running service. */
@NullMarked
package dev.mqttdq.response;

import org.jspecify.annotations.NullMarked;
