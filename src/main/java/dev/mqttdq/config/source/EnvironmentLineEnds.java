package dev.mqttdq.config.source;

import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Removes a final CR from the variables that Spring reads, as {@link SecretFiles} does for all others. */
final class EnvironmentLineEnds implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        MutablePropertySources sources = event.getEnvironment().getPropertySources();
        if (sources.get(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME)
                instanceof SystemEnvironmentPropertySource variables) {
            Map<String, Object> cleaned = new HashMap<>(variables.getSource());
            cleaned.replaceAll((name, value) -> SecretFiles.withoutCarriageReturn(value.toString()));
            if (!cleaned.equals(variables.getSource())) {
                sources.replace(variables.getName(), new SystemEnvironmentPropertySource(variables.getName(), cleaned));
            }
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
