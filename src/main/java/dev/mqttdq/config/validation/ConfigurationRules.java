package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ByteSize;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.AutoCreate;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicPrefix;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules that concern more than one setting. */
public final class ConfigurationRules {

    /** A failover tries the servers one after the other, each for up to the connect timeout. */
    private static final int MAX_FALLBACK_SERVERS = 16;

    private final Configuration configuration;
    private final ValidationReport findings;

    private ConfigurationRules(Configuration configuration, ValidationReport findings) {
        this.configuration = configuration;
        this.findings = findings;
    }

    public static void check(Configuration configuration, ValidationReport findings) {
        ConfigurationRules rules = new ConfigurationRules(configuration, findings);
        configuration.bridges().values().forEach(rules::check);
        rules.refuseSharedDirectories();
        rules.warnOfSharedClientIds();
        configuration.brokers().forEach(rules::check);
        rules.checkReceiving(configuration.local());
        rules.check(configuration.queues());
        rules.check(configuration.notifying());
        rules.check(configuration.fleet());
        rules.refuseLoops();
        EngineRules.check(configuration, findings);
        SourceRules.check(configuration, findings);
        ListenerRules.check(configuration, findings);
        CapacityRules.check(configuration, MemoryBudget.OF_PROCESS, findings);
        if (configuration.remotes().containsKey(BrokerSettings.LOCAL)) {
            findings.refuse(
                    "remotes.local",
                    "must have another name, because 'local' means the local broker; rename it, also in its bridges");
        }
        if (!configuration.defaults().equalsIgnoreCase(Configuration.DEFAULTS)) {
            findings.mistake(
                    "defaults",
                    "must be removed: there is one set of defaults. Write the single values that you need; docs/migration/from-emqx.md lists those of v1");
        }
        if (configuration.cluster().enabled()
                && !configuration.engine().isKafka()
                && configuration.cluster().secret().isEmpty()) {
            findings.refuse(
                    "cluster.secret", "is required if cluster.enabled is true; set the same secret on all instances");
        }
    }

    private void check(BridgeSettings bridge) {
        String path = "bridges." + bridge.name();
        String former = bridge.renamedFrom();
        if (former != null && configuration.bridges().containsKey(former)) {
            findings.refuse(path + ".renamed_from", former, "must not name a configured bridge");
        }
        if (bridge.bufferPoolSize() < bridge.poolSize()) {
            findings.warn(path + ".buffer_pool_size is smaller than pool_size: some connections stay idle");
        } else if (bridge.bufferPoolSize() % bridge.poolSize() != 0) {
            findings.warn(path + ".buffer_pool_size is not a multiple of pool_size: connections get uneven shares");
        }
        if (bridge.remoteSession() == BridgeSettings.RemoteSession.PERSISTENT
                && (bridge.protoVer() == ProtocolVersion.V3 || bridge.remote().connections() > 0)) {
            findings.refuse(
                    path + ".remote_session",
                    "persistent",
                    "must be clean with proto_ver = v3 or with shared connections ("
                            + bridge.remote().key() + ".connections or .clientid)");
        }
        if (bridge.connectOnDemand()
                && (bridge.remoteSession() == BridgeSettings.RemoteSession.PERSISTENT
                        || bridge.remote().connections() > 0)) {
            findings.refuse(
                    path + ".connect_on_demand",
                    true,
                    "must be false with remote_session = persistent or with shared connections ("
                            + bridge.remote().key()
                            + ".connections or .clientid), which fix the number of connections");
        }
        if (bridge.allowsVersionFallback() && bridge.remote().connections() > 0) {
            findings.refuse(
                    path + ".proto_fallback",
                    true,
                    "must be false with shared connections (" + bridge.remote().key() + ".connections or .clientid)");
        }
        if (bridge.restoreRetained() && configuration.cluster().enabled()) {
            findings.refuse(
                    path + ".restore_retained",
                    true,
                    "must be false if cluster.enabled is true: shared subscriptions receive no retained messages");
        }
        if (bridge.remote().link().clientid() != null && bridge.protoVer() == ProtocolVersion.V3) {
            findings.refuse(
                    path + ".proto_ver",
                    "v3",
                    "must be v4 or v5 if " + bridge.remote().key() + ".clientid is set");
        }
        if (!bridge.queue().keepDelivered().isZero() && !bridge.topicInterval().isZero()) {
            findings.refuse(
                    path + ".queue.keep_delivered",
                    "must be 0 with topic_interval_ms, which would drop most of a replay");
        }
        if (!bridge.topicIntervalBy().equalsIgnoreCase(BridgeSettings.BY_ARRIVAL)) {
            findings.mistake(
                    path + ".topic_interval_by",
                    "must be removed: topic_interval_ms is measured between arrival times. To send only the latest message of each topic after an outage, set queue.keep = latest");
        }
        checkLiveFirst(bridge, path);
        checkArrivalTime(bridge, path);
        checkSubscriberWait(bridge, path);
        TokenRules.check(bridge, path, findings);
        BatchRules.check(configuration, bridge, path, findings);
        DeadlineRules.check(configuration, bridge, path, findings);
        String version = path + ".proto_ver";
        if (!findings.concern(version)) {
            checkPassword(bridge.remote(), bridge.protoVer(), version);
            refuseSeveralVersions(bridge, version);
        }
        if (Stream.of("", ".source", ".remote").noneMatch(field -> findings.concern(path + field))) {
            checkSource(bridge, path);
        }
        if (!findings.concern(path + ".filter_topic")) {
            checkFilters(bridge, path);
            ProfileRules.check(path, bridge, findings);
        }
    }

