package dev.mqttdq.offender.egress.retry;

import dev.mqttdq.mqtt.client.LinkWarning;

/** Decides on a message by a diagnosis. */
final class Guessing {
    boolean drops(LinkWarning diagnosis) {
        return diagnosis.losesIncoming();
    }
}
