package dev.mqttdq.config.reload;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.springframework.core.NestedExceptionUtils;

/**
 * Collects the warnings of Spring Cloud Kubernetes during one refresh, instead of logging them. It reports the cause of
 * a failed read in no other way, and logs two stack traces for each attempt. Its {@code fail-fast} option would throw
 * the cause, but one unreadable source would then also prevent the start. Other threads are not affected.
 */
final class RefreshWarnings extends TurboFilter {

    private static final String LOGGERS = "org.springframework.cloud.kubernetes.";

    private final Thread refreshing = Thread.currentThread();
    private final Set<String> causes = new LinkedHashSet<>();
    private final Set<String> others = new LinkedHashSet<>();

    private RefreshWarnings() {}

    /** Runs the refresh. Returns the causes of its failed reads, or else its other warnings, or else an empty text. */
    static String of(Runnable refresh) {
        RefreshWarnings warnings = new RefreshWarnings();
        LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
        logging.addTurboFilter(warnings);
        try {
            refresh.run();
        } finally {
            logging.getTurboFilterList().remove(warnings);
        }
        return String.join("; ", warnings.causes.isEmpty() ? warnings.others : warnings.causes);
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String message,
            Object @Nullable [] arguments,
            @Nullable Throwable failure) {
        // The message is null if the caller only asks whether the level is enabled.
        boolean isWarning =
                message != null && Level.WARN.equals(level) && logger.getName().startsWith(LOGGERS);
        if (!isWarning || !Thread.currentThread().equals(refreshing)) {
            return FilterReply.NEUTRAL;
        }
        if (failure == null) {
            others.add(message);
        } else {
            causes.add(NestedExceptionUtils.getMostSpecificCause(failure).toString());
        }
        return FilterReply.DENY;
    }
}