    private void checkLiveFirst(BridgeSettings bridge, String path) {
        if (!bridge.liveFirst()) {
            return;
        }
        String key = path + ".live_first";
        if (bridge.remoteRetain() == BridgeSettings.RetainRule.TRUE) {
            findings.refuse(
                    key,
                    "cannot be true with remote_retain = true, because the backlog would overwrite the current retained values");
        } else if (bridge.queue().keep() == StorageSettings.Keep.LATEST) {
            findings.refuse(key, "cannot be true with queue.keep = latest, which keeps no history to overtake");
        } else if (!bridge.topicInterval().isZero()) {
            findings.refuse(key, "cannot be true with topic_interval_ms, which thins messages in the order of arrival");
        } else if (bridge.batch().isEnabled()) {
            findings.refuse(
                    key, "cannot be true with batch.topic, because the receiver needs the batches in their order");
        }
    }

    private void checkArrivalTime(BridgeSettings bridge, String path) {
        if (bridge.arrivalProperty()
                && bridge.protoVer() != ProtocolVersion.V5
                && !bridge.batch().isEnabled()) {
            findings.refuse(
                    path + ".arrival_property",
                    true,
                    "needs proto_ver = v5 or batch.topic: older protocols do not carry it");
        }
        String field = bridge.arrivalField();
        if (field == null || findings.concern(path + ".arrival_field")) {
            return;
        }
        if (bridge.site() != null) {
            findings.refuse(
                    path + ".arrival_field",
                    "must not be set together with site, which recognizes echoes by their payload;"
                            + " move the readings to a one-way bridge without site, or use arrival_property");
        }
        if (bridge.unbatch()) {
            findings.warn(
                    path + ".arrival_field gives all messages of a batch the time at which the batch arrived here;"
                            + " set it at the senders instead, or set their arrival_property");
        }
        if (field.equals(bridge.arrivalWrap())) {
            findings.refuse(path + ".arrival_wrap", "must differ from arrival_field");
        }
    }

    private void checkSubscriberWait(BridgeSettings bridge, String path) {
        boolean isRequested = bridge.subscriberWait().compareTo(Duration.ZERO) > 0;
        String obstacle = isRequested ? obstacleToSubscriberWait(bridge) : null;
        if (obstacle != null) {
            findings.refuse(path + ".subscriber_wait_s", "must be 0 " + obstacle);
        }
    }

    private static @Nullable String obstacleToSubscriberWait(BridgeSettings bridge) {
        if (bridge.batch().isEnabled()) {
            return "with batch.topic; set batch.receipts = true to wait for the receiver";
        }
        if (bridge.protoVer() != ProtocolVersion.V5) {
            return "without proto_ver = v5: older protocols do not report a missing subscriber";
        }
        BridgeSettings.QosRule qos = bridge.remoteQos();
        if (qos.highest() == Qos.AT_MOST_ONCE || qos.lowest() == Qos.EXACTLY_ONCE) {
            return "with remote_qos = " + qos.highest().value() + ": only QoS 1 messages wait for a subscriber";
        }
        if (bridge.remoteRetain() == BridgeSettings.RetainRule.TRUE) {
            return "with remote_retain = true: retained messages do not wait for a subscriber";
        }
        if (bridge.maxPublishRetries() == 0 || bridge.maxPublishRetries() == 1) {
            return "with max_publish_retries = " + bridge.maxPublishRetries() + ", which allows no retry";
        }
        return null;
    }

