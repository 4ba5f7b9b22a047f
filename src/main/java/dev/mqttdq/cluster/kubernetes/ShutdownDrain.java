package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.lifecycle.DrainReport;
import dev.mqttdq.lifecycle.DrainReport.State;
import dev.mqttdq.lifecycle.ScaleDown;
import dev.mqttdq.loop.Polling;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Drains a pod that a scale-down removes. Runs inside the service, so it needs no credentials and no second JVM. */
final class ShutdownDrain {

    private static final Logger log = LoggerFactory.getLogger(ShutdownDrain.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Extra time after the drain timeout, in which the first replica can record the result. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(10);

    private final Membership membership;
    private final ScaleDown scaleDown;

    private final Duration timeout;
    private final LongSupplier nanoTime;

    /** @param timeout zero disables the drain */
    ShutdownDrain(Membership membership, ScaleDown scaleDown, Duration timeout, LongSupplier nanoTime) {
        this.membership = membership;
        this.scaleDown = scaleDown;

        this.timeout = timeout;
        this.nanoTime = nanoTime;
    }

    /**
     * Drains this pod if a scale-down removes it; a restart drains nothing. Blocks until the first replica has recorded
     * the result of the drain, or until the timeout.
     */
    void runIfLeaving(BooleanSupplier recorded) {
        if (timeout.isZero()) {
            return;
        }
        Membership.Outlook outlook = membership.outlook();
        log.info("Shutting down {}: {}", outlook.leaving() ? "after a drain" : "without a drain", outlook.reason());
        if (!outlook.leaving()) {
            return;
        }
        long start = nanoTime.getAsLong();
        scaleDown.drain(timeout);
        while (nanoTime.getAsLong() - start < timeout.plus(REPORT_TIMEOUT).toNanos()) {
            DrainReport report = scaleDown.report();
            if (report.state() != State.DRAINING && recorded.getAsBoolean()) {
                return;
            }
            Polling.pause(POLL_INTERVAL);
        }
        log.warn("The first replica did not record the drain result and may report this pod as undrained");
    }
}
