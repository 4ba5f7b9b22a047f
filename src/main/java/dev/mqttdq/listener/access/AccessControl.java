package dev.mqttdq.listener.access;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.login.PasswordFileUsers;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.QueueTopic;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Authentication and authorization for the listener. The first ACL rule that matches the client and the filter decides;
 * the default is to deny.
 *
 * <p>An allow rule matches a filter if it covers all of the filter's topics. A deny rule matches if it covers any of
 * them, so that a wildcard cannot bypass it. A leading wildcard in a rule does not match {@code $queue/…} (MQTT 5.0
 * section 4.7.2).
 *
 * <p>A <i>group</i> is the part of a queue whose topics share their first levels, such as the commands of one device.
 * Only a rule in the {@code $queue/…} form can allow a client to read a group. An earlier deny rule for the group's
 * plain topics, without that prefix, denies it too.
 *
 * <p>If a placeholder has no usable value, an allow rule does not match. A deny rule then matches every topic from the
 * level of its first placeholder on.
 */
public final class AccessControl {

    private final Listener settings;
    private final Secret ofInstances;
    private final @Nullable PasswordFileUsers fileUsers;
    private final List<CompiledRule> rules;

    /**
     * The rules for {@link #plainDenial}. They omit a {@code #} that is denied to everyone, because such a catch-all
     * rule is not meant to deny queues.
     */
    private final List<CompiledRule> plainGroupRules;

    /**
     * Creates the access control for settings without a password file.
     *
     * @param ofInstances the password of peers. They may consume and publish without ACL rules, because each peer
     *     applies the rules to its own clients.
     */
    public AccessControl(Listener settings, Secret ofInstances) {
        this(settings, ofInstances, null);
    }

    /** @param fileUsers null without a password file */
    public AccessControl(Listener settings, Secret ofInstances, @Nullable PasswordFileUsers fileUsers) {
        this.fileUsers = fileUsers;
        this.settings = settings;
        this.ofInstances = new Secret("{noop}" + ofInstances.value());
        rules = settings.rules().stream()
                .map(rule -> CompiledRule.of(rule, rule.topics()))
                .toList();
        plainGroupRules = rules.stream().map(CompiledRule::withoutDenyAll).toList();
    }

    /**
     * A rule with its topics parsed.
     *
     * @param topics the topics without placeholders
     * @param templates the topics with placeholders, which are resolved for each client
     */
    private record CompiledRule(Rule rule, List<FilterLevels> topics, List<String> templates) {

        static CompiledRule of(Rule rule, List<String> topics) {
            return new CompiledRule(
                    rule,
                    topics.stream()
                            .filter(topic -> !ClientPlaceholders.occurIn(topic))
                            .map(FilterLevels::new)
                            .toList(),
                    topics.stream().filter(ClientPlaceholders::occurIn).toList());
        }

        CompiledRule withoutDenyAll() {
            List<String> others = rule.topics().stream()
                    .filter(topic -> !rule.isDenyAll(topic))
                    .toList();
            return others.equals(rule.topics()) ? this : of(rule, others);
        }

        boolean concerns(ClientName client, boolean publish, FilterLevels asked) {
            return rule.publish() == publish
                    && !rule.selectsNobody()
                    && selects(rule.username(), client.username(), client)
                    && selects(rule.clientId(), client.clientId(), client)
                    && (topics.stream().anyMatch(topic -> matches(topic, asked))
                            || templates.stream().anyMatch(template -> matches(template, client, asked)));
        }

        private boolean selects(@Nullable String selector, @Nullable String actual, ClientName client) {
            if (selector == null) {
                return true;
            }
            String expected = ClientPlaceholders.replace(selector, client.username(), client.clientId());
            return expected == null ? !rule.allow() : expected.equals(actual);
        }

        private boolean matches(FilterLevels topic, FilterLevels asked) {
            return rule.allow() ? topic.covers(asked) : topic.overlaps(asked);
        }

        private boolean matches(String template, ClientName client, FilterLevels asked) {
            String filter = ClientPlaceholders.replace(template, client.username(), client.clientId());
            if (filter != null) {
                return matches(new FilterLevels(filter), asked);
            }
            String fixed = ClientPlaceholders.fixedLevels(template);
            return !rule.allow() && (fixed.isEmpty() || new FilterLevels(fixed + "#").overlaps(asked));
        }
    }