    private void refuseSeveralVersions(BridgeSettings bridge, String path) {
        configuration.bridges().values().stream()
                .filter(other -> bridge.remote().connections() > 0
                        && other.remote().equals(bridge.remote())
                        && other.name().compareTo(bridge.name()) < 0
                        && other.protoVer() != bridge.protoVer())
                .findFirst()
                .ifPresent(other -> findings.refuse(
                        path,
                        bridge.protoVer().label(),
                        "must be that of bridge '" + other.name() + "', which shares the connections of its remote"));
    }

    private void checkSource(BridgeSettings bridge, String path) {
        BrokerSettings source = bridge.source();
        if (source.key().equals(bridge.remote().key())) {
            findings.refuse(path + ".remote", source.name(), "must differ from source");
        }
        if ((bridge.needsSiteTagAt(source) && source.protoVer() != ProtocolVersion.V5)
                || (bridge.needsSiteTagAt(bridge.remote()) && bridge.protoVer() != ProtocolVersion.V5)) {
            findings.refuse(
                    path + ".site",
                    bridge.site(),
                    "needs proto_ver = v5 here and in " + source.key() + ": older protocols do not carry it");
        }
        if (source.isListener()) {
            return;
        }
        if (bridge.site() == null || !configuration.cluster().enabled()) {
            checkCommonPrefix(source);
        }
        checkReceiving(source);
    }

    /**
     * Requires an explicit {@code clientid_prefix} for subscribing at a remote if the site has several instances. They
     * share no site ID, so their default prefix would be the same at every site.
     */
    private void checkCommonPrefix(BrokerSettings source) {
        String key = source.key() + ".clientid_prefix";
        boolean usesPrefix = !source.isLocal() && source.link().clientid() == null;
        if (usesPrefix
                && source.hasCommonClientIdPrefix()
                && configuration.implied().contains(key)
                && !findings.warnsOf(key)) {
            findings.mistake(
                    key,
                    "is required to subscribe there in a cluster or with Kafka: sites with the same prefix take each other's messages. Give each site its own");
        }
    }

    private void checkFilters(BridgeSettings bridge, String path) {
        TopicPrefix prefix = bridge.stripPrefix();
        if (prefix != null && !findings.concern(path + ".strip_prefix")) {
            bridge.filterTopic().all().stream()
                    .filter(filter -> !prefix.begins(filter.delivered()))
                    // An unpacked message has at least one level more than its batch.
                    .filter(filter -> !prefix.begins(
                            bridge.unbatch() && !filter.value().endsWith("#")
                                    ? new TopicFilter(filter.value() + "/+")
                                    : filter))
                    .forEach(filter -> findings.refuse(
                            path + ".strip_prefix",
                            prefix.value(),
                            "must be a prefix of every filter_topic, including " + filter.value()));
        }
        TemplateRules.check(configuration, bridge, path, findings);
        List<TopicFilter> overlapping = bridge.filterTopic().overlapping();
        if (overlapping.isEmpty() || bridge.source().isListener()) {
            return;
        }
        String both = overlapping.get(0).value() + " and " + overlapping.get(1).value();
        if (configuration.cluster().enabled()) {
            findings.refuse(
                    path + ".filter_topic",
                    "must not have overlapping filters, such as " + both + ", if cluster.enabled is true: two"
                            + " instances would get a copy each. Use one filter for both, and exclude_topic");
        } else if (bridge.source().protoVer() != ProtocolVersion.V5) {
            findings.warn(path + ".filter_topic: " + both + " overlap, and "
                    + bridge.source().key()
                    + ".proto_ver is " + bridge.source().protoVer().label()
                    + ": some brokers send such messages twice, and they are forwarded twice");
        }
    }

