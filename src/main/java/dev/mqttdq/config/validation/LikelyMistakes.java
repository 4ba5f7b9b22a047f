package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Warns of valid combinations of settings that rarely do what was intended. */
public final class LikelyMistakes {

    private static final Set<Integer> TLS_PORTS = Set.of(443, 8883);
    private static final String PADDED = " starts or ends with a space, which is part of the topic; remove it";
    private static final Pattern EDGE_SPACE = Pattern.compile("^\\h|\\h\\z");
    private static final Pattern COMMA_BETWEEN_TOPICS = Pattern.compile("/[^/,]*+,\\p{L}[^/,]*+/");
    /** Text that ends with a separator, as in {@code site-${topic}}, is meant to join a level. */
    private static final Pattern JOINED_TO_TOPIC = Pattern.compile("[\\p{L}\\p{N}]\\$\\{topic(\\.\\d+\\.\\.)?}");

    private LikelyMistakes() {}

    public static void warn(Configuration configuration, ValidationReport findings) {

        for (BrokerSettings broker : configuration.brokers()) {
            SslSettings ssl = broker.ssl();
            if (!ssl.enable() && ssl.hasDetails()) {
                findings.warn(
                        broker.key()
                                + ".ssl.enable is false, so the other ssl settings are ignored and the connection is not encrypted");
            } else if (!ssl.enable() && TLS_PORTS.contains(broker.broker().port())) {
                findings.warn(broker.key()
                        + ".server has a port that normally uses TLS, but ssl.enable is false; set ssl.enable = true");
            }
        }
        for (BridgeSettings bridge : configuration.bridges().values()) {
            String path = "bridges." + bridge.name();
            warnOfFilters(path + ".filter_topic", bridge.filterTopic().all(), findings);
            warnOfFilters(path + ".exclude_topic", bridge.excluded().all(), findings);
            warnOfRemoteTopic(path + ".remote_topic", bridge, findings);
            warnOfOldProtocol(configuration, bridge, findings);
        }
        String address = configuration.queues().listener().address();
        if (address != null && address.matches("([^:]*|\\[.*]):\\d+")) {
            findings.warn("listener.address has a port, so the listener cannot open; move it to listener.port");
        }
        IneffectiveSettings.warn(configuration, findings);
        IneffectiveAcl.warn(configuration, findings);
        GroupMistakes.warn(configuration, findings);
    }

    /** The warnings about a queue, wherever it is defined. Each starts with a key of the queue. */
    public static List<String> ofQueue(MessageQueueSettings queue, MessageQueuesSettings configured) {
        ValidationReport findings = new ValidationReport();
        configured.warnings(queue).forEach(findings::warn);
        warnOfFilters("topic_filter", List.of(queue.topicFilter()), findings);
        IneffectiveSettings.warn(queue, findings);
        GroupMistakes.warnOfLevels(queue, findings);
        GroupMistakes.warnOfOwnMessages(queue, configured.listener().rules(), findings);
        if (queue.servesDevices() && queue.ackTimeout().isZero()) {
            findings.warn("ack_timeout is 0, so a device that ignores a command gets no later one; omit it for 60 s");
        }
        return findings.notices().stream().map(Notice::text).toList();
    }

    /** The same for the queues that a subscription creates. Each starts with a key of the queue options. */
    public static List<String> ofTemplate(
            MessageQueuesSettings.AutoCreate autoCreate, MessageQueuesSettings configured) {
        MessageQueueSettings template = autoCreate.settings("", new TopicFilter("#"));
        if (template == null) {
            return List.of();
        }
        String path = template.lastValue() ? "auto_create.lastvalue." : "auto_create.regular.";
        return ofQueue(template, configured).stream().map(path::concat).toList();
    }

    static void warnOfFilters(String key, List<TopicFilter> filters, ValidationReport findings) {
        List<String> values = filters.stream().map(TopicFilter::value).toList();
        if (values.stream().anyMatch(filter -> filter.contains("*") || filter.endsWith("/>"))) {
            findings.warn(
                    key
                            + " has a '*' or '>', which is not an MQTT wildcard; use + for one level, or # for all remaining levels");
        }
        if (values.stream().anyMatch(filter -> filter.startsWith("!"))) {
            String remedy = key.equals("topic_filter")
                    ? "a queue has no exclusions"
                    : "list such topics in exclude_topic, without the '!'";
            findings.warn(key + " starts with '!', which is part of the topic and excludes nothing; " + remedy);
        }
        if (values.stream().anyMatch(LikelyMistakes::isCommaList)) {
            findings.warn(key + " has a comma, which is part of the topic and does not separate filters"
                    + (!key.equals("topic_filter")
                            ? "; write a list, such as [\"a/1\", \"a/2\"]"
                            : "; a queue has one filter"));
        }
        // An unquoted # also leaves a slash at the end, and has its own warning.
        if (values.stream().anyMatch(filter -> filter.endsWith("/")) && !findings.warnsOf(key)) {
            findings.warn(key + " ends with an empty level, so it matches only topics that end with a slash; remove the"
                    + " slash, or add # for all levels below");
        }
        if (values.stream().anyMatch(LikelyMistakes::isPadded)) {
            findings.warn(key + PADDED);
        }
    }

    /**
     * A comma can be meant, as in coordinates. It is suspect before a space, or if both of its sides look like topics.
     */
    private static boolean isCommaList(String filter) {
        return filter.contains(", ") || COMMA_BETWEEN_TOPICS.matcher(filter).find();
    }

    private static boolean isPadded(String topic) {
        return EDGE_SPACE.matcher(topic).find();
    }

    private static void warnOfRemoteTopic(String key, BridgeSettings bridge, ValidationReport findings) {
        String topic = bridge.remoteTopic().value();
        if (isPadded(topic)) {
            findings.warn(key + PADDED);
        }
        if (JOINED_TO_TOPIC.matcher(topic).find()) {
            findings.warn(key + " has text directly before the topic, so both form one level; a / may be missing, as in"
                    + " \"site/${topic}\"");
        }
        if (bridge.remoteTopic().hasPlaceholders()
                || VariableReference.nameIn(topic).isPresent()) {
            return;
        }
        boolean hasWildcard = bridge.filterTopic().all().stream()
                .anyMatch(
                        filter -> filter.value().contains("#") || filter.value().contains("+"));
        // Azure IoT Hub's only telemetry topic ends with a slash.
        boolean isPrefix = topic.endsWith("/") && !topic.endsWith("/messages/events/");
        if (hasWildcard && isPrefix) {
            findings.warn(key + " looks like a prefix, but every message goes to this one topic; add ${topic}, as in"
                    + " \"site/${topic}\"");
        }
    }

    /** Before MQTT 5, a broker acknowledges a message that it has denied. Only a receipt reveals that. */
    private static void warnOfOldProtocol(
            Configuration configuration, BridgeSettings bridge, ValidationReport findings) {
        Profile profile = bridge.remote().profile();
        boolean hasNoChoice = profile != null && profile.isBeforeV5();
        if (bridge.protoVer() == ProtocolVersion.V5
                || hasNoChoice
                || bridge.batch().receipts()) {
            return;
        }
        String key = "bridges." + bridge.name() + ".proto_ver";
        if (configuration.implied().contains(key)) {
            key = bridge.remote().key() + ".proto_ver";
        }
        if (!findings.warnsOf(key)) {
            findings.warn(
                    key + " is " + bridge.protoVer().label()
                            + ", so a message that the broker denies can be lost and still count as published; remove the setting to use MQTT 5 where the broker has it");
        }
    }
}
