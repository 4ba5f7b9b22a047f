package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Auto;
import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.message.TopicFilter;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * The settings of message queues: the {@link Options} that the REST API can change at runtime, the listener, and the
 * declared queues.
 *
 * @param fromProperty User property in which the source passes the publisher's client ID ({@code message.from}).
 * @param usernameProperty User property in which the source passes the publisher's user name
 *     ({@code message.headers.username}).
 * @param compress Whether the disk engine compresses the long backlogs and dead letters of all message queues. Files
 *     that are already compressed stay so.
 * @param declared by name, sorted
 * @param untyped the declared queues that are regular only by default; an existing last-value queue keeps its type
 */
public record MessageQueuesSettings(
        @Name("") Options options,
        Listener listener,
        @Nullable String fromProperty,
        @Nullable String usernameProperty,
        @Quiet @DefaultValue("true") boolean compress,

        @Name("declare")
        Map<
                        @Pattern(regexp = MessageQueueSettings.NAME_PATTERN, message = MessageQueueSettings.NAME_RULE)
                        String,
                        MessageQueueSettings>
                declared,

        Set<String> untyped) {

    /** Warnings about a valid queue that may not work as intended. */
    public List<String> warnings(MessageQueueSettings queue) {
        boolean isTold = fromProperty != null || usernameProperty != null;
        if (queue.keyExpression() == null || isTold || !queue.keyExpression().usesPublisher()) {
            return List.of();
        }
        return List.of(
                "key_expression uses the publisher's identity, which MQTT does not pass on, so messages are dropped; set queues.from_property or queues.username_property to the user property that the broker adds");
    }

    /** When a feature is enabled: always, never, or as soon as a queue exists. */
    public enum Switch {
        ON,
        OFF,
        AUTO
    }

    /**
     * The options that {@code /queues/config} reads and writes.
     *
     * @param enable Whether message queues are enabled. {@code auto} enables them once a queue exists.
     * @param maxQueueCount Maximum number of queues, including declared ones.
     * @param gcInterval Interval between cleanups of deleted queues and unused sessions.
     * @param findQueueRetryInterval Accepted for compatibility and ignored. Subscriptions attach as soon as their queue
     *     exists.
     */
    public record Options(
            @DefaultValue("auto") Switch enable,
            @DefaultValue("100") @Min(1) @Max(100_000) int maxQueueCount,
            @DefaultValue("1h") @Min(1_000) Duration gcInterval,
            @DefaultValue("10s") @Min(100) Duration findQueueRetryInterval,
            AutoCreate autoCreate) {}

    /**
     * The templates for queues that are auto-created by a subscription with a filter; at most one of the two is set.
     *
     * @param regular the settings of a new regular queue; its name and filter are replaced
     * @param lastValue the same for a last-value queue
     */
    public record AutoCreate(
            @Nullable MessageQueueSettings regular,
            @Name("lastvalue") @Nullable MessageQueueSettings lastValue) {

        /** The settings of an auto-created queue; null if auto-creation is off. */
        public @Nullable MessageQueueSettings settings(String name, TopicFilter filter) {
            MessageQueueSettings template = regular != null ? regular : lastValue;
            return template == null ? null : template.named(name, filter);
        }
    }

    /**
     * The MQTT listener for publishers and consumers.
     *
     * @param enabled Whether clients can connect. {@code auto} opens the port once a queue exists, or a bridge has
     *     {@code source = listener}.
     * @param address IP address or host name to listen on, for all ports. Empty selects all interfaces. In a cluster,
     *     the peers must be able to reach it.
     * @param port TCP port. 0 picks a free port.
     * @param wsPort Port for MQTT over WebSocket, at any path. It uses TLS if that is enabled. 0 disables it.
     * @param allowAnonymous Whether clients can connect without a user name. If there are no users, a client that
     *     sends one is anonymous too. ACL rules still apply.
     * @param maxSessionExpiry Maximum time for which a disconnected client keeps its subscriptions.
     * @param maxConnections Maximum number of connections, including the relays of peers. {@code auto} follows the heap
     *     size. The file descriptor limit caps both.
     * @param passwordFile File with a line {@code name:hash} for each user, from {@code mosquitto_passwd} or
     *     {@code htpasswd -B}. Changes apply within seconds. An entry in {@code users} overrides its line.
     * @param users The user's password hash, such as {@code {bcrypt}$2a$10$…}, or {@code $6$…} or {@code $7$…} from
     *     {@code mosquitto_passwd}.
     * @param rules the ACL rules in order; the first match decides, and the default is to deny
     */
    public record Listener(
            @DefaultValue("auto") Switch enabled,
            @Nullable String address,
            @DefaultValue("1884") @Min(0) @Max(65_535) int port,
            @DefaultValue("0") @Min(0) @Max(65_535) int wsPort,
            ListenerSsl ssl,
            @DefaultValue("false") boolean allowAnonymous,
            @DefaultValue("1h") @Min(0) Duration maxSessionExpiry,

            @Quiet @Auto @DefaultValue("auto") @Min(1) @Max(10_000_000)
            int maxConnections,

            @Nullable Path passwordFile,

            Map<
                            @Pattern(regexp = "[^\\u0000]+", message = "names must not be empty") String,
                            @Pattern(
                                    regexp = PASSWORD,
                                    message =
                                            "must be a hashed password: {bcrypt}$2a$10$… or {pbkdf2}…, or $6$… or $7$… from mosquitto_passwd")
                            Secret>
                    users,
            List<Rule> rules) {

        public static final String BCRYPT_HASH = "\\$2[aby]?\\$\\d\\d\\$[./0-9A-Za-z]{53}";
        public static final String MOSQUITTO_HASH =
                "\\$(6|7\\$[1-9]\\d{0,6})\\$([+/0-9A-Za-z]{4}){1,32}([+/0-9A-Za-z]{2}==|[+/0-9A-Za-z]{3}=)?\\$[+/0-9A-Za-z]{86}==";

        /**
         * mosquitto's password formats, and those that Spring Security supports without further libraries. Also matches
         * the mask, which a client may send back, and the reference to an unset variable; neither authenticates anyone.
         */
        private static final String PASSWORD = "\\{bcrypt}" + BCRYPT_HASH + "|" + MOSQUITTO_HASH
                + "|\\{pbkdf2(@SpringSecurity_v5_8)?}[0-9A-Fa-f]{32,}|\\{noop}(?s:.+)|\\*{6}|\\$\\{EMQXDQ_\\w*}";

        public static final String KEY = "queues.listener";

        public @Nullable String sslBundle() {
            return ssl.bundle();
        }

        /** The ports to open, starting with {@code port}. */
        public List<Endpoint> endpoints() {
            List<Endpoint> all = new ArrayList<>();
            all.add(new Endpoint(KEY + ".port", address, port, ssl.isEnabled() && ssl.port() == 0, false));
            if (ssl.port() != 0) {
                all.add(new Endpoint(KEY + ".ssl.port", address, ssl.port(), true, false));
            }
            if (wsPort != 0) {
                all.add(new Endpoint(KEY + ".ws_port", address, wsPort, ssl.isEnabled(), true));
            }
            return all;
        }

        /** Whether users are configured. A password file counts even while it is empty or missing. */
        public boolean hasUsers() {
            return !users.isEmpty() || passwordFile != null;
        }

        /** Whether some port accepts clients without a certificate. */
        public boolean acceptsPasswords() {
            return !ssl.requiresClientCertificate() || ssl.port() != 0;
        }
    }

    /**
     * One port of the listener.
     *
     * @param key the setting of the port
     * @param address null for all interfaces
     */
    public record Endpoint(String key, @Nullable String address, int port, boolean tls, boolean webSocket) {

        /** The socket address to bind. This may block on a DNS lookup. */
        public InetSocketAddress resolve() {
            return address == null ? new InetSocketAddress(port) : new InetSocketAddress(address, port);
        }

        public boolean isOnAllInterfaces() {
            return address == null || address.matches("[0.:]+");
        }

        @Override
        public String toString() {
            return "port " + port + (address == null ? "" : " of " + address);
        }
    }

    /**
     * Allows or denies subscriptions, or publishing.
     *
     * @param allow Whether to allow or to deny. The first rule that matches decides.
     * @param username User that the rule applies to. Empty matches all clients, including anonymous ones.
     * @param clientId Client ID that the rule applies to. Empty matches all. May contain {@code ${username}}.
     * @param publish Whether the rule applies to publishing instead of subscribing.
     * @param topics Topic filters: the full topic such as {@code $queue/orders} for consuming, and plain filters for
     *     auto-creation and publishing. {@code ${username}} and {@code ${clientid}} stand for those of the client.
     */
    public record Rule(
            boolean allow,
            @Nullable String username,
            @Name("clientid") @Nullable String clientId,
            @DefaultValue("false") boolean publish,
            List<String> topics) {

        /** A selector that matches no client, because MQTT strings cannot contain this character. */
        public static final String NOBODY = "\0";

        /**
         * Whether this topic of the rule denies {@code #} to all subscribers. Such a rule does not affect any queue.
         */
        public boolean isDenyAll(String topic) {
            return !allow && !publish && username == null && clientId == null && topic.equals("#");
        }

        public boolean selectsNobody() {
            return NOBODY.equals(username) || NOBODY.equals(clientId);
        }
    }
}
