package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.env.StandardEnvironment;

class StartupPropertiesTest {

    @Test
    void namesAddedChangedAndRemovedPropertiesButNoHotReloadedOnes() {
        StartupProperties before = of("""
                server: {shutdown: graceful, port: 8080}
                mqtt-dq: {viewer.username: a, bridges.up.pool_size: 1}
                """);
        StartupProperties after = of("""
                server: {ssl.bundle: web, port: 8080}
                mqtt-dq: {viewer.username: b, bridges.up.pool_size: 2}
                logging.level.root: debug
                """);

        assertThat(after.changedSince(before))
                .containsExactly("mqtt-dq.viewer.username", "server.shutdown", "server.ssl.bundle");
    }

    @Test
    void everySectionButTheEngineIsHotReloaded(@TempDir Path directory) throws IOException {
        Configuration defaults = ConfigurationLoader.ofFile(
                Files.writeString(directory.resolve("a.conf"), "bridges {}"), null, name -> null);

        assertThat(EffectiveConfiguration.all(defaults, Map.of()).keySet())
                .filteredOn(
                        section -> !of("mqtt-dq." + section + ".a: 1").values().isEmpty())
                .containsExactly("engine");
    }

    @Test
    void theChartHasTheSamePattern() {
        assertThat(Path.of("helm/mqtt-dq/templates/_spring.tpl"))
                .content()
                .contains("`" + StartupProperties.HOT_RELOADED + "`");
    }

    private static StartupProperties of(String yaml) {
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new ConfigMapSnapshot("", yaml).properties());
        return StartupProperties.of(environment);
    }
}
