package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.InvalidConfigurationException;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.kubernetes.commons.config.ConfigMapPropertySource;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySourcesPropertyResolver;
import org.springframework.core.env.StandardEnvironment;

class ConfigMapsTest {

    private static final String NAME = "composite-configmap";

    private final StandardEnvironment environment = new StandardEnvironment();
    private final ConfigMaps configMaps = new ConfigMaps(environment);

    @Test
    void aConfigMapThatNeverExistedIsNoError() {
        assertThatCode(this::check).doesNotThrowAnyException();
        assertThat(configMaps.isAnyRead()).isFalse();

        say(Map.of());
        assertThatCode(this::check).doesNotThrowAnyException();
        assertThat(configMaps.isAnyRead()).isTrue();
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

    @Test
    void oneUnreadSourceKeepsItsContentAndPrecedence() {
        declare("config", "mqtt-dq", "extra");
        provide(NAME, source("configmap.extra", "a", "extra"), source("configmap.mqtt-dq", "a", "main"));
        configMaps.withLastRead();

        provide(NAME, new ConfigMapPropertySource("configmap.mqtt-dq.plant", Map.of("a", "main", "b", "edited")));

        assertThat(value("a")).isEqualTo("extra");
        assertThat(value("b")).isEqualTo("edited");
    }

    @Test
    void aDeletedSecondConfigMapTakesEffect() {
        declare("config", "mqtt-dq", "extra");
        provide(NAME, source("configmap.extra", "a", "extra"), source("configmap.mqtt-dq", "b", "main"));
        configMaps.withLastRead();

        provide(
                NAME,
                new ConfigMapPropertySource("configmap.extra.plant", Map.of()),
                source("configmap.mqtt-dq", "b", "main"));

        assertThat(value("a")).isNull();
        assertThat(configMaps.unread()).isEmpty();
    }

    @Test
    void aSourceThatWasNeverReadIsPending() {
        declare("config", "mqtt-dq", "mqtt-dq-extra");

        provide(NAME, source("configmap.mqtt-dq-extra", "a", "extra"));

        assertThat(configMaps.unread()).map(Object::toString).containsExactly("ConfigMap mqtt-dq");
        assertThat(configMaps.areKnown()).isFalse();
    }

    @Test
    void theDefaultConfigMapIsUnusedUntilItHasContent() {
        provide(NAME);
        assertThat(configMaps.unread()).hasSize(1);
        assertThat(configMaps.isUnused()).isTrue();

        say(Map.of("mqtt-dq.remotes.r.server", "one"));
        check();

        assertThat(configMaps.isUnused()).isFalse();
    }

    @Test
    void theVariantOfAProfileCountsAsRead() {
        environment.setActiveProfiles("kubernetes");
        declare("config", "extra");

        provide(NAME, source("configmap.extra-kubernetes", "a", "extra"));

        assertThat(configMaps.unread()).isEmpty();
    }

    @Test
    void anUnreadSecretKeepsItsContent() {
        declare("secrets", "one", "two");
        provide("composite-secret", source("secret.two", "b", "2"), source("secret.one", "a", "1"));
        configMaps.withLastRead();

        provide("composite-secret", source("secret.one", "a", "1"));

        assertThat(value("b")).isEqualTo("2");
        assertThat(configMaps.unread()).map(Object::toString).containsExactly("Secret two");
    }

    private void declare(String section, String... names) {
        Map<String, Object> properties = new HashMap<>();
        for (int i = 0; i < names.length; i++) {
            properties.put("spring.cloud.kubernetes.%s.sources[%d].name".formatted(section, i), names[i]);
        }
        environment.getPropertySources().addFirst(new MapPropertySource("arguments", properties));
    }

    private static MapPropertySource source(String name, String key, String value) {
        return new MapPropertySource(name + ".plant", Map.of(key, value));
    }

    private void provide(String name, MapPropertySource... sources) {
        CompositePropertySource several = new CompositePropertySource(name);
        Stream.of(sources).forEach(several::addPropertySource);
        environment.getPropertySources().addLast(several);
    }

    private String value(String key) {
        return new PropertySourcesPropertyResolver(configMaps.withLastRead()).getProperty(key);
    }

    private void check() {
        configMaps.check(environment.getPropertySources());
    }

    /** What Spring Cloud makes of a ConfigMap with these properties. */
    private void say(Map<String, Object> properties) {
        provide(NAME, new ConfigMapPropertySource("configmap.mqtt-dq.plant", properties));
    }
}
