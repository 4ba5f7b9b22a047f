package dev.mqttdq.mqtt.client;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.status.Warning;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CloseDiagnosisTest {
    private final BrokerSettings broker =
            BridgeSettingsBuilder.to(1).build(Path.of("")).remote();

    private @Nullable Warning diagnose(
            String clientId, Disconnect.Closer closer, int code, int publishes, String lifetimes) {
        List<CloseDiagnosis.Close> closes = new ArrayList<>();
        for (String seconds : lifetimes.split(" ", -1)) {
            Disconnect facts = new Disconnect(
                    clientId,
                    closer,
                    code,
                    Duration.ZERO,
                    ofSeconds(Long.parseLong(seconds)),
                    Duration.ZERO,
                    0,
                    publishes,
                    null);
            closes.add(new CloseDiagnosis.Close(ofSeconds(20).toNanos() * closes.size(), facts, false));
        }
        return CloseDiagnosis.of(broker, closes, false);
    }

    @ParameterizedTest
    @CsvSource({
        "PEER, 0, 0, 2 4,",
        "PEER, 0, 0, 2 4 3,",
        "PEER, 0, 0, 2 4 3 1 2, frequent_disconnects",
        "PEER, 0x8e, 1, 2, client_id_conflict",
        "PEER, 0, 1, 2 4 3,",
        "PEER, 0x8b, 0, 2 4 3,",
        "PEER, 0, 0, 9 9 9,",
        "PEER_WITH_RESET, 0, 0, 2 4 3,",
        "THIS_SIDE, 0, 0, 2 4 3 2 2, frequent_disconnects"
    })
    void aConflictNeedsItsReasonCode(
            Disconnect.Closer closer, int code, int publishes, String lifetimes, @Nullable String kind) {
        Warning warning = diagnose("c", closer, code, publishes, lifetimes);

        assertThat(warning == null ? null : warning.kind()).isEqualTo(kind);
    }

    @Test
    void namesACloneOnlyOnTheBrokersWordAndForARandomSiteId() {
        assertThat(diagnose("dq-0a1b2c3d-up-0", Disconnect.Closer.PEER, 0x8e, 0, "1")
                        .toString())
                .contains("cloned with its site-id file")
                .doesNotContain("data directory");
        assertThat(diagnose("plant-7-up-0", Disconnect.Closer.PEER, 0x8e, 0, "1")
                        .message())
                .endsWith("'plant-7-up-0'");
        assertThat(diagnose("dq-0a1b2c3d-up-0", Disconnect.Closer.PEER, 0, 0, "2 4 3 2 3")
                        .message())
                .contains("is unstable: it was closed 5 times in 5 minutes, after 2 to 4 s")
                .doesNotContain("clone", "client ID");
    }
}
