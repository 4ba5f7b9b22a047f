package dev.mqttdq.demo;

import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;

/** A pump that is sent a command every ten seconds, and wakes every thirty. One thread. */
final class SleepingPump {

    private static final int COMMANDS_PER_WAKE = 3;

    private final Publisher sender;
    private final int listenerPort;
    private int sent;

    SleepingPump(TestBroker local, int listenerPort) {
        sender = Publisher.to(local);
        this.listenerPort = listenerPort;
    }

    void sendCommand() {
        String command = "rpm " + (1000 + sent);
        sender.publish(
                "commands/pump-3/motor", command.getBytes(StandardCharsets.UTF_8), 1, false, new MqttProperties());
        if (sent++ % COMMANDS_PER_WAKE == 0) {
            wakeUntil(command);
        }
    }

    private void wakeUntil(String last) {
        try (WireClient pump = WireClient.mqtt3(listenerPort, "pump-3")) {
            pump.subscribe("commands/pump-3/#");
            List<String> received = new ArrayList<>();
            while (!received.contains(last)) {
                MqttPublishMessage command = pump.nextPublish();
                received.add(WireClient.text(command));
                pump.puback(command, 0);
            }
            System.out.println("pump-3 woke up and ran: " + String.join(", ", received));
        } catch (RuntimeException | AssertionError e) {
            // The user may have paused the queue, or cancelled the command.
            System.out.println("pump-3 went back to sleep without its latest command: " + e.getMessage());
        }
    }
}
