package dev.mqttdq.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.pollinterval.IterativePollInterval;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Raises Awaitility's timeout to a minute, for busy machines. Polling starts fast, because most conditions hold at
 * once, and then backs off, because each poll of a service takes processor time from it. JUnit detects this extension
 * automatically.
 */
public final class PatientAwaits implements BeforeAllCallback {

    private static final Duration FIRST = Duration.ofMillis(10);
    private static final Duration LONGEST = Duration.ofMillis(500);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
        Awaitility.setDefaultPollInterval(IterativePollInterval.iterative(PatientAwaits::longer, FIRST));
    }

    private static Duration longer(Duration last) {
        Duration next = last.plus(last.dividedBy(3));
        return next.compareTo(LONGEST) < 0 ? next : LONGEST;
    }
}
