package dev.mqttdq.ingress.session.stored;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.ingress.session.stored.LocalSubscription.Instance;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionStoreTest {

    private static final Instance ALONE = new Instance("mqtt-dq-0", null);
    private static final Instance SHARING = new Instance("mqtt-dq-0", "group");

    @TempDir
    Path dataDir;

    @Test
    void namesTheFilterThatTheSessionHadBeforeThisProcess() {
        LocalSubscription before = subscription("a/#", Qos.EXACTLY_ONCE);
        store().begin(before);
        store().confirmOnly(before);

        List<String> earlier = store().begin(subscription("b/#", Qos.EXACTLY_ONCE));

        assertThat(earlier).containsExactly("a/#");
    }

    @Test
    void readsTheServersOfASessionAsRelease17WroteThem() throws IOException {
        Files.writeString(dataDir.resolve("sessions"), """
                #version=3
                site=a\\:1883\\ndown\\n2 a/\\#
                """);
        Files.writeString(dataDir.resolve("sessions.servers"), """
                #version=1
                site=a\\:1883 b\\:1883
                """);
        SessionStore store = new SessionStore(new DiskCatalog(dataDir), "sessions");

        LocalSubscription down = downFrom("server = \"a:1883\", fallback_servers = [\"b:1883\"]", store);

        assertThat(store.servers().lastServer("site")).isEqualTo("a:1883");
        assertThat(store.servers().undrainedOf(down))
                .containsExactly(
                        new UndrainedSession("b:1883", "site", "down", List.of("a/#"), UndrainedSession.UNDATED));
    }

    @Test
    void readsUndrainedSessionsClustersAndSourcesInVersion1() throws IOException {
        Files.writeString(dataDir.resolve("sessions"), """
                #version=3
                site=a\\:1883\\ndown\\n2 a/\\#
                """);
        Files.writeString(dataDir.resolve("sessions.undrained"), """
                #version=1
                b\\:1883\\ site=1800000000000\\nb\\:1883\\ndown\\n? old/\\#
                """);
        Files.writeString(dataDir.resolve("sessions.clusters"), """
                #version=1
                a\\:1883\\ c\\:1883=true
                """);
        Files.writeString(dataDir.resolve("sessions.sources"), """
                #version=1
                site=cloud
                """);
        SessionStore store = new SessionStore(new DiskCatalog(dataDir), "sessions");

        LocalSubscription down = downFrom("server = \"new:1883\"", store);

        assertThat(down.clientId()).isEqualTo("site");
        assertThat(store.servers().lastServer("site")).isEqualTo("a:1883");
        assertThat(store.servers().shareSessions("c:1883", "a:1883")).isTrue();
        assertThat(store.servers().undrainedOf(down))
                .containsExactly(new UndrainedSession("b:1883", "site", "down", List.of("old/#"), 1_800_000_000_000L));
    }

    private static LocalSubscription downFrom(String remote, SessionStore store) {
        BrokerSettings cloud = ConfigurationSources.hocon("remotes.cloud { " + remote + " }")
                .load()
                .broker("cloud");
        return LocalSubscription.of("down", null, cloud, Selection.of(new TopicFilter("a/#")), ALONE, store);
    }

    @Test
    void readsAConnectionLimitInVersion1UntilItsSessionEnds() throws IOException {
        BrokerSettings cloud = ConfigurationSources.hocon(
                        "remotes.cloud { server = \"broker:1883\", clientid_prefix = mqtt-dq- }")
                .load()
                .broker("cloud");
        Files.writeString(dataDir.resolve("sessions"), """
                #version=3
                site=broker\\:1883\\na\\n2 x/\\#
                """);
        Files.writeString(dataDir.resolve("sessions.exclusive"), """
                #version=1
                remotes.cloud@broker\\:1883=site
                """);
        SessionStore store = new SessionStore(new DiskCatalog(dataDir), "sessions");

        assertThat(store.exclusiveClientId(cloud)).contains("site");

        store.ended("site");
        assertThat(store.exclusiveClientId(cloud)).isEmpty();
    }

    @Test
    void readsTheMembersOfASharedSessionInVersion1() throws IOException {
        Files.writeString(dataDir.resolve("sessions"), """
                #version=3
                device=broker\\:1883\\na\\n2 x/\\#
                """);
        Files.writeString(dataDir.resolve("sessions.shared"), """
                #version=1
                device\\u0000b=broker\\:1883\\nb\\n2 y/\\#
                """);
        SessionStore store = new SessionStore(new DiskCatalog(dataDir), "sessions");

        assertThat(store.members("device", "broker:1883")).isEqualTo(Map.of("device", "a", "device\0b", "b"));
        assertThat(store.filters("device\0b")).containsExactly("y/#");
        assertThat(store.hasOtherMembers("device\0b", "broker:1883")).isTrue();

        store.ended("device");
        assertThat(store.hasOtherMembers("device\0b", "broker:1883")).isFalse();
    }

    @Test
    void lookupByBridgeFollowsEachChange() {
        LocalSubscription session = subscription("a/#", Qos.EXACTLY_ONCE);
        String server = session.source().server();
        SessionStore store = store();
        assertThat(store.clientIds(session.bridge(), server)).isEmpty();

        store.confirmOnly(session);
        assertThat(store.clientIds(session.bridge(), server)).containsExactly(session.clientId());

        assertThat(store.claim("renamed", session.bridge(), server)).contains(session.clientId());
        assertThat(store.clientIds(session.bridge(), server)).isEmpty();

        store.ended(session.clientId());
        assertThat(store.clientIds("renamed", server)).isEmpty();
    }

    @Test
    void keepsAnEarlierFilterUntilTheNewOneIsConfirmed() {
        store().begin(subscription("a/#", Qos.EXACTLY_ONCE));
        store().begin(subscription("b/#", Qos.EXACTLY_ONCE));

        assertThat(store().begin(subscription("c/#", Qos.EXACTLY_ONCE))).containsExactlyInAnyOrder("a/#", "b/#");
    }

    @Test
    void aFilterWithAnotherQosIsNotUnsubscribed() {
        store().confirmOnly(subscription("a/#", Qos.AT_LEAST_ONCE));

        assertThat(store().confirmed(subscription("a/#", Qos.EXACTLY_ONCE))).isEmpty();
        assertThat(store().begin(subscription("a/#", Qos.EXACTLY_ONCE))).isEmpty();
    }

    @Test
    void confirmsOnlyGrantedFilters() {
        LocalSubscription subscription = subscription("a/#", Qos.EXACTLY_ONCE);

        store().begin(subscription("b/#", Qos.EXACTLY_ONCE));
        store().begin(subscription);
        assertThat(store().confirmed(subscription)).isEmpty();

        store().confirmOnly(subscription);
        assertThat(store().confirmed(subscription)).isEqualTo(subscription.filters());
    }

    @Test
    void aDrainingSessionIsListedWithoutConfirmedFilters() {
        LocalSubscription subscription = subscription("a/#", Qos.EXACTLY_ONCE);
        store().confirmOnly(subscription);

        store().leaving(subscription);

        assertThat(store().confirmed(subscription)).isEmpty();
        assertThat(store().others(List.of(), "broker:1883")).containsExactly("mqtt-dq-site");
        assertThat(store().begin(subscription("b/#", Qos.EXACTLY_ONCE))).isEmpty();
    }

    @Test
    void unusedSessionsAreListedUntilTheyEnd() {
        store().confirmOnly(subscription("a/#", Qos.EXACTLY_ONCE));

        assertThat(store().others(List.of("mqtt-dq-another"), "broker:1883")).containsExactly("mqtt-dq-site");
        assertThat(store().others(List.of("mqtt-dq-site"), "broker:1883")).isEmpty();
        assertThat(store().others(List.of(), "elsewhere:1883")).isEmpty();

        store().ended("mqtt-dq-site");
        assertThat(store().others(List.of(), "broker:1883")).isEmpty();
    }

    @Test
    void eachClusterInstanceHasItsOwnSession() {
        LocalSubscription one = subscription("a/#", Qos.EXACTLY_ONCE, SHARING);
        LocalSubscription other = subscription("a/#", Qos.EXACTLY_ONCE, new Instance("mqtt-dq-1", "group"));

        assertThat(one.clientId()).isEqualTo("mqtt-dq-site-11eeec08");
        assertThat(one.subscribedFilters()).containsExactly("$share/group/a/#");
        assertThat(other.clientId()).isNotEqualTo(one.clientId()).startsWith("mqtt-dq-site-");
        assertThat(other.subscribedFilters()).isEqualTo(one.subscribedFilters());
    }

    @Test
    void aSingleInstanceKeepsItsSessionWhenItJoinsACluster() {
        store().confirmOnly(subscription("a/#", Qos.EXACTLY_ONCE));

        LocalSubscription sharing = subscription("a/#", Qos.EXACTLY_ONCE, SHARING);

        assertThat(sharing.clientId()).isEqualTo("mqtt-dq-site");
        assertThat(store().begin(sharing)).containsExactly("a/#");
    }

    @Test
    void theLastClusterInstanceKeepsItsSession() {
        LocalSubscription sharing = subscription("a/#", Qos.EXACTLY_ONCE, SHARING);
        store().confirmOnly(sharing);

        LocalSubscription alone = subscription("a/#", Qos.EXACTLY_ONCE);

        assertThat(alone.clientId()).isEqualTo(sharing.clientId());
        assertThat(store().begin(alone)).containsExactly("$share/group/a/#");
    }

    /** Also where it was renamed again before the broker could be asked. */
    @Test
    void aBridgeKeepsItsSessionAcrossRepeatedRenames() {
        store().confirmOnly(subscription("a/#", Qos.EXACTLY_ONCE));

        assertThat(renamed("plant", "site").clientId()).isEqualTo("mqtt-dq-site");
        assertThat(renamed("factory", "plant").clientId()).isEqualTo("mqtt-dq-site");
        assertThat(renamed("site", null).clientId()).isEqualTo("mqtt-dq-site-2");
    }

    @Test
    void aBridgeKeepsItsSessionIfItsSourceIsRenamed() {
        LocalSubscription before = from("cloud");
        store().confirmOnly(before);

        assertThat(from("shore").clientId()).isEqualTo(before.clientId()).isEqualTo("mqtt-dq-cloud.site");
    }

    @Test
    void aVersion1SessionKeepsItsClientIdUnlessTheBridgeAlreadyMovedOn() throws IOException {
        String version1 = "mqtt-dq-site=broker:1883\\n2 a/#\n";
        Path file = Files.writeString(dataDir.resolve("local-sessions.properties"), version1);
        assertThat(renamed("plant", "site").clientId()).isEqualTo("mqtt-dq-site");

        Files.writeString(file, version1 + "mqtt-dq-site-2=broker:1883\\nsite\\n2 a/#\n");
        assertThat(renamed("site", null).clientId()).isEqualTo("mqtt-dq-site-2");
    }

    @Test
    void anEndedSessionGetsANewClientId() {
        store().confirmOnly(subscription("a/#", Qos.EXACTLY_ONCE));
        store().ended("mqtt-dq-site");

        assertThat(subscription("a/#", Qos.EXACTLY_ONCE, SHARING).clientId()).isEqualTo("mqtt-dq-site-11eeec08");
    }

    /** Each time from the file, as after a restart. */
    private SessionStore store() {
        return new SessionStore(new DiskCatalog(dataDir), "local-sessions.properties");
    }

    private LocalSubscription subscription(String filter, Qos qos) {
        return subscription(filter, qos, ALONE);
    }

    private LocalSubscription subscription(String filter, Qos qos, Instance instance) {
        return LocalSubscription.of("site", null, local(qos), Selection.of(new TopicFilter(filter)), instance, store());
    }

    private static BrokerSettings local(Qos qos) {
        return TestSettings.of(
                BrokerSettings.class,
                Map.of(
                        "clientidPrefix",
                        "mqtt-dq-",
                        "name",
                        "local",
                        "broker",
                        new ServerAddress("broker", 1883),
                        "subscribeQos",
                        qos));
    }

    private LocalSubscription renamed(String bridge, @Nullable String formerly) {
        Selection all = Selection.of(new TopicFilter("#"));
        return LocalSubscription.of(bridge, formerly, local(Qos.EXACTLY_ONCE), all, ALONE, store());
    }

    private LocalSubscription from(String remote) {
        BrokerSettings source = TestSettings.of(
                BrokerSettings.class,
                Map.of("clientidPrefix", "mqtt-dq-", "name", remote, "broker", new ServerAddress("broker", 1883)));
        return LocalSubscription.of("site", null, source, Selection.of(new TopicFilter("#")), ALONE, store());
    }
}
