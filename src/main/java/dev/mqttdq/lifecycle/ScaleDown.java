package dev.mqttdq.lifecycle;

import dev.mqttdq.lifecycle.DrainReport.Remains;
import dev.mqttdq.lifecycle.DrainReport.State;
import dev.mqttdq.lifecycle.Drainable.Kind;
import dev.mqttdq.loop.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Empties this instance before it goes away for good. Any thread may call; nothing here waits for a broker. The thread
 * {@code scale-down} watches how far it is, from the first drain on.
 *
 * <p>Each enabled bridge and each message queue unsubscribes at the local broker, so that other members of the share group get
 * what comes from now on, stores what the broker still holds for it, and has the broker forget its session. A bridge publishes
 * until its queue is empty; a message queue goes on delivering to its consumers. What remains when the deadline is over stays
 * on disk; bridges and queues go on until the process ends.
 *
 * <p><b>Known ways to lose a message:</b> where no other instance subscribes, nobody gets what is published from now on.
 * A broker may drop what it has buffered for a session when it is unsubscribed (MQTT 5.0 section 3.10.4); Mosquitto and HiveMQ
 * do not. Nothing else is lost: a session of which the broker might still hold something is not ended.
 */
@Component
public class ScaleDown implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ScaleDown.class);
    private static final Duration LOOK = Duration.ofMillis(200);

    private final List<Drainable> parts;
    private final LongSupplier nanoTime;
    private final EventLoop watch;
    private volatile boolean asked;
    private volatile long deadlineNanos;

    public ScaleDown(List<Drainable> parts, LongSupplier nanoTime) {
        this.parts = List.copyOf(parts);
        this.nanoTime = nanoTime;
        watch = new EventLoop("scale-down", nanoTime);
    }

    /**
     * Begins, and returns at once. A call while it is going on joins it; a call after the deadline gives so long again. A
     * bridge stays drained, through rebuilds too, until the process ends or an operator resumes it; a message queue until the
     * process ends.
     *
     * @param deadline after which what remains is logged
     */
    public synchronized DrainReport drain(Duration deadline) {
        boolean joins = report().state() == State.DRAINING;
        parts.forEach(Drainable::drain);
        if (!joins) {
            deadlineNanos = nanoTime.getAsLong() + deadline.toNanos();
            asked = true;
            log.info("Drain started, with a timeout of {} s", deadline.toSeconds());
            watch.execute(this::look);
        }
        return report();
    }

    private void look() {
        DrainReport now = report();
        switch (now.state()) {
            case DRAINING -> watch.schedule(LOOK, this::look);
            case DRAINED -> log.info("Drain complete: nothing remains on disk or at the local broker");
            case EXPIRED -> now.all().filter(part -> !part.drained()).forEach(ScaleDown::warn);
            case SERVING -> log.info("Drain cancelled: all bridges were resumed");
        }
    }

    private static void warn(Remains part) {
        log.warn(
                "{}: not drained in time: {} messages remain in {}{}: {}",
                part.name(),
                part.remaining(),
                part.directory(),
                part.sessionEnded() ? "" : ", and its session stays at the local broker",
                part.reason());
    }

    public DrainReport report() {
        List<Remains> bridges = remains(Kind.BRIDGE);
        List<Remains> queues = remains(Kind.QUEUE);
        DrainReport counted = new DrainReport(State.SERVING, bridges, queues);
        return new DrainReport(state(counted), bridges, queues);
    }

    private List<Remains> remains(Kind kind) {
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
        if (remains.all().allMatch(Remains::drained)) {
            return State.DRAINED;
        }
        return nanoTime.getAsLong() - deadlineNanos < 0 ? State.DRAINING : State.EXPIRED;
    }

    @Override
    public void close() {
        watch.close();
    }
}
