package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.Optional;

/** The rules for the listener as a source, and for the sources of message queues. */
public final class SourceRules {

    private SourceRules() {}

    static void check(Configuration configuration, Findings findings) {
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
        configuration.queues().declared().forEach((name, queue) -> {
            String path = SettingsTree.item("queues.declare", name);
            problem(configuration, queue, true).ifPresent(rule -> findings.refuse(path + ".source", rule));
            if (configuration.isListener(queue.sourceName())) {
                checkListener(configuration, path, List.of(queue.topicFilter()), findings);
            }
        });
        MessageQueueSettings template =
                configuration.queues().options().autoCreate().settings("", new TopicFilter("#"));
        if (template != null) {
            String path = "queues.auto_create." + (template.lastValue() ? "lastvalue" : "regular");
            problem(configuration, template, false).ifPresent(rule -> findings.refuse(path + ".source", rule));
        }
    }

    private static void checkListener(
            Configuration configuration, String path, List<TopicFilter> filters, Findings findings) {
        MessageQueuesSettings.Listener listener = configuration.queues().listener();
        boolean allowed = listener.rules().stream()
                .filter(rule -> rule.allow() && rule.publish())
                .flatMap(rule -> rule.topics().stream())
                .map(FilterLevels::new)
                .anyMatch(
                        topic -> filters.stream().anyMatch(filter -> topic.overlaps(new FilterLevels(filter.value()))));
        if (listener.enabled() == MessageQueuesSettings.Switch.OFF) {
            findings.refuse(
                    path + ".source",
                    "needs queues.listener.enabled = auto or true; with Helm, set that chart value to true");
        } else if (!listener.allowAnonymous() && listener.users().isEmpty()) {
            findings.warn(
                    path + " receives nothing, because nobody can connect to the listener; add queues.listener.users");
        } else if (!allowed) {
            findings.warn(
                    path
                            + " receives nothing, because no rule in queues.listener.rules has allow = true and publish = true for its topics");
        }
    }

    /**
     * The rule that a queue's source breaks, if any.
     *
     * @param declared false for a queue that was created at runtime
     */
    public static Optional<String> problem(Configuration configuration, MessageQueueSettings queue, boolean declared) {
        if (configuration.isListener(queue.sourceName())) {
            return Optional.of(
                            "can be listener in a disk cluster only if the queue is declared in the configuration, because every instance must know its filter")
                    .filter(rule -> !declared && configuration.cluster().enabled());
        }
        BrokerSettings broker = configuration.broker(queue.sourceName());
        if (broker == null) {
            return Optional.of("must be local, listener, or a name in remotes");
        }
        return Optional.of(
                        "needs a connection of its own, so it must not name a remote with clientid or the profile azure-iot-hub")
                .filter(rule -> !broker.isLocal()
                        && (broker.link().clientid() != null || broker.profile() == Profile.AZURE_IOT_HUB));
    }
}
