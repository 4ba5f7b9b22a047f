package dev.mqttdq.bridge;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.TestBroker;
import org.junit.jupiter.api.Tag;

@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class MosquittoForwardingIT extends ForwardingSuite {

    @Override
    TestBroker startBroker() {
        return Mosquitto.started();
    }
}
