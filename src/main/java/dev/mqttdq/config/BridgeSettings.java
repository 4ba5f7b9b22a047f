package dev.mqttdq.config;

import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicPrefix;
import dev.mqttdq.message.TopicTemplate;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * One bridge, its remote included: two equal ones need no rebuild.
 *
 * @param name its key in {@code bridges}
 * @param enable Whether the bridge runs. Disabling it purges its queue.
 * @param renamedFrom The name that this bridge had before: it takes over the messages that wait on disk and at the local broker
 *     under that name.
 * @param source The broker to subscribe at: {@code local}, or a name in <code>remotes</code>.
 * @param remote The broker to forward to: a name in <code>remotes</code>, or {@code local} where {@code source} is another.
 * @param protoVer MQTT version towards the remote: 3.1, 3.1.1 or 5.0. Only 5.0 lets it say that it refuses a message; with the others
 *     what it does not allow is lost without a word, and counts as published.
 * @param clientidPrefix Start of the client ids; the index of the connection follows. Empty stands for the default.
 * @param keepalive MQTT keep alive in seconds, 0 for none. The Server Keep Alive of an MQTT 5 remote wins.
 * @param poolSize Connections to the remote.
 * @param bufferPoolSize Partitions of the queue; partition i uses connection i mod {@code pool_size}. Best a multiple of
 *     {@code pool_size}.
 * @param filterTopic Topic filter of the messages to forward, or a list of them; what matches several is taken once. {@code +} and
 *     {@code #} as in MQTT; no shared subscription.
 * @param excludeTopic Topic filter, or a list of them, of messages that are not forwarded though {@code filter_topic} matches.
 * @param stripPrefix Topic levels that are cut off the front before {@code ${topic}} is put in, {@code +} being any:
 *     {@code site/+/} makes {@code site/7/temp} to {@code temp}. Each {@code filter_topic} must begin with it.
 * @param remoteTopic Topic at the remote; every {@code ${topic}} becomes the topic at the source. Applied when a message is sent.
 * @param enqueueTimeout How long a QoS 1 or 2 message may wait for the disk before a warning; it is not lost.
 * @param maxInflight Most unacknowledged messages of a connection, never above the remote's Receive Maximum; and of each
 *     partition at most 4 MB, or one message.
 * @param remoteQos QoS towards the remote; {@code ${qos}} keeps the message's own, and {@code at_most_1} makes 1 of 2.
 * @param remoteRetain Retain flag towards the remote; {@code ${retain}} keeps the message's own.
 * @param maxPublishRetries Attempts in all before a message is dropped; -1 never drops, 0 acts as 1.
 * @param ackTimeout Without any acknowledgement for so many seconds a connection is renewed.
 * @param maxPublishRate Most messages per second of the bridge towards the remote; 0 for no limit.
 * @param topicInterval At most one message of a topic goes out in so many milliseconds. The last one always does, at the end of that
 *     time; those between are lost ({@code topic_interval}). 0 for no limit.
 * @param maxHops Counts in the user property {@code mqtt-dq-hops} how often a message was forwarded, and drops those that were
 *     so often already; stops loops between MQTT 5 brokers. 0 counts nothing.
 * @param site Name of this site, for bridges that carry the same topics in both directions: it is put on all that they forward (user
 *     property {@code mqtt-dq-site}), and what has it already is not taken. Another one at each site, and MQTT 5 all the way.
 */
public record BridgeSettings(
        String name,
        @DefaultValue("true") boolean enable,
        @Nullable String renamedFrom,
        @Quiet @DefaultValue(BrokerSettings.LOCAL) BrokerSettings source,
        BrokerSettings remote,
        @DefaultValue("v4") ProtocolVersion protoVer,
        @DefaultValue("emqx-dq-<name>-") String clientidPrefix,

        @Name("keepalive_s") @DefaultValue("60") @Min(0) @Max(65_535)
        Duration keepalive,

        @DefaultValue("4") @Min(1) int poolSize,
        @DefaultValue("4") @Min(1) int bufferPoolSize,
        TopicFilters filterTopic,
        @Nullable TopicFilters excludeTopic,
        @Live @Nullable TopicPrefix stripPrefix,
        @Live TopicTemplate remoteTopic,

        @Live @Name("enqueue_timeout_ms") @DefaultValue("5000") @Min(1)
        Duration enqueueTimeout,

        @DefaultValue("32") @Min(1) @Max(65_535) int maxInflight,
        @Live @DefaultValue("${qos}") QosRule remoteQos,
        @Live @DefaultValue("${retain}") RetainRule remoteRetain,
        @Live @DefaultValue("-1") @Min(-1) int maxPublishRetries,
        @Name("ack_timeout_s") @DefaultValue("30") @Min(1) Duration ackTimeout,
        @Live @DefaultValue("0") @Min(0) int maxPublishRate,

        @Live @Name("topic_interval_ms") @DefaultValue("0") @Min(0)
        Duration topicInterval,

        @DefaultValue("0") @Min(0) @Max(1_000) int maxHops,
        @Nullable String site,
        StorageSettings queue) {

    /** What is not taken though its topic matches. */
    public TopicFilters excluded() {
        return excludeTopic == null ? TopicFilters.NONE : excludeTopic;
    }

    /** The topic at the remote of a message that came with this one. */
    public String remoteTopic(String topic) {
        return remoteTopic.apply(stripPrefix == null ? topic : stripPrefix.strip(topic));
    }

    /**
     * The QoS towards the remote.
     *
     * @param lowest for messages with less
     * @param highest for messages with more
     */
    public record QosRule(Qos lowest, Qos highest) {

        /** The message's own ({@code "${qos}"}). */
        public static final QosRule KEEP = new QosRule(Qos.AT_MOST_ONCE, Qos.EXACTLY_ONCE);

        /** The message's own, but not exactly once. */
        public static final QosRule AT_MOST_1 = new QosRule(Qos.AT_MOST_ONCE, Qos.AT_LEAST_ONCE);

        /** Always this one. */
        public QosRule(Qos fixed) {
            this(fixed, fixed);
        }

        public Qos apply(Qos qos) {
            return qos.compareTo(lowest) < 0 ? lowest : qos.atMost(highest);
        }
    }

    /** The retain flag towards the remote. */
    public enum RetainRule {
        /** The message's own ({@code "${retain}"}). */
        KEEP,
        TRUE,
        FALSE;

        public boolean apply(boolean retain) {
            return this == KEEP ? retain : this == TRUE;
        }
    }
}
