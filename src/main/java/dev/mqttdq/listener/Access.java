package dev.mqttdq.listener;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.message.FilterLevels;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Authentication and authorization for the listener. The first ACL rule that matches the client and the filter decides; the default is to
 * deny.
 *
 * <p>An allow rule matches a filter if it covers all of the filter's topics. A deny rule matches if it covers any of them, so that a
 * wildcard cannot bypass it. A leading wildcard in a rule does not match {@code $queue/…} (MQTT 5.0 section 4.7.2).
 */
final class Access {

    private final Listener settings;
    private final Secret ofInstances;
    private final List<Entry> rules;

    /**
     * @param ofInstances the password of peers, which may consume and publish because they apply the rules to their own clients
     */
    Access(Listener settings, Secret ofInstances) {
        this.settings = settings;
        this.ofInstances = new Secret("{noop}" + ofInstances.value());
        rules = settings.rules().stream()
                .map(rule -> new Entry(
                        rule, rule.topics().stream().map(FilterLevels::new).toList()))
                .toList();
    }

    private record Entry(Rule rule, List<FilterLevels> topics) {

        boolean concerns(ClientName client, boolean publish, FilterLevels asked) {
            return rule.publish() == publish
                    && (rule.username() == null || rule.username().equals(client.username()))
                    && (rule.clientId() == null || rule.clientId().equals(client.clientId()))
                    && topics.stream().anyMatch(topic -> rule.allow() ? topic.covers(asked) : topic.overlaps(asked));
        }
    }

    Duration maxSessionExpiry() {
        return settings.maxSessionExpiry();
    }

    boolean admitsAnonymous() {
        return settings.allowAnonymous();
    }

    /** The password hash of a user; null if the user does not exist. */
    @Nullable
    Secret password(String username) {
        return ClientName.isInstance(username) ? ofInstances : settings.users().get(username);
    }

    /** Whether an earlier authentication is still valid, given the password that the user had then. */
    boolean stillAdmits(ClientName client, @Nullable Secret password) {
        return client.username() == null ? admitsAnonymous() : Objects.equals(password(client.username()), password);
    }

    /** Whether the client may subscribe to this filter: the full topic of the SUBSCRIBE, or a plain filter. */
    boolean allows(ClientName client, String filter) {
        return allows(client, false, filter);
    }

    /** Whether the client may publish to this topic. */
    boolean allowsPublishing(ClientName client, String topic) {
        return allows(client, true, topic);
    }

    /** Whether any rule allows publishing. */
    boolean takesPublishes() {
        return rules.stream().anyMatch(entry -> entry.rule.publish() && entry.rule.allow());
    }

    private boolean allows(ClientName client, boolean publish, String filter) {
        if (client.isInstance()) {
            return publish
                    ? Destination.ofUsername(client.username()) != null
                    : MessageQueueSettings.isOfListener(filter);
        }
        FilterLevels asked = new FilterLevels(filter);
        for (Entry entry : rules) {
            if (entry.concerns(client, publish, asked)) {
                return entry.rule.allow();
            }
        }
        return false;
    }
}