    public Listener settings() {
        return settings;
    }

    public @Nullable PasswordFileUsers fileUsers() {
        return fileUsers;
    }

    public Duration maxSessionExpiry() {
        return settings.maxSessionExpiry();
    }

    public boolean admitsAnonymous() {
        return settings.allowAnonymous();
    }

    /** The password hash of a user; null if the user does not exist. */
    public @Nullable Secret password(String username) {
        if (ClientName.isInstance(username)) {
            return ofInstances;
        }
        Secret configured = settings.users().get(username);
        if (configured != null || fileUsers == null) {
            return configured;
        }
        return fileUsers.hash(username);
    }

    /**
     * Whether a client that sends this user name is treated as anonymous. That is so if anonymous access is allowed and
     * no users are configured, because some firmware always sends credentials.
     */
    public boolean ignoresCredentials(String username) {
        return admitsAnonymous() && !settings.hasUsers() && !ClientName.isInstance(username);
    }

    /**
     * Whether an earlier authentication is still valid.
     *
     * @param password the hash that the user had then; null if it used a certificate
     */
    public boolean stillAdmits(ClientName client, @Nullable Secret password) {
        if (client.username() == null) {
            return admitsAnonymous();
        }
        return password == null
                ? settings.ssl().requiresClientCertificate()
                : password.equals(password(client.username()));
    }

    /** Whether the client may subscribe to this filter, which may start with {@code $queue/}. */
    public boolean allows(ClientName client, String filter) {
        return allows(client, false, filter);
    }

    /**
     * The scopes in which the rules let a client read with this subscription: a queue without groups, all groups, or
     * one group. The result does not depend on the queue's settings, because those may change while the client is
     * subscribed.
     */
    public Set<QueueTopic.Scope> scopes(ClientName client, QueueTopic topic) {
        Set<QueueTopic.Scope> scopes = EnumSet.allOf(QueueTopic.Scope.class);
        if (!allows(client, topic.aclTopic())) {
            scopes.remove(QueueTopic.Scope.UNGROUPED);
        }
        if (topic.filter() != null && allows(client, topic.aclGroups())) {
            if (plainDenial(client, topic).isPresent()) {
                scopes.remove(QueueTopic.Scope.ONE_GROUP);
            }
            return scopes;
        }
        if (topic.filter() != null) {
            scopes.remove(QueueTopic.Scope.ONE_GROUP);
        }
        if (!scopes.contains(QueueTopic.Scope.UNGROUPED)) {
            return Set.of();
        }
        if (groupDenial(client, topic).isPresent()) {
            scopes.remove(QueueTopic.Scope.ALL_GROUPS);
        }
        return scopes;
    }

    /** The rule that denies a subscription's plain filter before any rule decides on its {@code $queue/…} form. */
    private Optional<Rule> plainDenial(ClientName client, QueueTopic topic) {
        TopicFilter filter = topic.filter();
        if (filter == null || client.isInstance()) {
            return Optional.empty();
        }
        FilterLevels plain = new FilterLevels(filter.value());
        FilterLevels named = new FilterLevels(topic.aclGroups());
        return plainGroupRules.stream()
                .takeWhile(entry -> !entry.concerns(client, false, named))
                .filter(entry -> entry.concerns(client, false, plain))
                .findFirst()
                .map(CompiledRule::rule)
                .filter(rule -> !rule.allow());
    }

    /**
     * Guesses up to two groups of the queue that belong to this client. Candidates come from the topics of its allow
     * rules, and from putting its user name or client ID into the queue's filter. Only groups that the client may read
     * are returned.
     */
    public List<String> ownGroups(ClientName client, MessageQueueSettings queue) {
        Stream<String> ofRules = rules.stream()
                .filter(entry -> entry.rule.allow() && entry.selects(entry.rule.username(), client.username(), client))
                .flatMap(entry -> entry.rule.topics().stream())
                .map(topic -> topic.replaceFirst("^\\$queue/[^/]+/", ""));
        Stream<String> ofNames = Stream.of(ClientPlaceholders.USERNAME, ClientPlaceholders.CLIENT_ID)
                .map(name -> queue.topicFilter().value().replaceFirst("[+#]", Matcher.quoteReplacement(name)));
        return Stream.concat(ofRules, ofNames)
                .flatMap(filter ->
                        Stream.ofNullable(ClientPlaceholders.replace(filter, client.username(), client.clientId())))
                .flatMap(filter -> Stream.ofNullable(queue.groupOf(filter)))
                .distinct()
                .filter(group -> group.equals(queue.groupSelectedBy(queue.filterOf(group))))
                .filter(group -> QueueTopic.ofPlain(queue.name(), queue.filterOf(group))
                        .filter(topic -> scopes(client, topic).contains(QueueTopic.Scope.ONE_GROUP))
                        .isPresent())
                .limit(2)
                .toList();
    }

