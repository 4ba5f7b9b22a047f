package dev.mqttdq.config;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.config.value.Defaults;
import dev.mqttdq.message.FilterLevels;
import java.util.ArrayList;
import java.util.List;

/** Names the defaults of v1 that a configuration relies on and that v2 replaces, and settings with a hidden cost. */
final class RiskyDefaults {

    private final Configuration configuration;
    private final List<String> notes = new ArrayList<>();

    private RiskyDefaults(Configuration configuration) {
        this.configuration = configuration;
    }

    static List<String> of(Configuration configuration) {
        RiskyDefaults found = new RiskyDefaults(configuration);
        if (configuration.defaults() == Defaults.V1) {
            configuration.bridges().values().stream()
                    .filter(BridgeSettings::enable)
                    .forEach(found::check);
            found.check(configuration.queues());
        }
        configuration.listenerBridges().forEach(found::explainCommitInterval);
        configuration.queues().declared().values().stream()
                .filter(MessageQueueSettings::servesDevices)
                .forEach(found::explainFleetWideRules);
        return found.notes.stream().distinct().toList();
    }

    private void explainFleetWideRules(MessageQueueSettings queue) {
        List<String> levels =
                new ArrayList<>(List.of(queue.topicFilter().value().split("/", -1)));
        while (levels.contains("#") && levels.size() <= queue.groupLevels()) {
            levels.add(levels.size() - 1, "+");
        }
        FilterLevels devices = new FilterLevels("$queue/" + queue.name() + "/" + String.join("/", levels));
        List<MessageQueuesSettings.Rule> rules =
                configuration.queues().listener().rules();
        for (int index = 0; index < rules.size(); index++) {
            MessageQueuesSettings.Rule rule = rules.get(index);
            // A client chooses its own ID, unless the rule fixes it.
            String anyId = rule.clientId() == null ? "+" : ClientPlaceholders.CLIENT_ID;
            if (rule.allow()
                    && !rule.publish()
                    && rule.topics().stream()
                            .anyMatch(topic -> new FilterLevels(topic.replace(ClientPlaceholders.CLIENT_ID, anyId))
                                    .covers(devices))) {
                notes.add("listener.rules[" + index + "] lets one login read every device of queue " + queue.name()
                        + ", and subscribing consumes a device's commands; put ${username} in place of the device's name,"
                        + " and watch devices in the web UI");
            }
        }
    }

    private void explainCommitInterval(BridgeSettings bridge) {
        long millis = bridge.queue().commitInterval().toMillis();
        if (millis > 0) {
            notes.add("bridges." + bridge.name() + ".queue.commit_interval delays each PUBACK by up to " + millis
                    + " ms while several devices publish, so a device that awaits it may send only one message in that time;"
                    + " remove it if devices must send faster");
        }
    }

    private void check(BridgeSettings bridge) {
        String path = "bridges." + bridge.name();
        BrokerSettings remote = bridge.remote();
        if (remote.link().clientid() == null) {
            if (remote.profile() == null || !remote.profile().isBeforeV5()) {
                note(path + ".proto_ver", "v4, which can count a denied message as published");
            }
            if (!remote.isLocal()) {
                note(path + ".clientid_prefix", "the same value at every site");
            }
        }
        note(path + ".max_inflight", "32, which limits throughput on high-latency links");
        BrokerSettings source = bridge.source();
        if (source.isListener()) {
            return;
        }
        if (!source.isLocal() && source.link().clientid() == null) {
            note(source.key() + ".clientid_prefix", "the same value at every site");
        }
        if (!source.isLocal() && (source.profile() == null || !source.profile().isHosted())) {
            note(source.key() + ".watch_drops", "true, which subscribes to $SYS over the link");
        }
    }

    private void check(MessageQueuesSettings queues) {
        for (String name : queues.declared().keySet()) {
            note(
                    "queues.declare" + (name.contains(".") ? "[" + name + "]" : "." + name) + ".is_lastvalue",
                    "true, which keeps only the latest message per key");
        }
        MessageQueuesSettings.Switch listener = queues.listener().enabled();
        if (listener == MessageQueuesSettings.Switch.ON
                || (listener == MessageQueuesSettings.Switch.AUTO
                        && !queues.declared().isEmpty())) {
            note("queues.auto_create", "last-value queues, which keep only the latest message per key");
        }
    }

    private void note(String key, String risk) {
        if (configuration.implied().contains(key)) {
            notes.add(key + " defaults to " + risk + "; set it, or set defaults = v2");
        }
    }
}
