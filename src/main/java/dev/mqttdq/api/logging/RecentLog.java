package dev.mqttdq.api.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the latest log entries in memory for the diagnostics archive, because the service does not know where its
 * output goes.
 */
public final class RecentLog extends AppenderBase<ILoggingEvent> {

    private static final String NAME = "recent";
    private static final int MAX_CHARS = 256 << 10;
    private static final int MAX_ENTRY_CHARS = 16 << 10;

    private final PatternLayout layout = new PatternLayout();
    private final Deque<String> entries = new ArrayDeque<>();
    private int chars;

    RecentLog(LoggerContext context) {
        setName(NAME);
        setContext(context);
        layout.setContext(context);
        layout.setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSSX,UTC} %5p [%t] %logger{40}: %m%n%ex");
        LogEscaping.install(layout);
        start();
    }

    static void install(LoggerContext context) {
        ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        if (root.getAppender(NAME) == null) {
            root.addAppender(new RecentLog(context));
        }
    }

    /** The entries of this process, oldest first. */
    public static String ofProcess() {
        return LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                        && context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(NAME) instanceof RecentLog recent
                ? recent.text()
                : "";
    }

    synchronized String text() {
        return String.join("", entries);
    }

    @Override
    protected synchronized void append(ILoggingEvent event) {
        // Skip the debug levels, at which libraries log request headers and message contents.
        if (!event.getLevel().isGreaterOrEqual(ch.qos.logback.classic.Level.INFO)) {
            return;
        }
        String whole = layout.doLayout(event);
        String entry = whole.length() <= MAX_ENTRY_CHARS ? whole : whole.substring(0, MAX_ENTRY_CHARS) + "...\n";
        entries.add(entry);
        chars += entry.length();
        while (chars > MAX_CHARS) {
            chars -= entries.removeFirst().length();
        }
    }
}
