package dev.mqttdq.config;

import dev.mqttdq.config.binding.Hints;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsReader;
import dev.mqttdq.config.binding.ValidationReport;
import java.util.Map;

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
}