    /** Whether a client may read the whole queue, with or without its filter in the subscription. */
    public boolean allowsWholeQueue(ClientName client, MessageQueueSettings queue) {
        QueueTopic.Scope whole = queue.hasGroups() ? QueueTopic.Scope.ALL_GROUPS : QueueTopic.Scope.UNGROUPED;
        String filter = queue.topicFilter().value();
        String named = "$queue/" + queue.name();
        // A queue whose name starts with a slash is named after its filter, and only the deprecated $q/ form can
        // subscribe to it.
        Stream<String> forms =
                queue.name().startsWith("/") ? Stream.of("$q/" + filter) : Stream.of(named, named + "/" + filter);
        return forms.flatMap(form -> QueueTopic.parse(form).stream())
                .anyMatch(topic -> scopes(client, topic).contains(whole));
    }

    /** The rule that denies some groups before another allows the whole queue. */
    private Optional<Rule> groupDenial(ClientName client, QueueTopic topic) {
        FilterLevels queue = new FilterLevels(topic.aclTopic());
        FilterLevels groups = new FilterLevels(topic.aclGroups());
        if (client.isInstance()) {
            return Optional.empty();
        }
        return rules.stream()
                .takeWhile(entry -> !entry.concerns(client, false, queue))
                .filter(entry -> !entry.rule.allow() && entry.concerns(client, false, groups))
                .findFirst()
                .map(CompiledRule::rule);
    }

    /** Whether the client may publish to this topic. */
    public boolean allowsPublishing(ClientName client, String topic) {
        return allows(client, true, topic);
    }

    /** Whether any rule allows publishing. */
    public boolean takesPublishes() {
        return rules.stream().anyMatch(entry -> entry.rule.publish() && entry.rule.allow());
    }

    private boolean allows(ClientName client, boolean publish, String filter) {
        if (client.isInstance()) {
            return publish
                    ? Destination.ofUsername(client.username()) != null
                    : MessageQueueSettings.isOfListener(filter);
        }
        Rule rule = firstMatch(client, publish, filter);
        return rule != null && rule.allow();
    }

    /** Whether the deciding rule denies this user by name, which shows that the operator intends the refusal. */
    public boolean locksOut(ClientName client, boolean publish, String filter) {
        Rule rule = firstMatch(client, publish, filter);
        if (!publish && rule != null && rule.allow()) {
            rule = QueueTopic.parse(filter)
                    .flatMap(topic -> plainDenial(client, topic))
                    .orElse(rule);
        }
        return rule != null
                && !rule.allow()
                && rule.username() != null
                && rule.username().equals(client.username());
    }

    /** The index of the deny rule that refuses this publish; null if it is allowed, or if no rule matches. */
    public @Nullable Integer publishDenial(ClientName client, String topic) {
        Rule rule = firstMatch(client, true, topic);
        return rule == null || rule.allow() ? null : settings.rules().indexOf(rule);
    }

    /**
     * The index of the deny rule that explains why this subscription was refused: the first match, or else one for its
     * plain filter or for some of its groups. Null if there is none.
     */
    public @Nullable Integer subscriptionDenial(ClientName client, String filter) {
        return Optional.ofNullable(firstMatch(client, false, filter))
                .filter(rule -> !rule.allow())
                .or(() -> QueueTopic.parse(filter)
                        .flatMap(topic -> plainDenial(client, topic).or(() -> groupDenial(client, topic))))
                .map(settings.rules()::indexOf)
                .orElse(null);
    }

    private @Nullable Rule firstMatch(ClientName client, boolean publish, String filter) {
        FilterLevels asked = new FilterLevels(filter);
        for (CompiledRule entry : rules) {
            if (entry.concerns(client, publish, asked)) {
                return entry.rule;
            }
        }
        return null;
    }
}
