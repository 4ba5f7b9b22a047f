package dev.mqttdq.config.reload;

import dev.mqttdq.config.Reload;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;

/**
 * The one event that reloads the configuration, whether the file, the ConfigMap, the REST API or
 * {@code /actuator/refresh} caused it. Spring Cloud applies the log levels on the same event. Published and handled on
 * the thread of {@link ConfigurationService}.
 */
public final class ReloadEvent extends EnvironmentChangeEvent {

    private static final long serialVersionUID = 1L;

    private transient @Nullable Reload result;

    /**
     * Creates the event with the service as its source. If that were the application context, Spring Cloud would reset
     * and rebind its own properties beans.
     */
    ReloadEvent(ConfigurationService source) {
        super(source, Set.of());
    }

    void complete(Reload reload) {
        result = reload;
    }

    /** The outcome, for the publisher and for listeners that run after the service. */
    public Reload result() {
        return Objects.requireNonNull(result, "The configuration service no longer receives events");
    }
}