    private void refuseLoops() {
        boolean topicsAreValid = configuration.bridges().keySet().stream()
                .map(name -> "bridges." + name)
                .noneMatch(path -> Stream.of("", ".filter_topic", ".exclude_topic", ".strip_prefix", ".remote_topic")
                        .anyMatch(field -> findings.concern(path + field)));
        if (!topicsAreValid) {
            return;
        }
        for (LoopFinder.Loop loop : LoopFinder.among(
                configuration.bridges().values(), broker -> ListenerRules.isListener(configuration, broker))) {
            BridgeSettings first = loop.bridges().get(0);
            String path = "bridges." + first.name() + ".remote_topic";
            String advice = adviceOn(loop);
            String names = loop.bridges().stream().map(BridgeSettings::name).collect(Collectors.joining("', '"));
            if (loop.certain()) {
                findings.refuse(
                        path,
                        "must not create a loop: messages matching " + loop.topics() + " would circulate through '"
                                + names + "'; " + advice);
            } else {
                findings.warn(path + " may create a loop: messages matching " + loop.topics() + " can return through '"
                        + names + "'; " + advice);
            }
        }
    }

    private static String adviceOn(LoopFinder.Loop loop) {
        if (loop.bridges().stream().anyMatch(bridge -> bridge.source().isListener())) {
            return "a remote has the listener's own port, so change one of the two ports";
        }
        String exclusion = "exclude them from one bridge with exclude_topic, or ";
        if (loop.bridges().stream().allMatch(bridge -> bridge.site() != null)) {
            return exclusion + "remove require_site_tags = false from the remotes, with which site can be lost";
        }
        return exclusion + "set site (or max_hops) there";
    }

    private void checkReceiving(BrokerSettings broker) {
        checkPassword(broker, broker.protoVer(), "proto_ver");
        long maximum = MemoryBudget.OF_PROCESS.packetBytes();
        boolean isChecked = broker.maxPacketSize() > 0
                && findings.mayCheckMachine("the heap size, for " + broker.key() + ".max_packet_size");
        if (isChecked && broker.maxPacketSize() > maximum) {
            findings.refuse(
                    broker.key() + ".max_packet_size",
                    ByteSize.format(broker.maxPacketSize()),
                    "must be at most " + maximum + " (1/24 of the heap); lower it or raise -Xmx");
        }
    }

    /** MQTT 3.1.1 section 3.1.2.9: no password flag without a user name flag. */
    private void checkPassword(BrokerSettings broker, ProtocolVersion version, String field) {
        AccessSettings access = broker.access();
        boolean hasPassword = !broker.password().isEmpty() || access.passwordFile() != null;
        if (version != ProtocolVersion.V5
                && broker.username().isEmpty()
                && access.usernameFile() == null
                && hasPassword) {
            findings.refuse(
                    broker.key() + (access.passwordFile() == null ? ".password" : ".password_file"),
                    "must not be set without username if " + field + " is " + version.label());
        }
    }

    /**
     * Rejects queue directories that are equal or nested, because purging one would delete the other. Names are
     * compared case-insensitively, as some file systems do.
     */
    private void refuseSharedDirectories() {
        Map<Path, String> owners = new HashMap<>();
        Path messageQueues = configuration.messageQueuesDir();
        owners.put(place(messageQueues), "the message queues have " + messageQueues);
        for (BridgeSettings bridge : configuration.bridges().values()) {
            Path directory = bridge.queue().baseDir().resolve(bridge.name());
            Path place = place(directory);
            owners.keySet().stream()
                    .filter(other -> other.startsWith(place) || place.startsWith(other))
                    .findFirst()
                    .ifPresentOrElse(
                            other -> findings.refuse(
                                    "bridges." + bridge.name() + ".queue.base_dir",
                                    "must lead to a directory of its own, not to " + directory + ", as "
                                            + owners.get(other)),
                            () -> owners.put(place, "bridge '" + bridge.name() + "' has " + directory));
        }
    }

    /** The real path of a directory, which need not exist yet, with symbolic links resolved. */
    private static Path place(Path directory) {
        return Path.of(resolved(directory).toString().toLowerCase(Locale.ROOT));
    }

    private static Path resolved(Path directory) {
        try {
            return directory.toRealPath();
        } catch (IOException e) {
            Path parent = directory.getParent();
            return parent == null ? directory : resolved(parent).resolve(directory.getFileName());
        }
    }

    private void warnOfSharedClientIds() {
        Map<String, String> firstByClientIds = new HashMap<>();
        for (BridgeSettings bridge : configuration.bridges().values()) {
            String clientIds = bridge.remote().server() + " " + bridge.clientidPrefix();
            String first = firstByClientIds.putIfAbsent(clientIds, bridge.name());
            if (first != null && bridge.enable()) {
                findings.warn("bridges." + bridge.name() + ".clientid_prefix is also that of bridge '" + first
                        + "' at the same remote: their connections would disconnect each other");
            }
        }
    }

