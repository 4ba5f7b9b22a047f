package dev.mqttdq.simulation;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.status.Completeness.Reason;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * No claim of completeness is ever false, and the period grows again after every fault. In every fourth seed nothing is
 * lost, so the period must also keep its start. {@code -Dproof.seeds} and {@code -Dproof.firstSeed} select the seeds.
 */
@Tag("slow")
@Tag("ci")
class ProofSeedsTest {

    private static final int FAULTS_PER_SEED = 12;

    /** Over all seeds: how many audited claims had each reason. */
    private static final Map<String, Long> audited = new TreeMap<>();

    private ProofSite shop;
    private ScriptedSite site;
    private Random random;
    private String settings;
    private String formerName;
    private boolean lossless;
    private boolean batched;
    private boolean thinned;
    private int renames;
    private boolean publishing = true;

    static LongStream seeds() {
        long first = Long.getLong("proof.firstSeed", 1);
        return LongStream.range(first, first + Integer.getInteger("proof.seeds", 30));
    }

    @BeforeEach
    void create(@TempDir Path directory) {
        SimulatedDisk.assumeSupported();
        shop = new ProofSite(directory);
        site = shop.site;
    }

    @AfterEach
    void close() {
        if (shop != null) {
            shop.close();
        }
    }

    @AfterAll
    static void periodsOfEveryKindWereAudited() {
        System.out.println("Audited periods by reason: " + audited);
        assumeTrue(!audited.isEmpty() && seeds().count() >= 30, "fewer seeds may miss a kind of loss");
        assertThat(audited.keySet())
                .containsAll(Stream.of(Reason.values())
                        .filter(reason -> reason != Reason.DAMAGED)
                        .map(Reason::label)
                        .toList());
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noClaimIsFalse(long seed) {
        // Neighbouring seeds give java.util.Random similar first values.
        random = new Random(new Random(seed).nextLong());
        lossless = seed % 4 == 0;
        chooseSettings();
        site.begin(configuration());
        run(ofSeconds(10));
        Instant firstFrom = shop.claim().completeFrom();
        keepPublishing();

        for (int i = 0; i < FAULTS_PER_SEED; i++) {
            injectFault();
            run(ofMillis(pick(List.of(100, 3_000, 20_000, 70_000))));
        }

        publishing = false;
        site.uplink.setState(Link.State.UP);
        site.loopback.setState(Link.State.UP);
        run(ofMinutes(5));
        Instant last = shop.publish();
        run(ofMinutes(1));
        assertThat(ProofSite.covers(shop.claim(), last))
                .as("%s covers %s", shop.claim(), last)
                .isTrue();
        if (lossless) {
            assertThat(shop.unconfirmed()).isZero();
            assertThat(shop.claim().completeFrom()).isEqualTo(firstFrom);
            assertThat(shop.claim().doubts()).isEmpty();
        }
    }

    private void chooseSettings() {
        String mode = pick(List.of("", "", "live_first = true,", "batch.topic = " + ProofSite.BATCHES + ","));
        batched = mode.startsWith("batch");
        settings = mode
                + (batched ? "batch.receipts = " + random.nextBoolean() + "," : "")
                + "buffer_pool_size = %d, queue.commit_interval = %s, max_publish_rate = %s"
                        .formatted(pick(List.of(1, 4)), pick(List.of("0", "0", "8s")), pick(List.of("auto", "20")));
        if (!lossless) {
            settings += ", max_publish_retries = 2, queue.sync = " + pick(List.of("always", "always", "os"))
                    + pick(List.of("", ", queue { max_total_bytes = 64KB, seg_bytes = 16KB, compress = false }"));
        }
        site.local.maxInflight = pick(List.of(1, 20));
    }

    private String configuration() {
        String rename = formerName == null ? "" : "renamed_from = " + formerName + ",";
        String thinning = thinned ? "topic_interval_ms = 10000," : "";
        String receiver =
                "bridges.hq { source = cloud, remote = local, filter_topic = %s, unbatch = true, remote_topic = \"hq/${topic}\" }"
                        .formatted(ProofSite.BATCHES);
        return ProofSite.bridge(shop.name, rename + thinning + settings) + (batched ? receiver : "");
    }

    private void keepPublishing() {
        site.scheduler.after(ofMillis(pick(List.of(300, 1_500, 9_000))), () -> {
            if (publishing) {
                int expiry = lossless || random.nextInt(20) > 0 ? 0 : 15;
                shop.publish(topic(), pick(List.of(0, 0, 4_000)), expiry);
                keepPublishing();
            }
        });
    }

    private String topic() {
        return !lossless && random.nextInt(60) == 0 ? ProofSite.DENIED : "receipts/" + random.nextInt(6);
    }

    private void injectFault() {
        switch (random.nextInt(lossless ? 11 : 15)) {
            case 0, 1 -> site.uplink.setState(pick(List.of(Link.State.values())));
            case 2 ->
                during(() -> site.loopback.setState(Link.State.REFUSING), () -> site.loopback.setState(Link.State.UP));
            case 3 -> restart(() -> site.kill(false));
            case 4 -> restart(() -> site.kill(true));
            case 5 -> restart(this::stop);
            case 6 -> stepClock();
            case 7 -> rename();
            case 8 -> insert();
            case 9 -> during(() -> site.hangStorage(ofSeconds(20)), () -> run(ofSeconds(20)));
            case 10 -> site.uplink.setState(Link.State.REFUSING);
            case 11 -> fillDisk();
            case 12 -> deleteSome();
            case 13 -> thinForAWhile();
            default -> {
                // A loss that only the deletion of the claim's file can carry over the power failure.
                deleteSome();
                run(ofMillis(pick(List.of(100, 2_000))));
                restart(() -> site.kill(true));
            }
        }
    }

    private void during(Runnable begin, Runnable end) {
        begin.run();
        run(ofSeconds(pick(List.of(2, 30, 90))));
        end.run();
    }

    private void restart(Runnable end) {
        Link.State uplink = site.uplink.state();
        end.run();
        site.uplink.setState(uplink);
        site.run(ofSeconds(pick(List.of(1, 40, 400))));
        // A gateway without a clock battery boots in the past, and sets its clock later.
        boolean bootsInPast = !lossless && random.nextInt(4) == 0;
        shop.clockError = bootsInPast ? ofDays(-400) : Duration.ZERO;
        site.begin(configuration());
        run(ofSeconds(bootsInPast ? pick(List.of(5, 100)) : 2));
        shop.clockError = Duration.ZERO;
    }

    /** Keeps the disk, which knows what a later power failure can undo. */
    private void stop() {
        site.stop();
        site.kill(false);
    }

    private void stepClock() {
        during(
                () -> shop.clockError = pick(List.of(ofHours(-3), ofSeconds(-30), ofSeconds(30), ofDays(2))),
                () -> shop.clockError = Duration.ZERO);
    }

    private void rename() {
        formerName = shop.name;
        shop.name = "up" + ++renames;
        site.reload(configuration());
        run(ofSeconds(2));
    }

    private void insert() {
        Duration age = pick(List.of(ofDays(3), ofSeconds(20), ofHours(-5)));
        for (int i = 0; i < 3; i++) {
            shop.insert(topic(), age, !batched && random.nextBoolean());
        }
    }

    private void fillDisk() {
        site.disk.setExhausted(true);
        run(ofSeconds(20));
        if (random.nextBoolean()) {
            deleteSome();
        }
        run(ofSeconds(pick(List.of(1, 70))));
        site.disk.setExhausted(false);
        if (random.nextBoolean()) {
            restart(() -> site.kill(true));
        }
    }

    private void deleteSome() {
        site.uplink.setState(Link.State.REFUSING);
        run(ofSeconds(20));
        site.delete(shop.name, stored -> random.nextInt(3) == 0);
        site.uplink.setState(pick(List.of(Link.State.UP, Link.State.REFUSING)));
    }

    private void thinForAWhile() {
        if (!batched && !settings.contains("live_first")) {
            for (boolean next : List.of(true, false)) {
                thinned = next;
                site.reload(configuration());
                run(ofSeconds(30));
            }
        }
    }

    private void run(Duration duration) {
        shop.run(duration, ofSeconds(1), this::count);
    }

    private void count(CompletenessReport claim) {
        if (claim.completeFrom() != null && claim.completeFrom().isBefore(claim.completeUntil())) {
            audited.merge(claim.completeReason(), 1L, Long::sum);
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
