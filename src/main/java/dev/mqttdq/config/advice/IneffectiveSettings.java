package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Warns of settings that have no effect without another. A rule matches a whole group of keys where it can, so that it
 * also covers a setting that is added to the group later.
 */
final class IneffectiveSettings {

    private static final Settings<BridgeSettings> BRIDGE = new Settings<>(BridgeSettings.class);
    private static final Settings<BrokerSettings> BROKER = new Settings<>(BrokerSettings.class);
    private static final String DEFAULT_BASE_DIR =
            Objects.requireNonNull(BRIDGE.byKey().get("queue.base_dir")).byDefault();

    /** @param keys matches the dependent keys */
    private record Rule<R>(Pattern keys, Predicate<R> isMet, String requirement) {
        Rule(String keys, Predicate<R> isMet, String requirement) {
            this(Pattern.compile(keys), isMet, requirement);
        }
    }

    private static final List<Rule<Configuration>> TOP_LEVEL = List.of(
            new Rule<>("notify\\..*", all -> !all.notifying().at().isEmpty(), "notify.at"),
            new Rule<>(
                    "notify\\.state_(payload|remote)",
                    all -> all.notifying().stateTopic() != null,
                    "notify.state_topic"),
            new Rule<>("canary\\..*", all -> !all.canary().topics().isEmpty(), "canary.topics"),
            new Rule<>(
                    "canary\\.topics",
                    IneffectiveSettings::forwardsCanary,
                    "an enabled bridge that forwards each topic"),
            new Rule<>("queues\\.find_queue_retry_interval", all -> false, "EMQX, for whose files it is accepted"),
            new Rule<>(
                    "queues\\.listener\\.(?!enabled).*",
                    all -> all.queues().listener().enabled() != MessageQueuesSettings.Switch.OFF,
                    "an enabled listener"),
            new Rule<>(
                    "engine\\.(?!kafka\\.bootstrap_servers).*",
                    all -> all.engine().isKafka(),
                    "engine.type = kafka"),
            new Rule<>(
                    "queues\\.(max_queue_count|gc_interval|\\w+_property|auto_create\\..*)",
                    all -> all.queues().options().enable() != MessageQueuesSettings.Switch.OFF,
                    "queues.enable = auto or true"),
            new Rule<>(
                    "cluster\\.timeout_ms",
                    all -> all.cluster().enabled() || all.engine().isKafka(),
                    "cluster.enabled"),
            new Rule<>("cluster\\.peers", all -> all.cluster().enabled(), "cluster.enabled"));

    private static final List<Rule<MessageQueueSettings>> OF_QUEUE = List.of(
            new Rule<>("limits\\.max_group_message_count", MessageQueueSettings::hasGroups, "group_levels"),
            new Rule<>(
                    "dead_letter_queue",
                    queue -> queue.maxDeliveries() > 0 || queue.deadLetterLimits(),
                    "max_deliveries or dead_letter_limits"),
            new Rule<>(
                    "dead_letter_limits",
                    queue -> queue.deadLetterBytes() > 0 || queue.deadLetterQueue() != null,
                    "dead_letter_bytes or dead_letter_queue"));

    private static final List<Rule<BridgeSettings>> OF_BRIDGE = List.of(
            new Rule<>("batch\\.(?!listen_only).*", bridge -> bridge.batch().isEnabled(), "batch.topic"),
            new Rule<>("arrival_(format|wrap)", bridge -> bridge.arrivalField() != null, "arrival_field"),
            new Rule<>(
                    "proto_fallback",
                    bridge -> !bridge.protoFallback() || bridge.protoVer() == ProtocolVersion.V5,
                    "proto_ver = v5"),
            new Rule<>(
                    "proto_fallback",
                    bridge -> !bridge.protoFallback()
                            || (!bridge.needsSiteTagAt(bridge.remote()) && bridge.maxHops() == 0),
                    "removing site and max_hops, which need MQTT 5"),
            new Rule<>(
                    "strip_prefix", bridge -> bridge.remoteTopic().value().contains("${"), "${topic} in remote_topic"),
            new Rule<>(
                    "connect_on_demand",
                    bridge -> !bridge.connectOnDemand() || bridge.poolSize() > 1,
                    "a pool_size above 1"),
            new Rule<>(
                    "remote_session",
                    bridge -> bridge.batch().isEnabled() || bridge.remoteQos().highest() != Qos.AT_MOST_ONCE,
                    "a remote_qos above 0"),
            new Rule<>(
                    "proto_ver",
                    bridge -> bridge.remote().link().clientid() == null
                            || bridge.protoVer() == bridge.remote().protoVer(),
                    "the same proto_ver on the remote, whose clientid allows only one connection"),
            new Rule<>(
                    "clientid_prefix|keepalive_s",
                    bridge -> bridge.remote().link().clientid() == null,
                    "connections of its own, which the remote's clientid rules out"));

