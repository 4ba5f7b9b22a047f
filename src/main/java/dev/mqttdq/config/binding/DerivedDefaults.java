package dev.mqttdq.config.binding;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BatchSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.ProfileOverrides;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.MessageGroups;
import dev.mqttdq.message.TopicFilter;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The default values that depend on other settings or on the site. The records' annotations hold the constant ones.
 * Settings are read in the order of their declaration, so a default can use earlier values. Each loading of a
 * configuration uses a new instance.
 */
final class DerivedDefaults {

    /** How the instances of a site share their work. */
    private enum Deployment {
        ALONE,
        /**
         * The instances share a Kafka cluster, and a broker session moves with its bridge or queue from one to another.
         */
        KAFKA,
        /** The instances use shared subscriptions. */
        CLUSTER
    }

    /** When a row of the table applies. */
    private enum Condition {
        ALWAYS,
        /** In a queue with {@code consumers = devices}. */
        DEVICES
    }

    /**
     * The rule for the default of one setting.
     *
     * @param value computes the default as it would be written in a file; a null result selects the annotated default
     */
    private record Row(Condition condition, Function<Section, @Nullable String> value) {}

    /**
     * The section in which a setting is not set.
     *
     * @param key the key of that setting. The local broker's keys start with "local.".
     * @param written what the section sets
     * @param values the section's earlier settings, by key
     */
    private record Section(
            String key,
            Map<String, Object> written,
            Map<String, Object> values,
            SiteValues site,
            Deployment deployment) {

        BrokerSettings remote() {
            return (BrokerSettings) Objects.requireNonNull(values.get("remote"));
        }

        /** The value of an earlier setting of this broker. */
        @Nullable
        Object ofBroker(String setting) {
            return values.get(isOfLocalBroker() ? "local." + setting : setting);
        }

        String host() {
            return ofBroker("server") instanceof ServerAddress server ? server.host() : "";
        }

        boolean isOfLocalBroker() {
            return key.startsWith("local.");
        }

        String sitePrefix() {
            return "dq-" + site.siteId().get() + "-";
        }
    }

    /** The rules, by settings record and by the name of its component. */
    private static final Map<Class<?>, Map<String, Row>> TABLE = Map.of(
            BridgeSettings.class,
            Map.ofEntries(
                    always("protoVer", bridge -> bridge.remote().protoVer().label()),
                    always("protoFallback", DerivedDefaults::protoFallback),
                    always("clientidPrefix", DerivedDefaults::bridgePrefix),
                    always(
                            "keepalive",
                            bridge -> Long.toString(bridge.remote().keepalive().toSeconds())),
                    always("connectOnDemand", DerivedDefaults::connectOnDemand),
                    onlyIfWritten("restoreRetained"),
                    always("poolSize", DerivedDefaults::poolSize),
                    always("bufferPoolSize", bridge -> singleForCommands(bridge, "pool_size"))),
            BrokerSettings.class,
            Map.ofEntries(
                    always("chosenProfile", DerivedDefaults::profile),
                    always("clientidPrefix", DerivedDefaults::brokerPrefix),
                    always("sessionExpiry", DerivedDefaults::sessionExpiry),
                    // Watch the drop counter only at the local broker. At a remote, the subscription to $SYS would use
                    // up bandwidth.
                    always("watchDrops", broker -> broker.isOfLocalBroker() ? "true" : null)),
            ProfileOverrides.class,
            Map.ofEntries(
                    always("maxPublishRate", broker -> ifServerless(broker, Profile.EMQX_SERVERLESS_RATE)),
                    always("maxPayloadBytes", broker -> ifServerless(broker, Profile.EMQX_SERVERLESS_PAYLOAD))),
            SslSettings.class,
            Map.ofEntries(onlyIfWritten("enable"), onlyIfWritten("verify")),
            BatchSettings.class,
            Map.ofEntries(onlyIfWritten("receipts")),
            MessageQueueSettings.class,
            Map.ofEntries(
                    always("lastValue", queue -> Boolean.toString(queue.written.containsKey("key_expression"))),
                    onlyIfWritten("retention"),
                    always("deadLetterLimits", DerivedDefaults::keepsOutlivedMessages),
                    forDevices("groupLevels", DerivedDefaults::groupLevels),
                    forDevices("ackTimeout", queue -> "60s"),
                    forDevices("maxDeliveries", queue -> "10")));

