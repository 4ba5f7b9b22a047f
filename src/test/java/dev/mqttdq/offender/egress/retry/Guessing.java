package dev.mqttdq.offender.egress.retry;

import dev.mqttdq.status.Warning;

/** Decides on a message by a diagnosis. */
final class Guessing {
    boolean drops(Warning diagnosis) {
        return diagnosis.lost();
    }
}
