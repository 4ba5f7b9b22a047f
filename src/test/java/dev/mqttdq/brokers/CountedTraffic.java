package dev.mqttdq.brokers;

import dev.mqttdq.testkit.TestBroker;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.paho.client.mqttv3.IMqttToken;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * Numbered QoS 1 messages from one broker to another, over MQTT 3.1.1, which every broker speaks. Each topic has its
 * own subscriber, so that the destination's queue limit per client is never the cause of a loss.
 */
final class CountedTraffic implements AutoCloseable {

    static final int TOPICS = 12;
    private static final int WINDOW = 20;
    private static final long TIMEOUT_MILLIS = 60_000;

    private final String prefix;
    private final List<MqttAsyncClient> clients = new ArrayList<>();
    private final MqttAsyncClient publisher;
    private final Set<String> missing = ConcurrentHashMap.newKeySet();
    private final Set<String> arrived = ConcurrentHashMap.newKeySet();
    private int next;

    CountedTraffic(String prefix, TestBroker source, TestBroker destination) throws MqttException {
        this.prefix = prefix;
        publisher = connect(source);
        for (int i = 0; i < TOPICS; i++) {
            connect(destination)
                    .subscribe(
                            prefix + "/" + i,
                            1,
                            (topic, message) -> arrived(new String(message.getPayload(), StandardCharsets.UTF_8)))
                    .waitForCompletion(TIMEOUT_MILLIS);
        }
    }

    private MqttAsyncClient connect(TestBroker broker) throws MqttException {
        MqttAsyncClient client = new MqttAsyncClient(broker.uri(), prefix + clients.size(), new MemoryPersistence());
        MqttConnectOptions options = new MqttConnectOptions();
        options.setMaxInflight(60_000);
        client.connect(options).waitForCompletion(TIMEOUT_MILLIS);
        clients.add(client);
        return client;
    }

    /** As fast as the source acknowledges. */
    void publish(int count) throws MqttException {
        Deque<IMqttToken> inFlight = new ArrayDeque<>();
        for (int end = next + count; next < end; next++) {
            String payload = Integer.toString(next);
            missing.add(payload);
            inFlight.add(publisher.publish(
                    prefix + "/" + next % TOPICS, payload.getBytes(StandardCharsets.UTF_8), 1, false));
            while (inFlight.size() >= (next == end - 1 ? 1 : WINDOW)) {
                inFlight.remove().waitForCompletion(TIMEOUT_MILLIS);
            }
        }
    }

    private void arrived(String payload) {
        arrived.add(payload);
        missing.remove(payload);
    }

    long arrivals() {
        return arrived.size();
    }

    void forgetMissing() {
        missing.clear();
    }

    int missing() {
        return missing.size();
    }

    @Override
    public void close() throws MqttException {
        for (MqttAsyncClient client : clients) {
            client.disconnectForcibly(0, 1, false);
            client.close(true);
        }
    }
}
