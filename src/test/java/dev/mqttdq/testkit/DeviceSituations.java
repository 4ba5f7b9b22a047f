package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * What real firmware does, against a running cluster. A device never closes a connection that it has left, and has no
 * keep-alive, so only the queue can end that connection.
 */
public final class DeviceSituations implements AutoCloseable {

    private static final int MAX_DELIVERIES = 7;

    /** It consumes a command as 0 does, and shows that a relay passes the code on. */
    private static final int NO_MATCHING_SUBSCRIBERS = 0x10;

    private final QueuesApi api;
    private final String queue;
    private final String results;
    private final WireClient sender;
    private final List<WireClient> connections = new ArrayList<>();
    private final List<String> expectedOutcomes = new ArrayList<>();
    private int sent;

    /** Creates both queues. */
    public DeviceSituations(QueuesApi api, String queue, String results, int brokerPort) {
        this.api = api;
        this.queue = queue;
        this.results = results;
        api.createRegular(results, "unused", "");
        api.createRegular(queue, "pumps/+/cmd/#", settings("1h"));
        sender = WireClient.mqtt5(brokerPort, "sender");
    }

    private String settings(String timeout) {
        return "\"consumers\": \"devices\", \"outcome_queue\": \"%s\", \"max_deliveries\": %d, \"ack_timeout\": \"%s\""
                .formatted(results, MAX_DELIVERIES, timeout);
    }

    /** The device connects to these listeners in turn. */
    public void run(int... ports) {
        for (int port : ports) {
            try (WireClient probe = WireClient.mqtt5(port, "probe")) {
                await().until(() -> probe.subscribe("pumps/probe/cmd/#")
                        .payload()
                        .reasonCodes()
                        .equals(List.of(1)));
            }
        }
        sleepsWithoutDisconnect(ports);
        failsSeveralWakes(ports, 5, "acknowledged");
        failsSeveralWakes(ports, MAX_DELIVERIES, "max_deliveries");
        disconnectsNormally(ports);
        subscribesToExactTopics(ports);
        ignoresACommand(ports);
        try (WireClient application = WireClient.mqtt5(ports[0], "application")) {
            application.subscribe("$queue/" + results);
            for (String expected : expectedOutcomes) {
                MqttPublishMessage record = application.nextPublish();
                JsonNode outcome = JsonMapper.shared().readTree(WireClient.text(record));
                assertThat(outcome.path("payload").asString() + " "
                                + outcome.path("outcome").asString())
                        .isEqualTo(expected);
                assertThat(outcome.path("reason_code").asInt(-1))
                        .isEqualTo(expected.endsWith("acknowledged") ? NO_MATCHING_SUBSCRIBERS : -1);
                application.puback(record, 0);
            }
        }
    }

    private void sleepsWithoutDisconnect(int[] ports) {
        WireClient previous = wake(ports);
        // A second subscription of one connection must not displace the first.
        previous.subscribe("$queue/" + queue + "/pumps/3/#");
        api.await(queue, counts -> counts.subscribers() == 2);
        for (int wakes = 0; wakes < 2 * ports.length; wakes++) {
            String first = send("acknowledged");
            String second = send("acknowledged");
            previous.nextPublish();
            WireClient device = wake(ports);
            execute(device, first, second);
            assertThat(previous.nextDisconnect()).isEqualTo(0x8E);
            previous = device;
        }
    }

    /** Bad wakes, and restarts before the PUBACK, look the same. */
    private void failsSeveralWakes(int[] ports, int failures, String outcome) {
        String bad = send(outcome);
        String next = send("acknowledged");
        connections.get(connections.size() - 1).nextPublish();
        for (int failed = 1; failed < failures; failed++) {
            assertThat(WireClient.text(wake(ports).nextPublish())).isEqualTo(bad);
        }
        api.await(queue, counts -> String.valueOf(counts.problem()).contains("group pumps/3 has failed"));
        if (failures < MAX_DELIVERIES) {
            execute(wake(ports), bad, next);
        } else {
            execute(wake(ports), next);
        }
    }

    private void disconnectsNormally(int[] ports) {
        String command = send("acknowledged");
        WireClient device = connections.get(connections.size() - 1);
        for (int visit = 0; visit < 2 * MAX_DELIVERIES; visit++) {
            device.nextPublish();
            device.send(MqttMessage.DISCONNECT);
            api.await(queue, counts -> counts.subscribers() == 0);
            device = wake(ports);
        }
        execute(device, command);
    }

    private void subscribesToExactTopics(int[] ports) {
        for (int i = 0; i < ports.length; i++) {
            WireClient previous = connections.get(connections.size() - 1);
            WireClient device = wake(ports, "pumps/3/cmd/" + (sent + 2));
            assertThat(previous.nextDisconnect()).isEqualTo(0x8E);
            String first = send("acknowledged");
            String topic = "pumps/3/cmd/" + sent;
            String second = send("acknowledged");
            api.await(queue, counts -> String.valueOf(counts.problem()).contains(topic + " matches no filter"));
            device.subscribe(i == 0 ? topic : "pumps/3/#");
            execute(device, first, second);
        }
    }

    /** Lost connections could dead-letter only the first of the two. */
    private void ignoresACommand(int[] ports) {
        api.update(queue, settings("1s"));
        send("max_deliveries");
        send("max_deliveries");
        String next = send("acknowledged");
        WireClient device = connections.get(connections.size() - 1);
        for (int failed = 0; failed < 2 * MAX_DELIVERIES; failed++) {
            device.nextPublish();
            assertThat(device.nextDisconnect()).isEqualTo(0x83);
            device = wake(ports);
        }
        execute(device, next);
    }

    /** A client that resumes a lost session is named at its own instance. */
    public void subscribesOnlyOnce(ServiceProcess instance, int port) {
        sender.publish("pumps/paho/cmd", "open", 1, ++sent);
        connections.add(
                WireClient.connected(port, connect -> connect.clientId("paho").cleanSession(false)));
        await().untilAsserted(() ->
                assertThat(instance.get("/status").body()).contains("messages wait for pumps/paho", "degraded"));
    }

    private String send(String outcome) {
        String command = "command-" + ++sent;
        sender.publish("pumps/3/cmd/" + sent, command, 1, sent);
        expectedOutcomes.add(command + " " + outcome);
        return command;
    }

    private WireClient wake(int[] ports) {
        return wake(ports, "pumps/3/cmd/#");
    }

    private WireClient wake(int[] ports, String filter) {
        WireClient device = WireClient.mqtt5(ports[connections.size() % ports.length], "random-" + connections.size());
        connections.add(device);
        device.subscribe(filter);
        return device;
    }

    private void execute(WireClient device, String... commands) {
        for (String expected : commands) {
            MqttPublishMessage command = device.nextPublish();
            assertThat(WireClient.text(command)).isEqualTo(expected);
            device.puback(command, NO_MATCHING_SUBSCRIBERS);
        }
        api.await(queue, counts -> counts.messages() == 0);
    }

    @Override
    public void close() {
        sender.close();
        connections.forEach(WireClient::close);
        api.delete(queue);
        api.delete(results);
    }
}
