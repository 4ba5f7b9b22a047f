/** The handling of publish results: retry advice and policy, and poison-message detection. */
@NullMarked
package dev.mqttdq.egress.retry;

import org.jspecify.annotations.NullMarked;
