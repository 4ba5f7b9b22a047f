package dev.mqttdq.mqtt;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.config.SslSettings;
import dev.mqttdq.config.TestSettings;
import java.time.Duration;
import java.util.Map;

/** How to connect to a broker of this machine, without a login. */
final class TestSessions {

    private TestSessions() {}

    /** @param receiveMaximum 0 for a publisher */
    static SessionSettings at(int port, SslSettings ssl, ProtocolVersion version, int receiveMaximum) {
        BrokerSettings broker = TestSettings.of(
                BrokerSettings.class,
                Map.of("name", "test", "broker", new ServerAddress("127.0.0.1", port), "ssl", ssl));
        return new SessionSettings(
                broker,
                version,
                "test",
                Duration.ofMinutes(1),
                Duration.ZERO,
                receiveMaximum,
                4 << 20,
                null,
                ConnectionOptions.DEFAULT);
    }
}
