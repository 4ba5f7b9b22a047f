package dev.mqttdq.host;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Images up to 0.5.0 ignored {@code MQTT_DQ_DATA_DIR}. An installation that sets it stays on the image's own data
 * directory until the operator has moved the backlog. This runs before the default configuration file is chosen.
 */
@Order(0)
public final class ImageDataDirectory implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {

    /** The image's own data directory. Only its entry point sets this property. */
    static final String DEFAULT = "image.data-dir";

    /** The directory that the operator asked for, if it holds no data yet and the image's own does. */
    static final String REQUESTED = "image.requested-data-dir";

    private static final String DATA_DIR = "mqtt-dq.data-dir";

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        keepExistingData(event.getEnvironment());
    }

    static void keepExistingData(ConfigurableEnvironment environment) {
        String ofImage = environment.getProperty(DEFAULT);
        if (ofImage == null) {
            return;
        }
        String requested = configured(environment);
        if (requested.isBlank()) {
            override(environment, Map.of(DATA_DIR, ofImage));
        } else if (holdsData(Path.of(ofImage)) && !holdsData(Path.of(requested))) {
            override(environment, Map.of(DATA_DIR, ofImage, REQUESTED, requested));
        }
    }

    static String configured(Environment environment) {
        return Binder.get(environment).bind(DATA_DIR, String.class).orElse("");
    }

    /** The first release wrote no marker file. */
    static boolean holdsData(Path directory) {
        return Stream.of("mqttdq.mark", "emqx_bridge_mqtt_dq", "message_queues")
                .map(directory::resolve)
                .anyMatch(Files::exists);
    }

    /** A command-line argument still wins, as it does in all releases. */
    private static void override(ConfigurableEnvironment environment, Map<String, Object> properties) {
        environment
                .getPropertySources()
                .addBefore(
                        StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME,
                        new MapPropertySource("imageDataDirectory", properties));
    }
}
