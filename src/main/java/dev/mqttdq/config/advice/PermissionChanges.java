package dev.mqttdq.config.advice;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.message.FilterLevels;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says in sentences who gains and who loses access to the listener. */
public record PermissionChanges(List<String> gained, List<String> lost) {

    private static final int MAX_SENTENCES = 50;

    /** One topic of a rule. A null selector matches every client. */
    private record Entry(
            @Nullable String username, @Nullable String clientId, boolean publish, String topic) {

        boolean covers(Entry other) {
            if (publish != other.publish) {
                return false;
            }
            return selects(username, other.username)
                    && selects(clientId, other.clientId)
                    && new FilterLevels(topic).covers(new FilterLevels(other.topic));
        }

        private static boolean selects(@Nullable String selector, @Nullable String other) {
            return selector == null || selector.equals(other);
        }

        String sentence(String verb) {
            String who = username == null ? "Every user" : "The user " + username;
            String client = clientId == null ? "" : " with the client ID " + clientId;
            return who + client + " " + verb + (publish ? " publish to " : " consume ") + topic;
        }

        String loss() {
            String effect = publish ? "; such messages are refused" : "; its consumers are disconnected";
            return sentence("may no longer") + effect;
        }
    }

    public static PermissionChanges between(Listener before, Listener after) {
        Set<Entry> allowedBefore = entries(before.rules().stream().filter(Rule::allow));
        Set<Entry> allowedAfter = entries(after.rules().stream().filter(Rule::allow));
        Set<Entry> deniedBefore = entries(effectiveDenyRules(before.rules()).stream());
        Set<Entry> deniedAfter = entries(effectiveDenyRules(after.rules()).stream());

        List<String> gained = new ArrayList<>();
        beyond(allowedAfter, allowedBefore).forEach(entry -> gained.add(entry.sentence("may now")));
        beyond(deniedBefore, deniedAfter).forEach(entry -> gained.add(entry.sentence("is no longer forbidden to")));

        List<String> lost = new ArrayList<>();
        before.users().keySet().stream()
                .filter(user -> !after.users().containsKey(user))
                .forEach(user -> lost.add("The user " + user + " loses its password, and is disconnected"));
        if (before.allowAnonymous() && !after.allowAnonymous()) {
            lost.add("Anonymous clients are disconnected");
        }
        beyond(allowedBefore, allowedAfter).forEach(entry -> lost.add(entry.loss()));
        beyond(deniedAfter, deniedBefore).forEach(entry -> lost.add(entry.loss()));
        return new PermissionChanges(shortened(gained), shortened(lost));
    }

    /** The deny rules that no earlier allow rule defeats. */
    public static List<Rule> effectiveDenyRules(List<Rule> rules) {
        return IntStream.range(0, rules.size())
                .filter(index -> !rules.get(index).allow()
                        && DefeatedDenyRules.defeating(rules, index).isEmpty())
                .mapToObj(rules::get)
                .toList();
    }

    private static Set<Entry> entries(Stream<Rule> rules) {
        Set<Entry> entries = new LinkedHashSet<>();
        rules.filter(rule -> !rule.selectsNobody())
                .forEach(rule -> rule.topics()
                        .forEach(topic ->
                                entries.add(new Entry(rule.username(), rule.clientId(), rule.publish(), topic))));
        return entries;
    }

    /** The entries that none of the others covers. */
    private static Stream<Entry> beyond(Set<Entry> entries, Set<Entry> others) {
        return entries.stream()
                .filter(entry -> !others.contains(entry) && others.stream().noneMatch(other -> other.covers(entry)));
    }

    private static List<String> shortened(List<String> sentences) {
        int omitted = sentences.size() - MAX_SENTENCES;
        Stream<String> rest = omitted > 0 ? Stream.of("And " + omitted + " more") : Stream.empty();
        return Stream.concat(sentences.stream().limit(MAX_SENTENCES), rest).toList();
    }
}
