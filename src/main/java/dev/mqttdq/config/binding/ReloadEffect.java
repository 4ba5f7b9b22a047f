package dev.mqttdq.config.binding;

import dev.mqttdq.config.value.Live;
import dev.mqttdq.config.value.Outbound;
import java.lang.reflect.Parameter;

/** What a bridge must do to apply a changed setting, from the least to the most disruptive. */
public enum ReloadEffect {
    /** Nothing reconnects. */
    LIVE,
    /** The connections to the destination are replaced. The source session and the partitions stay. */
    OUTBOUND,
    /** The whole bridge restarts. */
    REBUILD;

    static ReloadEffect declaredBy(Parameter setting) {
        if (setting.isAnnotationPresent(Live.class)) {
            return LIVE;
        }
        return setting.isAnnotationPresent(Outbound.class) ? OUTBOUND : REBUILD;
    }
}
