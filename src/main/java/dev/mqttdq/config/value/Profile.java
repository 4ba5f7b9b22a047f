package dev.mqttdq.config.value;

import dev.mqttdq.message.Qos;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The MQTT limits of a cloud provider or broker; most close the connection when one is exceeded. Sources are listed in
 * docs/bridges/cloud-providers.md.
 */
@SuppressWarnings("ImmutableEnumChecker") // Limits are numbers.
public enum Profile {
    AWS_IOT_CORE(
            ".*\\.iot(-fips)?\\.[a-z0-9-]+\\.amazonaws\\.com(\\.cn)?",
            new Limits(Qos.AT_LEAST_ONCE, true, true, 128 << 10, 256, 8, 1_200, 100, 65_535, 100),
            ".*"),
    AZURE_EVENT_GRID(
            ".*\\.ts\\.eventgrid\\.azure\\.net",
            new Limits(Qos.AT_LEAST_ONCE, true, true, 1 << 20, 256, 15, 1_160, 1_000, 65_535, 1_000),
            ".*"),
    AZURE_IOT_HUB(
            ".*\\.azure-devices\\.(net|cn|us)",
            new Limits(Qos.AT_LEAST_ONCE, true, true, 256 << 10, 65_535, 65_535, 1_177, 65_535, 65_535, 100),
            "devices/[^/]+/(modules/[^/]+/)?messages/events/.*|\\$iothub/.*"),
    HIVEMQ_CLOUD(
            ".*\\.hivemq\\.cloud",
            new Limits(Qos.EXACTLY_ONCE, true, true, Integer.MAX_VALUE, 65_535, 65_535, 65_535, 65_535, 65_535, 0),
            ".*"),
    EMQX_CLOUD(
            ".*\\.(emqxsl\\.(com|cn)|emqx\\.cloud|emqxcloud\\.(com|cn))",
            new Limits(Qos.EXACTLY_ONCE, true, true, Integer.MAX_VALUE, 65_535, 65_535, 65_535, 65_535, 100, 0),
            ".*"),
    /** A self-hosted EMQX. No host name identifies it, and its size limits are the operator's choice. */
    EMQX(
            "(?!)",
            new Limits(Qos.EXACTLY_ONCE, true, true, Integer.MAX_VALUE, 65_535, 65_535, 65_535, 65_535, 100, 0),
            ".*"),
    /** No profile. A user writes it to turn off the profile that a known host name would select. */
    NONE("(?!)", EMQX.limits, ".*");

    /** The messages per second that a client of EMQX Cloud Serverless may publish. */
    public static final int EMQX_SERVERLESS_RATE = 10;

    /**
     * The maximum payload of EMQX Cloud Serverless. On the other plans, the limit depends on the deployment, whose
     * CONNACK announces it.
     */
    public static final int EMQX_SERVERLESS_PAYLOAD = 1 << 20;

    /** The part of a topic that AWS does not count: the name of the rule that receives the message. */
    private static final Pattern RULE = Pattern.compile("^\\$aws/rules/[^/]+/");

    private final Pattern hosts;
    private final Limits limits;
    private final Pattern topics;

    Profile(String hosts, Limits limits, String topics) {
        this.hosts = Pattern.compile(hosts, Pattern.CASE_INSENSITIVE);
        this.limits = limits;
        this.topics = Pattern.compile(topics, Pattern.DOTALL);
    }

    /**
     * @param retained whether messages may be retained
     * @param wills whether a client may have a will
     * @param payload the maximum size of a payload, in bytes
     * @param topic the maximum length of a topic, in bytes
     * @param levels the maximum number of levels of a topic
     * @param keepalive the longest keep-alive, in seconds
     * @param inflight the maximum number of unacknowledged messages of a connection
     * @param inflightQos2 the maximum number of open QoS 2 exchanges of a connection; at EMQX,
     *     {@code mqtt.max_awaiting_rel}
     * @param rate the maximum number of messages per second of a connection; 0 for no limit
     */
    public record Limits(
            Qos qos,
            boolean retained,
            boolean wills,
            int payload,
            int topic,
            int levels,
            int keepalive,
            int inflight,
            int inflightQos2,
            int rate) {}

