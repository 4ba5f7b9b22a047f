package dev.mqttdq.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionSettingsTest {

    @Test
    void eachFailedAttemptStartsWithTheNextAddress() {
        ConnectionSettings settings = TestSessions.at(1, SslSettings.OFF, ProtocolVersion.V5, 0);
        assertThat(IntStream.range(0, 4)
                        .mapToObj(failures -> String.join(
                                "",
                                settings.with(settings.options().withRotation(failures))
                                        .rotated(List.of("a", "b", "c")))))
                .containsExactly("abc", "bca", "cab", "abc");
    }
}
