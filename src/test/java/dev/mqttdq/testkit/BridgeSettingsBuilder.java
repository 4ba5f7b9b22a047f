package dev.mqttdq.testkit;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BridgeSettings.QosRule;
import dev.mqttdq.config.settings.BridgeSettings.RetainRule;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicTemplate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the settings of a bridge to an MQTT 5 remote, with one connection and one partition. It sends at full speed,
 * waits for no subscriber, and has defaults otherwise.
 */
public final class BridgeSettingsBuilder {

    private final ServerAddress server;
    private String name = "b";
    private String remote = "r";
    private String username = "";
    private Secret password = Secret.NONE;
    private SslSettings ssl = SslSettings.OFF;
    private AccessSettings access = DefaultSettings.ACCESS;
    private @Nullable Profile profile;
    private Duration connectTimeout = Duration.ofSeconds(30);
    private ProtocolVersion version = ProtocolVersion.V5;
    private String clientidPrefix = "connector-";
    private Duration keepalive = Duration.ofSeconds(60);
    private int connections = 1;
    private int sharedConnections;
    private boolean connectOnDemand;
    private boolean protoFallback;
    private int partitions = 1;
    private String remoteTopic = TopicTemplate.PLACEHOLDER;
    private QosRule remoteQos = QosRule.KEEP;
    private RetainRule remoteRetain = RetainRule.KEEP;
    private int maxInflight = 32;
    private int priority;
    private BridgeSettings.RemoteSession session = BridgeSettings.RemoteSession.CLEAN;
    private BrokerSettings.LinkSettings link = DefaultSettings.LINK;
    private int maxPublishRetries = -1;
    private Duration ackTimeout = Duration.ofSeconds(30);
    private Duration hangUpTimeout = Duration.ofMinutes(5);
    private Duration topicInterval = Duration.ZERO;
    private Keep keep = Keep.ALL;

    private BridgeSettingsBuilder(ServerAddress server) {
        this.server = server;
    }

    /** A bridge to a remote on this machine. */
    public static BridgeSettingsBuilder to(int port) {
        return to("127.0.0.1", port);
    }

    /** A bridge to a remote on any host. */
    public static BridgeSettingsBuilder to(String host, int port) {
        return new BridgeSettingsBuilder(new ServerAddress(host, port));
    }

    public BridgeSettingsBuilder name(String name) {
        this.name = name;
        return this;
    }

    /** Names the remote. */
    public BridgeSettingsBuilder remote(String name) {
        remote = name;
        return this;
    }

    public BridgeSettingsBuilder login(String username, String password) {
        this.username = username;
        this.password = new Secret(password);
        return this;
    }

    public BridgeSettingsBuilder ssl(SslSettings ssl) {
        this.ssl = ssl;
        return this;
    }

    public BridgeSettingsBuilder access(AccessSettings access) {
        this.access = access;
        return this;
    }

    public BridgeSettingsBuilder profile(Profile profile) {
        this.profile = profile;
        return this;
    }

    public BridgeSettingsBuilder connectTimeout(Duration timeout) {
        connectTimeout = timeout;
        return this;
    }

    public BridgeSettingsBuilder version(ProtocolVersion version) {
        this.version = version;
        return this;
    }

    public BridgeSettingsBuilder clientidPrefix(String prefix) {
        clientidPrefix = prefix;
        return this;
    }

    public BridgeSettingsBuilder keepalive(Duration keepalive) {
        this.keepalive = keepalive;
        return this;
    }

    public BridgeSettingsBuilder connections(int connections) {
        this.connections = connections;
        return this;
    }

    /** The remote's {@code connections}. */
    public BridgeSettingsBuilder sharedConnections(int count) {
        sharedConnections = count;
        return this;
    }

    /** Only for what a running bridge derives from it; the other settings keep this builder's values. */
    public BridgeSettingsBuilder connectOnDemand() {
        connectOnDemand = true;
        return this;
    }