    private final ValidationReport findings;
    private final Function<String, @Nullable String> environment;
    private final SiteValues site;

    /** The keys whose values were derived. */
    private final Set<String> implied = new HashSet<>();

    /** The queues that are regular queues, and not last-value queues, only because their type is not set. */
    private final Set<String> untyped = new HashSet<>();

    /** Whether the local broker reports the publisher of a message, which is then the default key expression. */
    private boolean brokerReportsPublisher;

    private Deployment deployment;

    DerivedDefaults(
            ValidationReport findings,
            Function<String, @Nullable String> environment,
            SiteValues site,
            boolean clustered) {
        this.findings = findings;
        this.environment = environment;
        this.site = site;
        deployment = clustered ? Deployment.CLUSTER : Deployment.ALONE;
    }

    private static Map.Entry<String, Row> always(String component, Function<Section, @Nullable String> value) {
        return Map.entry(component, new Row(Condition.ALWAYS, value));
    }

    /**
     * A rule that keeps the annotated default, but marks the setting as derived, so that the API omits it while it is
     * unset. Other code asks whether this setting is written, so a client must not write its default back.
     */
    private static Map.Entry<String, Row> onlyIfWritten(String component) {
        return always(component, section -> null);
    }

    private static Map.Entry<String, Row> forDevices(String component, Function<Section, @Nullable String> value) {
        return Map.entry(component, new Row(Condition.DEVICES, value));
    }

    private static String protoFallback(Section bridge) {
        BrokerSettings remote = bridge.remote();
        boolean hasVersion = !bridge.written.getOrDefault("proto_ver", "").equals("");
        return Boolean.toString(
                !hasVersion && remote.protocol() == BrokerSettings.SourceProtocol.AUTO && remote.connections() == 0);
    }

    private static String bridgePrefix(Section bridge) {
        BrokerSettings remote = bridge.remote();
        boolean usesSitePrefix = remote.isLocal() || remote.hasCommonClientIdPrefix();
        String prefix = usesSitePrefix ? bridge.sitePrefix() : remote.clientidPrefix();
        return prefix + bridge.values.get("name") + "-";
    }

    /** Connections are opened on demand, unless a persistent session or shared connections fix their number. */
    private static String connectOnDemand(Section bridge) {
        boolean persistent = bridge.values.get("remote_session") == BridgeSettings.RemoteSession.PERSISTENT;
        return Boolean.toString(bridge.remote().connections() == 0 && !persistent);
    }

    /**
     * Derives the profile from the host name. Azure IoT Hub's is never chosen that way, because newer hubs have MQTT 5
     * and custom topics, which that profile would rule out.
     */
    private static @Nullable String profile(Section broker) {
        return Profile.of(broker.host())
                .filter(profile -> profile != Profile.AZURE_IOT_HUB)
                .map(Profile::toString)
                .orElse(null);
    }

    private static @Nullable String ifServerless(Section broker, int limit) {
        boolean isLimited = broker.ofBroker("profile") == Profile.EMQX_CLOUD && Profile.isEmqxServerless(broker.host());
        return isLimited ? Integer.toString(limit) : null;
    }

    /**
     * A bridge to Azure Event Grid gets one connection, because that alone can use up the rate of a namespace with one
     * throughput unit. No bridge gets more connections than partitions, because the others would stay idle.
     */
    private static @Nullable String poolSize(Section bridge) {
        if (bridge.remote().profile() == Profile.AZURE_EVENT_GRID) {
            return "1";
        }
        String partitions = bridge.written.getOrDefault("buffer_pool_size", "").toString();
        return partitions.matches("[1-3]") ? partitions : singleForCommands(bridge, "buffer_pool_size");
    }

    /**
     * Gives a bridge to the local broker one partition and one connection, because it usually carries commands, which
     * must keep their order across topics. That does not apply to a bridge that unpacks batches, which come from many
     * sites and need no common order, or if the other pool size is set to more than 1.
     *
     * @param counterpart the other of the two pool sizes
     */
    private static @Nullable String singleForCommands(Section bridge, String counterpart) {
        boolean unbatches = !Spellings.word(bridge.written.getOrDefault("unbatch", "false"), List.of())
                .equals("false");
        if (!bridge.remote().isLocal() || unbatches) {
            return null;
        }
        return bridge.written.getOrDefault(counterpart, 1).toString().equals("1") ? "1" : null;
    }

