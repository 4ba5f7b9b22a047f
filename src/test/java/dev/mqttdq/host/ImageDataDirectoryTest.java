package dev.mqttdq.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

    @TempDir
    private Path root;

    private StandardEnvironment environment(String entries, String requested) throws IOException {
        for (String entry : entries.split(" ")) {
            Files.createDirectories(root.resolve(entry));
        }
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addLast(new MapPropertySource(
                        "variables",
                        Map.of(ImageDataDirectory.DEFAULT, root + "/image", "mqtt-dq.data-dir", requested)));
        return environment;
    }

    @ParameterizedTest
    @CsvSource({"image/mqttdq.mark", "image/emqx_bridge_mqtt_dq", "image/mqttdq.mark requested/lost+found"})
    void refusesToLeaveTheMessagesOfTheImageBehind(String entries) throws IOException {
        StandardEnvironment environment = environment(entries, root + "/requested");

        assertThatThrownBy(() -> ImageDataDirectory.apply(environment))
                .hasMessageContaining("the messages are in " + root + "/image");
    }

    @ParameterizedTest
    @CsvSource({
        "image/lost+found, requested, requested",
        "image/mqttdq.mark requested/mqttdq.mark, requested, requested",
        "image/mqttdq.mark, '', image"
    })
    void choosesTheRequestedDirectoryOrThatOfTheImage(String entries, String requested, String expected)
            throws IOException {
        StandardEnvironment environment = environment(entries, requested.isEmpty() ? "" : root + "/" + requested);

        ImageDataDirectory.apply(environment);

        assertThat(environment.getProperty("mqtt-dq.data-dir")).isEqualTo(root + "/" + expected);
    }
}
