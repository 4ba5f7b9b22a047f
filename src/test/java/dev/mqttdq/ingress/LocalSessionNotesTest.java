package dev.mqttdq.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.config.TestSettings;
import dev.mqttdq.ingress.LocalSubscription.Instance;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.store.disk.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalSessionNotesTest {

    private static final Instance ALONE = new Instance("mqtt-dq-0", null);
    private static final Instance SHARING = new Instance("mqtt-dq-0", "group");

    @TempDir
    Path dataDir;

    @Test
    void namesTheFilterThatTheSessionHadBeforeThisProcess() {
        LocalSubscription before = subscription("a/#", Qos.EXACTLY_ONCE);
        notes().begin(before);
        notes().settled(before);

        List<String> earlier = notes().begin(subscription("b/#", Qos.EXACTLY_ONCE));

        assertThat(earlier).containsExactly("a/#");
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
        LocalSessionNotes notes = new LocalSessionNotes(new DiskCatalog(dataDir), "sessions");

        assertThat(notes.members("device", "broker:1883")).isEqualTo(Map.of("device", "a", "device\0b", "b"));
        assertThat(notes.filters("device\0b")).containsExactly("y/#");
        assertThat(notes.hasOtherMembers("device\0b", "broker:1883")).isTrue();

        notes.ended("device");
        assertThat(notes.hasOtherMembers("device\0b", "broker:1883")).isFalse();
    }

    @Test
    void lookupByBridgeFollowsEachChange() {
        LocalSubscription session = subscription("a/#", Qos.EXACTLY_ONCE);
        String server = session.source().server();
        LocalSessionNotes notes = notes();
        assertThat(notes.clientIds(session.bridge(), server)).isEmpty();

        notes.settled(session);
        assertThat(notes.clientIds(session.bridge(), server)).containsExactly(session.clientId());

        assertThat(notes.claim("renamed", session.bridge(), server)).contains(session.clientId());
        assertThat(notes.clientIds(session.bridge(), server)).isEmpty();

        notes.ended(session.clientId());
        assertThat(notes.clientIds("renamed", server)).isEmpty();
    }

    @Test
    void keepsAnEarlierFilterUntilTheNewOneIsSettled() {
        notes().begin(subscription("a/#", Qos.EXACTLY_ONCE));
        notes().begin(subscription("b/#", Qos.EXACTLY_ONCE));

        assertThat(notes().begin(subscription("c/#", Qos.EXACTLY_ONCE))).containsExactlyInAnyOrder("a/#", "b/#");
    }

    @Test
    void aFilterWithAnotherQosIsNotUnsubscribed() {
        notes().settled(subscription("a/#", Qos.AT_LEAST_ONCE));

        assertThat(notes().confirmed(subscription("a/#", Qos.EXACTLY_ONCE))).isEmpty();
        assertThat(notes().begin(subscription("a/#", Qos.EXACTLY_ONCE))).isEmpty();
    }

    @Test
    void holdsOnlyWhatIsSettled() {
        LocalSubscription subscription = subscription("a/#", Qos.EXACTLY_ONCE);

        notes().begin(subscription("b/#", Qos.EXACTLY_ONCE));
        notes().begin(subscription);
        assertThat(notes().confirmed(subscription)).isEmpty();

        notes().settled(subscription);
        assertThat(notes().confirmed(subscription)).isEqualTo(subscription.filters());
    }

    @Test
    void aSessionThatIsBeingLeftHoldsNothingButIsKnown() {
        LocalSubscription subscription = subscription("a/#", Qos.EXACTLY_ONCE);
        notes().settled(subscription);

        notes().leaving(subscription);

        assertThat(notes().confirmed(subscription)).isEmpty();
        assertThat(notes().others(List.of(), "broker:1883")).containsExactly("mqtt-dq-site");
        assertThat(notes().begin(subscription("b/#", Qos.EXACTLY_ONCE))).isEmpty();
    }

    @Test
    void sessionsThatNobodyNeedsAreNamedUntilTheyHaveEnded() {
        notes().settled(subscription("a/#", Qos.EXACTLY_ONCE));

        assertThat(notes().others(List.of("mqtt-dq-another"), "broker:1883")).containsExactly("mqtt-dq-site");
        assertThat(notes().others(List.of("mqtt-dq-site"), "broker:1883")).isEmpty();
        assertThat(notes().others(List.of(), "elsewhere:1883")).isEmpty();

        notes().ended("mqtt-dq-site");
        assertThat(notes().others(List.of(), "broker:1883")).isEmpty();
    }

    @Test
    void eachOfSeveralInstancesHasASessionOfItsOwn() {
        LocalSubscription one = subscription("a/#", Qos.EXACTLY_ONCE, SHARING);
        LocalSubscription other = subscription("a/#", Qos.EXACTLY_ONCE, new Instance("mqtt-dq-1", "group"));

        assertThat(one.clientId()).isEqualTo("mqtt-dq-site-11eeec08");
        assertThat(one.subscribedFilters()).containsExactly("$share/group/a/#");
        assertThat(other.clientId()).isNotEqualTo(one.clientId()).startsWith("mqtt-dq-site-");
        assertThat(other.subscribedFilters()).isEqualTo(one.subscribedFilters());
    }

    @Test
    void anInstanceThatWasAloneKeepsItsSessionAmongSeveral() {
        notes().settled(subscription("a/#", Qos.EXACTLY_ONCE));

        LocalSubscription sharing = subscription("a/#", Qos.EXACTLY_ONCE, SHARING);

        assertThat(sharing.clientId()).isEqualTo("mqtt-dq-site");
        assertThat(notes().begin(sharing)).containsExactly("a/#");
    }

    @Test
    void theLastOfSeveralInstancesKeepsItsSession() {
        LocalSubscription sharing = subscription("a/#", Qos.EXACTLY_ONCE, SHARING);
        notes().settled(sharing);

        LocalSubscription alone = subscription("a/#", Qos.EXACTLY_ONCE);

        assertThat(alone.clientId()).isEqualTo(sharing.clientId());
        assertThat(notes().begin(alone)).containsExactly("$share/group/a/#");
    }

    /** Also where it was renamed again before the broker could be asked. */
    @Test
    void aRenamedBridgeKeepsItsSessionHoweverOftenThatHappens() {
        notes().settled(subscription("a/#", Qos.EXACTLY_ONCE));

        assertThat(renamed("plant", "site").clientId()).isEqualTo("mqtt-dq-site");
        assertThat(renamed("factory", "plant").clientId()).isEqualTo("mqtt-dq-site");
        assertThat(renamed("site", null).clientId()).isEqualTo("mqtt-dq-site-2");
    }

    @Test
    void aBridgeKeepsItsSessionWhereItsSourceHasAnotherName() {
        LocalSubscription before = from("cloud");
        notes().settled(before);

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
    void aSessionThatHasEndedIsNamedAnew() {
        notes().settled(subscription("a/#", Qos.EXACTLY_ONCE));
        notes().ended("mqtt-dq-site");

        assertThat(subscription("a/#", Qos.EXACTLY_ONCE, SHARING).clientId()).isEqualTo("mqtt-dq-site-11eeec08");
    }

    /** Each time from the file, as after a restart. */
    private LocalSessionNotes notes() {
        return new LocalSessionNotes(new DiskCatalog(dataDir), "local-sessions.properties");
    }

    private LocalSubscription subscription(String filter, Qos qos) {
        return subscription(filter, qos, ALONE);
    }

    private LocalSubscription subscription(String filter, Qos qos, Instance instance) {
        return LocalSubscription.of("site", null, local(qos), Selection.of(new TopicFilter(filter)), instance, notes());
    }

    private static BrokerSettings local(Qos qos) {
        return TestSettings.of(
                BrokerSettings.class,
                Map.of("name", "local", "broker", new ServerAddress("broker", 1883), "subscribeQos", qos));
    }

    private LocalSubscription renamed(String bridge, @Nullable String formerly) {
        Selection all = Selection.of(new TopicFilter("#"));
        return LocalSubscription.of(bridge, formerly, local(Qos.EXACTLY_ONCE), all, ALONE, notes());
    }

    private LocalSubscription from(String remote) {
        BrokerSettings source = TestSettings.of(
                BrokerSettings.class, Map.of("name", remote, "broker", new ServerAddress("broker", 1883)));
        return LocalSubscription.of("site", null, source, Selection.of(new TopicFilter("#")), ALONE, notes());
    }
}
