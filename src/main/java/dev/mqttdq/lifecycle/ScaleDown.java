package dev.mqttdq.lifecycle;

import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.lifecycle.DrainReport.State;
import dev.mqttdq.lifecycle.Drainable.Kind;
import dev.mqttdq.loop.SerialLoop;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Drains this instance before it is removed. Thread-safe and non-blocking. The thread {@code scale-down} tracks the
 * progress from the first drain on.
 *
 * <p>Each enabled bridge and each queue unsubscribes, so that other members of the share group receive new messages. It
 * then stores the messages in its broker session, and ends the session. Delivery continues until the backlog is empty
 * or the process exits, even after the deadline.
 *
 * <p>Messages can be lost in two ways: if no other instance subscribes, or if the broker discards a session's buffered
 * messages on UNSUBSCRIBE (MQTT 5.0 section 3.10.4), which mosquitto and HiveMQ do not. A session that might still hold
 * messages is never ended.
 */
@Component
public class ScaleDown implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ScaleDown.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private final List<Drainable> parts;
    private final LongSupplier nanoTime;
    private final SerialLoop watch;
    private volatile boolean asked;
    private volatile long deadlineNanos;

    public ScaleDown(List<Drainable> parts, LongSupplier nanoTime) {
        this.parts = List.copyOf(parts);
        this.nanoTime = nanoTime;
        watch = new SerialLoop("scale-down", nanoTime);
    }

    /**
     * Begins a drain and returns at once. A repeated call joins the running drain, or sets a new deadline if the old
     * one has passed. The drain lasts until the process exits, unless an operator resumes a bridge.
     *
     * @param deadline after which the remaining backlog is logged
     */
    public synchronized DrainReport drain(Duration deadline) {
        boolean joins = report().state() == State.DRAINING;
        parts.forEach(Drainable::drain);
        if (!joins) {
            deadlineNanos = nanoTime.getAsLong() + deadline.toNanos();
            parts.forEach(part -> part.finishBy(deadlineNanos));
            asked = true;
            log.info("Drain started, with a timeout of {} s", deadline.toSeconds());
            watch.execute(this::checkProgress);
        }
        return report();
    }

    private void checkProgress() {
        DrainReport now = report();
        switch (now.state()) {
            case DRAINING -> watch.schedule(CHECK_INTERVAL, this::checkProgress);
            case DRAINED -> log.info("Drain complete: nothing remains on disk or at the local broker");
            case EXPIRED -> now.all().filter(part -> !part.drained()).forEach(ScaleDown::warn);
            case SERVING -> log.info("Drain cancelled: all bridges were resumed");
        }
    }

    private static void warn(Progress part) {
        log.warn(
                "{}: not drained in time: {} messages remain in {}{}: {}",
                part.name(),
                part.remaining(),
                part.directory(),
                part.sessionEnded() ? "" : ", and its session stays at the local broker",
                part.reason());
    }

    public DrainReport report() {
        List<Progress> bridges = remains(Kind.BRIDGE);
        List<Progress> queues = remains(Kind.QUEUE);
        DrainReport counted = new DrainReport(State.SERVING, bridges, queues);
        return new DrainReport(state(counted), bridges, queues);
    }

    private List<Progress> remains(Kind kind) {
        return parts.stream()
                .filter(part -> part.kind() == kind)
                .flatMap(part -> part.remains().stream())
                .toList();
    }

    private State state(DrainReport remains) {
        boolean allResumed = remains.all().findAny().isEmpty() && parts.stream().anyMatch(Drainable::isServing);
        if (!asked || allResumed) {
            return State.SERVING;
        }
        if (remains.all().allMatch(Progress::drained)) {
            return State.DRAINED;
        }
        return nanoTime.getAsLong() - deadlineNanos < 0 ? State.DRAINING : State.EXPIRED;
    }

    @Override
    public void close() {
        watch.close();
    }
}
