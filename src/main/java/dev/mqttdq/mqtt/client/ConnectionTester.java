package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.TargetResolver.Target;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.TlsClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Tests the connection to a broker step by step, to show an operator which step fails. Blocks, for at most four
 * times the broker's {@code connect_timeout_s}; used by one thread. Behind a proxy, TLS is part of the MQTT step.
 */
public final class ConnectionTester implements ConnectionListener<PublishingConnection> {

    private final Network network;
    private final ConnectionSettings settings;
    private final LongSupplier nanoTime;
    private final BrokerSettings broker;
    private final @Nullable ProxyAddress proxy;
    private final int limitMillis;
    private final List<Step> steps = new ArrayList<>();
    private final CompletableFuture<Connack> accepted = new CompletableFuture<>();
    private final CompletableFuture<Void> published = new CompletableFuture<>();

    private @Nullable Target target;
    private @Nullable InetSocketAddress reached;
    private @Nullable PublishingConnection connection;

    /**
     * The result of one step.
     *
     * @param step {@code name}, {@code tcp}, {@code tls}, {@code mqtt}, {@code publish} or {@code fallback}
     * @param detail the finding or the error
     * @param advice the remedy; null if the step succeeded
     */
    public record Step(
            String step,
            boolean ok,
            long millis,
            String detail,
            @Nullable String advice) {}

    private ConnectionTester(Network network, ConnectionSettings settings, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.network = network;
        this.settings = settings;
        broker = settings.broker();
        proxy = broker.access().proxy();
        limitMillis = (int) broker.connectTimeout().toMillis();
    }

    /**
     * All steps up to the first that fails. An accepted connection ends the back-off of those that wait for the broker.
     *
     * @param topic to which a message is published; null for none
     */
    public static List<Step> run(
            Network network,
            ConnectionSettings settings,
            @Nullable String topic,
            byte[] payload,
            LongSupplier nanoTime) {
        ConnectionTester tester = new ConnectionTester(network, settings, nanoTime);
        boolean connected = tester.transport()
                && tester.step(
                        "mqtt",
                        "Check "
                                + (settings.broker().access().authMethod() == null
                                        ? "username and password"
                                        : "auth_method and the token in auth_data_file")
                                + ", and that the broker allows this client ID",
                        tester::connect);
        if (connected && topic != null) {
            tester.step(
                    "publish",
                    "Allow this account to publish to the topic in the broker's ACL rules",
                    () -> tester.publish(topic, payload));
        }
        if (tester.connection != null) {
            tester.connection.disconnect();
        }
        if (connected) {
            ConnectDelay.endBackOff(network, settings.broker());
        }
        return tester.steps;
    }

    /** Like {@link #run}, followed by one step for each fallback server. No message is published at those. */
    public static List<Step> runAtEachServer(
            Network network,
            ConnectionSettings settings,
            @Nullable String topic,
            byte[] payload,
            LongSupplier nanoTime) {
        BrokerSettings broker = settings.broker();
        List<Step> steps = new ArrayList<>(run(network, settings, topic, payload, nanoTime));
        // In a cluster, a login at another node could displace the only connection that the broker allows.
        boolean mayLogIn = broker.link().clientid() == null && !network.allowsOneConnection(broker);
        for (ServerAddress server : broker.servers().subList(1, broker.servers().size())) {
            ConnectionSettings there = settings.withBroker(broker.withServer(server));
            List<Step> own =
                    mayLogIn ? run(network, there, null, payload, nanoTime) : runTransport(network, there, nanoTime);
            Step last = own.get(own.size() - 1);
            long millis = own.stream().mapToLong(Step::millis).sum();
            String note = last.ok() && !mayLogIn ? "; the login is not tested" : "";
            steps.add(new Step("fallback", last.ok(), millis, server + ": " + last.detail() + note, last.advice()));
        }
        return steps;
    }

    private static List<Step> runTransport(Network network, ConnectionSettings settings, LongSupplier nanoTime) {
        ConnectionTester tester = new ConnectionTester(network, settings, nanoTime);
        tester.transport();
        return tester.steps;
    }

    /**
     * Runs only the steps before CONNECT. It is for settings whose fixed {@code clientid} is in use by a running
     * connection with other credentials, which a CONNECT would displace.
     */
    public static List<Step> runWithoutLogin(Network network, ConnectionSettings settings, LongSupplier nanoTime) {
        ConnectionTester tester = new ConnectionTester(network, settings, nanoTime);
        if (tester.transport()) {
            tester.steps.add(new Step(
                    "mqtt",
                    false,
                    0,
                    "not tested: a second connection with this client ID would disconnect the running one and could end its session",
                    "Save the configuration to try these settings, or test them with another clientid"));
        }
        return tester.steps;
    }

    private boolean transport() {
        return step("name", "Check server, DNS resolution and the certificate files", this::find)
                && step("tcp", "Check that the broker listens on this port and that no firewall blocks it", this::reach)
                && (!broker.ssl().enable()
                        || proxy != null
                        || step(
                                "tls",
                                "Check that this port uses TLS and that ssl.* matches the broker's certificate",
                                this::secure));
    }

