package dev.mqttdq.verify;

import dev.mqttdq.mqtt.packet.Login;
import java.io.IOException;
import java.util.OptionalInt;
import java.util.concurrent.ScheduledExecutorService;
import org.springframework.integration.mqtt.core.ClientManager;
import org.springframework.integration.mqtt.inbound.AbstractMqttMessageDrivenChannelAdapter;
import org.springframework.integration.mqtt.outbound.AbstractMqttMessageHandler;

/**
 * A Paho client for a single connection, shared by Spring Integration's handler and adapter. The framework's own client
 * managers reconnect forever and hide reason codes.
 */
@SuppressWarnings("removal") // Spring Integration 7.2 deprecates its Paho adapters.
abstract class PahoClient<T, C> implements ClientManager<T, C> {

    static final int FIRST_ERROR_CODE = 0x80;
    static final int DISCONNECT_MILLIS = 500;

    /** @param threads runs all of the client's threads */
    record Parameters(String url, String clientId, Login login, ProbeSocket socket, ScheduledExecutorService threads) {}

    private final Parameters parameters;

    PahoClient(Parameters parameters) {
        this.parameters = parameters;
    }

    abstract void connect(Deadline deadline) throws IOException;

    /** Subscribes, and returns the SUBACK's reason code, which Spring Integration's adapter would ignore. */
    abstract int subscribe(String topic, Deadline deadline) throws IOException;

    /**
     * Waits until the broker's Receive Maximum allows another message. Only MQTT 5 has that limit, so by default this
     * does nothing.
     */
    void awaitRoom(Deadline deadline) throws IOException {}

    abstract AbstractMqttMessageHandler<T, C> handler();

    /** An adapter that emits payloads as byte arrays. */
    abstract AbstractMqttMessageDrivenChannelAdapter<T, C> adapter(String topic);

    /** The last PUBACK's reason code, which Spring Integration's handler ignores. Empty before MQTT 5. */
    abstract OptionalInt lastPublishCode();

    @Override
    public String getUrl() {
        return parameters.url();
    }

    @Override
    public String getClientId() {
        return parameters.clientId();
    }

    @Override
    public boolean isManualAcks() {
        return false;
    }

    @Override
    public void addCallback(ConnectCallback callback) {
        // Nothing to do: this client never reconnects, so the callback would never run.
    }

    @Override
    public boolean removeCallback(ConnectCallback callback) {
        return false;
    }

    @Override
    public <M> void addDefaultMessageHandler(DefaultMessageHandler<M> handler) {
        // Nothing to do: a default handler is needed only for shared subscriptions.
    }

    @Override
    public <M> boolean removeDefaultMessageHandler(DefaultMessageHandler<M> handler) {
        return false;
    }

    @Override
    public void start() {
        throw new UnsupportedOperationException("Connecting needs a deadline");
    }

    @Override
    public boolean isRunning() {
        return isConnected();
    }

    @Override
    public String getBeanName() {
        return parameters.clientId();
    }

    @Override
    public void setBeanName(String name) {
        // Nothing to do: this client is not a Spring bean.
    }
}
