package dev.mqttdq.config;

import dev.mqttdq.config.binding.Hints;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsReader;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.Secret;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes settings for tests: what a test does not mention has its default, so that a new setting changes no test. */
public final class TestSettings {

    private TestSettings() {}

    /** @param given values by component; all that have no default must be there */
    public static <R> R of(Class<R> type, Map<String, ?> given) {
        Settings<R> others = new Settings<>(type, given.keySet().toArray(String[]::new));
        return new SettingsReader(new ValidationReport(), Hints.NONE).read(others, Map.of(), "", given);
    }

    /** The same from values as they are written, by their keys. */
    public static <R> R read(Class<R> type, Map<String, Object> written) {
        return new SettingsReader(new ValidationReport(), Hints.NONE).read(new Settings<>(type), written, "", Map.of());
    }

    /** A listener with TLS from a bundle on all ports, or without TLS. */
    public static Listener listener(
            Switch enabled,
            @Nullable String address,
            int port,
            int wsPort,
            boolean allowAnonymous,
            @Nullable String sslBundle,
            Duration maxSessionExpiry,
            Map<String, Secret> users,
            List<Rule> rules) {
        ListenerSsl ssl = new ListenerSsl(
                0, null, null, null, null, SslSettings.Verify.VERIFY_NONE, sslBundle, Duration.ofSeconds(60));
        return new Listener(
                enabled, address, port, wsPort, ssl, allowAnonymous, maxSessionExpiry, 0, null, users, rules);
    }
}