    /**
     * The default client ID prefix for subscribing at a broker. That of the local broker is recorded in the data
     * directory and reused, so that a later change cannot alter the client IDs and abandon their sessions.
     */
    private static String brokerPrefix(Section broker) {
        String prefix = broker.deployment == Deployment.ALONE ? broker.sitePrefix() : BrokerSettings.COMMON_PREFIX;
        return broker.isOfLocalBroker() ? broker.site.recordedPrefix().apply(prefix) : prefix;
    }

    private static String sessionExpiry(Section broker) {
        return Long.toString(BrokerSettings.defaultSessionExpiry(broker.deployment == Deployment.CLUSTER)
                .toSeconds());
    }

    /**
     * The default of {@code dead_letter_limits}. Messages that outlive the default retention become dead letters,
     * because nobody has asked for their deletion. They are dropped instead if a retention or a limit is written, and
     * in a last-value or outcome queue, where an old message is merely outdated.
     */
    private static String keepsOutlivedMessages(Section queue) {
        // The keys of an auto-create template have a prefix, because it shares its section with the other options.
        String prefix = queue.key.replace("dead_letter_limits", "");
        boolean isLastValue = Stream.of("is_lastvalue", "lastValue")
                .anyMatch(key -> Boolean.TRUE.equals(queue.values.get(prefix + key)));
        boolean hasRetention = !queue.written
                .getOrDefault(prefix + "data_retention_period", "")
                .equals("");
        boolean hasLimit = queue.values.entrySet().stream()
                .filter(value -> value.getKey().startsWith(prefix + "limits."))
                .anyMatch(limit -> !limit.getValue().equals(Long.MAX_VALUE));
        boolean isBounded = hasRetention || hasLimit;
        boolean holdsOutcomes = MessageQueueSettings.NO_SOURCE.equals(queue.written.get("source"))
                && "#".equals(queue.written.get("topic_filter"));
        return Boolean.toString(!isLastValue && !isBounded && !holdsOutcomes);
    }

    private static @Nullable String groupLevels(Section queue) {
        if (queue.values.get("topic_filter") instanceof TopicFilter filter) {
            return Integer.toString(MessageGroups.levelsToWildcard(filter.value()));
        }
        return null;
    }

    private static @Nullable Row rowOf(Setting setting) {
        RecordComponent component = setting.component();
        return TABLE.getOrDefault(component.getDeclaringRecord(), Map.of()).get(component.getName());
    }

    static boolean isDerived(Setting setting) {
        Row row = rowOf(setting);
        return row != null && row.condition == Condition.ALWAYS;
    }

    /**
     * Takes over what the defaults need from a loaded configuration, in order to read a queue that is created at
     * runtime.
     */
    void inherit(MessageQueuesSettings configured) {
        brokerReportsPublisher = configured.fromProperty() != null;
    }

    /** Looks at the later settings on which some defaults depend. Call it before a section is read. */
    void lookAhead(Map<String, Object> written) {
        brokerReportsPublisher |=
                !written.getOrDefault("queues.from_property", "").equals("");
        if (Spellings.word(written.getOrDefault("cluster.enabled", ""), List.of())
                .equals("true")) {
            deployment = Deployment.CLUSTER;
        } else if (deployment == Deployment.ALONE && usesKafka(written)) {
            deployment = Deployment.KAFKA;
        }
    }

    private boolean usesKafka(Map<String, Object> written) {
        String engine = String.valueOf(written.get("engine.type"));
        Optional<String> variable = VariableReference.nameIn(engine);
        String type = variable.isPresent() ? environment.apply(variable.get()) : engine;
        return SettingType.label(EngineSettings.Type.KAFKA).equalsIgnoreCase(type);
    }

    /** Whether several instances must agree on the client IDs for subscribing. */
    boolean sharesSessions() {
        return deployment != Deployment.ALONE;
    }

    boolean isImplied(String place) {
        return implied.contains(place);
    }

