package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.reload.ConfigurationLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class ServicePropertiesTest {

    @TempDir
    Path data;

    @Test
    void readsEnvironmentVariables() {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource(
                        "systemEnvironment",
                        Map.of(
                                "MQTT_DQ_DATA_DIR",
                                "/mnt/queue",
                                "MQTT_DQ_NATIVE_CRYPTO",
                                "false",
                                "MQTT_DQ_VIEWER_USERNAME",
                                "guest",
                                "MQTT_DQ_VIEWER_PASSWORD",
                                "s3cret",
                                "MQTT_DQ_OPERATOR_PASSWORD_FILE",
                                "/etc/operators",
                                "MQTT_DQ_VIEWER_PASSWORD_FILE",
                                "/etc/viewers",
                                "MQTT_DQ_KUBERNETES_CONFIG_MAP",
                                "site",
                                "MQTT_DQ_KUBERNETES_DRAIN_TIMEOUT",
                                "90s")));

        ServiceProperties properties = ServiceProperties.of(environment);

        assertThat(properties)
                .isEqualTo(new ServiceProperties(
                        null,
                        "/mnt/queue",
                        null,
                        false,
                        false,
                        new ServiceProperties.Operator("/etc/operators"),
                        new ServiceProperties.Viewer("guest", "s3cret", "/etc/viewers", false),
                        new ServiceProperties.Kubernetes("site", null, null, Duration.ofSeconds(90))));
        assertThat(properties.toString()).doesNotContain("s3cret");
    }

    @Test
    void refusesMisspelledKeys() {
        assertThatThrownBy(
                        () -> load(Map.of("mqtt-dq.viewer.pasword", "s3cret", "mqtt-dq.kubernetes.drain-timout", "5s")))
                .hasMessageContainingAll(
                        "mqtt-dq.viewer.pasword: unknown key, the nearest known one is 'viewer.password'",
                        "mqtt-dq.kubernetes.drain-timout: unknown key, the nearest known one is 'kubernetes.drain-timeout'")
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void reportsEveryInvalidValue() {
        assertThatThrownBy(() ->
                        load(Map.of("mqtt-dq.viewer.payloads", "maybe", "mqtt-dq.kubernetes.drain-timeout", "soon")))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContainingAll("viewer.payloads", "true or false", "drain-timeout", "a duration");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mqtt-dq", "mqtt-dq.viewer", "mqtt-dq.viewer.payloads", "mqtt-dq.kubernetes.drainTimeout"})
    void acceptsEmptyValues(String key) {
        assertThat(load(Map.of(key, "")).notices()).isEmpty();
    }

    private Configuration load(Map<String, Object> properties) {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment.getPropertySources().addFirst(new MapPropertySource("test", properties));
        environment
                .getPropertySources()
                .addLast(new MapPropertySource("data", Map.of("mqtt-dq.data-dir", data.toString())));
        return new ConfigurationLoader(environment, name -> null).load();
    }
}
