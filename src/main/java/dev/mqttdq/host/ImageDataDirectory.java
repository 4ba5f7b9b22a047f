package dev.mqttdq.host;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Makes the container image's data directory the default. It refuses to start if that directory holds messages and the
 * configured one holds none, because those messages would never be delivered. This runs before the default
 * configuration file is chosen.
 */
@Order(0)
public final class ImageDataDirectory implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {

    /** The image's own data directory. Only its entry point sets this property. */
    static final String DEFAULT = "image.data-dir";

    private static final String DATA_DIR = "mqtt-dq.data-dir";

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        apply(event.getEnvironment());
    }

    static void apply(ConfigurableEnvironment environment) {
        String ofImage = environment.getProperty(DEFAULT);
        if (ofImage == null) {
            return;
        }
        String requested = Binder.get(environment).bind(DATA_DIR, String.class).orElse("");
        if (requested.isBlank()) {
            environment
                    .getPropertySources()
                    .addFirst(new MapPropertySource("imageDataDirectory", Map.of(DATA_DIR, ofImage)));
        } else if (holdsData(Path.of(ofImage)) && !holdsData(Path.of(requested))) {
            throw new InvalidConfigurationException(List.of(new Problem(
                    DATA_DIR,
                    null,
                    "names " + requested + ", but the messages are in " + ofImage
                            + "; move them there, or remove the setting")));
        }
    }

    /**
     * Whether a directory holds this service's data. Besides the marker file, it looks for the directories of bridges
     * and queues, because the first release wrote no marker.
     */
    static boolean holdsData(Path directory) {
        return Stream.of("mqttdq.mark", "emqx_bridge_mqtt_dq", "message_queues")
                .map(directory::resolve)
                .anyMatch(Files::exists);
    }
}
