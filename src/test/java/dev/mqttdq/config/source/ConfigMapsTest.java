package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.InvalidConfigurationException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.kubernetes.commons.config.ConfigMapPropertySource;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.PropertySourcesPropertyResolver;
import org.springframework.core.env.StandardEnvironment;

class ConfigMapsTest {

    private static final String NAME = "composite-configmap";

    private final StandardEnvironment environment = new StandardEnvironment();
    private final ConfigMaps configMaps = new ConfigMaps(environment);

    @Test
    void aConfigMapThatNeverExistedIsNoError() {
        assertThatCode(this::check).doesNotThrowAnyException();
        assertThat(ConfigMaps.areRead(environment)).isFalse();

        say(Map.of());
        assertThatCode(this::check).doesNotThrowAnyException();
        assertThat(ConfigMaps.areRead(environment)).isTrue();
    }

    @Test
    void aDeletedConfigMapIsRejected() {
        say(Map.of("mqtt-dq.remotes.r.server", "one"));
        check();

        say(Map.of());
        assertThatThrownBy(this::check)
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("ConfigMap");
        environment.getPropertySources().replace(NAME, new CompositePropertySource(NAME));
        assertThatThrownBy(this::check).isInstanceOf(InvalidConfigurationException.class);
    }

    @Test
    void aRecreatedConfigMapIsReadAgain() {
        say(Map.of("mqtt-dq.remotes.r.server", "one"));
        check();
        say(Map.of());
        assertThatThrownBy(this::check).isInstanceOf(InvalidConfigurationException.class);

        say(Map.of("mqtt-dq.remotes.r.server", "two"));

        assertThatCode(this::check).doesNotThrowAnyException();
    }

    @Test
    void theLastContentReplacesAFailedRead() {
        say(Map.of("mqtt-dq.remotes.r.server", "one"));
        configMaps.withLastRead();

        environment.getPropertySources().replace(NAME, new CompositePropertySource(NAME));

        assertThat(new PropertySourcesPropertyResolver(configMaps.withLastRead())
                        .getProperty("mqtt-dq.remotes.r.server"))
                .isEqualTo("one");
    }

    private void check() {
        configMaps.check(environment.getPropertySources());
    }

    /** What Spring Cloud makes of a ConfigMap with these properties. */
    private void say(Map<String, Object> properties) {
        CompositePropertySource several = new CompositePropertySource(NAME);
        several.addPropertySource(new ConfigMapPropertySource("configmap.mqtt-dq.plant", properties));
        environment.getPropertySources().remove(NAME);
        environment.getPropertySources().addLast(several);
    }
}
