package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Auto;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.Qos;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * The connection and subscription settings of the local broker or a remote.
 *
 * @param name the name that bridges use: its key in {@code remotes}, or {@link #LOCAL}
 * @param broker Address of the broker as {@code host:port}, IPv6 in brackets. Without a port: 1883, with TLS 8883; with
 *     {@code transport = ws} 80 and 443.
 * @param username User name for authentication. Leave empty for anonymous access.
 * @param password Password for authentication. Only MQTT 5 allows one without a user name.
 * @param access Transport, proxy and credential files.
 * @param chosenProfile Profile of a cloud provider or of EMQX; {@code none} turns off that of a known host.
 *     Messages that exceed its limits are paced, adapted or
 *     dead-lettered before sending.
 * @param profileLimits Overrides for single limits of the profile.
 * @param connectTimeout Timeout in seconds for a connection attempt, up to CONNACK.
 * @param connections Number of connections shared by all bridges that publish to this broker; the broker's limits apply
 *     to their combined traffic. 0 gives each bridge its own {@code pool_size} connections. A bridge with this broker
 *     as its {@code source} opens one more.
 * @param link Failover, reconnects and bandwidth.
 * @param protocol MQTT version for subscribing: {@code v5}, {@code v4} (3.1.1, which loses the retain flag and
 *     properties), or {@code auto} to try 5 and fall back to 3.1.1.
 * @param keepalive MQTT keep-alive for subscribing and for status messages, in seconds; 0 disables it.
 * @param clientidPrefix Client ID prefix for subscribing. At a remote it is followed by the remote's and the bridge's
 *     name, and must be unique per site. After a change, the old session is drained and ended. Empty selects the
 *     default.
 * @param sessionExpiry Seconds for which the broker keeps the session and its messages while this service is
 *     disconnected. 0 uses a clean session, which loses the messages published in that time.
 * @param receiveMaximum Maximum unacknowledged incoming QoS 1 and 2 messages per bridge or queue. Lower values make
 *     mosquitto drop messages in bursts. Memory is bounded independently.
 * @param maxPacketSize Maximum size of a received message, with its topic and properties. A larger one is acknowledged,
 *     dropped and counted ({@code too_large}). {@code auto} is the highest value allowed: 1/24 of the heap.
 * @param subscribeQos Maximum QoS of the subscription.
 * @param retainHandling When existing retained messages are received: 0 on every subscribe, 1 on a new subscription, 2
 *     never. {@code auto}: a bridge receives those of a remote in each new session, and otherwise none.
 * @param watchDrops Whether to subscribe to the drop counter of mosquitto or EMQX under {@code $SYS}, and warn when it
 *     grows. Not used with a cloud provider's profile.
 * @param unsubscribeDelay How long an old filter or session stays subscribed after an edit, so that its backlog
 *     arrives. Messages are duplicated meanwhile. Use 0 if the broker keeps a backlog after UNSUBSCRIBE; {@code auto}
 *     estimates the end of the backlog. Outages and waits for the disk do not count.
 * @param certificates SHA-256 fingerprints of the pinned server certificates; null if only {@code ssl} controls
 *     verification
 */
public record BrokerSettings(
        String name,
        @Name("server") ServerAddress broker,
        @DefaultValue("") String username,
        @DefaultValue("") Secret password,
        SslSettings ssl,
        @Name("") AccessSettings access,
        @Name("profile") @Nullable Profile chosenProfile,
        ProfileOverrides profileLimits,

        @Name("connect_timeout_s") @DefaultValue("30") @Min(1)
        Duration connectTimeout,

        @Quiet @DefaultValue("0") @Min(0) int connections,
        @Name("") LinkSettings link,

        @Quiet @Name("proto_ver") @DefaultValue("auto") SourceProtocol protocol,

        @Quiet @Name("keepalive_s") @DefaultValue("60") @Min(0) @Max(65_535)
        Duration keepalive,

        @Quiet @DefaultValue(COMMON_PREFIX) String clientidPrefix,

        @Quiet @Name("session_expiry_s") @DefaultValue("1209600") @Min(0)
        Duration sessionExpiry,

        @Quiet @DefaultValue("65535") @Min(1) @Max(65_535) int receiveMaximum,

        @Quiet @DefaultValue("auto") long maxPacketSize,
        @Quiet @DefaultValue("2") Qos subscribeQos,
        @Quiet @Auto @DefaultValue("auto") @Min(0) @Max(2) int retainHandling,
        @Quiet @DefaultValue("false") boolean watchDrops,
        @Quiet @Auto @DefaultValue("auto") @Min(0) Duration unsubscribeDelay,

        @Nullable List<String> certificates) {

    /** The name by which bridges refer to the local broker. */
    public static final String LOCAL = "local";

    /** The name of the listener as a source, unless a remote has that name. */
    public static final String LISTENER = "listener";

    /** Marks the settings that stand for the listener. No configuration can produce it. */
    public static final ServerAddress LISTENER_ADDRESS = new ServerAddress("", 0, LISTENER);

    /** The client ID prefix that does not depend on the site. */
    public static final String COMMON_PREFIX = "mqtt-dq-";

    /** The value of {@link #retainHandling} for {@code auto}. */
    public static final int AUTO_RETAIN_HANDLING = -1;

    public BrokerSettings {
        broker = broker.withPort(ssl, access);
        link = link.withPorts(ssl, access);
        connections = link.clientid() == null ? connections : 1;
        Profile profile = chosenProfile == Profile.NONE ? null : chosenProfile;
        if (profile != null) {
            subscribeQos = subscribeQos.atMost(profileLimits.limitsOf(profile).qos());
            protocol = profile.isBeforeV5() ? SourceProtocol.V4 : protocol;
        }
        if (access.authMethod() != null && protocol == SourceProtocol.AUTO) {
            protocol = SourceProtocol.V5;
        }
    }

    /**
     * The default session expiry. It is shorter for shared subscriptions, because mosquitto keeps giving messages to
     * the session of a group member that never returns.
     */
    public static Duration defaultSessionExpiry(boolean shared) {
        return Duration.ofDays(shared ? 1 : 14);
    }

    /** The profile that applies; null for none. */
    public @Nullable Profile profile() {
        return chosenProfile == Profile.NONE ? null : chosenProfile;
    }

    public boolean isListener() {
        return broker.equals(LISTENER_ADDRESS);
    }

    public boolean isLocal() {
        return name.equals(LOCAL);
    }

    /** {@link #maxPacketSize} with {@code auto} resolved. */
    public long packetLimit() {
        return maxPacketSize == 0 ? MemoryBudget.OF_PROCESS.defaultPacketBytes() : maxPacketSize;
    }

    /** {@link #unsubscribeDelay}; empty for {@code auto}. */
    public Optional<Duration> fixedUnsubscribeDelay() {
        return unsubscribeDelay.isNegative() ? Optional.empty() : Optional.of(unsubscribeDelay);
    }

    /** The key of its section in the configuration. */
    public String key() {
        if (isListener()) {
            return "queues.listener";
        }
        return isLocal() ? LOCAL : "remotes." + name;
    }

    /** Returns the broker's name for log and error messages. */
    public String displayName() {
        if (isListener()) {
            return "the listener";
        }
        if (certificates != null) {
            return "the instance's listener";
        }
        return isLocal() ? "the local broker" : "remote '" + name + "'";
    }

    /** The ALPN protocol to request in the TLS handshake; null if there is none. */
    public @Nullable String alpn() {
        // Without ALPN, AWS expects HTTP on this port.
        boolean isMqttAtHttps = chosenProfile == Profile.AWS_IOT_CORE && broker.port() == 443 && !access.isWebSocket();
        if (ssl.alpn() != null || !isMqttAtHttps) {
            return ssl.alpn();
        }
        // Without a client certificate, a custom authorizer checks the credentials. A bundle may hold a certificate.
        return ssl.certfile() == null && ssl.bundle() == null ? "mqtt" : "x-amzn-mqtt-ca";
    }

    /** The broker's address; null if it comes from a variable that is not set. */
    public @Nullable ServerAddress address() {
        return broker.isKnown() ? broker : null;
    }

    /** {@link #address} as text; if that is null, the reference to the unset variable, as configured. */
    public String server() {
        return broker.written();
    }

    /**
     * The credential and certificate files whose change requires a reconnect. The token file is not among them, because
     * a token is renewed on the open connection.
     */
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

    /** The name of the environment variable for the server, if that variable is not set. */
    public Optional<String> unresolvedVariable() {
        return broker.isKnown() ? Optional.empty() : VariableReference.nameIn(server());
    }

    /** The MQTT version that is tried first for subscribing. */
    public ProtocolVersion protoVer() {
        return protocol == SourceProtocol.V4 ? ProtocolVersion.V4 : ProtocolVersion.V5;
    }

    /** The limits of the profile with their overrides; null without a profile. */
    public Profile.@Nullable Limits limits() {
        Profile profile = profile();
        return profile == null ? null : profileLimits.limitsOf(profile);
    }

    /** The maximum retained messages per second that all bridges publish to this broker; 0 for no limit. */
    public int maxRetainedRate() {
        Profile profile = profile();
        return profile == null ? 0 : profileLimits.retainedRateOf(profile);
    }

    public boolean hasCommonClientIdPrefix() {
        return clientidPrefix.equals(COMMON_PREFIX);
    }

    /** The MQTT version used for subscribing. */
    public enum SourceProtocol {
        /** MQTT 5, or 3.1.1 if the broker does not support that. */
        AUTO,
        V4,
        V5
    }

    /**
     * How the network path to a broker is used.
     *
     * @param fallbackServers Up to 16 standby servers, in order of preference, each written like {@code server}. They
     *     get the same credentials and TLS settings. All publishing and subscribing moves to one if {@code server}
     *     fails while the link works.
     * @param primaryRetry While a fallback server is in use, check {@code server} at this interval in seconds, and
     *     return to it when it responds. A failed {@code server} also gets this long to restart, up to 30 s, before the
     *     switch. 0: switch at once, and stay until the fallback server fails.
     * @param maxReconnectDelay Maximum reconnect back-off in seconds. Unset: 60, or 10 for subscriptions at the local
     *     broker, which also retry a refused TCP connection every 100 to 250 ms.
     * @param maxConnectsPerMinute Limit on the connects of each client ID in any 60 seconds, for brokers that ban
     *     frequent connects. 0: no limit, or 14 with an EMQX profile and for a day after a ban.
     * @param maxBytesPerSecond Cap on the MQTT bytes per second that all bridges of this instance publish to this
     *     broker; 0 for no cap.
     * @param clientid Exact client ID, for brokers that bind it to a device. All bridges then publish and subscribe on
     *     one connection, with this broker's {@code proto_ver} and {@code keepalive_s}. QoS 2 is published as QoS 1
     *     unless {@code session_expiry_s} is 0.
     * @param topicAliases Whether bridges use topic aliases if an MQTT 5 broker offers them.
     * @param requireSiteTags Whether bridges with {@code site} require MQTT 5 at this remote. With {@code false} and
     *     MQTT 3.1.1, only the local broker carries the tag: nothing loops, but a message can come back once.
     */
    public record LinkSettings(
            @Nullable List<ServerAddress> fallbackServers,

            @Quiet @Name("primary_retry_s") @DefaultValue("30") @Min(0)
            Duration primaryRetry,

            @Name("max_reconnect_delay_s") @Min(1) @Nullable Duration maxReconnectDelay,
            @Quiet @DefaultValue("0") @Min(0) int maxConnectsPerMinute,
            @Quiet @DefaultValue("0") @Min(0) long maxBytesPerSecond,
            @Nullable String clientid,
            @Quiet @DefaultValue("true") boolean topicAliases,
            @Quiet @DefaultValue("true") boolean requireSiteTags) {

        private LinkSettings withPorts(SslSettings ssl, AccessSettings access) {
            if (fallbackServers == null || fallbackServers.stream().allMatch(server -> server.port() != 0)) {
                return this;
            }
            List<ServerAddress> complete = fallbackServers.stream()
                    .map(server -> server.withPort(ssl, access))
                    .toList();
            return Records.copy(LinkSettings.class, this, Map.of("fallbackServers", complete));
        }

        public boolean returnsToPrimary() {
            return !primaryRetry.isZero();
        }
    }

    /**
     * Whether there is a password, and it leaves this machine. A reference to an unset variable counts as a password,
     * because the variable may be set for the service.
     */
    public boolean sendsPasswordOverNetwork() {
        boolean crossesNetwork = access.proxy() != null || !servers().stream().allMatch(ServerAddress::isThisMachine);
        return (!password.isEmpty() || access.passwordFile() != null) && crossesNetwork;
    }

    /** The server followed by its fallbacks. */
    public List<ServerAddress> servers() {
        if (link.fallbackServers() == null) {
            return List.of(broker);
        }
        return Stream.concat(Stream.of(broker), link.fallbackServers().stream()).toList();
    }

    /** The one of its {@link #servers} that has this address, if any. */
    public Optional<ServerAddress> findServer(@Nullable String written) {
        return servers().stream()
                .filter(server -> server.written().equals(written))
                .findFirst();
    }

    /**
     * A copy in which the settings that affect only publishing have their defaults. It shows whether a change concerns
     * the subscribing connection, even if publishers share that connection.
     */
    public BrokerSettings forSubscribing() {
        LinkSettings subscribing = new LinkSettings(
                link.fallbackServers(),
                link.primaryRetry(),
                link.maxReconnectDelay(),
                link.maxConnectsPerMinute(),
                0,
                link.clientid(),
                true,
                link.requireSiteTags());
        ProfileOverrides limits = Records.copy(ProfileOverrides.class, profileLimits, Map.of("maxRetainedRate", 0));
        return Records.copy(
                BrokerSettings.class, this, Map.of("connections", 0, "link", subscribing, "profileLimits", limits));
    }

    /** Whether the two differ at most in settings for publishing. */
    public boolean subscribesLike(BrokerSettings other) {
        return equals(other) || forSubscribing().equals(other.forSubscribing());
    }

    /**
     * Whether both are the same broker with the same account. The address alone is not enough, because a broker can
     * give each account its own topics.
     */
    public boolean hasSameAccount(BrokerSettings other) {
        return server().equals(other.server()) && username().equals(other.username());
    }

    public BrokerSettings withMaxReconnectDelay(Duration delay) {
        LinkSettings changed = Records.copy(LinkSettings.class, link, Map.of("maxReconnectDelay", delay));
        return Records.copy(BrokerSettings.class, this, Map.of("link", changed));
    }

    /** A copy that has this server and no fallback. */
    public BrokerSettings withOnlyServer(ServerAddress server) {
        LinkSettings alone = Records.copy(LinkSettings.class, link, Map.of("fallbackServers", List.of()));
        return Records.copy(BrokerSettings.class, this, Map.of("broker", server, "link", alone));
    }

    public BrokerSettings withServer(ServerAddress server) {
        return Records.copy(BrokerSettings.class, this, Map.of("broker", server));
    }
}
