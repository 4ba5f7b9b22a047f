package dev.mqttdq.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class ImageDataDirectoryTest {

    @ParameterizedTest
    @CsvSource({
        "image/lost+found, variable, requested",
        "image/mqttdq.mark, variable, image",
        "image/emqx_bridge_mqtt_dq, variable, image",
        "image/mqttdq.mark requested/lost+found, variable, image",
        "image/mqttdq.mark requested/mqttdq.mark, variable, requested",
        "image/mqttdq.mark, argument, requested"
    })
    void choosesTheDirectoryThatHoldsTheData(String entries, String source, String expected, @TempDir Path root)
            throws IOException {
        for (String entry : entries.split(" ")) {
            Files.createDirectories(root.resolve(entry));
        }
        StandardEnvironment environment = new StandardEnvironment();
        MapPropertySource settings = new MapPropertySource(
                source, Map.of(ImageDataDirectory.DEFAULT, root + "/image", "mqtt-dq.data-dir", root + "/requested"));
        if (source.equals("argument")) {
            environment.getPropertySources().addFirst(settings);
        } else {
            environment.getPropertySources().addLast(settings);
        }

        ImageDataDirectory.keepExistingData(environment);

        assertThat(ImageDataDirectory.configured(environment)).isEqualTo(root + "/" + expected);
    }
}