    private static final List<Rule<BrokerSettings>> OF_BROKER = List.of(
            new Rule<>("path", broker -> broker.access().isWebSocket(), "transport = ws"),
            new Rule<>("primary_retry_s", broker -> broker.servers().size() > 1, "fallback_servers"),
            new Rule<>(
                    "clientid_prefix|topic_aliases", broker -> broker.link().clientid() == null, "removing clientid"),
            new Rule<>("receive_maximum", broker -> broker.protoVer() == ProtocolVersion.V5, "MQTT 5"),
            new Rule<>(
                    "watch_drops",
                    broker -> !broker.watchDrops()
                            || broker.profile() == null
                            || !broker.profile().isHosted(),
                    "a broker that publishes $SYS topics, which its profile rules out"));

    private final Set<String> implied;

    private final ValidationReport findings;

    private IneffectiveSettings(Set<String> implied, ValidationReport findings) {

        this.implied = implied;
        this.findings = findings;
    }

    static void warn(Configuration configuration, ValidationReport findings) {
        IneffectiveSettings check = new IneffectiveSettings(configuration.implied(), findings);
        check.apply(TOP_LEVEL, Settings.ALL, configuration, "");
        for (BridgeSettings bridge : configuration.bridges().values()) {
            String path = "bridges." + bridge.name() + ".";
            check.apply(OF_BRIDGE, BRIDGE, bridge, path);
            check.apply(amongOthers(configuration), BRIDGE, bridge, path);
            // Check base_dir separately. It is resolved against the data directory, so it never equals its default.
            if (configuration.engine().isKafka() && !bridge.queue().baseDir().endsWith(DEFAULT_BASE_DIR)) {
                findings.warn(path + "queue.base_dir has no effect without engine.type = disk");
            }
        }
        for (BrokerSettings broker : configuration.brokers()) {
            check.apply(OF_BROKER, BROKER, broker, broker.key() + ".");
            check.apply(ofRole(configuration, broker), BROKER, broker, broker.key() + ".");
        }
    }

    static void warn(MessageQueueSettings queue, ValidationReport findings) {
        new IneffectiveSettings(Set.of(), findings).apply(OF_QUEUE, Settings.QUEUE, queue, "");
    }

    private static boolean forwardsCanary(Configuration all) {
        return all.canary().topics().stream()
                .allMatch(topic -> all.bridges().values().stream()
                        .anyMatch(bridge -> bridge.enable()
                                && (bridge.unbatch()
                                        || bridge.filterTopic().all().stream()
                                                .anyMatch(filter -> filter.delivers(topic)))
                                && !bridge.excluded().matches(topic)));
    }

    private static List<Rule<BridgeSettings>> amongOthers(Configuration all) {
        return List.of(
                new Rule<>(
                        "priority",
                        bridge -> bridges(all, BridgeSettings::remote, bridge.remote())
                                        .size()
                                > 1,
                        "another bridge to the same remote"),
                new Rule<>("queue\\.seg_bytes", any -> !all.engine().isKafka(), "engine.type = disk"));
    }

