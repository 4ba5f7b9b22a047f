package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The rules for the listener as a source, and for the sources of message queues. */
public final class SourceRules {

    private static final String WAIT_NEEDS_LISTENER =
            "can be wait only with source = listener, because a broker drops the messages that wait too long";

    private SourceRules() {}

    static void check(Configuration configuration, ValidationReport findings) {
        for (BridgeSettings bridge : configuration.listenerBridges()) {
            String path = "bridges." + bridge.name();
            checkListener(configuration, path, bridge.filterTopic().all(), findings);
            if (bridge.restoreRetained()) {
                findings.refuse(
                        path + ".restore_retained",
                        true,
                        "must be false with source = listener, which keeps no retained messages");
            }
            if (bridge.queue().sync() != StorageSettings.Sync.ALWAYS) {
                findings.warn(path + ".queue.sync = os acknowledges publishers before the fsync, so a power failure"
                        + " loses acknowledged messages; remove the setting");
            }
        }
        configuration.bridges().values().forEach(bridge -> checkWhenFull(configuration, bridge, findings));
        configuration.queues().declared().forEach((name, queue) -> {
            String path = SettingsTree.item("queues.declare", name);
            problem(configuration, queue, true).ifPresent(rule -> findings.refuse(path + ".source", rule));
            if (configuration.isListener(queue.sourceName())) {
                checkListener(configuration, path, List.of(queue.topicFilter()), findings);
                if (queue.waitsWhenFull()) {
                    warnOfSharedTopics(
                            configuration, path, "when_full", new TopicFilters(List.of(queue.topicFilter())), findings);
                }
            }
            conflicts(configuration, queue).forEach((key, rule) -> findings.refuse(path + "." + key, rule));
        });
        MessageQueueSettings template =
                configuration.queues().options().autoCreate().settings("", new TopicFilter("#"));
        if (template != null) {
            String path = "queues.auto_create." + (template.lastValue() ? "lastvalue" : "regular");
            // Do not check the source "local". The template has it by default, so every configuration with
            // local.clientid would be refused; instead, the creation of a queue is refused later.
            if (!BrokerSettings.LOCAL.equals(template.sourceName())) {
                problem(configuration, template, false).ifPresent(rule -> findings.refuse(path + ".source", rule));
            }
            conflicts(configuration, template).forEach((key, rule) -> findings.refuse(path + "." + key, rule));
        }
    }

    private static void checkWhenFull(Configuration configuration, BridgeSettings bridge, ValidationReport findings) {
        if (bridge.queue().whenFull() != StorageSettings.WhenFull.WAIT) {
            return;
        }
        String key = "bridges." + bridge.name() + ".queue.when_full";
        if (!bridge.source().isListener()) {
            findings.refuse(key, WAIT_NEEDS_LISTENER);
        } else if (bridge.unbatch()) {
            findings.refuse(
                    key, "cannot be wait with unbatch = true, because one full partition would stop all senders");
        } else if (bridge.queue().keep() == StorageSettings.Keep.LATEST) {
            findings.refuse(
                    key, "cannot be wait with queue.keep = latest, because a new value could not replace the old one");
        } else if (bridge.enable()) {
            warnOfSharedTopics(
                    configuration, "bridges." + bridge.name(), "queue.when_full", bridge.filterTopic(), findings);
        }
    }

    private static void warnOfSharedTopics(
            Configuration configuration, String path, String key, TopicFilters filters, ValidationReport findings) {
        Stream<String> bridges = configuration.listenerBridges().stream()
                .filter(bridge -> bridge.filterTopic().overlaps(filters))
                .map(bridge -> "bridges." + bridge.name());
        Stream<String> queues = configuration.queues().declared().values().stream()
                .filter(queue -> configuration.isListener(queue.sourceName())
                        && new TopicFilters(List.of(queue.topicFilter())).overlaps(filters))
                .map(queue -> SettingsTree.item("queues.declare", queue.name()));
        Stream.concat(bridges, queues)
                .filter(other -> !other.equals(path))
                .forEach(other -> findings.warn(path + "." + key + " is wait, so a full queue also stops " + other
                        + ", which has topics in common with it; remove the setting if that must keep receiving"));
    }

    /** The rules that a queue breaks by a combination of settings, by key. */
    public static Map<String, String> conflicts(Configuration configuration, MessageQueueSettings queue) {
        Map<String, String> broken = new TreeMap<>();
        if (queue.hasGroups() && queue.priorityExpression() != null) {
            broken.put(
                    "priority_expression",
                    "cannot be set with group_levels, because a priority would break the order of a group; use a second queue for urgent messages");
        }
        if (queue.servesDevices() && queue.name().isEmpty()) {
            broken.put(
                    "consumers",
                    "cannot be devices for auto-created queues, whose subscriber reads the whole queue; declare one queue for all devices");
        } else if (queue.servesDevices() && !queue.hasGroups()) {
            broken.put(
                    "group_levels",
                    "must be at least 1 with consumers = devices, and has a default only if topic_filter has exactly one +; set it to the number of topic levels that name a device");
        }
        if (!queue.waitsWhenFull()) {
            return broken;
        }
        if (queue.hasSource() && !configuration.isListener(queue.sourceName())) {
            broken.put("when_full", WAIT_NEEDS_LISTENER);
        } else if (queue.lastValue()) {
            broken.put(
                    "when_full",
                    "cannot be wait with is_lastvalue = true, because a new value could not replace the old one");
        } else if (queue.maxGroupMessages() < Long.MAX_VALUE) {
            broken.put(
                    "when_full",
                    "cannot be wait with limits.max_group_message_count, because one full group would stop the publishers of all");
        }
        return broken;
    }

    private static void checkListener(
            Configuration configuration, String path, List<TopicFilter> filters, ValidationReport findings) {
        MessageQueuesSettings.Listener listener = configuration.queues().listener();
        if (listener.enabled() == MessageQueuesSettings.Switch.OFF) {
            findings.refuse(
                    path + ".source",
                    "needs listener.enabled = auto or true; with Helm, set the value queues.listener.enabled to true");
        } else {
            PublishAccess.obstacle(listener, filters)
                    .ifPresent(cause -> findings.warn(path + " receives nothing, because " + cause));
        }
    }

    /**
     * The rule that a queue's source breaks, if any.
     *
     * @param declared false for a queue that was created at runtime
     */
    public static Optional<String> problem(Configuration configuration, MessageQueueSettings queue, boolean declared) {
        if (!queue.hasSource()) {
            return Optional.empty();
        }
        if (configuration.isListener(queue.sourceName())) {
            return Optional.of(
                            "can be listener in a disk cluster only if the queue is declared in the configuration, because every instance must know its filter")
                    .filter(rule -> !declared && configuration.cluster().enabled());
        }
        BrokerSettings broker = configuration.broker(queue.sourceName());
        if (broker == null) {
            return Optional.of("must be local, listener, or a name in remotes");
        }
        if (broker.isLocal() && broker.link().clientid() != null) {
            return Optional.of("needs a connection of its own, which local.clientid does not allow");
        }
        return Optional.of(
                        "needs a connection of its own, so it must not name a remote with clientid or the profile azure-iot-hub;"
                                + " forward these topics to a local broker with an inbound bridge, and leave the queue's source at local")
                .filter(rule -> !broker.isLocal()
                        && (broker.link().clientid() != null || broker.profile() == Profile.AZURE_IOT_HUB));
    }
}