    /**
     * The written value, or else the default from the table. Null selects the {@link #fallback}.
     *
     * @param values the section's earlier settings, by key
     * @param place the setting's full key
     */
    @Nullable
    Object writtenOrDerived(Setting setting, Map<String, Object> written, Map<String, Object> values, String place) {
        Object raw = written.get(setting.key());
        if (raw != null && !raw.equals("")) {
            return raw;
        }
        if (isDerived(setting) || place.equals(Configuration.LOCAL_SERVER)) {
            implied.add(place);
        }
        Row row = rowOf(setting);
        if (row == null || !holds(row.condition, values)) {
            return raw;
        }
        String derived = row.value.apply(new Section(setting.key(), written, values, site, deployment));
        if (setting.key().equals("is_lastvalue") && "false".equals(derived)) {
            untyped.add(String.valueOf(values.get("name")));
        }
        return derived == null ? raw : derived;
    }

    private boolean holds(Condition condition, Map<String, Object> values) {
        return switch (condition) {
            case ALWAYS -> true;
            case DEVICES -> values.get("consumers") == MessageQueueSettings.ConsumerType.DEVICES;
        };
    }

    /** The value, as it would be written, of a setting that is unset or refused in the item with this name. */
    String fallback(Setting setting, String item) {
        if (brokerReportsPublisher && setting.component().getName().equals("keyExpression")) {
            return "message.from";
        }
        return setting.byDefault().replace("<name>", item);
    }

    /**
     * Adds the record components {@code implied} and {@code untyped}, which say which values were derived, to the
     * values of the whole configuration or of its queues section.
     */
    void addComponents(Map<String, Object> values) {
        values.put("implied", Set.copyOf(implied));
        for (String section : List.of("", "queues.")) {
            values.putIfAbsent(section + "untyped", Set.copyOf(untyped));
        }
    }

    /** The written items at this path, with the defaults that one item implies for another. */
    Map<String, Object> completeItems(Map<String, Object> items, String path) {
        return path.endsWith("declare") ? withOutcomeQueueDefaults(items, path) : items;
    }

    /**
     * Completes the declared queues that another queue names as its {@code outcome_queue}. One without a filter accepts
     * records of any topic and has no source. By default, each drops its old records instead of dead-lettering them.
     */
    private Map<String, Object> withOutcomeQueueDefaults(Map<String, Object> declared, String path) {
        Map<String, Object> queues = new LinkedHashMap<>(declared);
        for (Object queue : declared.values()) {
            String name =
                    SettingsTree.map(queue).getOrDefault("outcome_queue", "").toString();
            Map<String, Object> target = new HashMap<>(SettingsTree.map(queues.get(name)));
            if (queues.containsKey(name) && !target.containsKey("topic_filter")) {
                target.put("topic_filter", "#");
                Object source = target.put("source", MessageQueueSettings.NO_SOURCE);
                if (source != null && !source.equals(MessageQueueSettings.NO_SOURCE)) {
                    findings.warn(SettingsTree.item(path, name) + ".source has no effect without topic_filter");
                }
            }
            if (queues.containsKey(name)) {
                target.putIfAbsent("dead_letter_limits", false);
                queues.put(name, target);
            }
        }
        return queues;
    }

    /**
     * Whether a subscription auto-creates a queue of this type, regular or last-value. An explicit true or false
     * decides. Otherwise the type is on if any of its settings is present, or if it is the default type. It also adds
     * placeholders for the name and filter, which later come from the subscription.
     */
    Object option(Setting setting, Map<String, Object> tree, Map<String, Object> values) {
        String group = setting.key() + ".";
        boolean lastValue = setting.component().getName().equals("lastValue");
        values.putAll(Map.of(
                group + "name", "", group + "topicFilter", new TopicFilter("#"), group + "lastValue", lastValue));
        Object itself = tree.getOrDefault(setting.key(), "");
        boolean isThere = tree.keySet().stream().anyMatch(key -> key.startsWith(setting.key()));
        if (tree.keySet().stream().noneMatch(key -> key.contains("auto_create"))) {
            implied.add("queues.auto_create");
        }
        boolean isDefaultType =
                !lastValue && tree.keySet().stream().noneMatch(key -> key.contains("auto_create.lastvalue"));
        return itself.equals("") ? isThere || isDefaultType : itself;
    }
}