    /**
     * The rules for settings that apply only if something subscribes at this broker, or publishes to it. There are none
     * for a broker with a fixed {@code clientid}, whose one connection does both, or for one that has no bridge yet.
     */
    private static List<Rule<BrokerSettings>> ofRole(Configuration configuration, BrokerSettings broker) {
        List<BridgeSettings> sending = bridges(configuration, BridgeSettings::remote, broker);
        List<BridgeSettings> receiving = bridges(configuration, BridgeSettings::source, broker);
        if (broker.link().clientid() != null || (sending.isEmpty() && receiving.isEmpty())) {
            return List.of();
        }
        // Queues that are created at runtime subscribe at the local broker, and the listener publishes there.
        boolean subscribes = broker.isLocal()
                || !receiving.isEmpty()
                || configuration.queues().declared().values().stream()
                        .anyMatch(queue -> queue.sourceName().equals(broker.name()))
                || broker.name().equals(configuration.fleet().source());
        boolean resumes =
                sending.stream().anyMatch(bridge -> bridge.remoteSession() == BridgeSettings.RemoteSession.PERSISTENT);
        boolean publishes = !sending.isEmpty()
                || receiving.stream().anyMatch(BridgeSettings::unbatch)
                || (broker.isLocal()
                        && configuration.queues().listener().rules().stream()
                                .anyMatch(MessageQueuesSettings.Rule::publish))
                || configuration.notifying().at().contains(broker.name());
        String asSource = "a bridge that has this remote as its source";
        // A profile lowers subscribe_qos to its own limit, although the user has not set it.
        boolean qosOfProfile = broker.profile() != null
                && broker.subscribeQos()
                        == broker.profileLimits().limitsOf(broker.profile()).qos();
        return List.of(
                new Rule<>("subscribe_qos", any -> subscribes || qosOfProfile, asSource),
                new Rule<>(
                        "retain_handling|receive_maximum|max_packet_size|watch_drops|unsubscribe_delay",
                        any -> subscribes,
                        asSource),
                new Rule<>(
                        "retain_handling",
                        any -> broker.isLocal()
                                || receiving.isEmpty()
                                || !receiving.stream().allMatch(BridgeSettings::restoreRetained),
                        "a bridge that leaves restore_retained off"),
                new Rule<>(
                        "session_expiry_s",
                        any -> subscribes || resumes,
                        asSource + ", or remote_session = persistent"),
                new Rule<>(
                        "max_bytes_per_second|connections|topic_aliases",
                        any -> publishes,
                        "a bridge that publishes to this " + (broker.isLocal() ? "broker" : "remote")),
                new Rule<>(
                        "topic_aliases",
                        any -> sending.isEmpty()
                                || sending.stream().anyMatch(bridge -> bridge.protoVer() == ProtocolVersion.V5),
                        "a bridge with proto_ver = v5"));
    }

    private static List<BridgeSettings> bridges(
            Configuration configuration, Function<BridgeSettings, BrokerSettings> end, BrokerSettings broker) {
        return configuration.bridges().values().stream()
                .filter(bridge -> end.apply(bridge).key().equals(broker.key()))
                .toList();
    }

    /**
     * Whether the user has chosen this value. A bridge setting whose default follows the remote counts as chosen
     * whenever it is written, even with the usual value.
     */
    private boolean isChosen(Setting setting, Object record, String path) {
        if (implied.contains(path + setting.key())) {
            return false;
        }
        boolean followsRemote =
                setting.component().getDeclaringRecord() == BridgeSettings.class && setting.hasDerivedDefault();
        return followsRemote || setting.differsFromDefault(record);
    }

    private <R> void apply(List<Rule<R>> rules, Settings<R> settings, R record, String path) {
        for (Rule<R> rule : rules) {
            if (!rule.isMet.test(record)) {
                settings.byKey().values().stream()
                        .filter(setting -> rule.keys.matcher(setting.key()).matches()
                                && setting.form() == Setting.Form.VALUE
                                && isChosen(setting, record, path))
                        .forEach(setting ->
                                findings.warn(path + setting.key() + " has no effect without " + rule.requirement));
            }
        }
    }
}
