package dev.mqttdq.bridge;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.TestBroker;

@RequiresPrograms("mosquitto")
class MosquittoForwardingIT extends ForwardingSuite {

    @Override
    TestBroker startBroker() {
        return Mosquitto.started();
    }
}
