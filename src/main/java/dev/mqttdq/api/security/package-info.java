/** Authentication, authorization and the audit log of the HTTP ports. */
@NullMarked
package dev.mqttdq.api.security;

import org.jspecify.annotations.NullMarked;
