package dev.mqttdq.config.reload;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.source.ConfigMaps;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports the ConfigMaps and Secrets that Spring Cloud Kubernetes cannot read.
 *
 * @param mounted the ConfigMap that is also mounted, and so works without the API; null if there is none
 */
record UnreadSources(ConfigMaps configMaps, @Nullable String mounted) implements RuntimeWarnings {

    @Override
    public List<String> warnings() {
        return configMaps.unread().stream()
                .filter(this::isNeeded)
                .map(source ->
                        "cannot read " + source + " through the Kubernetes API; its last content since the start,"
                                + " if any, stays active. Check the API and the pod's permissions")
                .toList();
    }

    private boolean isNeeded(ConfigMaps.Named source) {
        if (source.kind() == ConfigMaps.Kind.SECRET) {
            return true;
        }
        return !source.name().equals(mounted) && !configMaps.isUnused();
    }

    @Override
    public boolean degradesStatus() {
        return !warnings().isEmpty();
    }
}