    private void check(BrokerSettings broker) {
        String path = broker.key();
        ProfileRules.check(broker, findings);
        ProfileRules.checkFallbackServers(configuration, broker, findings);
        TokenRules.check(broker, findings);
        checkExactClientId(broker);
        checkFallbackServers(broker);
        SslSettings ssl = broker.ssl();
        checkIdentity(path, ssl.certfile(), ssl.keyfile(), ssl.bundle(), findings);
        AccessSettings access = broker.access();
        if (access.usernameFile() != null && !broker.username().isEmpty()) {
            findings.refuse(path + ".username_file", "must not be set together with username");
        }
        if (access.passwordFile() != null && !broker.password().isEmpty()) {
            findings.refuse(path + ".password_file", "must not be set together with password");
        }
        // Warn only if plain text was chosen. If a remote with a password has no ssl.enable at all, LikelyMistakes
        // refuses that.
        boolean isDecided = broker.isLocal() || !configuration.implied().contains(path + ".ssl.enable");
        if (!ssl.enable() && isDecided && broker.sendsPasswordOverNetwork()) {
            findings.warn(path
                    + ".password is sent in plain text, because ssl.enable is false: anyone on the network path can"
                    + " read it");
        } else if (ssl.enable() && ssl.verify() == SslSettings.Verify.VERIFY_NONE) {
            findings.warn(path + ".ssl.verify is verify_none: the broker's certificate is not verified");
        }
    }

    private void checkFallbackServers(BrokerSettings broker) {
        String key = broker.key() + ".fallback_servers";
        List<ServerAddress> servers = broker.servers();
        if (servers.size() - 1 > MAX_FALLBACK_SERVERS) {
            findings.mistake(key, "must have at most " + MAX_FALLBACK_SERVERS + " servers");
            return;
        }
        for (int i = 1; i < servers.size(); i++) {
            if (servers.subList(0, i).stream().anyMatch(servers.get(i)::isSamePlaceAs)) {
                findings.mistake(key, "must not repeat a server, but its entry " + i + " does");
            }
        }
    }

    static void checkIdentity(
            String path,
            @Nullable Path certfile,
            @Nullable Path keyfile,
            @Nullable String bundle,
            ValidationReport findings) {
        if (certfile != null && keyfile == null) {
            findings.refuse(path + ".ssl.keyfile", "is required with ssl.certfile");
        }
        if (bundle != null && (certfile != null || keyfile != null)) {
            findings.refuse(path + ".ssl.bundle", "must not be set together with ssl.certfile or ssl.keyfile");
        }
        if (keyfile != null && certfile == null) {
            findings.refuse(path + ".ssl.certfile", "is required with ssl.keyfile");
        }
    }

    private void checkExactClientId(BrokerSettings broker) {
        String clientId = broker.link().clientid();
        if (clientId == null) {
            return;
        }
        String key = broker.key() + ".clientid";
        if (configuration.cluster().enabled()) {
            findings.refuse(key, "must not be set in a cluster, which needs several client IDs; use clientid_prefix");
        }
        List<BridgeSettings> subscribers = configuration.subscribersWithClientIdOf(broker);
        for (int i = 0; i < subscribers.size(); i++) {
            for (BridgeSettings earlier : subscribers.subList(0, i)) {
                checkSharedSession(key, earlier, subscribers.get(i));
            }
        }
    }

    private void checkSharedSession(String key, BridgeSettings one, BridgeSettings other) {
        String both = "bridges '" + one.name() + "' and '" + other.name() + "'";
        if (!one.source().key().equals(other.source().key())) {
            findings.refuse(key, "is used by " + both + " through different remotes; give them the same source");
        } else if (configuration.engine().isKafka()) {
            findings.refuse(
                    key,
                    "allows one subscribing bridge if engine.type is kafka, but is used by " + both
                            + "; list all filters in one filter_topic");
        } else if (one.filterTopic().overlaps(other.filterTopic())) {
            findings.refuse(
                    key,
                    "is used by " + both + ", whose filter_topic overlap; one session cannot tell their messages apart,"
                            + " so give each topic to one bridge");
        }
    }

