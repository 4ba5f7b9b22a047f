package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.source.SpringSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * A read-only view of the active configuration for {@code /actuator/configprops}, with secrets masked and variables unresolved.
 * Nothing is bound to this bean, and no component takes its settings from it: {@link ConfigurationLoader} reads them into the
 * immutable {@link Configuration}. Spring's binder would confuse the bridges {@code a-b} and {@code a_b}, and report one
 * error at a time. Thread-safe.
 */
@ConfigurationProperties(SpringSettings.PREFIX)
public final class MqttDqProperties {

    private final ActiveConfiguration active;
    private @Nullable View view;

    /** @param values the tree's leaves, by property name */
    private record View(Configuration configuration, Map<String, Object> tree, Map<String, Object> values) {}

    MqttDqProperties(ActiveConfiguration active) {
        this.active = active;
    }

    public String getDataDir() {
        return active.current().dataDir().toString();
    }

    public String getNodeName() {
        return active.current().nodeName();
    }

    public String getDefaults() {
        return String.valueOf(view().tree().get("defaults"));
    }

    public Map<String, Object> getLocal() {
        return section("local");
    }

    public Map<String, Object> getCluster() {
        return section("cluster");
    }

    public Map<String, Object> getEngine() {
        return section("engine");
    }

    public Map<String, Object> getRemotes() {
        return section("remotes");
    }

    public Map<String, Object> getBridges() {
        return section("bridges");
    }

    public Map<String, Object> getQueues() {
        return section("queues");
    }

    public Map<String, Object> getNotify() {
        return section("notify");
    }

    public Map<String, Object> getCanary() {
        return section("canary");
    }

    public Map<String, Object> getTraffic() {
        return section("traffic");
    }

    public Map<String, Object> getFleet() {
        return section("fleet");
    }

    /** Whether this bean has the value under that property name, which makes it safe to display. */
    public boolean shows(String property, @Nullable Object value) {
        Object shown = view().values().get(property);
        return shown != null && shown.toString().equals(String.valueOf(value));
    }

    private Map<String, Object> section(String key) {
        return SettingsTree.map(view().tree().get(key));
    }

    @SuppressWarnings("ReferenceEquality") // Each reload that changes anything installs a new instance.
    private synchronized View view() {
        Configuration current = active.current();
        if (view == null || view.configuration() != current) {
            Map<String, Object> tree = EffectiveConfiguration.all(current, current.variables());
            Map<String, Object> values = new HashMap<>();
            flatten(SpringSettings.PREFIX, tree, values);
            flatten(
                    SpringSettings.PREFIX,
                    Map.of("dataDir", current.dataDir(), "nodeName", current.nodeName()),
                    values);
            view = new View(current, tree, values);
        }
        return Objects.requireNonNull(view);
    }

    private static void flatten(String property, Object value, Map<String, Object> values) {
        if (value instanceof Map<?, ?> map) {
            map.forEach((key, item) -> flatten(property + "." + key, item, values));
        } else if (value instanceof List<?> list) {
            for (int i = 0; i < list.size(); i++) {
                flatten(property + "[" + i + "]", list.get(i), values);
            }
        } else {
            values.put(property, value);
        }
    }
}
