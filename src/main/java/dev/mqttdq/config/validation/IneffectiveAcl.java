package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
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
                .map(ClientPlaceholders::forAnyClient)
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
        LikelyMistakes.warnOfFilters(
                key + ".topics", rule.topics().stream().map(TopicFilter::new).toList(), findings);
        warnOfDirection(rules, index, key, findings);
        boolean hasCertificates = listener.ssl().requiresClientCertificate();
        if (rule.allow()
                && !hasCertificates
                && listener.users().isEmpty()
                && rule.topics().stream().anyMatch(topic -> topic.contains(ClientPlaceholders.USERNAME))) {
            findings.warn(key + " uses ${username}, which anonymous clients lack; add queues.listener.users");
        }
        if (rule.allow()
                && !hasCertificates
                && rule.username() != null
                && !ClientPlaceholders.occurIn(rule.username())
                && !listener.users().containsKey(rule.username())) {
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

    /** A deny rule that stops nothing in its own direction was probably meant for the other one. */
    private static void warnOfDirection(List<Rule> rules, int index, String key, Findings findings) {
        Rule deny = rules.get(index);
        if (deny.allow()) {
            return;
        }
        List<Rule> allowing = rules.stream()
                .filter(other -> other.allow()
                        && (other.username() == null
                                || deny.username() == null
                                || other.username().equals(deny.username())))
                .filter(other -> overlap(deny, other))
                .toList();
        boolean hasCounterpart = rules.stream()
                .anyMatch(other -> !other.allow()
                        && other.publish() != deny.publish()
                        && (other.username() == null || other.username().equals(deny.username()))
                        && overlap(deny, other));
        if (!hasCounterpart
                && !allowing.isEmpty()
                && allowing.stream().allMatch(other -> other.publish() != deny.publish())) {
            findings.warn(
                    key
                            + (deny.publish()
                                    ? " denies only publishing, and another rule allows subscribing to its topics; remove publish = true"
                                    : " denies only subscribing, and another rule allows publishing to its topics; add publish = true"));
        }
    }

    private static boolean overlap(Rule one, Rule other) {
        return PublishAccess.topics(one)
                .anyMatch(topic -> PublishAccess.topics(other).anyMatch(topic::overlaps));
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
