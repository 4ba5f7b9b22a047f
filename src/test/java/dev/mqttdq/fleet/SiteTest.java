package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SiteTest {

    private static final Instant NOW = Instant.parse("2026-01-15T10:00:00Z");

    @ParameterizedTest
    @CsvSource({
        "40, 90, only 40 MB of disk space are free",
        "900, -1, a certificate expired at 2026-01-14T10:00:00Z",
        "900, 90,"
    })
    void lowDiskSpaceAndAnExpiredCertificateNeedAttention(long megabytes, int days, @Nullable String reason) {
        Report.Instance instance = new Report.Instance(
                null, null, null, megabytes << 20, NOW.plus(Duration.ofDays(days)), null, null, null, null, null);
        Site site = new Site("ship", true, NOW, new Report(NOW, "0.5.0", List.of(), instance), false);

        assertThat(site.reason()).isEqualTo(reason);
        assertThat(site.status(NOW)).isEqualTo(reason == null ? Site.Status.OK : Site.Status.DEGRADED);
    }

    @Test
    void anOldBacklogOfAQueueMakesASiteBehind() {
        long hour = Duration.ofHours(1).toMillis();
        Report.Instance instance = new Report.Instance(
                null, null, null, null, null, 5L, hour, new Report.Queues(0, 0, "jobs"), null, null);
        Site site = new Site("a", true, NOW, new Report(NOW, "1", List.of(), instance), false);

        assertThat(site.status(NOW.minusSeconds(60))).isEqualTo(Site.Status.BEHIND);
        assertThat(site.behind()).isEqualTo("queue jobs has an old backlog");
    }

    @Test
    void aPausedBridgeMakesASiteBehindButNotDegraded() {
        long hour = Duration.ofHours(1).toMillis();
        Report.Bridge camera =
                new Report.Bridge("camera", "ok", "Paused by an operator", 5, 0, hour, 0, 0, 0, null, null);
        Site site = new Site("a", true, NOW, new Report(NOW, "1", List.of(camera), Report.Instance.UNKNOWN), false);

        assertThat(site.status(NOW.minusSeconds(60))).isEqualTo(Site.Status.BEHIND);
        assertThat(site.behind()).isEqualTo("bridge camera has an old backlog: Paused by an operator");
    }

    @Test
    void aFailingBridgeDoesNotHideTheProblemOfItsSite() {
        Report.Bridge down = new Report.Bridge("up", "disconnected", null, 0, 0, 0, 0, 0, 0, null, null);
        Report.Instance instance = new Report.Instance(null, null, null, 40L << 20, null, null, null, null, null, null);

        assertThat(new Site("ship", true, NOW, new Report(NOW, "0.5.0", List.of(down), instance), false).reason())
                .isEqualTo("only 40 MB of disk space are free; up: disconnected");
    }
}