    private void check(NotifySettings notifying) {
        for (String broker : notifying.at()) {
            BrokerSettings settings = configuration.broker(broker);
            if (settings == null) {
                findings.refuse("notify.at", broker, "must be local, or a name in remotes");
            } else if (settings.profile() == Profile.AZURE_IOT_HUB) {
                findings.warn(
                        "notify.at: '" + broker
                                + "' is skipped, because azure-iot-hub allows one connection per device and only its own topics");
            } else if (notifying.stateTopic() != null && settings.link().clientid() != null) {
                findings.refuse(
                        "notify.state_topic",
                        "needs a second connection for its will, which " + settings.key() + ".clientid does not allow");
            }
        }
        String followed = notifying.stateTopic() == null ? null : notifying.stateRemote();
        if (followed != null && !configuration.remotes().containsKey(followed)) {
            findings.refuse("notify.state_remote", followed, "must be a name in remotes");
        } else if (followed != null
                && configuration.bridges().values().stream()
                        .noneMatch(bridge -> bridge.enable()
                                && List.of(
                                                bridge.remote().name(),
                                                bridge.source().name())
                                        .contains(followed))) {
            findings.warn("notify.state_remote: no enabled bridge uses this remote, so the state is always offline");
        } else if (followed != null && configuration.engine().isKafka()) {
            findings.refuse(
                    "notify.state_remote",
                    "needs engine.type = disk, because with Kafka another instance may run the bridges");
        }
        String node = configuration.nodeName();
        if (!notifying.at().isEmpty() && !SitePlaceholders.fitsTopic(node)) {
            findings.warn("notify.topic cannot contain the node name, which has a wildcard or a placeholder; change"
                    + " mqtt-dq.node-name");
        }
        String topic = notifying.topicOf(node);
        String stateTopic = notifying.stateTopicOf(node);
        if (topic.equals(stateTopic) || (topic + NotifySettings.REPORT_SUFFIX).equals(stateTopic)) {
            findings.refuse("notify.state_topic", "must differ from notify.topic and from its /report subtopic");
        }
    }

    private void check(FleetSettings fleet) {
        String name = fleet.source();
        if (name == null) {
            if (!fleet.equals(FleetSettings.OFF)) {
                findings.warn("fleet has no effect without fleet.source");
            }
            return;
        }
        BrokerSettings source = configuration.broker(name);
        if (source == null) {
            findings.refuse(
                    "fleet.source", configuration.shown("fleet.source", name), "must be local, or a name in remotes");
        } else if (source.link().clientid() != null || source.profile() == Profile.AZURE_IOT_HUB) {
            findings.refuse(
                    "fleet.source",
                    "needs a connection of its own, so it must not name a broker with clientid or the profile azure-iot-hub");
        } else if (!source.isLocal()) {
            checkPassword(source, source.protoVer(), "proto_ver");
        }
    }

    private void check(MessageQueuesSettings queues) {
        int declared = queues.declared().size();
        int maximum = queues.options().maxQueueCount();
        if (declared > maximum) {
            findings.refuse(
                    "queues.max_queue_count",
                    maximum,
                    "must be at least the number of declared queues, which is " + declared);
        }
        if (declared > 0 && queues.options().enable() == Switch.OFF) {
            findings.refuse("queues.enable", false, "must not be false if queues are declared");
        }
        check(queues.options().autoCreate(), "queues.auto_create", findings);
        OutcomeRules.check(queues.declared(), findings);
        queues.listener().users().forEach((name, password) -> {
            if (password.value().startsWith("{noop}")) {
                findings.warn(SettingsTree.item("queues.listener.users", name)
                        + " is not hashed: anyone who can read the configuration can read the password");
            }
        });
        queues.declared().forEach((name, queue) -> {
            String path = SettingsTree.item("queues.declare", name);
            String former = queue.renamedFrom();
            if (former != null && queues.declared().containsKey(former)) {
                findings.refuse(path + ".renamed_from", former, "must not name a declared queue");
            }
            Optional.ofNullable(configuration.broker(queue.sourceName()))
                    .filter(source -> !source.isLocal())
                    .ifPresent(source -> {
                        checkReceiving(source);
                        if (configuration.cluster().enabled()) {
                            checkCommonPrefix(source);
                        }
                    });
        });
    }

    public static void check(AutoCreate autoCreate, String path, ValidationReport findings) {
        if (autoCreate.regular() != null && autoCreate.lastValue() != null) {
            findings.refuse(path, "must not create both kinds of queues: set regular or lastvalue to false");
        }
    }
}
