package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An edit must outlast the pauses in a backlog of NATS, and must not wait for one because of steady traffic. */
@Tag("slow")
@Tag("simulation")
class PausedBacklogScenariosTest {

    private static final String OLD_FILTER = "a/east/#";
    private static final String BEFORE = bridge(OLD_FILTER);
    private static final String WIDENED = bridge("a/#");
    private static final int BACKLOG = 4_000;

    private ScriptedSite site;
    private int live;

    private static String bridge(String filter) {
        return """
                remotes.cloud.proto_ver = v4
                bridges.one { source = cloud, remote = local, filter_topic = "%s", remote_topic = "${topic}" }
                """.formatted(filter);
    }

    @BeforeEach
    void start(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        NatsPolicy.addTo(site.cloud, site.scheduler);
        site.start(BEFORE);
        site.stop();
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest(name = "link {0}/s, traffic {1}/s, reload {2}")
    @CsvSource({"60, 10, false", "200, 20, false", "200, 2, true", "700, 20, true", "5000, 20, true", "200, 0, true"})
    void aWiderFilterLosesNothing(int linkRate, int liveRate, boolean reload) {
        queueBacklog(linkRate);
        if (reload) {
            reloadDuringFirstPause(WIDENED);
        } else {
            site.begin(WIDENED);
        }
        publishLive(liveRate, 170);

        assertThat(receivedBacklog()).isEqualTo(BACKLOG);
        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain(OLD_FILTER);
    }

    @Test
    void aNewPrefixLosesNothing() {
        queueBacklog(200);
        reloadDuringFirstPause(BEFORE + "remotes.cloud.clientid_prefix = new-");
        publishLive(2, 170);

        assertThat(receivedBacklog()).isEqualTo(BACKLOG);
        assertThat(site.cloud.clientIds()).containsExactly("new-cloud.one");
    }

    @Test
    void anOutageDoesNotCountAsThePause() {
        queueBacklog(200);
        site.begin(WIDENED);
        publishLive(20, 25);
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofSeconds(36));
        site.uplink.setState(Link.State.UP);
        publishLive(20, 150);

        assertThat(receivedBacklog()).isEqualTo(BACKLOG);
    }

    @Test
    void anOutageDoesNotCountAsAPauseThatBeganBeforeTheEdit() {
        queueBacklog(200);
        reloadDuringFirstPause(WIDENED);
        publishLive(40, 17);
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofSeconds(34));
        site.uplink.setState(Link.State.UP);
        publishLive(20, 150);

        assertThat(receivedBacklog()).isEqualTo(BACKLOG);
    }

    @Test
    void duplicatesThatOccupyMostOfTheWindowDoNotHideTheBacklog() {
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(300));
        queueBacklog(100_000);
        site.begin(WIDENED);
        publishLive(600, 55);
        site.run();

        assertThat(receivedBacklog()).isEqualTo(BACKLOG);
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 600})
    void steadyDuplicatesDoNotProlongTheWait(int liveRate) {
        site.begin(WIDENED);
        publishLive(liveRate, 50);

        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain(OLD_FILTER);
    }

    @Test
    void theWaitEndsOnAFlappingLink() {
        queueBacklog(5_000);
        site.begin(WIDENED);
        for (int cut = 0; cut < 16; cut++) {
            site.run(ofSeconds(23));
            site.uplink.cut();
        }

        assertThat(receivedBacklog()).isEqualTo(BACKLOG);
        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain(OLD_FILTER);
    }

    @Test
    void ignoredPingsDoNotProlongTheWait() {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public boolean answersPing() {
                return false;
            }
        });
        site.begin(WIDENED);
        publishLive(50, 50);

        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain(OLD_FILTER);
    }

    @Test
    void aBridgeWithOnlyPartOfASharedWindowLosesNothing() {
        String shared = """
                remotes.cloud.clientid = site
                bridges.two { source = cloud, remote = local, filter_topic = "b/#", remote_topic = "${topic}" }
                """;
        site.start(BEFORE + shared);
        site.stop();
        IntStream.range(0, 5_000)
                .forEach(number -> site.cloud.publish(number % 5 < 3 ? "a/east/old" : "b/x", "n" + number));
        site.begin(WIDENED + shared);
        publishLive(20, 130);

        assertThat(receivedBacklog()).isEqualTo(3_000);
    }

    private void queueBacklog(int linkRate) {
        site.uplink.timePerPacket = ofSeconds(1).dividedBy(linkRate);
        IntStream.range(0, BACKLOG).forEach(number -> site.cloud.publish("a/east/old", "n" + number));
    }

    private void reloadDuringFirstPause(String settings) {
        site.begin(BEFORE);
        site.run(ofSeconds(10));
        site.reload(settings);
    }

    private void publishLive(int rate, int seconds) {
        int before = live;
        for (int tenth = 1; tenth <= seconds * 10; tenth++) {
            while (live - before < tenth * rate / 10) {
                site.cloud.publish("a/east/live", "n" + live++);
            }
            // Out of step with the service's timers.
            site.run(ofMillis(101));
        }
    }

    private long receivedBacklog() {
        return site.local.values("a/east/old").stream().distinct().count();
    }
}