    public Limits limits() {
        return limits;
    }

    /** Whether the provider supports only versions before MQTT 5. */
    public boolean isBeforeV5() {
        return this == AZURE_IOT_HUB;
    }

    /**
     * Why the provider would close the connection on receiving a message with this topic; empty if it accepts the
     * topic.
     */
    public Optional<String> refuses(String topic, Limits limits) {
        int bytes = topic.getBytes(StandardCharsets.UTF_8).length;
        int levels = RULE.matcher(topic).replaceFirst("").split("/", -1).length;
        if (!topics.matcher(topic).matches()) {
            return Optional.of(this + " accepts only its own topics");
        }
        if (bytes > limits.topic) {
            return Optional.of("it is " + bytes + " bytes long and " + this + " allows " + limits.topic);
        }
        if (levels > limits.levels) {
            return Optional.of("it has " + levels + " levels and " + this + " allows " + limits.levels);
        }
        return Optional.empty();
    }

    /** Whether this message may have the retain flag, provided that the provider supports it at all. */
    public boolean allowsRetain(String topic, int payloadBytes) {
        return switch (this) {
            case AWS_IOT_CORE -> !topic.startsWith("$");
            case AZURE_EVENT_GRID -> payloadBytes <= 64 << 10;
            default -> true;
        };
    }

    /** The pause between SUBSCRIBE packets; Event Grid allows five per second. */
    public Duration subscribeInterval() {
        return this == AZURE_EVENT_GRID ? Duration.ofMillis(250) : Duration.ZERO;
    }

    /** The shortest pause between two connections of one client ID. */
    public Duration connectInterval() {
        return this == AWS_IOT_CORE || this == AZURE_EVENT_GRID ? Duration.ofSeconds(1) : Duration.ZERO;
    }

    /** The most unacknowledged bytes of a connection; a larger message is sent alone. */
    public long maxInflightBytes() {
        return this == AZURE_EVENT_GRID ? 64 << 10 : Long.MAX_VALUE;
    }

    /** The most bytes that a connection publishes in a second; 0 for no limit. */
    public long maxBytesPerSecond() {
        return switch (this) {
            case AWS_IOT_CORE -> 512_000;
            case AZURE_EVENT_GRID -> 1_000_000;
            default -> 0;
        };
    }

    /**
     * The maximum retained messages per second over all connections; 0 for no limit. EMQX acknowledges those beyond
     * 1,000 without retaining them. Half of that leaves room for bursts and other publishers. For AWS it is the
     * quota of a whole account.
     */
    public int maxRetainedRate() {
        return isEmqx() || this == AWS_IOT_CORE ? 500 : 0;
    }

    /** The minimum time between two retained messages of one topic. */
    public Duration retainedTopicInterval() {
        return this == AWS_IOT_CORE ? Duration.ofSeconds(1) : Duration.ZERO;
    }

    /** Whether it is a managed service, which offers no {@code $SYS} topics. */
    public boolean isHosted() {
        return this != EMQX;
    }

    /**
     * Whether the provider accepts only TLS at this host. Among the plans of EMQX Cloud, that is so only for
     * Serverless.
     */
    public boolean requiresTls(String host) {
        return this == EMQX_CLOUD ? isEmqxServerless(host) : isHosted();
    }

    /** Whether the service replays a session's messages at a limited rate, and answers pings meanwhile. */
    public boolean pacesSessions() {
        return this == AWS_IOT_CORE || this == AZURE_EVENT_GRID || this == AZURE_IOT_HUB;
    }

    public boolean isEmqx() {
        return this == EMQX || this == EMQX_CLOUD;
    }

    public static boolean isEmqxServerless(String host) {
        return host.matches("(?i).*\\.emqxsl\\.(com|cn)");
    }

    /** The service that a host belongs to. */
    public static Optional<Profile> of(String host) {
        return Stream.of(values())
                .filter(profile -> profile.hosts.matcher(host).matches())
                .findFirst();
    }

    /** Returns the name that the configuration uses. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
