package dev.mqttdq.config.binding;

import java.util.Map;
import java.util.Objects;

/**
 * Warns of a written value that a record's constructor has replaced. The later validation rules cannot do that, because
 * they see only the record.
 */
final class OverriddenSettings {

    /** The condition under which each such setting has no effect, by the last part of its key. */
    private static final Map<String, String> CAUSES = Map.of(
            "pool_size", "with batch.topic or the profile azure-iot-hub, which use one connection",
            "connections", "with clientid, which uses one connection",
            "proto_ver", "with a profile that supports only MQTT 3.1.1",
            "key_expression", "without is_lastvalue = true or auto_create.lastvalue");

    private OverriddenSettings() {}

    /** @param values the parsed values from which the record was created, by key */
    static void warn(
            Settings<?> settings,
            Map<String, Object> written,
            Map<String, Object> values,
            Object record,
            String path,
            ValidationReport findings) {
        settings.byKey().forEach((key, setting) -> {
            String cause = CAUSES.get(key.substring(key.lastIndexOf('.') + 1));
            Object raw = written.get(key);
            if (cause == null || raw == null || raw.toString().equals(setting.byDefault())) {
                return;
            }
            if (!Objects.equals(values.get(key), setting.value(record))) {
                findings.warn(SettingsTree.dotted(path, key) + " has no effect " + cause);
            }
        });
    }
}
