package dev.mqttdq.queues.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.BrokerSettings.SourceProtocol;
import dev.mqttdq.config.settings.ProfileOverrides;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.DefaultSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerListenerEndpointTest {

    private static final ServerAddress ADDRESS = new ServerAddress("peer", 1884);
    private static final Secret PASSWORD = new Secret("among us");

    /** The settings are copied by component name, which the compiler does not check. */
    @Test
    void setsEveryComponentOfThePeersBroker() {
        BrokerSettings broker = new PeerListenerEndpoint(ADDRESS, List.of("ab"), PASSWORD).asBroker("user", 7, 1_000);

        assertThat(broker)
                .isEqualTo(new BrokerSettings(
                        "instance",
                        ADDRESS,
                        "user",
                        PASSWORD,
                        new SslSettings(true, Verify.VERIFY_NONE, null, null, null, null, null, null, null),
                        DefaultSettings.ACCESS,
                        null,
                        ProfileOverrides.NONE,
                        Duration.ofSeconds(10),
                        0,
                        DefaultSettings.LINK,
                        SourceProtocol.V5,
                        Duration.ofSeconds(10),
                        "",
                        Duration.ZERO,
                        7,
                        1_000,
                        Qos.AT_LEAST_ONCE,
                        BrokerSettings.AUTO_RETAIN_HANDLING,
                        false,
                        Duration.ZERO,
                        List.of("ab")));
    }
}
