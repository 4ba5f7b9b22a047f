package dev.mqttdq.offender.listener.consume;

import dev.mqttdq.offender.listener.Tangle;

/** Uses the root package of the listener. */
interface Upward extends Tangle {}
