package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Endpoint;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.DisplayKeys;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;

/**
 * Checks the listener's ports. These problems reject a reload, but do not prevent a start, because the bridges work
 * without the listener.
 */
public final class ListenerResources {

    private static final List<Map.Entry<String, String>> HTTP_PORTS =
            List.of(Map.entry("server", "8080"), Map.entry("management.server", "8081"));

    private ListenerResources() {}

    /** Whether the configuration opens the listener, even without a queue that is created at runtime. */
    public static boolean opens(Configuration configuration) {
        MessageQueuesSettings queues = configuration.queues();
        return switch (queues.listener().enabled()) {
            case ON -> true;
            case OFF -> false;
            case AUTO ->
                !configuration.listenerBridges().isEmpty()
                        || !queues.declared().isEmpty()
                        || queues.options().enable() == Switch.ON;
        };
    }

    /** The ports that the service also uses for something else. */
    public static List<Problem> problems(Configuration configuration, Environment environment) {
        return conflicts(configuration.queues().listener(), environment);
    }

    /**
     * Finds the listener's ports that equal an HTTP port or each other. The key of each problem is that of an
     * {@link Endpoint}.
     */
    public static List<Problem> conflicts(Listener listener, Environment environment) {
        if (listener.enabled() == Switch.OFF) {
            return List.of();
        }
        Map<String, String> owners = new HashMap<>();
        for (Map.Entry<String, String> http : HTTP_PORTS) {
            if (mayOverlap(listener.address(), environment.getProperty(http.getKey() + ".address"))) {
                String key = http.getKey() + ".port";
                owners.putIfAbsent(environment.getProperty(key, http.getValue()).strip(), key);
            }
        }
        List<Problem> problems = new ArrayList<>();
        for (Endpoint endpoint : listener.endpoints()) {
            String owner = owners.putIfAbsent(String.valueOf(endpoint.port()), endpoint.key());
            if (owner != null && endpoint.port() != 0) {
                problems.add(new Problem(
                        endpoint.key(),
                        null,
                        "cannot listen on " + endpoint + ", which is also " + DisplayKeys.shorten(owner)
                                + "; choose another port"));
            }
        }
        return problems;
    }

    /**
     * Whether two bind addresses may share an interface. Only two different IPv4 addresses, neither of them the
     * wildcard, are known not to.
     */
    private static boolean mayOverlap(@Nullable String one, @Nullable String other) {
        String single = "[1-9][0-9.]+";
        return one == null || other == null || one.equals(other) || !one.matches(single) || !other.matches(single);
    }

    /**
     * Finds the listener's ports that cannot be opened. It binds and frees each one, so the listener must not be
     * running.
     */
    public static List<Problem> unbindable(Configuration configuration) {
        List<Problem> problems = new ArrayList<>();
        if (opens(configuration)) {
            for (Endpoint endpoint : configuration.queues().listener().endpoints()) {
                try (ServerSocket socket = new ServerSocket()) {
                    socket.bind(endpoint.resolve());
                } catch (IOException e) {
                    problems.add(cannotListen(endpoint, e));
                }
            }
        }
        return problems;
    }

    public static Problem cannotListen(Endpoint endpoint, IOException cause) {
        return new Problem(endpoint.key(), null, "cannot listen on " + endpoint + ": " + cause.getMessage());
    }
}
