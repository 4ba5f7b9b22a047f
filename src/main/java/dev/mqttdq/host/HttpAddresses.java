package dev.mqttdq.host;

import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Binds both HTTP ports to the loopback interface by default. That does not apply to a port with a configured address,
 * in a container, or to the REST API port if peers must reach it.
 */
public final class HttpAddresses {

    private static final String LOOPBACK = "127.0.0.1";

    private HttpAddresses() {}

    /** @param hasPeers whether other instances call the REST API */
    public static void addDefaults(ConfigurableEnvironment environment, boolean hasPeers) {
        // A container has its own network, and whoever starts it decides which ports to publish.
        if (environment.containsProperty(ImageDataDirectory.DEFAULT)
                || CloudPlatform.KUBERNETES.isActive(environment)) {
            return;
        }
        Map<String, Object> defaults = new HashMap<>();
        if (!hasPeers) {
            defaults.put("server.address", LOOPBACK);
        }
        // Set a management address only if management has a port of its own. Otherwise Spring refuses the setting.
        if (ManagementPortType.get(environment) == ManagementPortType.DIFFERENT) {
            defaults.put("management.server.address", LOOPBACK);
        }
        // An empty value means the default, as for every other setting.
        defaults.keySet().removeIf(key -> !environment.getProperty(key, "").isBlank());
        environment.getPropertySources().addFirst(new MapPropertySource("httpAddresses", defaults));
    }
}
