package dev.mqttdq.listener.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.config.value.Secret;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionLimitTest {

    private Listener settings =
            TestSettings.listener(Switch.ON, null, 0, 0, true, null, Duration.ZERO, Map.of(), List.of());
    private long now;

    @ParameterizedTest
    @CsvSource({
        "128, 60000, 0, 0, 12000, -Xmx",
        "512, 60000, 0, 0, 21845, -Xmx",
        "512, 60000, 5000, 0, 16845, -Xmx",
        "2048, 60000, 0, 0, 60000, ulimit",
        "2048, 60000, 5000, 0, 55000, ulimit",
        "128, 60000, 0, 30000, 30000, Raise listener.max_connections",
        "128, 700, 0, 30000, 700, ulimit"
    })
    void followsTheScarcestResourceAndNamesIt(
            long heapMegabytes, int descriptors, int relays, int setting, int expected, String remedy) {
        set("maxConnections", setting);
        ConnectionLimit limit = limit(heapMegabytes, descriptors, relays);

        assertThat(limit.connections()).isEqualTo(expected);
        assertThat(limit.refused()).contains("limit of " + expected, remedy);
    }

    @Test
    void anonymousClientsLeaveRoomOnlyIfThereAreUsers() {
        assertThat(limit(128, 60_000, 0).anonymous()).isEqualTo(12_000);

        set("users", Map.of("pump", new Secret("{noop}secret")));

        assertThat(limit(128, 60_000, 0).anonymous()).isEqualTo(10_000);
        assertThat(limit(2_048, 60_000, 0).anonymous()).isEqualTo(58_000);
    }

    @Test
    void theWarningEndsWithTimeOrWithANewSetting() {
        ConnectionLimit limit = limit(128, 60_000, 0);
        limit.refused();
        now += Duration.ofMinutes(4).toNanos();
        assertThat(limit.warning()).isPresent();
        now += Duration.ofMinutes(1).toNanos();
        assertThat(limit.warning()).isEmpty();

        limit.refused();
        set("maxConnections", 20_000);
        assertThat(limit.warning()).isEmpty();
    }

    @Test
    void aLowLimitKeepsTheSessionsOfSleepingDevices() {
        set("maxConnections", 10);

        assertThat(limit(128, 60_000, 0).connections()).isEqualTo(10);
        assertThat(limit(128, 60_000, 0).sessions()).isEqualTo(12_000);
    }

    @Test
    void aSmallHeapServesThousandsOfSlowPublishersAndReportsMore() {
        ConnectionLimit limit = limit(128, 60_000, 0);
        assertThat(limit.incompleteBytes(16 << 10)).isEqualTo(4_096L * (16 << 10));

        limit.evicted();
        assertThat(limit.warning().orElseThrow()).contains("incomplete packets", "-Xmx");
    }

    private void set(String component, Object value) {
        settings = Records.copy(Listener.class, settings, Map.of(component, value));
    }

    private ConnectionLimit limit(long heapMegabytes, int descriptors, int relays) {
        return new ConnectionLimit(
                () -> settings,
                new ConnectionLimit.Resources(heapMegabytes << 20, () -> descriptors, () -> relays),
                () -> now);
    }
}
