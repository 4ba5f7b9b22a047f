package dev.mqttdq.bridge.complete;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.ingress.SourceProgress;
import dev.mqttdq.status.Completeness;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a start makes of the stored claim. */
class DeliveryClaimTest {

    private static final LogId QUEUE = new LogId("/var/lib/mqtt-dq/emqx_bridge_mqtt_dq/receipts");
    private static final Instant NOW = Instant.parse("2027-01-10T07:00:00Z");

    private final StorageSettings storage =
            ConfigurationSources.hocon("""
                    remotes.hq.server = "hq:1883"
                    bridges.receipts { remote = hq, filter_topic = "receipts/#" }
                    """).load().bridges().get("receipts").queue();

    private Path file;
    private DeliveryClaim claim;

    @BeforeEach
    void restore(@TempDir Path data) throws IOException {
        file = Files.createDirectory(data.resolve("bridge.complete")).resolve("receipts.properties");
        Files.copy(Path.of("src/test/upgrade/bridge-complete-1.properties"), file);
        claim = new DeliveryClaim("receipts", new DiskCatalog(data), () -> NOW, () -> 0, Runnable::run);
    }

    @Test
    void format1IsContinued() {
        claim.prepare("shop-117", QUEUE, storage, false);

        assertThat(claim.report())
                .isEqualTo(new Completeness(
                        Instant.parse("2027-01-09T09:00:01Z"),
                        Instant.parse("2027-01-10T06:05:00Z"),
                        Reason.DEAD,
                        Map.of(Doubt.SESSION_LOST, Instant.parse("2027-01-10T06:02:00Z"))));
    }

    @ParameterizedTest
    @CsvSource({
        "node=shop-117, node=shop-118, NEW",
        "queue=/var, queue=/mnt, NEW",
        "until=17, until=18, UNKNOWN",
        "from=, from=x, UNKNOWN",
        "from=, lost=, UNKNOWN",
        "version=1, version=2, UNKNOWN"
    })
    void aFileOfAnotherSiteOrQueueOrAnUnusableOneStartsThePeriodAgain(String original, String changed, Reason reason)
            throws IOException {
        Files.writeString(file, Files.readString(file).replace(original, changed));

        claim.prepare("shop-117", QUEUE, storage, false);
        assertThat(claim.report()).isNull();

        claim.follow(List.of()).accept(new SourceProgress(true, Duration.ZERO, Set.of()));
        assertThat(claim.report().from()).isAfterOrEqualTo(NOW);
        assertThat(claim.report().reason()).isEqualTo(reason);
    }

    @Test
    void theFileIsDeletedBeforeAnEmptyQueueIsCreatedInPlaceOfItsOwn() {
        claim.prepare("shop-117", QUEUE, storage, true);

        assertThat(claim.report()).isNull();
        assertThat(file).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"OVERFLOW, false", "EXPORTED, false", "CORRUPT, false", "EXCLUDED, false", "REPLACED, true"})
    void theFileIsDeletedBeforeALoss(DropReason drop, boolean kept) {
        claim.prepare("shop-117", QUEUE, storage, false);

        claim.losing(drop, NOW.toEpochMilli());

        assertThat(Files.exists(file)).isEqualTo(kept);
    }
}