    public BridgeSettingsBuilder partitions(int partitions) {
        this.partitions = partitions;
        return this;
    }

    public BridgeSettingsBuilder remoteTopic(String template) {
        remoteTopic = template;
        return this;
    }

    public BridgeSettingsBuilder remoteQos(QosRule rule) {
        remoteQos = rule;
        return this;
    }

    public BridgeSettingsBuilder remoteRetain(RetainRule rule) {
        remoteRetain = rule;
        return this;
    }

    public BridgeSettingsBuilder maxInflight(int messages) {
        maxInflight = messages;
        return this;
    }

    public BridgeSettingsBuilder maxPublishRetries(int attempts) {
        maxPublishRetries = attempts;
        return this;
    }

    public BridgeSettingsBuilder ackTimeout(Duration timeout) {
        ackTimeout = timeout;
        return this;
    }

    public BridgeSettingsBuilder hangUpTimeout(Duration timeout) {
        hangUpTimeout = timeout;
        return this;
    }

    public BridgeSettingsBuilder topicInterval(Duration interval) {
        topicInterval = interval;
        return this;
    }

    public BridgeSettingsBuilder priority(int priority) {
        this.priority = priority;
        return this;
    }

    public BridgeSettingsBuilder protoFallback() {
        protoFallback = true;
        return this;
    }

    public BridgeSettingsBuilder persistentSession() {
        session = BridgeSettings.RemoteSession.PERSISTENT;
        return this;
    }

    /** Link settings as they are written, by key. */
    public BridgeSettingsBuilder link(Map<String, Object> written) {
        link = TestSettings.read(BrokerSettings.LinkSettings.class, written);
        return this;
    }

    public BridgeSettingsBuilder keep(Keep keep) {
        this.keep = keep;
        return this;
    }

    /** @param baseDir of its queue */
    public BridgeSettings build(Path baseDir) {
        return TestSettings.of(
                BridgeSettings.class,
                Map.ofEntries(
                        Map.entry("name", name),
                        Map.entry("protoFallback", protoFallback),
                        Map.entry("connectOnDemand", connectOnDemand),
                        Map.entry("remote", remote()),
                        Map.entry("protoVer", version),
                        Map.entry("clientidPrefix", clientidPrefix),
                        Map.entry("keepalive", keepalive),
                        Map.entry("poolSize", connections),
                        Map.entry("bufferPoolSize", partitions),
                        Map.entry("filterTopic", TopicFilters.of("#")),
                        Map.entry("remoteTopic", new TopicTemplate(remoteTopic)),
                        Map.entry("maxInflight", maxInflight),
                        Map.entry("priority", priority),
                        Map.entry("remoteSession", session),
                        Map.entry("remoteQos", remoteQos),
                        Map.entry("remoteRetain", remoteRetain),
                        Map.entry("maxPublishRetries", maxPublishRetries),
                        Map.entry("maxPublishRate", 0.0),
                        Map.entry("subscriberWait", Duration.ZERO),
                        Map.entry("ackTimeout", ackTimeout),
                        Map.entry("hangUpTimeout", hangUpTimeout),
                        Map.entry("liveFirst", false),
                        Map.entry("topicInterval", topicInterval),
                        Map.entry("topicIntervalBy", BridgeSettings.BY_ARRIVAL),
                        Map.entry(
                                "queue",
                                TestSettings.of(StorageSettings.class, Map.of("baseDir", baseDir, "keep", keep)))));
    }

    private BrokerSettings remote() {
        Map<String, Object> given = new HashMap<>(Map.of(
                "name",
                remote,
                "broker",
                server,
                "username",
                username,
                "password",
                password,
                "ssl",
                ssl,
                "access",
                access,
                "connectTimeout",
                connectTimeout));
        given.put("link", link);
        given.put("connections", sharedConnections);
        if (profile != null) {
            given.put("chosenProfile", profile);
        }
        return TestSettings.of(BrokerSettings.class, given);
    }
}
