package dev.mqttdq.host;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ApplicationListener;
import org.springframework.core.annotation.Order;

/**
 * Starts each console line with its syslog priority, which the journal strips and stores. This runs after the log
 * escaping is installed, because that needs the original encoder.
 */
@Order(LoggingApplicationListener.DEFAULT_ORDER + 2)
public final class JournalPriorities implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        if (writesToJournal()
                && LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
                && root.getAppender("CONSOLE") instanceof ConsoleAppender<ILoggingEvent> console) {
            console.setEncoder(new PrefixEncoder(console.getEncoder()));
        }
    }

    /**
     * Whether standard output goes to the systemd journal. A process whose output is redirected inherits
     * {@code JOURNAL_STREAM} too, so the device and inode in that variable are compared with the actual ones.
     */
    private static boolean writesToJournal() {
        String journal = System.getenv("JOURNAL_STREAM");
        Path output = Path.of("/proc/self/fd/1");
        try {
            return journal != null
                    && journal.equals(
                            Files.getAttribute(output, "unix:dev") + ":" + Files.getAttribute(output, "unix:ino"));
        } catch (IOException e) {
            LoggerFactory.getLogger(JournalPriorities.class)
                    .info("Logging without journal priorities: {}", e.toString());
            return false;
        }
    }

    private static final class PrefixEncoder extends EncoderBase<ILoggingEvent> {

        private final Encoder<ILoggingEvent> format;

        PrefixEncoder(Encoder<ILoggingEvent> format) {
            this.format = format;
        }

        @Override
        public byte[] encode(ILoggingEvent event) {
            byte[] prefix = ("<" + LevelToSyslogSeverity.convert(event) + ">").getBytes(StandardCharsets.US_ASCII);
            ByteArrayOutputStream lines = new ByteArrayOutputStream();
            boolean startsLine = true;
            for (byte next : format.encode(event)) {
                if (startsLine) {
                    lines.writeBytes(prefix);
                }
                lines.write(next);
                startsLine = next == '\n';
            }
            return lines.toByteArray();
        }

        @Override
        public byte[] headerBytes() {
            return format.headerBytes();
        }

        @Override
        public byte[] footerBytes() {
            return format.footerBytes();
        }
    }
}
