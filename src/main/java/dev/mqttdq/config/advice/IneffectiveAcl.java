package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.validation.PublishAccess;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Warns of the listener's users and ACL rules that cannot decide anything. */
final class IneffectiveAcl {

    private static final String RULES = "listener.rules";

    private static final List<FilterLevels> QUEUES = List.of(new FilterLevels("$queue/#"), new FilterLevels("$q/#"));

    /** The wildcards of shells, regular expressions and MQTT. A + or # within a name is likely to be literal. */
    private static final Pattern PATTERN = Pattern.compile("[*?]|^\\^|(^|[-_/.])[#+]$");

    /** A certificate's subject, as Java or OpenSSL prints it. */
    private static final Pattern SUBJECT = Pattern.compile("(?i)(^|[,/=\\s])(CN|commonName) *=");

    private IneffectiveAcl() {}

    static void warn(Configuration configuration, ValidationReport findings) {
        Listener listener = configuration.queues().listener();
        if (listener.enabled() == Switch.OFF) {
            if (listener.hasUsers() || !listener.rules().isEmpty()) {
                findings.warn("listener.enabled is false, so its users and rules have no effect");
            }
            return;
        }
        List<MessageQueueSettings> grouped = configuration.queues().declared().values().stream()
                .filter(MessageQueueSettings::hasGroups)
                .toList();
        List<Rule> rules = listener.rules().stream()
                .map(rule -> withQueueForms(rule, grouped))
                .toList();
        for (int index = 0; index < rules.size(); index++) {
            warnOfRule(listener, rules, index, findings);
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

    /**
     * Adds the {@code $queue/<name>/…} form of each topic to a deny rule, because a deny rule for plain topics also
     * denies the queue groups that hold them.
     */
    private static Rule withQueueForms(Rule rule, List<MessageQueueSettings> grouped) {
        if (rule.allow() || rule.publish()) {
            return rule;
        }
        Stream<String> forms = rule.topics().stream()
                .filter(topic -> !rule.isDenyAll(topic))
                .flatMap(topic -> grouped.stream()
                        .filter(queue -> GroupMistakes.overlaps(topic, queue))
                        .map(queue -> "$queue/" + queue.name() + "/" + topic));
        return new Rule(
                false,
                rule.username(),
                rule.clientId(),
                false,
                Stream.concat(rule.topics().stream(), forms).toList());
    }

    private static void warnOfDenyAll(List<Rule> rules, int index, String key, ValidationReport findings) {
        Rule rule = rules.get(index);
        if (rule.topics().stream().anyMatch(rule::isDenyAll)
                && !rule.topics().contains("$queue/#")
                && rules.subList(index, rules.size()).stream()
                        .filter(later -> later.allow() && !later.publish())
                        .flatMap(PublishAccess::topics)
                        .anyMatch(topic -> QUEUES.stream().anyMatch(topic::overlaps))) {
            findings.warn(
                    key
                            + " denies # to everyone, which does not stop the subscriptions to queues that later rules allow, not even with a plain filter; name the topics to deny, or put the rule last");
        }
    }

    private static void warnOfRule(Listener listener, List<Rule> rules, int index, ValidationReport findings) {
        Rule rule = rules.get(index);
        String key = RULES + "[" + index + "]";
        FilterMistakes.check(
                key + ".topics",
                listener.rules().get(index).topics().stream()
                        .map(TopicFilter::new)
                        .toList(),
                findings);
        warnOfDirection(rules, index, key, findings);
        warnOfDenyAll(rules, index, key, findings);
        boolean hasCertificates = listener.ssl().requiresClientCertificate();
        if (rule.allow()
                && !hasCertificates
                && !listener.hasUsers()
                && rule.topics().stream().anyMatch(topic -> topic.contains(ClientPlaceholders.USERNAME))) {
            findings.warn(key + " uses ${username}, which anonymous clients lack; add listener.users");
        }
        warnOfQueueTopics(rules, rule, key, findings);
        // Skip a rule that selects nobody. Its variable has no value, and reading the configuration has warned of that.
        if (!rule.selectsNobody()) {
            unmatchable(listener, rule)
                    .ifPresentOrElse(
                            warning -> findings.warn(key + " " + warning),
                            () -> checkOrder(rules, index, key, findings));
        }
    }

    /** Why the rule matches no client, or none of those that it was written for. */
    private static Optional<String> unmatchable(Listener listener, Rule rule) {
        String username = rule.username();
        boolean isAccount = username != null && listener.users().containsKey(username);
        if ((!isAccount && looksLikePattern(username)) || looksLikePattern(rule.clientId())) {
            return Optional.of("matches no intended client, because its username and clientid are compared exactly,"
                    + " without wildcards; write one rule for each name, or omit the key to match all clients");
        }
        if (!new RuleClient().narrowTo(rule)) {
            return Optional.of("has no effect, because no client can match its username and clientid; correct them");
        }
        if (listener.ssl().requiresClientCertificate()) {
            return Optional.ofNullable(username)
                    .filter(name -> !isAccount && SUBJECT.matcher(name).find())
                    .map(name -> "matches no intended client, because the user name of a certificate is its common"
                            + " name alone; remove CN= and the other parts of the subject");
        }
        if (listener.passwordFile() != null) {
            // Do not check the user name, because any name can be added to the password file at any time.
            return Optional.empty();
        }
        if (username != null && !isAccount && !ClientPlaceholders.occurIn(username)) {
            return Optional.of("has no effect, because its username is not in listener.users; "
                    + (rule.allow()
                            ? "add that user, or omit username to match all clients"
                            : "correct the name, or remove the rule"));
        }
        boolean needsUsername =
                username != null || (rule.clientId() != null && rule.clientId().contains(ClientPlaceholders.USERNAME));
        return needsUsername && !isAccount && listener.users().keySet().stream().noneMatch(user -> selects(rule, user))
                ? Optional.of("has no effect, because it needs a user name, and matches none in listener.users")
                : Optional.empty();
    }

    private static boolean selects(Rule rule, String user) {
        RuleClient client = new RuleClient();
        return client.unify(ClientPlaceholders.USERNAME, user) && client.narrowTo(rule);
    }

    private static boolean looksLikePattern(@Nullable String selector) {
        return selector != null && PATTERN.matcher(selector).find();
    }

    /** Reports an earlier rule with the opposite effect that defeats this one. */
    private static void checkOrder(List<Rule> rules, int index, String key, ValidationReport findings) {
        Rule rule = rules.get(index);
        boolean protects = !rule.allow() && !isFinalCatchAll(rules, index);
        OptionalInt covering = IntStream.range(0, index)
                .filter(earlier -> rules.get(earlier).allow() != rule.allow() && covers(rules.get(earlier), rule))
                .findFirst();
        if (covering.isPresent()) {
            String problem = "has no effect, because " + RULES + "[" + covering.getAsInt()
                    + "] matches first; put it before that rule";
            if (protects) {
                findings.mistake(key, problem);
            } else {
                findings.warn(key + " " + problem);
            }
        } else if (protects) {
            DefeatedDenyRules.defeating(rules, index)
                    .ifPresent(earlier -> findings.warn(key + " does not deny all of its topics, because " + RULES + "["
                            + earlier + "] matches first and allows some; put it before that rule"));
        }
    }

    /**
     * Whether this deny rule denies everything, and no allow rule follows. Such a rule only spells out the default, so
     * the earlier allow rules are meant as its exceptions.
     */
    private static boolean isFinalCatchAll(List<Rule> rules, int index) {
        Rule deny = rules.get(index);
        return deny.username() == null
                && deny.clientId() == null
                && deny.topics().stream().allMatch(topic -> topic.matches("(\\$[^/{]+/)?#"))
                && rules.subList(index, rules.size()).stream()
                        .noneMatch(later -> later.allow() && later.publish() == deny.publish());
    }

    /**
     * Warns of a rule that allows publishing to a queue's {@code $queue/…} topic, which no rule lets consumers
     * subscribe to. Its author probably expected it to allow both.
     */
    private static void warnOfQueueTopics(List<Rule> rules, Rule rule, String key, ValidationReport findings) {
        boolean lacksCounterpart = PublishAccess.topics(rule)
                .filter(topic -> QUEUES.stream().anyMatch(topic::overlaps))
                .anyMatch(topic -> rules.stream()
                        .filter(other -> other.allow() && !other.publish())
                        .flatMap(PublishAccess::topics)
                        .noneMatch(topic::overlaps));
        if (rule.allow() && rule.publish() && lacksCounterpart) {
            findings.warn(key + " names a queue, but a rule with publish = true does not allow subscribing; move that"
                    + " topic to a rule without publish");
        }
    }

    /**
     * Warns of a rule that denies only subscribing although only publishing is allowed for its topics, or the reverse.
     * It stops nothing, and was probably meant for the other action.
     */
    private static void warnOfDirection(List<Rule> rules, int index, String key, ValidationReport findings) {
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
                && !earlier.selectsNobody()
                && (earlier.username() == null || earlier.username().equals(later.username()))
                && (earlier.clientId() == null || earlier.clientId().equals(later.clientId()))
                && later.topics().stream()
                        .map(FilterLevels::new)
                        .allMatch(topic ->
                                earlier.topics().stream().anyMatch(filter -> new FilterLevels(filter).covers(topic)));
    }
}