    private boolean step(String name, String advice, Callable<String> action) {
        long begun = nanoTime.getAsLong();
        boolean ok = false;
        String detail;
        try {
            detail = action.call();
            ok = true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            detail = "interrupted";
        } catch (TimeoutException e) {
            detail = "timeout: no response within " + limitMillis / 1_000 + " s";
        } catch (Exception e) {
            detail = Causes.deepest(e);
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - begun);
        steps.add(new Step(name, ok, millis, broker.broker().hideIn(detail), ok ? null : advice));
        return ok;
    }

    private String find() throws Exception {
        Target found = network.resolver().find(broker).get(limitMillis, TimeUnit.MILLISECONDS);
        target = found;
        return found.addresses().stream().map(InetAddress::getHostAddress).collect(Collectors.joining(", "));
    }

    private String reach() throws IOException {
        int port = (proxy == null ? broker.broker() : proxy.address()).port();
        List<InetAddress> addresses = Objects.requireNonNull(target).addresses();
        IOException last = new IOException("the name has no address");
        for (InetAddress address : addresses) {
            InetSocketAddress place = new InetSocketAddress(address, port);
            try (Socket socket = new Socket()) {
                socket.connect(place, limitMillis / addresses.size());
                reached = place;
                return (proxy == null ? "connected to " : "connected to the proxy at ") + address.getHostAddress()
                        + " port " + port;
            } catch (IOException e) {
                last = e;
            }
        }
        throw last;
    }

    private String secure() throws Exception {
        try {
            return handshake(broker);
        } catch (IOException refused) {
            throw new IOException(Causes.deepest(refused) + presented());
        }
    }

    /**
     * Repeats the handshake without verification, to describe the server's certificate. Returns an empty text if that
     * fails too.
     */
    private String presented() {
        SslSettings trusting = Records.copy(SslSettings.class, broker.ssl(), Map.of("verify", Verify.VERIFY_NONE));
        try {
            return "; " + handshake(Records.copy(BrokerSettings.class, broker, Map.of("ssl", trusting)));
        } catch (IOException | CertificateException e) {
            return "";
        }
    }

    private String handshake(BrokerSettings settings) throws IOException, CertificateException {
        TlsClient client = network.tls().withoutSessions(settings);
        try (Socket tcp = new Socket()) {
            tcp.connect(reached, limitMillis);
            tcp.setSoTimeout(limitMillis);
            try (SSLSocket socket = client.secure(tcp, settings)) {
                SSLSession session = socket.getSession();
                if (settings.ssl().verify() == Verify.VERIFY_PEER) {
                    network.tls().observe(settings, session);
                }
                return session.getProtocol() + ", " + described((X509Certificate) session.getPeerCertificates()[0]);
            }
        }
    }

    private static String described(X509Certificate certificate) throws CertificateParsingException {
        String names = certificate.getSubjectAlternativeNames() == null
                ? "no name"
                : certificate.getSubjectAlternativeNames().stream()
                        .map(name -> String.valueOf(name.get(1)))
                        .collect(Collectors.joining(", "));
        return "certificate for %s, valid from %s to %s, issued by %s"
                .formatted(
                        names,
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant(),
                        certificate.getIssuerX500Principal());
    }

    private String connect() throws Exception {
        connection = network.nextIoThread()
                .tester(settings.with(settings.options().with(ConnectionOptions.Feature.TEST, true)), this);
        connection.connect();
        Connack connack = accepted.get();
        return String.format(
                Locale.ROOT,
                "accepted; up to %d messages in flight, QoS up to %d, packets up to %,d bytes, retained messages %s",
                connack.receiveMaximum(),
                connack.maximumQos().value(),
                connack.maximumPacketSize(),
                connack.retainAvailable() ? "supported" : "not supported");
    }

    @Override
    public void connected(PublishingConnection connection, Connack connack) {
        accepted.complete(connack);
    }

    @Override
    public void disconnected(RemoteException reason) {
        accepted.completeExceptionally(reason);
        published.completeExceptionally(reason);
    }

    private String publish(String topic, byte[] payload) throws Exception {
        Qos qos = accepted.join().maximumQos().atMost(Qos.AT_LEAST_ONCE);
        OutboundPublish message = new OutboundPublish(topic, payload, qos, false, MessageProperties.NONE);
        Objects.requireNonNull(connection).publish(message, refusal -> {
            if (refusal == null) {
                published.complete(null);
            } else {
                published.completeExceptionally(refusal);
            }
        });
        published.get(limitMillis, TimeUnit.MILLISECONDS);
        return broker.displayName() + " accepted the message on " + topic
                + (settings.version() == ProtocolVersion.V5
                        ? ""
                        : ", or dropped it silently: only MQTT 5 can report a rejected message");
    }
}
