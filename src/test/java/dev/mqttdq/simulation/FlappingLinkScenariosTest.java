package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ingress.session.monitor.BrokerDropWatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A link with a round trip of 600 ms that is cut every 0.5 to 4 s, in virtual time. */
@Tag("slow")
@Tag("ci")
class FlappingLinkScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;
    private static final String DOWN = """
            bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
            """;

    private GatewaySite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new GatewaySite(directory);
        site.uplink = new Link(site.scheduler, site.gateway, ofMillis(300));
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void startAndFlap(int seed, String settings) throws IOException {
        site.random.setSeed(seed);
        site.start(settings);
        site.run(ofSeconds(5));
        site.uplink.onConnect = connection -> site.scheduler.after(
                ofMillis(500 + site.random.nextInt(3_500)), seed % 2 == 0 ? connection::reset : connection::close);
        site.uplink.cut();
    }

    /** The next connections end after these times, and the one after them lasts. */
    private void cutAfter(List<Integer> millis) {
        Iterator<Integer> lifetimes = millis.iterator();
        site.uplink.onConnect = connection -> {
            if (lifetimes.hasNext()) {
                site.scheduler.after(ofMillis(lifetimes.next()), connection::reset);
            }
        };
    }

    private void publishLive(int count, int qos) {
        for (int number = 0; number < count; number++) {
            site.local.model.route(ModelBroker.Publication.of("data/live", Integer.toString(number), qos, false), null);
            site.run(ofMillis(500));
        }
    }

    private boolean isSuspectedAfter(int cuts) {
        site.runUntil(ofMinutes(10), () -> site.bridge("up").connectors().get(0).reconnects() > cuts);
        return site.bridge("up").connectors().toString().contains("fails after publishing");
    }

    private List<Integer> delivered() {
        return site.cloud.values("data/live").stream()
                .map(Integer::valueOf)
                .distinct()
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void liveTrafficKeepsUp(int seed) throws IOException {
        startAndFlap(seed, UP);
        publishLive(240, 1);

        assertThat(delivered()).hasSizeGreaterThan(220).isSorted();
        assertThat(site.bridge("up").counts().drop()).isZero();
    }

    @Test
    void aRetryThatIsNotWrittenYetMakesNoSuspectsOfTheMessagesBeforeIt() throws IOException {
        site.restrictions.hangsUpOn = "data/poison"::equals;
        site.start(UP + "bridges.up.pool_size = 1");
        site.run(ofSeconds(5));
        site.local.model.route(ModelBroker.Publication.of("data/poison", "x", 2, false), null);
        site.runUntil(
                ofMinutes(2), () -> site.bridge("up").connectors().toString().contains("fails after publishing"));
        site.run(ofSeconds(2));
        int published = publishUntilWindowIsHalfDrained();

        site.uplink.cut();
        site.run(ofSeconds(3));

        // One at a time, each message would take two round trips.
        assertThat(delivered()).hasSize(published).isSorted();
    }

    /** Twelve are in flight, until a retry holds back new messages. Returns how many were published. */
    private int publishUntilWindowIsHalfDrained() {
        int published = 0;
        for (long peak = 0; peak < 12 || inflight() > 6; peak = Math.max(peak, inflight())) {
            assertThat(published).isLessThan(1_000);
            String value = Integer.toString(published++);
            site.local.model.route(ModelBroker.Publication.of("data/live", value, 2, false), null);
            site.run(ofMillis(100));
        }
        return published;
    }

    private long inflight() {
        return site.bridge("up").connectors().get(0).inflight();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 2, ''",
        "2, 2, ''",
        "3, 2, ''",
        "1, 1, 'batch { topic = b, receipts = false }'",
        "2, 1, 'batch { topic = b, receipts = false }'",
        "3, 1, 'batch { topic = b, receipts = false }'"
    })
    void aMessageThatCutsHaveParkedIsSoonRetriedOnANewConnection(int seed, int qos, String setting) throws IOException {
        startAndFlap(seed, UP + "bridges.up { %s }".formatted(setting));
        site.uplink.onConnect = connection -> site.scheduler.after(ofMillis(1_150), connection::reset);
        publishLive(1, qos);
        site.run(ofSeconds(90));
        assertThat(site.bridge("up").connectors().toString()).contains("the connection fails after publishing");

        // The site's generator also serves its disk, so an unrelated write would change these lifetimes.
        Random lifetimes = new Random(seed);
        site.uplink.onConnect = connection -> site.scheduler.after(
                ofMillis(500 + lifetimes.nextInt(3_500)), seed % 2 == 0 ? connection::reset : connection::close);

        // Without progress, each connection takes a token of the connect budget.
        int before = site.connectionAttempts;
        site.runUntil(ofMinutes(2), () -> site.bridge("up").counts().publish() == 1);
        assertThat(site.connectionAttempts - before).isLessThanOrEqualTo(8);
    }

    /** The cuts do not wait for a connection, so one that has waited for a token gets only the time until the next. */
    @ParameterizedTest
    @CsvSource({"25, 1, ''", "25, 1, 'batch { topic = b, receipts = false }'", "450, 2, ''"})
    void liveTrafficDoesNotWaitForTokens(int latencyMillis, int qos, String setting) throws IOException {
        site.uplink = new Link(site.scheduler, site.gateway, ofMillis(latencyMillis));
        site.start(UP + "bridges.up { %s }".formatted(setting));
        site.run(ofSeconds(5));
        cutRepeatedly(new Random(8));

        publishLive(240, qos);
        site.run(ofSeconds(2));

        assertThat(qos == 2 ? delivered().size() : site.bridge("up").counts().publish())
                .isEqualTo(240);
    }

    private void cutRepeatedly(Random random) {
        site.scheduler.after(ofMillis(500 + random.nextInt(3_500)), () -> {
            site.uplink.cut();
            cutRepeatedly(random);
        });
    }

    @Test
    void pubrecsAloneDoNotKeepReconnectsFree() throws IOException {
        site.start(UP + "bridges.up { pool_size = 1, remote_session = clean }");
        site.run(ofSeconds(5));
        site.uplink.onConnect = connection -> site.scheduler.after(ofMillis(1_400), connection::reset);
        site.uplink.cut();
        publishLive(240, 2);
        int before = site.connectionAttempts;

        publishLive(600, 2);

        assertThat(site.connectionAttempts - before).isBetween(1, 5 * 8);
    }

    /** Each cut comes half a round trip after the message is sent. */
    @ParameterizedTest
    @CsvSource({"8, false", "16, true"})
    void cutsThatAreTooEarlyForAResponseRaiseSuspicionLater(int cuts, boolean suspected) throws IOException {
        site.start(UP + "bridges.up { pool_size = 1, connect_on_demand = false }");
        site.run(ofSeconds(5));
        publishLive(1, 1);
        site.run(ofSeconds(5));
        site.uplink.onConnect = connection -> site.scheduler.after(ofMillis(900), connection::reset);
        site.uplink.cut();
        publishLive(1, 1);

        assertThat(isSuspectedAfter(cuts)).isEqualTo(suspected);
    }

    /** Two of three connections end before the SUBACK for the receipts, and the third before the PUBACK. */
    @Test
    void cutsThatRaiseNoSuspicionCauseNoBackOff() throws IOException {
        site.start(UP + "bridges.up.batch { topic = b, receipts = true, max_delay = 0s }");
        site.run(ofSeconds(5));
        // Reconnects are free only on a link that has made progress.
        publishLive(1, 1);
        site.run(ofSeconds(1));
        cutAfter(IntStream.range(0, 14)
                .mapToObj(connection -> connection % 3 == 2 ? 1_750 : 900)
                .toList());
        site.uplink.cut();
        publishLive(1, 1);

        site.runUntil(ofSeconds(25), () -> site.bridge("up").connectors().get(0).reconnects() > 14);
    }

    /** Each cut comes between the PUBREC and the PUBCOMP. */
    @ParameterizedTest
    @CsvSource({"8, false", "16, true"})
    void cutsAfterThePubrecRaiseSuspicionLater(int cuts, boolean suspected) throws IOException {
        site.start(UP + "bridges.up { pool_size = 1, connect_on_demand = false, remote_session = clean }");
        site.run(ofSeconds(5));
        site.uplink.onConnect = connection -> site.scheduler.after(ofMillis(1_400), connection::reset);
        site.uplink.cut();
        publishLive(1, 2);

        assertThat(isSuspectedAfter(cuts)).isEqualTo(suspected);
    }

    @Test
    void idleConnectionsDoNotDelayARareMessage() throws IOException {
        startAndFlap(1, UP);
        for (int sent = 1; sent <= 5; sent++) {
            site.run(ofMinutes(3));
            publishLive(1, 1);
            site.run(ofSeconds(10));
            assertThat(site.bridge("up").counts().publish()).isEqualTo(sent);
        }
    }

    @Test
    void restoresLeaveMostOfTheLinkToNewMessages() throws IOException {
        IntStream.range(0, 300).forEach(topic -> site.local.retain(1, "data/state/" + topic, "on"));
        startAndFlap(2, UP + "bridges.up { restore_retained = true, max_inflight = 10 }");
        publishLive(600, 1);

        assertThat(site.bridge("up").counts().enqueue() - 600).as("copies").isBetween(600L, 1_200L);
        assertThat(delivered()).hasSizeGreaterThan(540);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void theStatusBlamesNeitherTheSubscriptionNorTheClientId(int seed) throws IOException {
        startAndFlap(seed, DOWN);
        for (int number = 0; number < 240; number++) {
            site.cloud.publish("cmd/door", Integer.toString(number));
            site.run(ofMillis(500));
            assertThat(site.bridge("down").toString() + site.bridge("down").statusReason())
                    .doesNotContain("refuse", "same client ID");
        }

        assertThat(site.bridge("down").sourceReport().warnings().toString()).contains("is unstable");
        assertThat(site.local.values("cmd/door").stream().distinct()).hasSizeGreaterThan(220);
    }

    @Test
    void aFilterThatCutsHaveHeldBackIsRequestedAlthoughNoConnectionLasts() throws IOException {
        cutAfter(IntStream.range(0, 100)
                .mapToObj(connection -> connection < 5 ? 800 : 3_000)
                .toList());
        site.start(DOWN);

        site.runUntil(ofSeconds(20), () -> site.cloud.subscribeRequests.contains("cmd/#"));
    }

    @Test
    void aCutBeforeTheSubackKeepsTheDropCounterOn() throws IOException {
        cutAfter(List.of(1_400));
        site.start(DOWN + "remotes.cloud.watch_drops = true");

        site.runUntil(ofSeconds(10), () -> site.cloud.subscribeRequests.contains(BrokerDropWatch.TOPIC));
    }

    /** The cuts come before and after the broker has received the check. */
    @ParameterizedTest
    @CsvSource({"v5, 700", "v5, 1000", "v4, 700", "v4, 1000"})
    void cutsDuringTheSessionCheckDuplicateNoQos2Message(String version, int lifetimeMillis) throws IOException {
        site.start(UP + "bridges.up { remote_session = persistent, pool_size = 1, proto_ver = %s }".formatted(version));
        site.run(ofSeconds(10));
        publishLive(1, 2);
        site.run(ofMillis(500));
        cutAfter(Collections.nCopies(3, lifetimeMillis));
        site.uplink.cut();

        site.runUntil(ofSeconds(30), () -> site.bridge("up").counts().publish() == 1);
        assertThat(site.cloud.values("data/live")).containsExactly("0");
    }

    /** Each cut comes after the session check, and before the next acknowledgement. */
    @ParameterizedTest
    @CsvSource({"persistent, 4, false", "persistent, 5, true", "clean, 5, false"})
    void givingUpAPersistentSessionIsLogged(String session, int cuts, boolean logged) throws IOException {
        site.start(UP + "bridges.up { remote_session = %s, pool_size = 1 }".formatted(session));
        site.run(ofSeconds(10));
        publishLive(1, 2);
        cutAfter(Collections.nCopies(cuts, 1_400));
        site.uplink.cut();

        site.runUntil(ofSeconds(60), () -> site.bridge("up").counts().publish() == 1);
        assertThat(site.trace.toString().contains("is not resumed (5 resumed connections in a row"))
                .as("%s", site.trace)
                .isEqualTo(logged);
    }
}
