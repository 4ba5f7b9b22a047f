package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Auto;
import dev.mqttdq.config.value.Live;
import dev.mqttdq.config.value.Outbound;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.ArrivalField;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicPrefix;
import dev.mqttdq.message.TopicTemplate;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * The settings of one bridge, including its remote. A bridge whose settings stay equal needs no rebuild.
 *
 * @param name its key in {@code bridges}
 * @param enable Whether the bridge runs. Disabling it sets its queue aside as an orphan, and ends its session.
 * @param renamedFrom The bridge's previous name. It takes over the backlog on disk and the session at the source.
 * @param source Where messages come from: {@code local}, {@code listener}, or a name in <code>remotes</code>.
 * @param remote The broker to forward to: a name in <code>remotes</code>, or {@code local} if that is not the
 *     {@code source}.
 * @param protoVer MQTT version for publishing: 3.1, 3.1.1 or 5.0. Only MQTT 5 can report a rejected message; with older
 *     versions, a message denied by an ACL can be lost and still count as published.
 * @param protoFallback Whether {@code proto_ver = v5} falls back to MQTT 3.1.1 if the remote does not support MQTT 5.
 *     Never with {@code max_hops}, and with {@code site} only if the remote has {@code require_site_tags = false}.
 * @param clientidPrefix Client ID prefix, followed by the connection index. Must be unique per site. Empty selects the
 *     default.
 * @param keepalive MQTT keep-alive in seconds; 0 disables it. An MQTT 5 remote's Server Keep Alive overrides it.
 * @param poolSize Connections that send a backlog. With {@code connect_on_demand}, an idle bridge keeps one shared
 *     connection. Always 1 with {@code batch.topic} or the {@code azure-iot-hub} profile.
 * @param connectOnDemand Whether the bridge keeps one connection while idle, and opens the others only for a backlog.
 * @param bufferPoolSize Number of queue partitions; partition i uses connection i mod {@code pool_size}. Use a multiple
 *     of {@code pool_size}. One partition keeps the order across topics.
 * @param filterTopic Topic filter, or list of filters, to forward. A message that matches several is forwarded once.
 *     Wildcards are allowed; shared subscriptions are not.
 * @param excludeTopic Topic filter, or list of filters, to exclude from {@code filter_topic}. Queued messages of
 *     these topics become dead letters, unless another bridge sends the topics to the same remote.
 * @param stripPrefix Leading topic levels to remove before {@code ${topic}} is substituted; {@code +} matches any
 *     level. {@code site/+/} turns {@code site/7/temp} into {@code temp}. Every {@code filter_topic} must start with
 *     it.
 * @param remoteTopic Topic at the remote. {@code ${topic}} becomes the topic at the source, {@code ${topic.3}} its
 *     third level, and {@code ${topic.3..}} its levels from the third on. Applied when a message is sent.
 * @param deadline A message is forwarded within this time of reaching its remote {@code source}, or never. One that
 *     is late or of unknown age becomes a dead letter ({@code late}). At least 5s; 0 for no deadline.
 * @param enqueueTimeout Disk write latency in milliseconds above which a QoS 1 or 2 message logs a warning. The message
 *     is not lost.
 * @param maxInflight Maximum in-flight messages per connection. {@code auto} follows the link's bandwidth and
 *     round-trip time. The remote's Receive Maximum and the memory budget also apply.
 * @param priority Priority among the bridges to one remote; higher values get most of a saturated link or rate cap.
 * @param remoteSession {@code persistent} resumes the MQTT session after a reconnect, so that QoS 2 messages in flight
 *     are not duplicated.
 * @param restoreRetained Whether to forward the source's retained messages again after each connect to the remote or
 *     the source. A copy is dropped if a newer message is known. Replaces the source's {@code retain_handling} for this
 *     bridge. Unset: only when the remote switches between its servers.
 * @param remoteQos QoS for publishing. {@code ${qos}} keeps the message's QoS; {@code at_most_1} downgrades QoS 2 to
 *     QoS 1.
 * @param remoteRetain Retain flag for publishing; {@code ${retain}} keeps the message's flag.
 * @param maxPublishRetries Total attempts before a message is dead-lettered; 0 acts as 1. With -1 attempts are
 *     unlimited, and only poison and undeliverable messages are dead-lettered.
 * @param subscriberWait Seconds after a connect during which a QoS 1 message is retried if the remote reports that it
 *     has no matching subscribers. Requires MQTT 5. {@code auto} waits 120 seconds, and only for a topic that had a
 *     subscriber before or is expected to have one. It does not wait with a {@code deadline} or an EMQX profile. 0
 *     never waits.
 * @param ackTimeout Acknowledgement timeout in seconds, after which the bridge reconnects. Transfer time of large
 *     messages is not counted.
 * @param hangUpTimeout Seconds for which a message is retried while the remote closes the connection on it, or only its
 *     batch gets no receipt. It is then dead-lettered ({@code hung_up}). 0 retries for ever.
 * @param maxPublishRate Maximum messages per second that the bridge publishes; 0 for no limit. 0.5 is one message every
 *     two seconds. {@code auto} limits only a backlog, to twice the input rate and at least 200. It sends
 *     faster on a link that is seldom up, and does not limit messages that are about to expire.
 * @param liveFirst Whether each new message is sent at once during a drain, while the backlog follows. This gives up
 *     the order per topic, except for retained and Sparkplug messages.
 * @param topicInterval Keeps one message per topic and interval of arrival times, in milliseconds. The latest message
 *     is sent when the interval ends; earlier ones are dropped ({@code topic_interval}). 0 for no limit.
 * @param topicIntervalBy Has no effect. Only {@code arrival} is accepted.
 * @param maxHops Drops messages that were already forwarded this many times, counted in the user property
 *     {@code mqtt-dq-hops}. Stops loops between MQTT 5 brokers. 0 disables counting.
 * @param site Unique site name for bridging the same topics in both directions. Forwarded messages carry it in the user
 *     property {@code mqtt-dq-site}, and messages that already carry it are skipped. Requires MQTT 5 end to end; see
 *     {@code require_site_tags}.
 * @param arrivalProperty Whether forwarded messages carry their original arrival time in the user property
 * {@code mqtt-dq-arrived-at}. Requires MQTT 5, which is the default, or {@code batch.topic}.
 * @param arrivalField Name of a top-level JSON field that receives each message's arrival time. Unset leaves payloads
 *     unchanged. Applied when a message is sent.
 * @param arrivalFormat Format of {@code arrival_field}: UTC text with milliseconds, or milliseconds or seconds since
 *     1970.
 * @param arrivalWrap Name of a JSON field that holds the whole original payload, beside {@code arrival_field}. Without
 *     it, only JSON objects get the time.
 * @param unbatch Whether the messages that match {@code filter_topic} are batches to unpack. Each message gets the
 *     topic of its batch, {@code /}, and its own topic.
 */
