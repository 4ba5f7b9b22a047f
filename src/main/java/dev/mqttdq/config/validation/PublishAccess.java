package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out from the settings whether any device can publish to a bridge or queue through the listener. If that is
 * uncertain, it assumes that one can.
 */
public final class PublishAccess {

    private PublishAccess() {}

    /** Why no device can publish to any of these filters, with the remedy; empty if one can. */
    public static Optional<String> obstacle(Listener listener, List<TopicFilter> filters) {
        Map<String, Secret> usable = new HashMap<>(listener.users());
        usable.values().removeIf(hash -> VariableReference.nameIn(hash.value()).isPresent());
        String unset =
                usable.size() < listener.users().size() ? "; some users have no password, so set their variables" : "";
        return obstacleFor(listener, usable.keySet(), filters).map(cause -> cause + unset);
    }

    /** Why no device can publish to this bridge; empty if one can, or if the bridge's source is not the listener. */
    public static Optional<String> obstacle(Configuration configuration, BridgeSettings bridge) {
        return bridge.source().isListener()
                ? obstacle(
                        configuration.queues().listener(), bridge.filterTopic().all())
                : Optional.empty();
    }

    private static Optional<String> obstacleFor(Listener listener, Set<String> accounts, List<TopicFilter> filters) {
        // The user names that can log in. A null stands for anonymous clients, and the placeholder for any name in a
        // certificate or password file.
        List<@Nullable String> users = new ArrayList<>();
        if (listener.acceptsPasswords()) {
            users.addAll(accounts);
            if (listener.allowAnonymous()) {
                users.add(null);
            }
        }
        if (listener.ssl().requiresClientCertificate() || listener.passwordFile() != null) {
            users.add(ClientPlaceholders.USERNAME);
            listener.rules().stream()
                    .map(Rule::username)
                    .filter(Objects::nonNull)
                    .forEach(users::add);
        }
        if (users.isEmpty()) {
            return Optional.of("nobody can connect to the listener; add listener.users");
        }
        for (TopicFilter filter : filters) {
            FilterLevels wanted = new FilterLevels(filter.value());
            if (users.stream().anyMatch(user -> allows(listener.rules(), user, wanted))) {
                return Optional.empty();
            }
        }
        return Optional.of(
                "no rule in listener.rules has allow = true and publish = true for its topics and for a client that can log in, or a deny rule matches first");
    }

    private static boolean allows(List<Rule> rules, @Nullable String user, FilterLevels wanted) {
        List<FilterLevels> denied = new ArrayList<>();
        for (Rule rule : rules) {
            String selector = rule.username();
            boolean applies = selector == null
                    || selector.equals(user)
                    || (rule.allow() && user != null && ClientPlaceholders.occurIn(selector));
            if (!rule.publish() || !applies || rule.selectsNobody()) {
                continue;
            }
            for (String written : rule.topics()) {
                if (written.contains(ClientPlaceholders.USERNAME) && (user == null || !user.matches("[^/+#]+"))) {
                    continue;
                }
                String filter = written.replace(ClientPlaceholders.USERNAME, String.valueOf(user));
                FilterLevels topic = new FilterLevels(ClientPlaceholders.forAnyClient(filter));
                if (rule.allow()
                        && topic.overlaps(wanted)
                        && denied.stream().noneMatch(deny -> deny.covers(topic) || deny.covers(wanted))) {
                    return true;
                }
                if (!rule.allow() && rule.clientId() == null && !ClientPlaceholders.occurIn(filter)) {
                    denied.add(topic);
                }
            }
        }
        return false;
    }

    /** The topics that a rule can match, for any client. */
    public static Stream<FilterLevels> topics(Rule rule) {
        return rule.topics().stream().map(ClientPlaceholders::forAnyClient).map(FilterLevels::new);
    }
}
