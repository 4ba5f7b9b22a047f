package dev.mqttdq.config.advice;

import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.message.FilterLevels;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** Finds the allow rule that decides first for some client and topic of a deny rule. */
public final class DefeatedDenyRules {

    private DefeatedDenyRules() {}

    /** The index of the first allow rule that defeats the deny rule at this index, even partly. */
    public static OptionalInt defeating(List<Rule> rules, int index) {
        Rule deny = rules.get(index);
        return IntStream.range(0, index)
                .filter(earlier -> defeats(rules.get(earlier), deny, rules.subList(0, earlier)))
                .findFirst();
    }

    private static boolean defeats(Rule allow, Rule deny, List<Rule> before) {
        return allow.allow()
                && !allow.selectsNobody()
                && allow.publish() == deny.publish()
                && allow.topics().stream()
                        .anyMatch(allowed -> deny.topics().stream()
                                .anyMatch(denied -> admits(allow, allowed, deny, denied, before)));
    }

    /**
     * Whether some client that both rules select can use a topic that both filters match, without being stopped by a
     * deny rule before the allow rule.
     */
    private static boolean admits(Rule allow, String allowed, Rule deny, String denied, List<Rule> before) {
        RuleClient client = new RuleClient();
        if (!client.narrowTo(allow)
                || !client.narrowTo(deny)
                || !forAnyClient(allowed).overlaps(forAnyClient(denied))) {
            return false;
        }
        String[] ones = allowed.split("/", -1);
        String[] others = denied.split("/", -1);
        List<String> common = new ArrayList<>();
        for (int i = 0; i < Math.min(ones.length, others.length); i++) {
            if (ones[i].equals("#") || others[i].equals("#")) {
                String[] narrower = ones[i].equals("#") ? others : ones;
                common.addAll(List.of(narrower).subList(i, narrower.length));
                break;
            }
            if (!ones[i].equals("+") && !others[i].equals("+") && !client.unify(ones[i], others[i])) {
                return false;
            }
            common.add(ones[i].equals("+") ? others[i] : ones[i]);
        }
        FilterLevels contested = new FilterLevels(client.fill(String.join("/", common)));
        return before.stream()
                .filter(rule -> !rule.allow() && rule.publish() == deny.publish() && client.isAlwaysSelectedBy(rule))
                .flatMap(rule -> rule.topics().stream())
                .noneMatch(topic -> new FilterLevels(client.fill(topic)).covers(contested));
    }

    private static FilterLevels forAnyClient(String filter) {
        return new FilterLevels(ClientPlaceholders.forAnyClient(filter));
    }
}
