package dev.mqttdq.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.mqttdq.store.StorageException;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;
import org.springframework.core.NestedExceptionUtils;

/**
 * Moves the log lines of the simulation's thread into its trace, and fails the run on an unexpected exception that a
 * loop or a store step caught.
 */
final class LogCapture extends TurboFilter implements AutoCloseable {

    private final LoggerContext loggers = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final Thread thread = Thread.currentThread();
    private final String threadName = thread.getName();
    private final Scheduler scheduler;
    private final Trace trace;

    /** Receives the name of each bridge whose connectors are replaced, which no store or socket shows. */
    Consumer<String> onOutboundReplaced = bridge -> {};

    LogCapture(Scheduler scheduler, Trace trace) {
        this.scheduler = scheduler;
        this.trace = trace;
        loggers.addTurboFilter(this);
    }

    @Override
    public FilterReply decide(
            Marker marker, Logger logger, Level level, String format, Object[] arguments, Throwable thrown) {
        if (!thread.equals(Thread.currentThread()) || format == null || !level.isGreaterOrEqual(Level.INFO)) {
            return FilterReply.NEUTRAL;
        }
        FormattingTuple line = MessageFormatter.arrayFormat(format, arguments);
        if (logger.getName().startsWith("dev.mqttdq")) {
            trace.log(line.getMessage());
        }
        if (format.endsWith("the source stays connected")) {
            onOutboundReplaced.accept(arguments[0].toString());
        }
        Throwable cause = thrown == null ? line.getThrowable() : thrown;
        if (cause != null
                && NestedExceptionUtils.getMostSpecificCause(cause) instanceof SimulatedPlatform.ProcessEnded) {
            return FilterReply.DENY;
        }
        if (format.contains("bug") || (cause != null && isUnexpected(logger.getName(), cause))) {
            scheduler.fail(new AssertionError(line.getMessage(), cause));
        }
        return FilterReply.DENY;
    }

    private static boolean isUnexpected(String logger, Throwable cause) {
        boolean storageFault = cause instanceof StorageException || cause instanceof IOException;
        return logger.startsWith("io.netty") || (logger.startsWith("dev.mqttdq.store") && !storageFault);
    }

    /** Partitions name the thread that they run on. */
    @Override
    public void close() {
        loggers.getTurboFilterList().remove(this);
        thread.setName(threadName);
        MDC.clear();
    }
}