public record BridgeSettings(
        String name,
        @DefaultValue("true") boolean enable,
        @Nullable String renamedFrom,
        @Quiet @DefaultValue(BrokerSettings.LOCAL) BrokerSettings source,
        @Outbound BrokerSettings remote,
        @Outbound @DefaultValue("v5") ProtocolVersion protoVer,
        @Outbound @DefaultValue("true") boolean protoFallback,
        @Outbound @DefaultValue("mqtt-dq-<name>-") String clientidPrefix,

        @Outbound @Name("keepalive_s") @DefaultValue("60") @Min(0) @Max(65_535)
        Duration keepalive,

        @Outbound @DefaultValue("4") @Min(1) int poolSize,
        @DefaultValue("4") @Min(1) int bufferPoolSize,
        TopicFilters filterTopic,
        @Nullable TopicFilters excludeTopic,
        @Live @Nullable TopicPrefix stripPrefix,
        @Live @DefaultValue("${topic}") TopicTemplate remoteTopic,

        @Quiet @DefaultValue("0") @Min(0) Duration deadline,

        @Live @Name("enqueue_timeout_ms") @DefaultValue("5000") @Min(1)
        Duration enqueueTimeout,

        @Outbound @Auto @DefaultValue("auto") @Min(1) @Max(65_535)
        int maxInflight,

        @Quiet @Outbound @DefaultValue("0") @Min(0) @Max(9) int priority,
        @Outbound @DefaultValue("clean") RemoteSession remoteSession,
        @Outbound @DefaultValue("true") boolean connectOnDemand,
        @DefaultValue("false") boolean restoreRetained,
        @Live @DefaultValue("${qos}") QosRule remoteQos,
        @Live @DefaultValue("${retain}") RetainRule remoteRetain,
        @Live @DefaultValue("-1") @Min(-1) int maxPublishRetries,

        @Quiet @Outbound @Auto @Name("subscriber_wait_s") @DefaultValue("auto") @Min(0)
        Duration subscriberWait,

        @Outbound @Name("ack_timeout_s") @DefaultValue("30") @Min(1)
        Duration ackTimeout,

        @Quiet @Live @Name("hang_up_timeout_s") @DefaultValue("300") @Min(0)
        Duration hangUpTimeout,

        @Live @Auto @DefaultValue("auto") double maxPublishRate,

        @Quiet @Live @DefaultValue("false") boolean liveFirst,

        @Live @Name("topic_interval_ms") @DefaultValue("0") @Min(0)
        Duration topicInterval,

        @Quiet @DefaultValue(BY_ARRIVAL) String topicIntervalBy,
        @DefaultValue("0") @Min(0) @Max(1_000) int maxHops,
        @Nullable String site,
        @Quiet @Live @DefaultValue("false") boolean arrivalProperty,

        @Quiet @Live @Pattern(regexp = FIELD_NAME, message = FIELD_NAME_RULE) @Nullable
        String arrivalField,

        @Quiet @Live @DefaultValue("iso8601") ArrivalField.Format arrivalFormat,

        @Quiet @Live @Pattern(regexp = FIELD_NAME, message = FIELD_NAME_RULE) @Nullable
        String arrivalWrap,

        @Quiet @DefaultValue("false") boolean unbatch,
        BatchSettings batch,
        StorageSettings queue) {

    /** The only value of the setting {@code topic_interval_by}. */
    public static final String BY_ARRIVAL = "arrival";

    private static final String FIELD_NAME = "[^\\x00-\\x1f]{0,100}";
    private static final String FIELD_NAME_RULE = "must be a field name of up to 100 printable characters";

    public BridgeSettings {
        // Use one connection to Azure IoT Hub, where a second would need a second device identity, and for batches,
        // because one batch carries the messages of all partitions.
        poolSize = remote.profile() == Profile.AZURE_IOT_HUB || batch.isEnabled() ? 1 : poolSize;
    }

    /** The filters that exclude messages although their topic matches. */
    public TopicFilters excluded() {
        return excludeTopic == null ? TopicFilters.NONE : excludeTopic;
    }

    /**
     * The unset variable, if any, that {@code exclude_topic} names. The bridge must then send nothing, because it
     * cannot tell which topics are private.
     */
    public Optional<String> unsetExclusion() {
        return excluded().all().stream()
                .flatMap(filter -> VariableReference.nameIn(filter.value()).stream())
                .findFirst();
    }

    /** The three settings that add the arrival time to payloads; null if payloads stay unchanged. */
    public @Nullable ArrivalField arrival() {
        return arrivalField == null ? null : new ArrivalField(arrivalField, arrivalFormat, arrivalWrap);
    }

    /** Maps a source topic to the topic at the remote. */
    public String remoteTopic(String topic) {
        return remoteTopic.apply(stripped(topic));
    }

    /** Why {@link #remoteTopic(String)} has no result for a topic; null if it has. */
    public @Nullable String remoteTopicProblem(String topic) {
        return remoteTopic.requiresLevels() ? remoteTopic.problemWith(stripped(topic)) : null;
    }

    /** Maps all topics of a filter; see {@link TopicTemplate#applyToFilter}. */
    public List<String> remoteTopics(String filter) {
        return remoteTopic.applyToFilter(stripped(filter));
    }

    /** The topic without {@code strip_prefix}. */
    public String stripped(String topic) {
        return stripPrefix == null ? topic : stripPrefix.strip(topic);
    }

    /**
     * The QoS for publishing to the remote.
     *
     * @param lowest a lower QoS is raised to this one
     * @param highest a higher QoS is downgraded to this one
     */
    public record QosRule(Qos lowest, Qos highest) {

        /** Keeps the message's QoS ({@code "${qos}"}). */
        public static final QosRule KEEP = new QosRule(Qos.AT_MOST_ONCE, Qos.EXACTLY_ONCE);

        /** Keeps the message's QoS, but downgrades QoS 2 to QoS 1. */
        public static final QosRule AT_MOST_1 = new QosRule(Qos.AT_MOST_ONCE, Qos.AT_LEAST_ONCE);

        /** Creates a rule with a fixed QoS. */
        public QosRule(Qos fixed) {
            this(fixed, fixed);
        }

        public Qos apply(Qos qos) {
            return qos.compareTo(lowest) < 0 ? lowest : qos.atMost(highest);
        }
    }

    /** The retain flag for publishing to the remote. */
    public enum RetainRule {
        /** Keeps the message's flag ({@code "${retain}"}). */
        KEEP,
        TRUE,
        FALSE;

        public boolean apply(boolean retain) {
            return this == KEEP ? retain : this == TRUE;
        }
    }

    /**
     * Whether the bridge may fall back to MQTT 3.1.1. Loop prevention by {@code site} or {@code max_hops} rules that
     * out, because it relies on MQTT 5 user properties.
     */
    public boolean allowsVersionFallback() {
        return protoFallback && protoVer == ProtocolVersion.V5 && !needsSiteTagAt(remote) && maxHops == 0;
    }

    /** Whether the connection to this end of the bridge must carry the site tag, and so use MQTT 5. */
    public boolean needsSiteTagAt(BrokerSettings end) {
        return site != null && end.link().requireSiteTags();
    }

    public boolean hasAutoWindow() {
        return maxInflight == 0;
    }

    public boolean hasDeadline() {
        return !deadline.isZero();
    }

    /**
     * Whether {@code max_publish_rate = auto} limits the rate at which a backlog is sent. That protects slow
     * subscribers, so it does not apply to batches, whose receiver stores them. Nor does it apply with a deadline,
     * because it could make messages late.
     */
    public boolean pacesBacklog() {
        return maxPublishRate < 0 && !batch.isEnabled() && !hasDeadline();
    }

    /** The fixed limit in messages per second; 0 for none, and also for {@code auto}. */
    public double fixedPublishRate() {
        return Math.max(0, maxPublishRate);
    }

    /** Whether only the topics that had a subscriber before wait for one. */
    public boolean hasAutoSubscriberWait() {
        return subscriberWait.isNegative();
    }

    /**
     * How long messages are retried after a connect while the remote reports no subscriber for them. With {@code auto},
     * they are not retried at EMQX, which also reports no subscriber for a message that a rule has processed, so that
     * each retry would run the rule again. Nor are they with a deadline, because the pauses between the retries would
     * make timely messages late.
     */
    public Duration effectiveSubscriberWait() {
        if (!hasAutoSubscriberWait()) {
            return subscriberWait;
        }
        Profile profile = remote.profile();
        boolean isEmqx = profile != null && profile.isEmqx();
        return isEmqx || hasDeadline() ? Duration.ZERO : Duration.ofMinutes(2);
    }

    /**
     * Whether the bridge may receive Sparkplug messages: its filters match or name Sparkplug's namespace, or its topics
     * have a prefix that the namespace could follow.
     */
    public boolean mayReceiveSparkplug() {
        TopicFilter sparkplug = new TopicFilter(OrderKey.SPARKPLUG + "#");
        boolean named =
                filterTopic.all().stream().anyMatch(filter -> filter.value().contains(OrderKey.SPARKPLUG));
        boolean prefixed = unbatch || stripPrefix != null;
        return named || prefixed || filterTopic.deliversAnyOf(sparkplug);
    }

    /**
     * Whether the messages of a topic need distinct arrival times in {@code arrival_field}. They do not if the format
     * has only seconds, or if {@code topic_interval_ms} drops the messages that arrive close together anyway.
     */
    public boolean needsDistinctTimes() {
        return arrivalField != null && arrivalFormat != ArrivalField.Format.UNIX && topicInterval.isZero();
    }

    /** Whether the MQTT session at the remote survives a reconnect. */
    public enum RemoteSession {
        CLEAN,
        PERSISTENT
    }

    /** Whether the settings and the remote's profile give the message the retain flag. */
    public boolean retainsAtRemote(ApplicationMessage message) {
        Profile profile = remote.profile();
        return remoteRetain.apply(message.retain())
                && (profile == null
                        || (remote.profileLimits().limitsOf(profile).retained()
                                && profile.allowsRetain(remoteTopic(message.topic()), message.payload().length)));
    }
}
