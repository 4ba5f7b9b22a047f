/**
 * The persistent sessions at source brokers: connecting, subscribing, draining and ending them, and their stored state.
 */
@NullMarked
package dev.mqttdq.ingress.session;

import org.jspecify.annotations.NullMarked;
