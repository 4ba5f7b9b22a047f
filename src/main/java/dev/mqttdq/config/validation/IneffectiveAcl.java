package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.message.FilterLevels;
import java.util.List;
import java.util.stream.IntStream;

/** Warns of the listener's users and ACL rules that cannot decide anything. */
final class IneffectiveAcl {

    private static final String RULES = "queues.listener.rules";

    private IneffectiveAcl() {}

    static void warn(Configuration configuration, Findings findings) {
        Listener listener = configuration.queues().listener();
        if (listener.enabled() == Switch.OFF) {
            if (!listener.users().isEmpty() || !listener.rules().isEmpty()) {
                findings.warn("queues.listener.enabled is false, so its users and rules have no effect");
            }
            return;
        }
        for (int index = 0; index < listener.rules().size(); index++) {
            warnOfRule(listener, index, findings);
        }
        List<Rule> allowing = listener.rules().stream().filter(Rule::allow).toList();
        List<String> subscribable = allowing.stream()
                .filter(rule -> !rule.publish())
                .flatMap(rule -> rule.topics().stream())
                .toList();
        if (!subscribable.isEmpty() && subscribable.stream().noneMatch(topic -> topic.startsWith("$"))) {
            findings.warn(RULES + " allows subscribing, but to no queue, and # does not match one; write"
                    + " $queue/<name> to allow consuming, or publish = true to allow publishing");
        }
        boolean staysClosed = listener.enabled() == Switch.AUTO
                && configuration.listenerBridges().isEmpty()
                && configuration.queues().declared().isEmpty();
        // Without a rule for consumers, no queue that is created at runtime can be the intended receiver.
        if (staysClosed && !allowing.isEmpty() && subscribable.isEmpty()) {
            findings.warn(RULES + " allows publishing, but nothing receives the messages and the port stays closed;"
                    + " set source = listener on a bridge or queue");
        }
    }

    private static void warnOfRule(Listener listener, int index, Findings findings) {
        List<Rule> rules = listener.rules();
        Rule rule = rules.get(index);
        String key = RULES + "[" + index + "]";
        if (rule.allow() && rule.username() != null && !listener.users().containsKey(rule.username())) {
            findings.warn(key + " has no effect, because its username is not in queues.listener.users; add that user,"
                    + " or omit username to match all clients");
            return;
        }
        IntStream.range(0, index)
                .filter(earlier -> rules.get(earlier).allow() != rule.allow() && covers(rules.get(earlier), rule))
                .findFirst()
                .ifPresent(earlier ->
                        findings.warn("%s has no effect, because %s[%d] matches first; put it before that rule"
                                .formatted(key, RULES, earlier)));
    }

    private static boolean covers(Rule earlier, Rule later) {
        return earlier.publish() == later.publish()
                && (earlier.username() == null || earlier.username().equals(later.username()))
                && (earlier.clientId() == null || earlier.clientId().equals(later.clientId()))
                && later.topics().stream()
                        .map(FilterLevels::new)
                        .allMatch(topic ->
                                earlier.topics().stream().anyMatch(filter -> new FilterLevels(filter).covers(topic)));
    }
}
