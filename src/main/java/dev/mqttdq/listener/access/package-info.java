/**
 * Authentication and ACL rules of the listener, its resource limits, and the reasons for which it refuses a connection.
 */
@NullMarked
package dev.mqttdq.listener.access;

import org.jspecify.annotations.NullMarked;
