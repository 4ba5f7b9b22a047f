/**
 * Password authentication for consumers and the API, with bounded cost under load and throttling of brute-force
 * attempts.
 */
@NullMarked
package dev.mqttdq.login;

import org.jspecify.annotations.NullMarked;
