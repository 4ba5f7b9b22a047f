package dev.mqttdq.config;

import dev.mqttdq.message.Qos;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * A broker, the local one or a remote: how it is reached, and how messages are received there.
 *
 * @param name as bridges name it: its key in {@code remotes}, or {@link #LOCAL}
 * @param broker Address of the broker as {@code host:port}, IPv6 in brackets. Without a port: 1883, with TLS 8883; with
 *     {@code transport = ws} 80 and 443.
 * @param username User to log in as. Empty: no credentials are sent.
 * @param password Password of that user.
 * @param access On which way it is reached, and files with the login.
 * @param profile The service that this is: what it would hang up at is changed, or becomes a dead letter,
 *     before it is sent.
 * @param connectTimeout How many seconds an attempt to connect may take, up to CONNACK.
 * @param connections Connections that all bridges to this broker share, for services that count them; 0: each bridge has
 *     {@code pool_size} of its own. Limits hold for all together. A bridge with this broker as its {@code source} has one more.
 * @param protoVer MQTT version to subscribe with: 3.1.1 (the retain flag is lost then) or 5.0. This and all that follows is for
 *     bridges that have the broker as their {@code source}, and for message queues.
 * @param keepalive MQTT keep alive in seconds, 0 for none.
 * @param clientidPrefix Start of the client ids; at a remote its name and the bridge's follow, and each site that subscribes there
 *     needs one of its own. Empty stands for the default.
 * @param sessionExpiry For how many seconds the broker keeps messages while this service is away.
 * @param receiveMaximum Most unacknowledged QoS 1 and 2 messages of a bridge.
 * @param maxPacketSize Maximum size of a received message, with its topic and properties. A larger one is acknowledged, dropped and
 *     counted ({@code too_large}). {@code auto} is the highest value allowed: 1/24 of the heap.
 * @param subscribeQos Highest QoS to receive with.
 * @param retainHandling Whether the broker sends retained messages: 0 at each subscribing, 1 at a new subscription, 2 never.
 * @param shadowsLocal true for a remote with the deprecated name {@link #LOCAL}; otherwise null
 * @param certificates SHA-256 of those that it may show; null where only {@code ssl} says what is checked
 */
public record BrokerSettings(
        String name,
        @Name("server") ServerAddress broker,
        @DefaultValue("") String username,
        @DefaultValue("") Secret password,
        SslSettings ssl,
        @Name("") AccessSettings access,
        @Nullable Profile profile,

        @Name("connect_timeout_s") @DefaultValue("30") @Min(1)
        Duration connectTimeout,

        @Quiet @DefaultValue("0") @Min(0) int connections,

        @Quiet @DefaultValue("v5") @Pattern(regexp = "v4|v5")
        ProtocolVersion protoVer,

        @Quiet @Name("keepalive_s") @DefaultValue("60") @Min(0) @Max(65_535)
        Duration keepalive,

        @Quiet @DefaultValue("mqtt-dq-") String clientidPrefix,

        @Quiet @Name("session_expiry_s") @DefaultValue("86400") @Min(1)
        Duration sessionExpiry,

        @Quiet @DefaultValue("1024") @Min(1) @Max(65_535) int receiveMaximum,

        @Quiet @DefaultValue("auto") long maxPacketSize,
        @Quiet @DefaultValue("2") Qos subscribeQos,
        @Quiet @DefaultValue("2") @Min(0) @Max(2) int retainHandling,
        @Nullable Boolean shadowsLocal,
        @Nullable List<String> certificates) {

    /** What the local broker is called where bridges name their brokers. */
    public static final String LOCAL = "local";

    public BrokerSettings {
        broker = broker.withPort(ssl, access);
        if (profile != null) {
            subscribeQos = subscribeQos.atMost(profile.limits().qos());
            protoVer = profile.isBeforeV5() ? ProtocolVersion.V4 : protoVer;
        }
    }

    public boolean isLocal() {
        return name.equals(LOCAL) && shadowsLocal == null;
    }

    /** {@link #maxPacketSize} with {@code auto} resolved. */
    public long packetLimit() {
        return maxPacketSize == 0 ? MemoryBudget.OF_PROCESS.defaultPacketBytes() : maxPacketSize;
    }

    /** Where its settings stand. */
    public String key() {
        return isLocal() ? LOCAL : "remotes." + name;
    }

    /** As it is called in sentences. */
    public String called() {
        return isLocal() ? "the local broker" : "remote '" + name + "'";
    }

    /** The protocol to ask for in the TLS handshake; null for none. */
    public @Nullable String alpn() {
        // Else AWS takes it for HTTP there.
        boolean isMqttAtHttps = profile == Profile.AWS_IOT_CORE && broker.port() == 443 && !access.isWebSocket();
        return ssl.alpn() == null && isMqttAtHttps ? "x-amzn-mqtt-ca" : ssl.alpn();
    }

    /** Where it listens; null where that should have come from a variable that is not set. */
    public @Nullable ServerAddress address() {
        return broker.isKnown() ? broker : null;
    }

    /** {@link #address} as text; where that is null, the name of the variable that is not set, as configured. */
    public String server() {
        return broker.written();
    }

    /** The files that a connection is made with. */
    public List<Path> files() {
        SslSettings used = ssl.enable() ? ssl : SslSettings.OFF;
        return Stream.of(
                        access.usernameFile(),
                        access.passwordFile(),
                        used.cacertfile(),
                        used.certfile(),
                        used.keyfile())
                .filter(Objects::nonNull)
                .toList();
    }

    /** The name of the environment variable that the server should have come from but is not set. */
    public Optional<String> unresolvedVariable() {
        return broker.isKnown() ? Optional.empty() : VariableReference.nameIn(server());
    }
}
