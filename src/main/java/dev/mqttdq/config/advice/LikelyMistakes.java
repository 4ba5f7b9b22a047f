package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Refuses the settings that cannot be what was intended, and warns of those that rarely are. */
public final class LikelyMistakes {

    private static final Set<Integer> TLS_PORTS = Set.of(443, 8883);
    /**
     * Finds a probably forgotten slash, as in {@code site${topic}}. Text that ends with a separator, as in {@code
     * site-${topic}}, is deliberate.
     */
    private static final Pattern JOINED_TO_TOPIC = Pattern.compile("[\\p{L}\\p{N}]\\$\\{topic(\\.\\d+\\.\\.)?}");

    private LikelyMistakes() {}

    public static void warn(Configuration configuration, ValidationReport findings) {

        configuration.brokers().forEach(broker -> checkTls(configuration, broker, findings));
        for (BridgeSettings bridge : configuration.bridges().values()) {
            String path = "bridges." + bridge.name();
            FilterMistakes.check(path + ".filter_topic", bridge.filterTopic().all(), findings);
            FilterMistakes.checkExclusions(configuration, bridge, findings);
            if (bridge.batch().isEnabled() && configuration.implied().contains(path + ".batch.receipts")) {
                findings.mistake(
                        path + ".batch.receipts",
                        "is required with batch.topic. Write true if mqtt-dq unpacks the batches. With false, a batch that the broker loses is not sent again");
            }
            warnOfRemoteTopic(path + ".remote_topic", bridge, findings);
            warnOfOldProtocol(configuration, bridge, findings);
        }
        MessageQueuesSettings queues = configuration.queues();
        ofTemplate(queues.options().autoCreate(), queues).forEach(warning -> findings.warn("queues." + warning));
        queues.declared().forEach((name, queue) -> {
            String path = SettingsTree.item("queues.declare", name);
            FilterMistakes.check(path + ".topic_filter", List.of(queue.topicFilter()), findings);
            ofSettings(queue, queues).forEach(warning -> findings.warn(path + "." + warning));
        });
        String address = queues.listener().address();
        if (address != null && address.matches("([^:]*|\\[.*]):\\d+")) {
            findings.warn("listener.address has a port, so the listener cannot open; move it to listener.port");
        }
        IneffectiveSettings.warn(configuration, findings);
        IneffectiveAcl.warn(configuration, findings);
        GroupMistakes.warn(configuration, findings);
    }

    /**
     * Requires an explicit {@code ssl.enable} if other settings suggest TLS. A URL in {@code server} counts as
     * explicit, because its scheme decides.
     */
    private static void checkTls(Configuration configuration, BrokerSettings broker, ValidationReport findings) {
        String key = broker.key() + ".ssl.enable";
        if (!configuration.implied().contains(key)) {
            return;
        }
        Optional<Integer> tlsPort = broker.servers().stream()
                .map(ServerAddress::port)
                .filter(TLS_PORTS::contains)
                .findFirst();
        String sign = null;
        if (broker.ssl().hasDetails() || !configuration.implied().contains(broker.key() + ".ssl.verify")) {
            sign = "other ssl settings";
        } else if (tlsPort.isPresent()) {
            sign = "port " + tlsPort.get();
        } else if (!broker.isLocal() && broker.sendsPasswordOverNetwork()) {
            sign = "a password";
        }
        if (sign == null) {
            return;
        }
        String remedy = ". Write true to use TLS, or false to send everything in plain text";
        if (broker.unresolvedVariable().isEmpty()) {
            findings.mistake(key, "is required with " + sign + remedy);
        } else if (findings.mayCheckMachine(key + ": whether the variable for server holds a URL, which sets it")) {
            findings.warn(key + " is required with " + sign + ", unless the variable for server holds a URL" + remedy);
        }
    }

    /** The warnings about a queue that is created at runtime. Each starts with a key of the queue. */
    public static List<String> ofQueue(MessageQueueSettings queue, MessageQueuesSettings configured) {
        ValidationReport findings = ValidationReport.toleratingMistakes();
        FilterMistakes.check("topic_filter", List.of(queue.topicFilter()), findings);
        return Stream.concat(findings.notices().stream().map(Notice::text), ofSettings(queue, configured).stream())
                .toList();
    }

    /**
     * The warnings about a queue's settings other than its filter. The caller checks that separately, as it does for
     * bridges.
     */
    private static List<String> ofSettings(MessageQueueSettings queue, MessageQueuesSettings configured) {
        ValidationReport findings = new ValidationReport();
        configured.warnings(queue).forEach(findings::warn);
        IneffectiveSettings.warn(queue, findings);
        GroupMistakes.warnOfLevels(queue, findings);
        GroupMistakes.warnOfOwnMessages(queue, configured.listener().rules(), findings);
        if (queue.servesDevices() && queue.ackTimeout().isZero()) {
            findings.warn("ack_timeout is 0, so a device that ignores a command gets no later one; omit it for 60 s");
        }
        return findings.notices().stream().map(Notice::text).toList();
    }

    /** The warnings about the template for auto-created queues. Each starts with a key of the queue options. */
    public static List<String> ofTemplate(
            MessageQueuesSettings.AutoCreate autoCreate, MessageQueuesSettings configured) {
        MessageQueueSettings template = autoCreate.settings("", new TopicFilter("#"));
        if (template == null) {
            return List.of();
        }
        String path = template.lastValue() ? "auto_create.lastvalue." : "auto_create.regular.";
        return ofQueue(template, configured).stream().map(path::concat).toList();
    }

    private static void warnOfRemoteTopic(String key, BridgeSettings bridge, ValidationReport findings) {
        String topic = bridge.remoteTopic().value();
        if (FilterMistakes.isPadded(topic)) {
            findings.warn(key + FilterMistakes.PADDED);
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

    /**
     * Warns of a version before MQTT 5, in which a broker acknowledges a message that it has denied. A bridge with
     * batch receipts gets no warning, because a missing receipt reveals the loss.
     */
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
