package dev.mqttdq.api.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LogEscapingTest {

    private static String format(String logger, String text, @Nullable Throwable failure) {
        LoggerContext context = new LoggerContext();
        PatternLayout layout = new PatternLayout();
        layout.setContext(context);
        layout.setPattern("[%t] %m%n%wEx");
        LogEscaping.install(layout);
        LoggingEvent event =
                new LoggingEvent("", context.getLogger(logger), Level.INFO, "topic {}", failure, new Object[] {text});
        event.setThreadName(text);
        return layout.doLayout(event);
    }

    @Test
    void escapesControlCharactersOnly() {
        assertThat(format("app", "ü\r\n\033$1", null).lines())
                .containsExactly("[ü\\r\\n\\u001b$1] topic ü\\r\\n\\u001b$1");
    }

    @Test
    void noCharacterStartsANewLine() {
        String all = IntStream.range(0, 0xD800).mapToObj(Character::toString).collect(Collectors.joining());

        assertThat(format("app", all, null).split("\\R")).hasSize(1);
    }

    @Test
    void indentsReportsAndStackTraces() {
        Throwable failure = new IllegalStateException("a\nforged", new IOException("b\rforged"));

        assertThat(format("org.springframework.boot.Report", "c\nforged", failure)
                        .lines()
                        .skip(1))
                .allMatch(line -> line.isEmpty() || line.startsWith("  "))
                .filteredOn("  forged"::equals)
                .hasSize(3);
    }
}
