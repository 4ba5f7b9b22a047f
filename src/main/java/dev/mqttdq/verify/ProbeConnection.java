package dev.mqttdq.verify;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.packet.Login;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.TlsClients;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.mqtt.outbound.AbstractMqttMessageHandler;
import org.springframework.messaging.MessagingException;
import org.springframework.messaging.support.GenericMessage;

/** The probe's integration flows on one topic at one broker. Owns their client, socket and threads. Not thread-safe. */
@SuppressWarnings("removal") // Spring Integration 7.2 deprecates its Paho adapters.
final class ProbeConnection implements AutoCloseable {

    static final String CONNECTION_LIMIT =
            "the number of connections is limited, so the probe could displace the bridge";

    /** Paho needs one thread for each of its tasks: connector, sender, receiver, callback, ping and WebSocket. */
    private static final int THREADS = 6;

    private static final int V3_CLIENT_ID_LENGTH = 23;

    /** @param version the bridge's protocol version at this broker */
    record Target(
            BrokerSettings broker, ProtocolVersion version, String clientIdPrefix, String topic, TlsClients tls) {}

    private final Flows flows;
    private final String topic;
    private final Deque<Runnable> cleanup = new ArrayDeque<>();
    private final PahoClient<?, ?> client;
    private final AbstractMqttMessageHandler<?, ?> handler;
    private final IntegrationFlowRegistration outbound;

    /** Prefers MQTT 5 even if the bridge uses an older version, because only MQTT 5 reports a denied publish. */
    static ProbeConnection open(Target target, Flows flows, Deadline deadline) throws IOException {
        BrokerSettings broker = target.broker();
        if (broker.access().proxy() != null) {
            throw new IOException("the probe does not support proxies");
        }
        if (hasConnectionLimit(broker)) {
            throw new IOException(CONNECTION_LIMIT);
        }
        try {
            return new ProbeConnection(target, ProtocolVersion.V5, flows, deadline.half());
        } catch (IOException e) {
            if (broker.access().authMethod() != null) {
                throw e;
            }
            return new ProbeConnection(
                    target,
                    target.version() == ProtocolVersion.V3 ? ProtocolVersion.V3 : ProtocolVersion.V4,
                    flows,
                    deadline);
        }
    }

    static boolean hasConnectionLimit(BrokerSettings broker) {
        return broker.connections() > 0
                || broker.link().clientid() != null
                || broker.profile() == Profile.AZURE_IOT_HUB;
    }

    private ProbeConnection(Target target, ProtocolVersion version, Flows flows, Deadline deadline) throws IOException {
        this.flows = flows;
        topic = target.topic();
        try {
            PahoClient.Parameters parameters = parameters(target, version, deadline);
            client = version == ProtocolVersion.V5
                    ? new PahoV5Client(parameters)
                    : new PahoV3Client(parameters, version);
            cleanup.push(client::stop);
            client.connect(deadline);
            handler = client.handler();
            handler.setDefaultTopic(topic);
            handler.setDefaultQos(1);
            outbound = start(
                    "verify-out",
                    IntegrationFlow.from(new DirectChannel()).handle(handler).get());
        } catch (IOException | RuntimeException e) {
            close();
            throw new IOException("cannot connect: " + Causes.deepest(e), e);
        }
    }

    private PahoClient.Parameters parameters(Target target, ProtocolVersion version, Deadline deadline)
            throws IOException {
        BrokerSettings broker = target.broker();
        ServerAddress address = broker.address();
        if (address == null) {
            throw new IOException("the variable in " + broker.server() + " is not set");
        }
        ScheduledExecutorService threads =
                Executors.newScheduledThreadPool(THREADS, task -> new Thread(task, "verify"));
        cleanup.push(threads::shutdownNow);
        ProbeSocket socket = new ProbeSocket(broker, address, target.tls(), deadline);
        cleanup.push(socket::close);

        // The client ID is random, so that the probe never takes over a bridge's session.
        String clientId = target.clientIdPrefix() + "verify-"
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
        int cut = version == ProtocolVersion.V3 ? Math.max(0, clientId.length() - V3_CLIENT_ID_LENGTH) : 0;
        // Only WebSocket uses the address in the URL; the socket is already connected. Otherwise use a dummy host,
        // because Paho cannot parse host names with underscores.
        String url = broker.access().isWebSocket()
                ? "ws://" + address + broker.access().path()
                : "tcp://localhost";
        return new PahoClient.Parameters(url, clientId.substring(cut), Login.of(broker), socket, threads);
    }

    private IntegrationFlowRegistration start(String name, IntegrationFlow flow) {
        IntegrationFlowRegistration registration = flows.register(name, flow);
        cleanup.push(() -> flows.remove(registration));
        // Stop the flow in a step of its own before it is removed. Stopping waits for the broker, and must not happen
        // during the removal, which holds a lock that bridges need.
        cleanup.push(registration::stop);
        registration.start();
        return registration;
    }

    /** Passes each payload on the topic to a consumer, on the client's thread. */
    void subscribe(Consumer<byte[]> arrived, Deadline deadline) throws IOException {
        int code = client.subscribe(topic, deadline);
        if (code >= PahoClient.FIRST_ERROR_CODE) {
            throw new IOException("it denied the subscription: " + ReasonCodes.describe(code));
        }
        var adapter = client.adapter(topic);
        adapter.setCompletionTimeout(deadline.millisLeft());
        start(
                "verify-in",
                IntegrationFlow.from(adapter)
                        .handle(message -> arrived.accept((byte[]) message.getPayload()))
                        .get());
        adapter.setCompletionTimeout(2L * PahoClient.DISCONNECT_MILLIS);
    }

    /**
     * Publishes with QoS 1 and waits for the acknowledgement. Returns the broker's reason if it refused the message.
     */
    Optional<String> publish(byte[] payload, Deadline deadline) throws IOException {
        client.awaitRoom(deadline);
        try {
            handler.setCompletionTimeout(deadline.millisLeft());
            outbound.getInputChannel().send(new GenericMessage<>(payload));
        } catch (MessagingException e) {
            throw new IOException(Causes.deepest(e), e);
        }
        int code = client.lastPublishCode().orElse(0);
        return code < PahoClient.FIRST_ERROR_CODE ? Optional.empty() : Optional.of(ReasonCodes.describe(code));
    }

    /** Whether the last acknowledgement could have reported a refusal, which requires MQTT 5. */
    boolean reportsRefusals() {
        return client.lastPublishCode().isPresent();
    }

    @Override
    public void close() {
        Runnable step = cleanup.poll();
        if (step != null) {
            try {
                step.run();
            } finally {
                close();
            }
        }
    }
}
