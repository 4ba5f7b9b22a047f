package dev.mqttdq.simulation;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How exactly a bridge's complete period follows events. {@link ProofSeedsTest} checks that it is never false. */
@Tag("slow")
@Tag("ci")
class ProofScenariosTest {

    private static final String PLAIN = ProofSite.bridge("up", "max_publish_retries = 2");

    /** The period lags this much at most while nothing waits. */
    private static final Duration LAG = ofSeconds(7);

    private Path directory;
    private ProofSite shop;
    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path temporary) {
        SimulatedDisk.assumeSupported();
        directory = temporary;
        shop = new ProofSite(directory);
        site = shop.site;
    }

    @AfterEach
    void close() {
        if (shop != null) {
            shop.close();
        }
    }

    private CompletenessReport start(String settings) {
        site.begin(settings);
        shop.run(ofMinutes(2));
        return shop.claim();
    }

    private void assertUntil(Instant expected) {
        assertThat(shop.claim().completeUntil()).isBetween(expected.minus(LAG), expected);
    }

    private void assertBeginsAfter(Instant lost, String reason) {
        assertThat(shop.claim().completeFrom()).isAfter(lost).isBefore(lost.plusSeconds(3));
        assertThat(shop.claim().completeReason()).isEqualTo(reason);
    }

    private Instant queueDuringOutage() {
        site.uplink.setState(Link.State.REFUSING);
        shop.run(ofMinutes(1));
        Instant published = shop.publish();
        shop.run(ofMinutes(1));
        return published;
    }

    @Test
    void thePeriodBeginsAtTheFirstSubscription() {
        site.loopback.setState(Link.State.REFUSING);
        assertThat(start(PLAIN)).isEqualTo(CompletenessReport.NONE);

        site.loopback.setState(Link.State.UP);
        site.runUntil(() -> site.bridge("up").localConnected());
        Instant subscribed = shop.now();
        shop.run(ofMinutes(1));

        assertThat(shop.claim().completeFrom()).isBetween(subscribed.minusSeconds(1), subscribed.plusSeconds(1));
        assertThat(shop.claim().completeReason()).isEqualTo("new");
        assertThat(shop.claim().doubts()).isEmpty();
        assertUntil(shop.now());
    }

    @Test
    void anOutageHoldsItsEndAtTheOldestUnconfirmedMessage() {
        Instant from = start(PLAIN).completeFrom();

        Instant oldest = queueDuringOutage();
        assertUntil(oldest);

        site.uplink.setState(Link.State.UP);
        shop.run(ofMinutes(1));
        assertUntil(shop.now());
        assertThat(shop.claim().completeFrom()).isEqualTo(from);
    }

    @Test
    void aPauseHoldsItsEnd() {
        start(PLAIN);
        site.pause("up", true);

        Instant held = shop.publish();
        shop.run(ofMinutes(1));

        assertUntil(held);
    }

    @Test
    void whileTheSourceIsAwayItsEndStaysUntilTheBacklogOfThatTimeIsConfirmed() {
        start(PLAIN);
        Instant left = shop.now();
        site.loopback.setState(Link.State.REFUSING);
        site.uplink.setState(Link.State.REFUSING);
        shop.run(ofMinutes(1));
        shop.publish();
        shop.run(ofMinutes(1));

        site.loopback.setState(Link.State.UP);
        shop.run(ofMinutes(2));
        assertThat(site.bridge("up").counts().enqueue()).isOne();
        assertUntil(left);

        site.uplink.setState(Link.State.UP);
        shop.run(ofMinutes(1));
        assertUntil(shop.now());
    }

    @Test
    void aSilentFailureOfTheLinkToARemoteSourceHoldsItsEnd() {
        shop.name = "prices";
        start("bridges.prices { source = cloud, remote = local, filter_topic = \"prices/#\" }");
        site.uplink.setState(Link.State.SILENT);
        Instant published = shop.now();
        site.cloud.publish("prices/list", "new");

        shop.run(ofMinutes(5));
        assertThat(shop.claim().completeUntil()).isBeforeOrEqualTo(published);

        site.uplink.setState(Link.State.UP);
        shop.run(ofMinutes(4));
        assertThat(site.local.values("prices/#")).containsExactly("new");
        assertThat(ProofSite.covers(shop.claim(), published)).isTrue();
    }

    @Test
    void aSourceThatNeverPausesDoesNotHoldItsEndForEver() {
        shop.name = "prices";
        start("bridges.prices { source = cloud, remote = local, filter_topic = \"prices/#\" }");
        for (int i = 0; i < 3_000; i++) {
            site.cloud.publish("prices/list", "new");
            site.run(Duration.ofMillis(300));
        }

        assertUntil(shop.now());
    }

    @Test
    void aDeadLetterSpoilsOnlyTheTimeUpToItsArrival() {
        start(PLAIN);
        site.uplink.setState(Link.State.REFUSING);
        Instant denied = shop.publish(ProofSite.DENIED, 0, 0);
        shop.run(ofMinutes(10));

        site.uplink.setState(Link.State.UP);
        shop.run(ofMinutes(2));

        assertBeginsAfter(denied, "dead");
        assertUntil(shop.now());
    }

    @Test
    void anExpiredMessageIsALoss() {
        start(PLAIN);
        site.uplink.setState(Link.State.REFUSING);
        Instant expiring = shop.publish("receipts/a", 0, 10);
        shop.run(ofMinutes(1));

        site.uplink.setState(Link.State.UP);
        shop.run(ofMinutes(1));

        assertBeginsAfter(expiring, "expired");
    }

    @Test
    void aLostImportCountsAsLostNow() {
        start(PLAIN);
        queueDuringOutage();
        shop.insert("receipts/imported", ofSeconds(30), false);
        shop.run(ofMinutes(1));

        assertThat(site.delete("up", stored -> stored.message().topic().endsWith("imported")))
                .isOne();

        assertBeginsAfter(shop.now(), "deleted");
    }

    @Test
    void aMessageThatCannotBeStoredIsALossThatSurvivesAKill() {
        start(ProofSite.bridge("up", "max_hops = 1"));
        Instant looped = shop.now();
        site.local.model.route(ProofSite.forwardedTwice(), null);
        shop.run(ofSeconds(1));
        assertBeginsAfter(looped, "dropped");

        site.kill(true);

        assertThat(start(PLAIN).completeFrom()).isAfter(looped);
    }

    @Test
    void aMissingFileOfTheQueueIsALoss() throws IOException {
        start(PLAIN);
        Instant lost = queueDuringOutage();
        site.stop();
        try (Stream<Path> files = Files.walk(directory.resolve("data-0"))) {
            List<Path> segments =
                    files.filter(file -> file.toString().endsWith(".seg")).toList();
            assertThat(segments).isNotEmpty();
            for (Path segment : segments) {
                Files.delete(segment);
            }
        }

        CompletenessReport claim = start(PLAIN);

        assertThat(claim.completeFrom()).isAfter(lost);
        assertThat(claim.completeReason()).isEqualTo("damaged");
    }

    @ParameterizedTest
    @CsvSource({"always, true, true", "always, false, true", "os, true, false", "os, false, true"})
    void aRestartKeepsThePeriodUnlessItMayHaveLostMessages(String sync, boolean powerFails, boolean kept) {
        String settings = ProofSite.bridge("up", "queue.sync = " + sync);
        Instant from = start(settings).completeFrom();
        if (powerFails) {
            site.kill(true);
        } else {
            site.stop();
        }

        CompletenessReport claim = start(settings);

        assertThat(claim.completeFrom().equals(from)).isEqualTo(kept);
        assertThat(claim.completeReason()).isEqualTo(kept ? "new" : "unknown");
    }

    @Test
    void aPowerFailureInAnOutageKeepsTheEndOfThePeriod() {
        start(PLAIN);
        site.run(ofMinutes(30));
        Instant oldest = queueDuringOutage();
        site.run(ofMinutes(15));

        site.kill(true);
        site.uplink.setState(Link.State.REFUSING);
        start(PLAIN);

        assertUntil(oldest);
    }

    @Test
    void aLossUnderAClockInThePastGivesNoPeriodUntilTheClockIsSet() {
        start(PLAIN);
        site.stop();
        shop.clockError = ofDays(-400);
        start(PLAIN);
        Instant denied = shop.publish(ProofSite.DENIED, 0, 0);
        shop.run(ofMinutes(1));
        assertThat(shop.claim()).isEqualTo(CompletenessReport.NONE);

        shop.clockError = Duration.ZERO;
        shop.run(ofSeconds(5));

        assertBeginsAfter(denied, "dead");
    }

    /** Without a clock battery, a gateway boots with the time of its last shutdown, or with a fixed date. */
    @ParameterizedTest
    @ValueSource(ints = {10, 11, 10_000})
    void nightlyBootsWithAWrongClockKeepThePeriod(int hoursBehind) {
        Instant from = start(PLAIN).completeFrom();
        for (int night = 0; night < 3; night++) {
            shop.publish();
            site.kill(true);
            site.run(ofHours(10));
            shop.clockError = ofHours(-hoursBehind);
            start(PLAIN);
            shop.clockError = Duration.ZERO;
            shop.run(ofMinutes(1));

            assertThat(shop.claim().completeFrom()).isEqualTo(from);
            assertUntil(shop.now());
        }
    }

    @Test
    void aRenameDuringARestartContinuesThePeriod() {
        Instant from = start(PLAIN).completeFrom();
        Instant oldest = queueDuringOutage();
        site.stop();

        shop.name = "receipts";
        start(ProofSite.bridge("receipts", "renamed_from = up"));

        assertThat(shop.claim().completeFrom()).isEqualTo(from);
        assertUntil(oldest);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bridges.up.enable = false", "bridges.up.queue.base_dir = elsewhere"})
    void aBacklogThatIsLeftBehindEndsThePeriod(String edit) {
        start(PLAIN);
        Instant orphaned = queueDuringOutage();

        site.reload(PLAIN + edit);
        site.uplink.setState(Link.State.UP);
        shop.run(ofMinutes(1));
        site.reload(PLAIN + edit.replace("false", "true"));
        shop.run(ofMinutes(1));

        assertThat(shop.unconfirmed()).isOne();
        assertThat(shop.claim().completeFrom()).isAfter(orphaned);
        assertUntil(shop.now());
    }

    @Test
    void aBridgeThatWasRemovedClaimsNothingForThatTime() {
        start(PLAIN);
        site.reload("");
        site.run();
        Instant missed = shop.publish();
        site.run();

        site.reload(PLAIN);
        shop.run(ofMinutes(1));

        assertThat(shop.claim().completeFrom()).isAfter(missed);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "bridges.up { source = cloud, remote = local, deadline = 20s } | it has a deadline",
                "bridges.up.topic_interval_ms = 1000 | it has topic_interval_ms",
                "bridges.up.queue.keep = latest | it has queue.keep = latest",
                "bridges.up.queue.max_age = 1d | it has queue.max_age",
                "bridges.up.queue.store_qos0 = false | it has queue.store_qos0 = false",
                "bridges.up.remote_qos = 0 | it has remote_qos = 0",
                "local.subscribe_qos = 0 | its source has subscribe_qos = 0"
            })
    void aSettingThatSkipsMessagesAllowsNoClaimForItsTime(String setting, String why) {
        start(PLAIN);

        site.reload(PLAIN + setting);
        shop.run(ofSeconds(30));
        assertThat(shop.claim()).isEqualTo(CompletenessReport.of(null, why));

        Instant ended = shop.now();
        site.reload(PLAIN);
        shop.run(ofSeconds(30));
        assertThat(shop.claim().completeFrom()).isAfter(ended);
        assertThat(shop.claim().completeReason()).isEqualTo("settings");
    }

    @Test
    void aClusterMakesNoClaim() {
        site.clustered = true;

        assertThat(start(PLAIN).noClaim()).isEqualTo("it runs in a cluster");
    }

    @Test
    void aLostSessionIsADoubtThatSurvivesAPowerFailure() {
        Instant from = start(PLAIN).completeFrom();
        Instant restarted = shop.now();
        site.local.restart();
        shop.run(ofSeconds(30));

        site.kill(true);
        CompletenessReport claim = start(PLAIN);

        assertThat(claim.completeFrom()).isEqualTo(from);
        assertThat(claim.doubts()).containsOnlyKeys("session_lost");
        assertThat(claim.doubts().get("session_lost")).isBetween(restarted.minusSeconds(1), restarted.plusSeconds(30));
    }

    @Test
    void aRefusedFilterIsADoubt() {
        start(PLAIN);
        site.local.refused.add("secret/#");

        site.reload(PLAIN + "bridges.up.filter_topic = [\"receipts/#\", \"secret/#\"]");
        shop.run(ofMinutes(1));

        assertThat(shop.claim().doubts()).containsOnlyKeys("filter_refused");
    }

    @Test
    void steadyQos0TrafficIsADoubtThatWritesLittleAndSurvivesAPowerFailure() throws IOException {
        start(PLAIN);
        Instant last = shop.now();
        String file = "";
        for (int i = 0; i < 100; i++) {
            last = shop.now();
            site.local.model.route(Publication.of("receipts/a", "unconfirmed", 0, false), null);
            site.run(ofSeconds(5));
            file = i == 2 ? claimFile() : file;
        }
        assertThat(claimFile()).isEqualTo(file);

        site.kill(true);

        assertThat(start(PLAIN).doubts().get("qos0")).isBetween(last, shop.now());
    }

    @Test
    void anOverflowThatGoesOnWritesNoFile() {
        start(ProofSite.bridge("up", "buffer_pool_size = 1, queue { max_total_bytes = 64KB, compress = false }"));
        site.uplink.setState(Link.State.REFUSING);
        for (int i = 0; i < 100; i++) {
            shop.publish("receipts/a", 10_000, 0);
            shop.run(ofSeconds(5));
            assertThat(Files.exists(claimPath()))
                    .isEqualTo(shop.claim().completeReason().equals("new"));
        }
        assertThat(shop.claim().completeReason()).isEqualTo("dropped");

        site.run(ofMinutes(2));
        assertThat(claimPath()).exists();
    }

    @Test
    void anOrdinaryHourWritesNoFile() throws IOException {
        start(PLAIN);
        String file = claimFile();

        for (int i = 0; i < 60; i++) {
            shop.publish();
            site.run(ofHours(1).dividedBy(60));
        }

        assertThat(claimFile()).isEqualTo(file);
    }

    @Test
    void aTopicThatHasLostItsSubscriberIsADoubtForAsLongAsThatLasts() {
        shop.hasSubscriber = false;
        start(PLAIN);
        site.local.publish("receipts/never-read", "1");
        site.run();
        assertThat(shop.claim().doubts()).isEmpty();

        shop.hasSubscriber = true;
        site.local.publish("receipts/a", "2");
        site.run();
        shop.hasSubscriber = false;
        site.duringOutage(() -> site.local.publish("receipts/a", "3"));
        site.run(ofMinutes(10));
        Instant later = shop.now();
        site.local.publish("receipts/a", "4");
        site.run();

        assertThat(shop.claim().doubts().get("unheard")).isAfter(later.minusSeconds(1));
    }

    private Path claimPath() {
        return directory.resolve("data-0/bridge.complete/up.properties");
    }

    private String claimFile() throws IOException {
        return Files.readString(claimPath());
    }
}
