package dev.mqttdq.config;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.message.FilterLevels;
import java.util.ArrayList;
import java.util.List;

/** Explains the settings that have a hidden cost. */
final class ConfigurationNotes {

    private final Configuration configuration;
    private final List<String> notes = new ArrayList<>();

    private ConfigurationNotes(Configuration configuration) {
        this.configuration = configuration;
    }

    static List<String> of(Configuration configuration) {
        ConfigurationNotes found = new ConfigurationNotes(configuration);
        configuration.listenerBridges().forEach(found::explainCommitInterval);
        configuration.bridges().values().forEach(found::explainMaxAge);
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
            // A client can choose any client ID, so that placeholder counts as a wildcard unless the rule requires a
            // certain ID.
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

    private void explainMaxAge(BridgeSettings bridge) {
        boolean hasRemoteSource = !bridge.source().isLocal() && !bridge.source().isListener();
        if (hasRemoteSource && !bridge.queue().maxAge().isZero() && !bridge.hasDeadline()) {
            notes.add("bridges." + bridge.name() + ".queue.max_age does not count the time that a message waits at "
                    + bridge.source().key() + "; set deadline instead if an old command must never run");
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
}
