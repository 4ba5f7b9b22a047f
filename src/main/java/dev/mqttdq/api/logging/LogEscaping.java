package dev.mqttdq.api.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.logging.logback.ExtendedWhitespaceThrowableProxyConverter;
import org.springframework.context.ApplicationListener;
import org.springframework.core.annotation.Order;

/**
 * Prevents log injection by escaping control characters in the layout, so that no call site can forget it. It covers
 * messages, thread names and exceptions, on the console and in files. The JSON formats do their own escaping.
 */
@Order(LoggingApplicationListener.DEFAULT_ORDER + 1)
final class LogEscaping implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {

    private static final Pattern UNSAFE =
            Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\x{202A}-\\x{202E}\\x{2066}-\\x{2069}]");

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLoggerList()
                    .forEach(logger -> logger.iteratorForAppenders().forEachRemaining(LogEscaping::install));
            RecentLog.install(context);
        }
    }

    private static void install(Appender<ILoggingEvent> appender) {
        if (appender instanceof OutputStreamAppender<ILoggingEvent> stream
                && stream.getEncoder() instanceof LayoutWrappingEncoder<ILoggingEvent> encoder
                && encoder.getLayout() instanceof PatternLayout layout
                && !layout.getInstanceConverterMap().containsKey("m")) {
            install(layout);
        }
    }

    static void install(PatternLayout layout) {
        var converters = layout.getInstanceConverterMap();
        List.of("m", "msg", "message").forEach(word -> converters.put(word, MessageConverter::new));
        List.of("t", "thread").forEach(word -> converters.put(word, ThreadConverter::new));
        List.of("wEx", "wex", "ex", "xEx", "exception", "throwable")
                .forEach(word -> converters.put(word, ExceptionConverter::new));
        layout.start();
    }

    private static String escape(String text) {
        return UNSAFE.matcher(text)
                .replaceAll(match -> Matcher.quoteReplacement(
                        switch (match.group()) {
                            case "\n" -> "\\n";
                            case "\r" -> "\\r";
                            case "\t" -> "\t";
                            default ->
                                String.format(Locale.ROOT, "\\u%04x", (int)
                                        match.group().charAt(0));
                        }));
    }

    /** Keeps intended line breaks. The indentation stops a line from passing for a new log entry. */
    private static String indent(String text) {
        return text.lines().map(LogEscaping::escape).collect(Collectors.joining(System.lineSeparator() + "  "));
    }

    private static final class MessageConverter extends ClassicConverter {
        @Override
        public String convert(ILoggingEvent event) {
            String message = String.valueOf(event.getFormattedMessage());
            // Boot's startup reports span several lines by design, as does a format string with a line break.
            boolean multiline = event.getLoggerName().startsWith("org.springframework.boot.")
                    || event.getArgumentArray() != null
                            && String.valueOf(event.getMessage()).contains("\n");
            return multiline ? indent(message) : escape(message);
        }
    }

    private static final class ThreadConverter extends ClassicConverter {
        @Override
        public String convert(ILoggingEvent event) {
            return escape(event.getThreadName());
        }
    }

    private static final class ExceptionConverter extends ExtendedWhitespaceThrowableProxyConverter {
        @Override
        protected String throwableProxyToString(IThrowableProxy throwable) {
            return indent(super.throwableProxyToString(throwable)).stripTrailing() + System.lineSeparator();
        }
    }
}
