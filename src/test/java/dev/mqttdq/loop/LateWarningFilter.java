package dev.mqttdq.loop;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.slf4j.Marker;

/**
 * Drops the suppressed repetitions that are logged a minute late. Another test would capture them as its own output.
 */
public final class LateWarningFilter extends TurboFilter {

    @Override
    public FilterReply decide(
            Marker marker, Logger logger, Level level, String format, Object[] arguments, Throwable thrown) {
        return Thread.currentThread().getName().equals(RepeatedWarning.LATE_THREAD)
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
