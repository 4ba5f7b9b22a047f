package dev.mqttdq.api;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.DefaultSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/** A configuration with some of the bridges; its file may hold one that was refused. */
final class FakeConfiguration implements ConfigurationStates {

    static final Instant SINCE = Instant.parse("2026-01-15T09:00:00Z");
    static final Problem PROBLEM = new Problem("bridges.to-cloud.pool_size", "none", "must be a whole number");

    static final MessageQueuesSettings QUEUES = new MessageQueuesSettings(
            new MessageQueuesSettings.Options(
                    MessageQueuesSettings.Switch.AUTO,
                    100,
                    Duration.ofHours(1),
                    Duration.ofSeconds(10),
                    new MessageQueuesSettings.AutoCreate(null, null)),
            TestSettings.listener(
                    MessageQueuesSettings.Switch.AUTO,
                    null,
                    1_884,
                    0,
                    false,
                    null,
                    Duration.ofHours(1),
                    Map.of(),
                    List.of()),
            null,
            null,
            true,
            Map.of(),
            Set.of());

    /** Those that are looked at. */
    private static final Map<String, BridgeSettings> BRIDGES = Stream.of("archive", "plant-south", "to-cloud")
            .map(FakeConfiguration::bridge)
            .collect(Collectors.toMap(BridgeSettings::name, Function.identity(), (one, other) -> one, TreeMap::new));

    private volatile List<Problem> problems = List.of();
    private volatile List<Notice> notices = List.of();

    private static BridgeSettings bridge(String name) {
        return BridgeSettingsBuilder.to("broker.example.com", 8_883)
                .name(name)
                .remote("cloud")
                .login("bridge_user", "correct horse")
                .remoteTopic("fwd/${topic}")
                .build(Path.of("/data/emqx_bridge_mqtt_dq"));
    }

    void isFine() {
        problems = List.of();
        notices = List.of();
    }

    void warns(String text) {
        notices = List.of(new Notice(Level.WARN, text));
    }

    void isRejected() {
        problems = List.of(PROBLEM);
    }

    @Override
    public ConfigurationState current() {
        Configuration configuration = new Configuration(
                Path.of("/data"),
                "node-a",
                Configuration.DEFAULTS,
                TestSettings.of(
                        BrokerSettings.class, Map.of("name", "local", "broker", new ServerAddress("localhost", 1883))),
                new ClusterSettings(false, List.of(), Secret.NONE, Duration.ofSeconds(5), "mqtt-dq"),
                DefaultSettings.ENGINE,
                Map.of("cloud", bridge("to-cloud").remote()),
                BRIDGES,
                QUEUES,
                DefaultSettings.NOTIFY,
                DefaultSettings.CANARY,
                DefaultSettings.TRAFFIC,
                FleetSettings.OFF,
                Map.of(),
                Map.of(),
                Set.of(),
                notices);
        Reload.Outcome outcome = problems.isEmpty() ? Reload.Outcome.APPLIED : Reload.Outcome.REJECTED;
        return new ConfigurationState(
                configuration, 3, "/etc/mqtt-dq/bridges.conf", SINCE, new Reload(SINCE, outcome, problems));
    }
}
