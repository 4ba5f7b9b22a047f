package dev.mqttdq.status;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WarningRegistryTest {

    private final AtomicLong nanos = new AtomicLong();
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final WarningRegistry registry = new WarningRegistry("b", logger(lines), nanos::get);

    @Test
    void listsTheMostSevereFirst() {
        raise(WarningKind.BATCH_OVERHEAD, WarningKind.SESSION_LOST, WarningKind.TASK_FAILED);

        assertThat(active()).containsExactly("task_failed", "session_lost", "batch_overhead");
    }

    @Test
    void onlyAnEventExpires() {
        raise(WarningKind.SESSION_LOST, WarningKind.TASK_FAILED, WarningKind.LEGACY_PROTOCOL);

        nanos.addAndGet(Duration.ofMinutes(5).toNanos() - 1);
        assertThat(active()).contains("session_lost");
        nanos.incrementAndGet();
        assertThat(active()).containsExactly("task_failed", "legacy_protocol");
    }

    @Test
    void aRebuiltSessionClearsOnlyItsOwnConditions() {
        raise(WarningKind.SESSION_LOST, WarningKind.TASK_FAILED, WarningKind.LEGACY_PROTOCOL);

        registry.clearSession();

        assertThat(active()).containsExactly("task_failed", "session_lost");
    }

    @Test
    void aConditionIsLoggedWhenItsMessageChanges() {
        for (String message : List.of("one", "one", "two")) {
            registry.raise(WarningKind.MOVE_PENDING, message, "Wait");
        }

        assertThat(logged()).containsExactly("b: one. Wait", "b: two. Wait");
    }

    @Test
    void aDiagnosisIsLoggedOnceAnHour() {
        for (String message : List.of("first", "second", "third")) {
            registry.raise(WarningKind.IDLE_TIMEOUT, message, "Wait");
            nanos.addAndGet(Duration.ofMinutes(30).toNanos());
        }

        assertThat(logged()).containsExactly("b: first. Wait", "b: third. Wait");
    }

    @Test
    void aKindWithoutALogPolicyIsNotLogged() {
        raise(WarningKind.LOSS_UNOBSERVABLE);

        assertThat(logged()).isEmpty();
    }

    private void raise(WarningKind... kinds) {
        for (WarningKind kind : kinds) {
            registry.raise(kind, "observed", "Advice");
        }
    }

    private List<String> active() {
        return registry.active().stream().map(Warning::kind).toList();
    }

    private List<String> logged() {
        return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private static Logger logger(ListAppender<ILoggingEvent> lines) {
        Logger logger = new LoggerContext().getLogger(WarningRegistryTest.class);
        lines.start();
        logger.addAppender(lines);
        return logger;
    }
}
