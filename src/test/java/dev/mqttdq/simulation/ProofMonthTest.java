package dev.mqttdq.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The proof raises no false alarm at a shop that loses nothing. */
@Tag("slow")
@Tag("simulation")
class ProofMonthTest {

    private static final String SETTINGS =
            ProofSite.bridge("up", "pool_size = 1") + "remotes.cloud.max_reconnect_delay_s = 60";
    private static final int OPEN_HOURS = 14;

    @Test
    void everyDayOfAMonthWithOutagesAndNightlyPowerCutsIsComplete(@TempDir Path directory) {
        SimulatedDisk.assumeSupported();
        Random random = new Random(1);
        try (ProofSite shop = new ProofSite(directory)) {
            ScriptedSite site = shop.site;
            site.start(SETTINGS);
            Instant from = shop.claim().completeFrom();
            int outageHours = 0;
            for (int day = 0; day < 31; day++) {
                for (int hour = 0; hour < OPEN_HOURS; hour++) {
                    if (outageHours == 0 && random.nextInt(20) == 0) {
                        outageHours = 1 + random.nextInt(2 * OPEN_HOURS);
                    }
                    site.uplink.setState(outageHours > 0 ? Link.State.REFUSING : Link.State.UP);
                    Instant hourBegan = shop.now();
                    for (int i = 0; i < 6; i++) {
                        shop.publish();
                        shop.run(ofMinutes(10), ofMinutes(10), any -> {});
                    }
                    assertThat(shop.claim().completeFrom()).isEqualTo(from);
                    assertThat(shop.claim().doubts()).isEmpty();
                    if (outageHours == 0) {
                        assertThat(shop.claim().completeUntil()).isAfter(hourBegan);
                    }
                    outageHours = Math.max(0, outageHours - 1);
                }
                site.kill(true);
                shop.publish();
                site.run(ofHours(24 - OPEN_HOURS));
                site.begin(SETTINGS);
            }
            site.run();

            assertThat(shop.unconfirmed()).isZero();
            assertThat(ProofSite.covers(shop.claim(), shop.now().minusSeconds(60)))
                    .isTrue();
            assertThat(shop.claim().completeFrom()).isEqualTo(from);
        }
    }
}
