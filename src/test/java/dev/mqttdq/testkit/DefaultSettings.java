package dev.mqttdq.testkit;

import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.CanarySettings;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.settings.TrafficSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.listener.transport.ConnectionLimit;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The default values of sections, for tests that build a configuration without a file. */
public final class DefaultSettings {

    public static final AccessSettings ACCESS =
            new AccessSettings(null, null, null, null, AccessSettings.Transport.TCP, "/mqtt", null);
    public static final BrokerSettings.LinkSettings LINK =
            new BrokerSettings.LinkSettings(null, Duration.ofSeconds(30), null, 0, 0, null, true, true);
    public static final CanarySettings CANARY =
            new CanarySettings(List.of(), Duration.ofMinutes(5), Duration.ofSeconds(30));
    public static final EngineSettings ENGINE = new EngineSettings(
            EngineSettings.Type.DISK,
            "mqtt-dq",
            null,
            Duration.ofSeconds(6),
            32,
            new EngineSettings.Kafka(List.of(), 3, null, null, Map.of(), Map.of()));
    public static final NotifySettings NOTIFY = new NotifySettings(
            "mqtt-dq/${node}", List.of(), Duration.ofMinutes(1), false, null, NotifySettings.StatePayload.DIGITS, null);
    public static final TrafficSettings TRAFFIC = new TrafficSettings(false);

    /** Limits the connections of a listener by the heap alone. */
    public static final ConnectionLimit.Resources HEAP_ONLY =
            new ConnectionLimit.Resources(MemoryBudget.OF_PROCESS.heapBytes(), () -> Integer.MAX_VALUE, () -> 0);

    private DefaultSettings() {}
}
