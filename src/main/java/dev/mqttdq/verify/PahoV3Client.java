package dev.mqttdq.verify;

import dev.mqttdq.config.value.ProtocolVersion;
import java.io.IOException;
import java.util.OptionalInt;
import org.eclipse.paho.client.mqttv3.IMqttAsyncClient;
import org.eclipse.paho.client.mqttv3.IMqttToken;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.ScheduledExecutorPingSender;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.mqtt.inbound.MqttPahoMessageDrivenChannelAdapter;
import org.springframework.integration.mqtt.outbound.MqttPahoMessageHandler;
import org.springframework.integration.mqtt.support.DefaultPahoMessageConverter;
import picocli.CommandLine.Parameters;

/** The probe's Paho client for MQTT 3.1 and 3.1.1. */
@SuppressWarnings("removal") // Spring Integration 7.2 deprecates its Paho adapters.
final class PahoV3Client extends PahoClient<IMqttAsyncClient, MqttConnectOptions> {

    private static final Logger log = LoggerFactory.getLogger(PahoV3Client.class);

    private final MqttConnectOptions options = new MqttConnectOptions();
    private final MqttAsyncClient client;

    PahoV3Client(Parameters parameters, ProtocolVersion version) throws IOException {
        super(parameters);
        options.setSocketFactory(parameters.socket());
        options.setMqttVersion(
                version == ProtocolVersion.V3
                        ? MqttConnectOptions.MQTT_VERSION_3_1
                        : MqttConnectOptions.MQTT_VERSION_3_1_1);
        // The probe has only one message in flight, but needs a higher limit: Paho frees an in-flight slot only some
        // time after it reports the acknowledgement.
        options.setMaxInflight(1_000);
        if (!parameters.login().username().isEmpty()) {
            options.setUserName(parameters.login().username());
            options.setPassword(parameters.login().password().value().toCharArray());
        }
        try {
            client = new MqttAsyncClient(
                    parameters.url(),
                    parameters.clientId(),
                    new MemoryPersistence(),
                    new ScheduledExecutorPingSender(parameters.threads()),
                    parameters.threads());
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
            return token.getGrantedQos()[0];
        } catch (MqttException e) {
            throw new IOException(e);
        }
    }

    @Override
    MqttPahoMessageHandler handler() {
        return new MqttPahoMessageHandler(this);
    }

    @Override
    MqttPahoMessageDrivenChannelAdapter adapter(String topic) {
        MqttPahoMessageDrivenChannelAdapter adapter = new MqttPahoMessageDrivenChannelAdapter(this, topic);
        DefaultPahoMessageConverter converter = new DefaultPahoMessageConverter();
        converter.setPayloadAsBytes(true);
        adapter.setConverter(converter);
        return adapter;
    }

    @Override
    OptionalInt lastPublishCode() {
        return OptionalInt.empty();
    }

    @Override
    public IMqttAsyncClient getClient() {
        return client;
    }

    @Override
    public MqttConnectOptions getConnectionInfo() {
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
