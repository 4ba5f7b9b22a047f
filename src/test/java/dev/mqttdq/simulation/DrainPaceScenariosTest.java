package dev.mqttdq.simulation;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How fast a backlog reaches the remote with default settings, in virtual time. */
class DrainPaceScenariosTest {

    private static final String PLAIN = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            """;

    /** What mosquitto queues for a subscriber by default. */
    private static final int SUBSCRIBER_QUEUE = 1_000;

    private static final long SECOND = ofSeconds(1).toNanos();

    private ScriptedSite site;

    /** When the remote received each message. */
    private final List<Long> arrivals = new ArrayList<>();

    private int published;
    private String padding = "";
    private IntFunction<String> topics = index -> "a/" + index % 20;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public void routed(Publication message) {
                arrivals.add(site.scheduler.nanoTime());
            }
        });
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aPollersBurstsReachASlowSubscriber() {
        startAndLoseTheRemote(PLAIN);
        for (int burst = 0; burst < 5; burst++) {
            publish(600);
            site.run(ofMinutes(1));
        }

        drain(0);

        assertThat(receivedBySubscriberThatTakes(250)).isEqualTo(3_000);
    }

    @Test
    @Tag("slow")
    void aFastSourceReachesASubscriberWithRoomForThreeTimesItsRate() {
        startAndLoseTheRemote(PLAIN);
        publishSteadily(400, 40);

        drain(400);

        assertThat(receivedBySubscriberThatTakes(1_200)).isEqualTo(published);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"10, 300", "500, 40", "5000, 20"})
    void aDrainTakesNoLongerThanItsOutageAndStaysNearTheInputRate(int perSecond, int outageSeconds) {
        startAndLoseTheRemote(PLAIN);
        publishSteadily(perSecond, outageSeconds);

        Duration took = drain(perSecond);

        assertThat(took).isLessThanOrEqualTo(ofSeconds(outageSeconds + 10));
        assertThat(peakPerSecond()).isLessThanOrEqualTo(Math.max(250, 3 * perSecond));
    }

    @Test
    @Tag("slow")
    void aFullQueueDropsNothingMoreOnceItDrains() {
        // Three quarters of the input go to one partition.
        topics = index -> "a/" + (index % 4 == 0 ? index / 4 % 20 : 0);
        // With a tiny limit, the files' overhead would outweigh the messages.
        padding = " ".repeat(500);
        startAndLoseTheRemote(PLAIN + "bridges.up.queue { max_total_bytes = 8MB, compress = false }");
        publishSteadily(500, 60);
        site.uplink.setState(Link.State.UP);
        site.runUntil(() -> !arrivals.isEmpty());
        publishSteadily(500, 1);
        assertThat(site.cloud.values("a/0")).hasSizeGreaterThan(375);
        long dropped = site.bridge("up").counts().drop();

        drain(500);

        assertThat(site.bridge("up").counts().drop()).isPositive().isEqualTo(dropped);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aLiveBurstBesideADeniedTopicIsNotPaced() {
        Restrictions acl = new Restrictions(site.scheduler);
        acl.denies = "a/denied"::equals;
        site.cloud.model.policies.add(acl);
        site.start(PLAIN);
        site.local.publish("a/denied", "old");
        site.run(ofMinutes(10));

        publish(1_000);
        site.run(ofSeconds(2));

        assertThat(arrivals).hasSize(1_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"max_publish_rate = 0", "max_publish_rate = 5000"})
    @Tag("slow")
    @Tag("ci")
    void aWrittenRateReplacesThePaceDuringADrain(String rate) {
        collectOldBacklog(PLAIN);
        site.uplink.setState(Link.State.UP);
        site.runUntil(() -> !arrivals.isEmpty());

        site.reload(PLAIN + "bridges.up." + rate);
        site.run(ofSeconds(1));

        assertThat(arrivals).hasSize(published);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theStatusIsOkAndShowsThePaceAndTheEndOfTheDrain() {
        collectOldBacklog(PLAIN);
        site.uplink.setState(Link.State.UP);
        site.runUntil(() -> arrivals.size() >= 400);

        BridgeSnapshot bridge = site.bridge("up");

        assertThat(bridge.status()).isEqualTo(BridgeStatus.OK);
        assertThat(bridge.advice()).startsWith("The backlog is sent at 200 messages a second");
        assertThat(Duration.between(
                        site.scheduler.clock().instant(), bridge.outlook().drainedAt()))
                .isBetween(ofSeconds(4), ofSeconds(7));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @Tag("ci")
    void aStartWithALateClockDoesNotTakeTheBacklogForLive(boolean crash) throws IOException {
        site.systemClock = site.scheduler.clock();
        collectOldBacklog(PLAIN);
        if (crash) {
            site.crash();
        } else {
            site.stop();
        }
        site.systemClock = () -> site.scheduler.clock().instant().minus(ofDays(400));
        site.uplink.setState(Link.State.UP);

        site.start(PLAIN);

        assertThat(arrivals).hasSize(published);
        assertThat(peakPerSecond()).isLessThanOrEqualTo(250);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aReplayDoesNotRaiseItsOwnRate() {
        collectOldBacklog(PLAIN + "bridges.up.queue.keep_delivered = 24h");
        drain(0);
        site.run(ofMinutes(2));
        arrivals.clear();

        assertThat(site.replay("up").delivered()).isEqualTo(published);
        assertThat(peakPerSecond()).isLessThanOrEqualTo(250);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aScaleDownMeetsItsDeadline() {
        collectOldBacklog(PLAIN);
        site.uplink.setState(Link.State.UP);
        site.runUntil(() -> !arrivals.isEmpty());

        site.drain(ofSeconds(5));
        site.run(ofSeconds(5));

        assertThat(arrivals).hasSize(published);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theBacklogOfTheLocalBrokerAfterAStopReachesASlowSubscriber() {
        site.systemClock = site.scheduler.clock();
        site.start(PLAIN);
        site.stop();
        publishSteadily(50, 120);

        site.start(PLAIN);

        assertThat(receivedBySubscriberThatTakes(400)).isEqualTo(6_000);
    }

    @Test
    @Tag("slow")
    void aBusySiteIsCurrentAgainWithinTheLengthOfItsStop() {
        site.systemClock = site.scheduler.clock();
        site.start(PLAIN);
        site.stop();
        publishSteadily(2_000, 15);

        site.begin(PLAIN);
        publishSteadily(2_000, 15 + 10);

        assertThat(published - arrivals.size()).isLessThan(400);
    }

    @Test
    @Tag("slow")
    void aSteadyExpiryCausesNoFlood() {
        startAndLoseTheRemote(PLAIN + "bridges.up.queue.max_age = 60s");
        publishSteadily(50, 150);

        site.uplink.setState(Link.State.UP);
        publishSteadily(50, 60);

        // The messages of five seconds are about to expire, and are sent on top of the pace.
        assertThat(peakPerSecond()).isLessThanOrEqualTo(250 + 5 * 50);
        assertThat(receivedBySubscriberThatTakes(250)).isEqualTo(arrivals.size());
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void oneExpiringAlarmFloodsNoSubscriber() {
        collectOldBacklog(PLAIN);
        publish(3_000);
        MqttProperties expiry = new MqttProperties();
        expiry.add(new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, 8));
        site.local.model.route(new Publication("a/1", new byte[1], 1, false, expiry, null), null);

        site.uplink.setState(Link.State.UP);
        site.run();

        assertThat(receivedBySubscriberThatTakes(250)).isEqualTo(published);
        assertThat(site.bridge("up").counts().dropByReason()).containsOnlyKeys("expired");
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aBriefCutInADrainFloodsNoSubscriber() {
        startAndLoseTheRemote(PLAIN + "remotes.cloud.max_reconnect_delay_s = 1");
        publishSteadily(100, 110);
        site.uplink.setState(Link.State.UP);
        publishSteadily(100, 65);
        site.uplink.setState(Link.State.REFUSING);
        publishSteadily(100, 2);

        drain(100);

        assertThat(receivedBySubscriberThatTakes(250)).isEqualTo(arrivals.size());
    }

    @Test
    @Tag("slow")
    void aVehicleThatRestartsKeepsItsRaisedPaceAndPromisesNoEndOfTheDrain() throws IOException {
        String settings = PLAIN + "remotes.cloud.max_reconnect_delay_s = 1";
        startAndLoseTheRemote(settings);
        publishSteadily(50, 70);
        site.uplink.setState(Link.State.UP);
        publishSteadily(50, 6);
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofMinutes(14));
        publishSteadily(50, 130);
        site.crash();

        site.begin(settings);
        site.run(ofSeconds(5));

        BridgeSnapshot bridge = site.bridge("up");
        assertThat(bridge.link().pace()).isEqualTo(400);
        assertThat(bridge.outlook().drainedAt()).isNull();
    }

    private void startAndLoseTheRemote(String settings) {
        site.start(settings);
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofSeconds(1));
    }

    /** 1,500 messages over five minutes. */
    private void collectOldBacklog(String settings) {
        startAndLoseTheRemote(settings);
        for (int minute = 0; minute < 5; minute++) {
            publish(300);
            site.run(ofMinutes(1));
        }
    }

    /** Restores the link, and returns the time from the first arrival until the remote has caught up. */
    private Duration drain(int inputPerSecond) {
        site.uplink.setState(Link.State.UP);
        long dropped = site.bridge("up").counts().drop();
        for (int second = 0; second < 600 && published - dropped - arrivals.size() > inputPerSecond / 5; second++) {
            publishSteadily(inputPerSecond, 1);
        }
        Duration took = Duration.ofNanos(site.scheduler.nanoTime() - arrivals.get(0));
        site.run(ofSeconds(1));
        return took;
    }

    private void publishSteadily(int perSecond, int seconds) {
        for (int tenth = 0; tenth < 10 * seconds; tenth++) {
            publish(perSecond / 10);
            site.run(ofMillis(100));
        }
    }

    private void publish(int count) {
        for (int i = 0; i < count; i++) {
            site.local.publish(topics.apply(published), published++ + padding);
        }
    }

    /** The most arrivals within any one second. */
    private int peakPerSecond() {
        int peak = 0;
        int first = 0;
        for (int last = 0; last < arrivals.size(); last++) {
            while (arrivals.get(last) - arrivals.get(first) >= SECOND) {
                first++;
            }
            peak = Math.max(peak, last - first + 1);
        }
        return peak;
    }

    /** The broker drops what finds the subscriber's queue full. */
    private int receivedBySubscriberThatTakes(int perSecond) {
        int received = 0;
        double queued = 0;
        long previous = arrivals.get(0);
        for (long arrival : arrivals) {
            queued = Math.max(0, queued - (double) (arrival - previous) * perSecond / SECOND);
            previous = arrival;
            if (queued < SUBSCRIBER_QUEUE) {
                queued++;
                received++;
            }
        }
        return received;
    }
}
