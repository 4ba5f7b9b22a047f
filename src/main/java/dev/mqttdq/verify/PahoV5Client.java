package dev.mqttdq.verify;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import org.eclipse.paho.mqttv5.client.IMqttAsyncClient;
import org.eclipse.paho.mqttv5.client.IMqttToken;
import org.eclipse.paho.mqttv5.client.MqttActionListener;
import org.eclipse.paho.mqttv5.client.MqttAsyncClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.TimerPingSender;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.mqtt.inbound.Mqttv5PahoMessageDrivenChannelAdapter;
import org.springframework.integration.mqtt.outbound.Mqttv5PahoMessageHandler;
import org.springframework.integration.mqtt.support.MqttHeaderMapper;
import picocli.CommandLine.Parameters;

/** The probe's Paho client for MQTT 5. */
@SuppressWarnings("removal") // Spring Integration 7.2 deprecates its Paho adapters.
final class PahoV5Client extends PahoClient<IMqttAsyncClient, MqttConnectionOptions> {

    private static final Logger log = LoggerFactory.getLogger(PahoV5Client.class);

    /**
     * The Maximum Packet Size that the probe announces, so that the broker does not send it other publishers' large
     * messages on the same topic.
     */
    private static final long MAX_PACKET_BYTES = 128 << 10;

    private final MqttConnectionOptions options = new MqttConnectionOptions();
    private final PublishSlot slot = new PublishSlot();
    private final MqttAsyncClient client;
    private @Nullable IMqttToken lastPublish;

    PahoV5Client(Parameters parameters) throws IOException {
        super(parameters);
        options.setSocketFactory(parameters.socket());
        options.setMaximumPacketSize(MAX_PACKET_BYTES);
        if (!parameters.login().username().isEmpty()) {
            options.setUserName(parameters.login().username());
            options.setPassword(parameters.login().password().value().getBytes(StandardCharsets.UTF_8));
        }
        if (parameters.login().authMethod() != null) {
            options.setAuthMethod(parameters.login().authMethod());
        }
        if (!parameters.login().token().isEmpty()) {
            options.setAuthData(parameters.login().token().value().getBytes(StandardCharsets.UTF_8));
        }
        try {
            client =
                    new MqttAsyncClient(
                            parameters.url(),
                            parameters.clientId(),
                            new MemoryPersistence(),
                            new TimerPingSender(parameters.threads()),
                            parameters.threads()) {
                        @Override
                        public IMqttToken publish(
                                String topic,
                                MqttMessage message,
                                @Nullable Object context,
                                @Nullable MqttActionListener listener)
                                throws MqttException {
                            lastPublish = slot.publish(done -> super.publish(topic, message, context, done), listener);
                            return lastPublish;
                        }
                    };
        } catch (MqttException e) {
            throw new IOException(e);
        }
    }

    @Override
    void connect(Deadline deadline) throws IOException {
        try {
            client.connect(options).waitForCompletion(deadline.millisLeft());
        } catch (MqttException e) {
            throw new IOException(e);
        }
    }

    @Override
    int subscribe(String topic, Deadline deadline) throws IOException {
        try {
            IMqttToken token = client.subscribe(topic, 1);
            token.waitForCompletion(deadline.millisLeft());
            return code(token);
        } catch (MqttException e) {
            throw new IOException(e);
        }
    }

    @Override
    void awaitRoom(Deadline deadline) throws IOException {
        slot.awaitFree(deadline);
    }

    @Override
    Mqttv5PahoMessageHandler handler() {
        return new Mqttv5PahoMessageHandler(this);
    }

    @Override
    Mqttv5PahoMessageDrivenChannelAdapter adapter(String topic) {
        Mqttv5PahoMessageDrivenChannelAdapter adapter = new Mqttv5PahoMessageDrivenChannelAdapter(this, topic);
        // User properties must not become Spring headers.
        MqttHeaderMapper headers = new MqttHeaderMapper();
        headers.setInboundHeaderNames("!*");
        adapter.setHeaderMapper(headers);
        client.setCallback(adapter);
        return adapter;
    }

    @Override
    OptionalInt lastPublishCode() {
        return lastPublish == null ? OptionalInt.empty() : OptionalInt.of(code(lastPublish));
    }

    private static int code(IMqttToken token) {
        int[] codes = token.getReasonCodes();
        return codes == null || codes.length == 0 ? 0 : codes[0];
    }

    @Override
    public IMqttAsyncClient getClient() {
        return client;
    }

    @Override
    public MqttConnectionOptions getConnectionInfo() {
        return options;
    }

    @Override
    public boolean isConnected() {
        return client.isConnected();
    }

    @Override
    public void stop() {
        try {
            client.disconnectForcibly(0, DISCONNECT_MILLIS, client.isConnected());
            client.close(true);
        } catch (MqttException e) {
            log.debug("The probe's client did not close cleanly", e);
        }
    }
}
