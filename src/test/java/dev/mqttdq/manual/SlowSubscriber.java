package dev.mqttdq.manual;

import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.eclipse.paho.mqttv5.client.IMqttToken;
import org.eclipse.paho.mqttv5.client.MqttCallback;
import org.eclipse.paho.mqttv5.client.MqttClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.MqttDisconnectResponse;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;

/** An application with QoS 1 and a persistent session that stores at a fixed rate, and acknowledges afterwards. */
final class SlowSubscriber implements MqttCallback, AutoCloseable {

    /** After a stall of the test machine, it may make up for this much time. */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MqttClient client;
    private final MqttConnectionOptions options = new MqttConnectionOptions();
    private final Set<String> stored = ConcurrentHashMap.newKeySet();
    private final long nanosPerMessage;

    /** Only Paho's callback thread uses it. */
    private long dueNanos = System.nanoTime();

    SlowSubscriber(String uri, String username, String password, int perSecond) throws MqttException {
        nanosPerMessage = TimeUnit.SECONDS.toNanos(1) / perSecond;
        options.setUserName(username);
        options.setPassword(password.getBytes(StandardCharsets.UTF_8));
        options.setCleanStart(false);
        options.setSessionExpiryInterval(TimeUnit.HOURS.toSeconds(1));
        client = new MqttClient(uri, "application", new MemoryPersistence());
        client.setCallback(this);
    }

    void connect() throws MqttException {
        client.connect(options);
    }

    void subscribe(String filter) throws MqttException {
        client.subscribe(filter, 1);
    }

    void disconnect() throws MqttException {
        client.disconnect();
    }

    /** The number of distinct messages. */
    int stored() {
        return stored.size();
    }

    @Override
    public void messageArrived(String topic, MqttMessage message) {
        dueNanos = Math.max(dueNanos, System.nanoTime() - CATCH_UP_NANOS) + nanosPerMessage;
        while (System.nanoTime() < dueNanos) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        stored.add(topic + " " + new String(message.getPayload(), StandardCharsets.UTF_8));
    }

    @Override
    public void disconnected(MqttDisconnectResponse response) {}

    @Override
    public void mqttErrorOccurred(MqttException exception) {}

    @Override
    public void deliveryComplete(IMqttToken token) {}

    @Override
    public void connectComplete(boolean reconnect, String uri) {}

    @Override
    public void authPacketArrived(int reasonCode, MqttProperties properties) {}

    @Override
    public void close() throws MqttException {
        if (client.isConnected()) {
            client.disconnect();
        }
        client.close();
    }
}
