package dev.mqttdq.listener.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.consume.Resolution;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.DispatchFixture;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.RelayOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class AccessControlTest {

    private static final List<String> TOPICS =
            List.of("d", "d/a", "d/b", "d/worker", "d/a/c", "d/b/c", "d/worker/c", "d/a/a", "d/a/c/c", "d/worker/c/c");
    private static final List<String> FILTERS = List.of(
            "#",
            "d",
            "d/#",
            "d/+",
            "d/+/c",
            "d/+/c/#",
            "d/a",
            "d/a/#",
            "d/a/c",
            "d/a/c/#",
            "d/a/+",
            "d/b/#",
            "d/worker/#",
            "+/a/#");

    private static final ClientName WORKER = new ClientName("worker", "w-1");
    private static final ClientName NOBODY = new ClientName(null, "w-1");

    @Test
    void deniesWithoutRules() {
        assertThat(access(List.of()).allows(WORKER, "$queue/orders")).isFalse();
    }

    @Test
    void deniesIfNoRuleMatches() {
        AccessControl rules = access(List.of(allow(null, "$queue/orders")));

        assertThat(rules.allows(WORKER, "$queue/orders")).isTrue();
        assertThat(rules.allows(WORKER, "$queue/other")).isFalse();
    }

    @Test
    void theFirstMatchingRuleDecides() {
        AccessControl rules =
                access(List.of(deny(null, "$queue/secret"), allow(null, "$queue/+"), deny(null, "$queue/orders")));

        assertThat(rules.allows(WORKER, "$queue/secret")).isFalse();
        assertThat(rules.allows(WORKER, "$queue/orders")).isTrue();
    }

    @Test
    void appliesUserRulesOnlyToThatUser() {
        AccessControl rules = access(List.of(allow("worker", "$queue/#")));

        assertThat(rules.allows(WORKER, "$queue/orders")).isTrue();
        assertThat(rules.allows(new ClientName("other", "w-1"), "$queue/orders"))
                .isFalse();
        assertThat(rules.allows(NOBODY, "$queue/orders")).isFalse();
    }

    @Test
    void appliesGeneralRulesToAnonymousClients() {
        AccessControl rules = access(List.of(allow(null, "$queue/#")));

        assertThat(rules.allows(NOBODY, "$queue/orders")).isTrue();
    }

    @Test
    void appliesClientIdRulesOnlyToThatClient() {
        AccessControl rules = access(List.of(new Rule(true, null, "w-1", false, List.of("$queue/#"))));

        assertThat(rules.allows(WORKER, "$queue/orders")).isTrue();
        assertThat(rules.allows(new ClientName("worker", "w-2"), "$queue/orders"))
                .isFalse();
    }

    @Test
    void aWildcardCannotBypassADenyRule() {
        AccessControl rules = access(List.of(deny(null, "secret/#"), allow(null, "#")));

        assertThat(rules.allows(WORKER, "public/#")).isTrue();
        assertThat(rules.allows(WORKER, "#")).isFalse();
        assertThat(rules.allows(WORKER, "+/keys")).isFalse();
    }

    @Test
    void plainWildcardsDoNotMatchQueues() {
        AccessControl rules = access(List.of(allow(null, "#", "+/orders")));

        assertThat(rules.allows(WORKER, "$queue/orders")).isFalse();
        assertThat(rules.allows(WORKER, "$q/orders")).isFalse();
    }

    @Test
    void placeholdersConfineEachClient() {
        AccessControl rules = access(List.of(
                allow(null, "$queue/to-${username}"),
                new Rule(true, null, "${username}", true, List.of("devices/${clientid}/#"))));
        ClientName pump = new ClientName("pump", "pump");

        assertThat(rules.allows(pump, "$queue/to-pump")).isTrue();
        assertThat(rules.allows(pump, "$queue/to-fan")).isFalse();
        assertThat(rules.allows(new ClientName("${clientid}", "pump"), "$queue/to-pump"))
                .isFalse();
        assertThat(rules.allowsPublishing(pump, "devices/pump/t")).isTrue();
        assertThat(rules.allowsPublishing(pump, "devices/fan/t")).isFalse();
        assertThat(rules.allowsPublishing(new ClientName("pump", "fan"), "devices/fan/t"))
                .isFalse();
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", "+", "#", "a/b", "a/", "/"})
    void anUnusableValueGainsNothingAndEscapesNoDenyRule(@Nullable String name) {
        ClientName client = new ClientName(name, "c");
        AccessControl allowing = access(List.of(allow(null, "d/${username}/#")));
        AccessControl denying = access(List.of(deny(null, "d/${username}/key"), allow(null, "#")));

        assertThat(List.of("d/" + name + "/key", "d/a/key", "d//key", "d/${username}/key"))
                .noneMatch(topic -> allowing.allows(client, topic) || denying.allows(client, topic));
        assertThat(denying.allows(client, "other")).isTrue();
    }

    @Test
    void aClientIdCannotSelectTheQueues() {
        assertThat(access(List.of(allow(null, "${clientid}/#")))
                        .allows(new ClientName(null, "$queue"), "$queue/orders"))
                .isFalse();
    }

    @Test
    void aCertificateStopsCountingOnceNoneIsRequired() {
        ListenerSsl required =
                new ListenerSsl(0, null, null, Path.of("ca"), null, Verify.VERIFY_PEER, "own", Duration.ofSeconds(1));
        Listener before =
                new Listener(Switch.ON, null, 0, 0, required, true, Duration.ZERO, 0, null, Map.of(), List.of());

        assertThat(new AccessControl(before, new Secret("among us")).stillAdmits(WORKER, null))
                .isTrue();
        assertThat(access(List.of()).stillAdmits(WORKER, null)).isFalse();
    }

    @Test
    void aRuleForNobodyMatchesNoClient() {
        AccessControl rules = access(List.of(new Rule(true, null, Rule.NOBODY, false, List.of("#"))));

        assertThat(rules.allows(new ClientName(null, Rule.NOBODY), "a")).isFalse();
    }

    private static AccessControl access(List<Rule> rules) {
        return new AccessControl(
                TestSettings.listener(Switch.ON, null, 0, 0, false, null, Duration.ZERO, Map.of(), rules),
                new Secret("among us"));
    }

    private static Rule allow(@Nullable String username, String... topics) {
        return new Rule(true, username, null, false, List.of(topics));
    }

    private static Rule deny(@Nullable String username, String... topics) {
        return new Rule(false, username, null, false, List.of(topics));
    }

    /**
     * The oracle applies the rules to one concrete topic. Permission for the queue's name stands for all its topics.
     */
    @Test
    void noSubscriptionReadsAGroupThatItsRulesDeny() {
        Random random = new Random(1);
        Supplier<String> anyFilter = () -> FILTERS.get(random.nextInt(FILTERS.size()));
        Supplier<String> anySubscription = () -> random.nextInt(4) == 0 ? "$queue/q" : "$queue/q/" + anyFilter.get();
        MessageQueueSettings base = DispatchFixture.settings(Map.of());
        Set<QueueTopic.Scope> reached = EnumSet.noneOf(QueueTopic.Scope.class);
        for (int round = 0; round < 5_000; round++) {
            List<Rule> rules = Stream.generate(() -> new Rule(
                            random.nextInt(3) > 0,
                            null,
                            null,
                            false,
                            List.of(anySubscription.get().replace("worker", "${username}"))))
                    .limit(3)
                    .toList();
            QueueTopic subscription = QueueTopic.parse(
                            random.nextBoolean() ? anySubscription.get() : "$share/q/" + anyFilter.get())
                    .orElseThrow();
            Set<QueueTopic.Scope> scopes = access(rules).scopes(WORKER, subscription);
            assertThat(RelayOptions.of(new RelayOptions(false, scopes).identifier())
                            .scopes())
                    .isEqualTo(scopes);
            // The queue gets its settings after the authorization.
            MessageQueueSettings queue = Records.copy(
                    MessageQueueSettings.class,
                    base,
                    Map.of("groupLevels", 1 + random.nextInt(4), "topicFilter", new TopicFilter(anyFilter.get())));
            QueueTopic.Target target = subscription
                    .targetIn(queue)
                    .filter(found -> scopes.contains(found.scope()))
                    .orElse(null);
            for (String topic : TOPICS) {
                if (target != null
                        && queue.topicFilter().matches(topic)
                        && (target.group() == null || target.group().equals(queue.groupOf(topic)))) {
                    reached.add(target.scope());
                    assertThat(rules.stream()
                                    .filter(rule -> decides(rule, topic))
                                    .findFirst()
                                    .map(Rule::allow))
                            .as("%s reads %s with %s", subscription, topic, rules)
                            .contains(true);
                }
            }
        }
        assertThat(reached).contains(QueueTopic.Scope.ALL_GROUPS, QueueTopic.Scope.ONE_GROUP);
    }

    /** A subscription displaces the consumer of the group that it reads, so both need the same permission. */
    @Test
    @Tag("slow")
    @Tag("ci")
    void noDeviceReadsOrTakesOverAGroupThatItsRulesDeny() {
        Random random = new Random(2);
        Supplier<String> anyFilter = () -> FILTERS.get(random.nextInt(FILTERS.size()));
        Set<String> reached = new TreeSet<>();
        for (int round = 0; round < 3_000; round++) {
            List<Rule> rules = Stream.generate(
                            () -> List.of("$queue/q/", "$queue/+/", "").get(random.nextInt(3))
                                    + anyFilter.get().replace("worker", "${username}"))
                    .map(topic -> new Rule(random.nextInt(3) > 0, null, null, false, List.of(topic)))
                    .limit(3)
                    .toList();
            MessageQueueSettings queue = DispatchFixture.settings(
                            Map.of("groupLevels", 2, "consumers", MessageQueueSettings.ConsumerType.DEVICES))
                    .named("q", new TopicFilter(random.nextBoolean() ? "d/#" : "d/+/c"));
            String form = List.of("", "$queue/q/", "$share/q/").get(random.nextInt(3));
            AccessControl access = access(rules);
            if (!(Resolution.of(
                            form + anyFilter.get(),
                            () -> List.of(queue),
                            name -> List.of(),
                            topic -> access.scopes(WORKER, topic))
                    instanceof Resolution.Granted granted)) {
                continue;
            }
            Resolution.Resolved resolved = granted.queues().get(0);
            Set<QueueTopic.Scope> scopes = resolved.scopes(access.scopes(WORKER, resolved.topic()));
            if (resolved.plain()) {
                assertThat(scopes).as("whatever the queue becomes").containsOnly(QueueTopic.Scope.ONE_GROUP);
            }
            List<String> displaced =
                    DispatchFixture.displacedGroups(queue, List.of("d/a", "d/b", "d/worker"), resolved.topic(), scopes);
            assertThat(displaced).hasSizeLessThanOrEqualTo(1);
            for (String topic : TOPICS) {
                if (queue.topicFilter().matches(topic) && displaced.contains(queue.groupOf(topic))) {
                    reached.add(form);
                    assertThat(rules.stream()
                                    .filter(rule -> decides(rule, topic))
                                    .findFirst()
                                    .map(Rule::allow))
                            .as("%s takes %s with %s", resolved, topic, rules)
                            .contains(true);
                    assertThat(rules.stream()
                                    .takeWhile(rule -> !decides(rule, topic))
                                    .filter(rule -> !rule.equals(deny(null, "#"))
                                            && filterOf(rule).matches(topic))
                                    .limit(1))
                            .as("%s takes %s past a plain rule of %s", resolved, topic, rules)
                            .allMatch(Rule::allow);
                }
            }
        }
        assertThat(reached).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"$queue/q/d/worker/c", "$share/q/d/worker/c"})
    void anEarlierPlainDenyRuleProtectsAGroup(String subscription) {
        QueueTopic topic = QueueTopic.parse(subscription).orElseThrow();
        Rule grant = allow(null, "$queue/#");

        for (Rule denying : List.of(deny(null, "d/worker/#"), deny("worker", "#"), deny(null, "#", "d/+/c"))) {
            assertThat(access(List.of(denying, grant)).scopes(WORKER, topic))
                    .doesNotContain(QueueTopic.Scope.ONE_GROUP)
                    .contains(QueueTopic.Scope.UNGROUPED);
            assertThat(access(List.of(grant, denying)).scopes(WORKER, topic)).contains(QueueTopic.Scope.ONE_GROUP);
        }
        for (Rule other : List.of(deny(null, "#"), deny(null, "$SYS/#", "#"), deny(null, "d/a/#"), deny("a", "#"))) {
            assertThat(access(List.of(other, grant)).scopes(WORKER, topic)).contains(QueueTopic.Scope.ONE_GROUP);
        }
        assertThat(access(List.of(deny("worker", "#"), grant)).locksOut(WORKER, false, topic.aclGroups()))
                .isTrue();
    }

    private static TopicFilter filterOf(Rule rule) {
        return new TopicFilter(rule.topics().get(0).replace("${username}", "worker"));
    }

    private static boolean decides(Rule rule, String topic) {
        TopicFilter filter = filterOf(rule);
        return filter.matches("$queue/q/" + topic) || rule.allow() && filter.matches("$queue/q");
    }
}
