package dev.mqttdq.api.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class RecentLogTest {

    private final LoggerContext context = new LoggerContext();
    private final RecentLog recent = new RecentLog(context);

    @BeforeEach
    void attach() {
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(recent);
    }

    @Test
    void omitsDebugEntries() {
        context.getLogger("http").debug("Authorization: Basic aHVudGVyMg==");
        context.getLogger("bridge").warn("dropped {}", "a\nb", new IOException("disk full"));

        assertThat(recent.text()).contains("WARN", "dropped a\\nb", "disk full").doesNotContain("Basic");
    }

    @Test
    void keepsOnlyTheLatestEntries() {
        for (int i = 0; i < 100; i++) {
            context.getLogger("bridge").info("entry {} {}", i, "x".repeat(100_000));
        }

        assertThat(recent.text())
                .hasSizeLessThanOrEqualTo(256 << 10)
                .contains("entry 99 ")
                .doesNotContain("entry 0 ");
    }
}
