package dev.mqttdq.config;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.CanarySettings;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.settings.TrafficSettings;
import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.config.value.SitePlaceholders;
import jakarta.validation.constraints.Pattern;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * A complete, valid configuration. Its components, and those of its nested records, define all settings: binding,
 * validation, the reference page, the schema and the API output are derived from them ({@code binding.Settings}).
 *
 * @param dataDir absolute
 * @param nodeName the name of this instance in a cluster
 * @param defaults Has no effect. Only {@code v2} is accepted.
 * @param local the local broker, with its default server filled in
 * @param remotes by name, sorted
 * @param bridges by name, sorted
 * @param queues the message queues, which share nothing with bridges but the local broker
 * @param notifying the status messages of this instance
 * @param variables the references of values that came from variables, such as <code>${EMQXDQ_NAME}</code>, by key
 * @param templates the values that contain <code>${node}</code> or <code>${site_id}</code>, as written, by key
 * @param implied the keys that are not set and whose default depends on other settings
 * @param notices warnings and errors about this configuration, in order
 */
public record Configuration(
        Path dataDir,
        String nodeName,
        @Quiet @DefaultValue(DEFAULTS) String defaults,
        @DefaultValue("localhost:1883") BrokerSettings local,
        ClusterSettings cluster,
        EngineSettings engine,
        Map<@Pattern(regexp = NAME, message = NAME_RULE) String, BrokerSettings> remotes,
        Map<@Pattern(regexp = NAME, message = NAME_RULE) String, BridgeSettings> bridges,
        MessageQueuesSettings queues,
        @Name("notify") NotifySettings notifying,
        CanarySettings canary,
        TrafficSettings traffic,
        FleetSettings fleet,
        Map<String, String> variables,
        Map<String, Object> templates,
        Set<String> implied,
        List<Notice> notices) {

    public static final String LOCAL_SERVER = "local.server";

    /** The only value of the setting {@code defaults}. */
    public static final String DEFAULTS = "v2";

    private static final String NAME = "[A-Za-z0-9_-]+";
    private static final String NAME_RULE = "names must consist of letters, digits, '_' and '-'";

    public Configuration with(List<Notice> said) {
        return Records.copy(Configuration.class, this, Map.of("notices", said));
    }

    /**
     * This configuration with the renames that it takes back: if it replaces a renamed bridge of the earlier one by a
     * bridge of the former name, that bridge is renamed from it.
     */
    public Configuration revertingRenamesOf(Configuration before) {
        Configuration result = this;
        for (BridgeSettings renamed : before.bridges.values()) {
            String former = renamed.renamedFrom();
            if (former != null && !before.bridges.containsKey(former)) {
                result = result.withImpliedRename(renamed.name(), former);
            }
        }
        return result;
    }

    /**
     * This configuration as if one bridge had a {@code renamed_from}. It is unchanged if that bridge is absent, or if
     * the file says something else about either name.
     */
    public Configuration withImpliedRename(String from, String to) {
        BridgeSettings bridge = bridges.get(to);
        boolean isTaken = bridges.values().stream()
                .anyMatch(other -> from.equals(other.name()) || from.equals(other.renamedFrom()));
        if (bridge == null || bridge.renamedFrom() != null || isTaken) {
            return this;
        }
        Map<String, BridgeSettings> all = new TreeMap<>(bridges);
        all.put(to, Records.copy(BridgeSettings.class, bridge, Map.of("renamedFrom", from)));
        return Records.copy(Configuration.class, this, Map.of("bridges", Collections.unmodifiableMap(all)));
    }

    /** Whether both have the same values, ignoring notices and which values are set explicitly. */
    public boolean hasSameValues(Configuration other) {
        Map<String, Object> ignored = Map.of("implied", Set.of(), "notices", List.of());
        return Records.copy(Configuration.class, this, ignored)
                .equals(Records.copy(Configuration.class, other, ignored));
    }

    /** The hidden costs of settings, one line each. Unlike {@link #notices}, they are not warnings. */
    public List<String> notes() {
        return ConfigurationNotes.of(this);
    }

    /**
     * Whether the node name appears in a setting or in the status topic at a remote, and so distinguishes this site
     * from others.
     */
    public boolean publishesNodeName() {
        return templates.values().stream().anyMatch(value -> value.toString().contains(SitePlaceholders.NODE))
                || (notifying.topic().contains(SitePlaceholders.NODE)
                        && notifying.at().stream().anyMatch(remotes::containsKey));
    }

    /**
     * The value for display. If it came from a variable, which may hold a secret, this is the variable's name instead.
     */
    public String shown(String key, String value) {
        return variables.getOrDefault(key, value);
    }

    /**
     * Log lines that show the server addresses which came from variables. A variable that another kind of setting uses
     * too is left out, because it may hold a secret.
     */
    public List<String> resolvedServers() {
        List<String> lines = new ArrayList<>();
        for (BrokerSettings broker : brokers()) {
            String reference = broker.broker().variable();
            boolean mayBeSecret = variables.entrySet().stream()
                    .anyMatch(use ->
                            use.getValue().equals(reference) && !use.getKey().endsWith(".server"));
            if (reference != null && broker.address() != null && !mayBeSecret) {
                lines.add(broker.key() + ".server: " + reference + " is " + broker.server());
            }
        }
        return lines;
    }

    /** The local broker and all remotes. */
    public List<BrokerSettings> brokers() {
        return Stream.concat(Stream.of(local), remotes.values().stream()).toList();
    }

    /** The local broker or the remote with this name; null if there is none. */
    public @Nullable BrokerSettings broker(String name) {
        return name.equals(BrokerSettings.LOCAL) ? local : remotes.get(name);
    }

    /** Whether a source of this name is the listener. */
    public boolean isListener(String source) {
        return source.equals(BrokerSettings.LISTENER) && !remotes.containsKey(source);
    }

    /** The enabled bridges whose source is the listener. */
    public List<BridgeSettings> listenerBridges() {
        return bridges.values().stream()
                .filter(bridge -> bridge.enable() && bridge.source().isListener())
                .toList();
    }

    /**
     * Whether this site has a local broker. It is assumed to have none if queues or bridges use the built-in listener,
     * and nothing sets or uses {@code local}.
     *
     * @param allQueues all message queues, including those that were created through the API
     */
    public boolean hasLocalBroker(Collection<MessageQueueSettings> allQueues) {
        if (!implied.contains(LOCAL_SERVER)) {
            return true;
        }
        boolean usesListener = !allQueues.isEmpty()
                || bridges.values().stream().anyMatch(bridge -> bridge.source().isListener());
        if (!usesListener) {
            return true;
        }
        boolean usedByQueue =
                allQueues.stream().anyMatch(queue -> queue.sourceName().equals(BrokerSettings.LOCAL));
        boolean usedByBridge = bridges.values().stream()
                .anyMatch(bridge -> bridge.source().isLocal() || bridge.remote().isLocal());
        boolean usedForStatus =
                notifying.at().contains(BrokerSettings.LOCAL) || BrokerSettings.LOCAL.equals(fleet.source());
        return usedByQueue || usedByBridge || usedForStatus;
    }

    /** The sources at which this site's devices publish. */
    public List<String> deviceSources() {
        return isListener(BrokerSettings.LISTENER)
                ? List.of(BrokerSettings.LOCAL, BrokerSettings.LISTENER)
                : List.of(BrokerSettings.LOCAL);
    }

    /** The directory that holds only the message queues. */
    public Path messageQueuesDir() {
        return dataDir.resolve("message_queues");
    }

    /**
     * The shared subscription group of a bridge in a cluster: {@code cluster.share_group}, followed by a dot and the
     * bridge's name if another enabled bridge subscribes to the same filter at that broker. A group gets one copy of a
     * message, and each bridge needs its own.
     */
    public String shareGroup(BridgeSettings bridge) {
        boolean doubled = bridges.values().stream()
                .anyMatch(other -> other.enable()
                        && !other.name().equals(bridge.name())
                        && other.source().equals(bridge.source())
                        && !Collections.disjoint(
                                other.filterTopic().widest(),
                                bridge.filterTopic().widest()));
        return doubled ? cluster.shareGroup() + "." + bridge.name() : cluster.shareGroup();
    }

    /** The enabled bridges that subscribe with this broker's fixed {@code clientid}; none if that is not set. */
    public List<BridgeSettings> subscribersWithClientIdOf(BrokerSettings broker) {
        String clientId = broker.link().clientid();
        return clientId == null
                ? List.of()
                : bridges.values().stream()
                        .filter(bridge -> bridge.enable()
                                && clientId.equals(bridge.source().link().clientid()))
                        .toList();
    }

    /**
     * Whether a bridge no longer sends its stored messages of a topic: it excludes the topic, and no other bridge sends
     * that from the same source to the same remote.
     */
    public boolean withdraws(String topic, BridgeSettings bridge) {
        if (!bridge.excluded().matches(topic)) {
            return false;
        }
        return bridges.values().stream()
                .filter(other -> other.enable() && other.remote().hasSameAccount(bridge.remote()))
                .filter(other -> other.source().server().equals(bridge.source().server()))
                .noneMatch(other -> mayTake(other, topic));
    }

    /**
     * Whether a bridge may forward this topic. If it unpacks batches, its filter selects only the batch's topic, with
     * which the topic of each message inside begins.
     */
    private static boolean mayTake(BridgeSettings bridge, String topic) {
        if (bridge.excluded().matches(topic)) {
            return false;
        }
        if (!bridge.unbatch()) {
            return bridge.filterTopic().matches(topic);
        }
        return IntStream.range(0, topic.length())
                .filter(end -> topic.charAt(end) == '/')
                .anyMatch(end -> bridge.filterTopic().matches(topic.substring(0, end)));
    }
}
