package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the warnings about random ACL rules with the decisions of {@link AccessControl} for every client and topic.
 */
class AclWarningsTest {

    private static final int SEEDS = Integer.getInteger("acl.seeds", 150);
    private static final String CERTIFICATES =
            "ssl { certfile = c, keyfile = k, cacertfile = ca, verify = verify_peer }";

    /** No rule mentions z. */
    private static final List<String> NAMES = List.of("a", "b", "to-a", "z");

    @Test
    @Tag("slow")
    @Tag("ci")
    void reportsExactlyTheDenyRulesThatAnEarlierAllowRuleDefeats() {
        int defeated = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Configuration configuration = load(seed, CERTIFICATES);
            List<Rule> rules = configuration.queues().listener().rules();
            for (int index = 0; index < rules.size(); index++) {
                Rule rule = rules.get(index);
                if (rule.allow() || isFinalCatchAll(rules, index)) {
                    continue;
                }
                BiPredicate<ClientName, String> allowedEarlier = allows(rules.subList(0, index), rule.publish());
                boolean isDefeated = holdsForAny(NAMES, matches(rule).and(allowedEarlier));
                String warnings = warnings(configuration, index);
                if (isDefeated) {
                    defeated++;
                    assertThat(warnings)
                            .as("seed %d, rule %d of %s", seed, index, rules)
                            .contains("matches first");
                } else {
                    assertThat(warnings)
                            .as("seed %d, rule %d of %s", seed, index, rules)
                            .doesNotContain("allows some");
                }
            }
        }
        assertThat(defeated).isGreaterThan(SEEDS / 4);
    }

    @Test
    void reportsTheRulesThatMatchNoClient() {
        int unmatched = 0;
        for (int seed = 0; seed < SEEDS / 3; seed++) {
            boolean hasAccount = seed % 3 > 0;
            boolean anonymous = seed % 3 < 2;
            Configuration configuration =
                    load(seed, "allow_anonymous = " + anonymous + (hasAccount ? ", users.a = \"{noop}p\"" : ""));
            List<@Nullable String> users = new ArrayList<>(hasAccount ? List.of("a") : List.of());
            if (anonymous) {
                users.add(null);
            }
            List<Rule> rules = configuration.queues().listener().rules();
            for (int index = 0; index < rules.size(); index++) {
                String warnings = warnings(configuration, index);
                if (!holdsForAny(users, matches(rules.get(index)))) {
                    unmatched++;
                    assertThat(warnings)
                            .as("seed %d, %s", seed, rules.get(index))
                            .containsPattern("has no effect, because (?!listener)|anonymous clients lack");
                } else if (rules.get(index).allow()) {
                    assertThat(warnings)
                            .as("seed %d, %s", seed, rules.get(index))
                            .doesNotContainPattern("has no effect, because (?!listener)");
                }
            }
        }
        assertThat(unmatched).isGreaterThan(SEEDS / 4);
    }

    private static boolean isFinalCatchAll(List<Rule> rules, int index) {
        Rule rule = rules.get(index);
        return rule.username() == null
                && rule.clientId() == null
                && List.of("#", "$queue/#").containsAll(rule.topics())
                && rules.stream().skip(index).noneMatch(later -> later.allow() && later.publish() == rule.publish());
    }

    private static BiPredicate<ClientName, String> matches(Rule rule) {
        if (rule.allow()) {
            return allows(List.of(rule), rule.publish());
        }
        Rule everything = new Rule(true, null, null, rule.publish(), List.of("#", "$queue/#"));
        return allows(List.of(rule, everything), rule.publish()).negate();
    }

    private static BiPredicate<ClientName, String> allows(List<Rule> rules, boolean publish) {
        AccessControl access = new AccessControl(
                TestSettings.listener(Switch.ON, null, 0, 0, false, null, Duration.ZERO, Map.of(), rules),
                new Secret("peers"));
        return publish ? access::allowsPublishing : access::allows;
    }

    /** Tries every name and level that the rules can tell apart. */
    private static boolean holdsForAny(List<? extends @Nullable String> users, BiPredicate<ClientName, String> test) {
        for (String user : users) {
            for (String id : distinct("a", "b", "to-a", "y", user, "to-" + user)) {
                ClientName client = new ClientName(user, id);
                List<String> levels = distinct("a", "b", "to-a", "x", user, "to-" + user, id);
                for (String first :
                        Stream.concat(levels.stream(), Stream.of("$queue")).toList()) {
                    if (test.test(client, first)
                            || levels.stream()
                                    .map(second -> first + "/" + second)
                                    .anyMatch(topic -> test.test(client, topic) || test.test(client, topic + "/x"))) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private static List<String> distinct(@Nullable String... values) {
        return Arrays.stream(values).map(String::valueOf).distinct().toList();
    }

    private static String warnings(Configuration configuration, int index) {
        return configuration.notices().stream()
                .map(Notice::text)
                .filter(text -> text.startsWith("listener.rules[" + index + "] "))
                .collect(Collectors.joining("\n"));
    }

    private Configuration load(int seed, String settings) {
        Random random = new Random(seed);
        String rules = IntStream.range(0, 6).mapToObj(any -> rule(random)).collect(Collectors.joining("\n"));
        String text = "listener { enabled = true, %s, rules = [%s] }".formatted(settings, rules);
        return ConfigurationSources.hocon(text).loadToleratingMistakes();
    }

    private static String rule(Random random) {
        return "{ allow = %b, publish = %b, username = \"%s\", clientid = \"%s\", topics = [%s] }"
                .formatted(
                        random.nextBoolean(),
                        random.nextInt(6) > 0,
                        oneOf(random, "", "", "", "", "a", "b", "to-a", "${clientid}"),
                        oneOf(random, "", "", "", "", "", "a", "${username}", "to-${username}"),
                        random.nextInt(3) == 0 ? filter(random) + "," + filter(random) : filter(random));
    }

    private static String filter(Random random) {
        String[] levels = {"a", "b", "to-a", "+", "+", "${username}", "${clientid}", "to-${username}"};
        String first = random.nextInt(8) == 0 ? "$queue" : oneOf(random, levels);
        String second = first + "/" + oneOf(random, levels);
        return "\"" + oneOf(random, "#", first, first + "/#", second, second + "/#") + "\"";
    }

    private static String oneOf(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
