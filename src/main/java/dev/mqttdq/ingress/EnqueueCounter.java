package dev.mqttdq.ingress;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the outcome of received messages. It counts and logs those that are dropped before they reach a partition,
 * which therefore cannot count them. Thread-safe.
 */
public final class EnqueueCounter {

    private static final Logger log = LoggerFactory.getLogger(EnqueueCounter.class);

    private final String name;
    private final QueueCounters counters;
    private final BiConsumer<ApplicationMessage, Duration> latency;
    private final RepeatedWarning drops;

    /**
     * @param name of the bridge or message queue, for the log
     * @param latency receives each stored message, and the time since its arrival
     * @param nanoTime a monotonic clock
     */
    public EnqueueCounter(
            String name,
            QueueCounters counters,
            BiConsumer<ApplicationMessage, Duration> latency,
            LongSupplier nanoTime) {
        this.name = name;
        this.counters = counters;
        this.latency = latency;
        drops = new RepeatedWarning(nanoTime);
    }

    private EnqueueCounter(EnqueueCounter other) {
        name = other.name;
        counters = other.counters;
        latency = (message, waited) -> {};
        drops = other.drops;
    }

    /** A counter that records no latency, for packets that are not stored themselves, such as batches. */
    public EnqueueCounter withoutLatency() {
        return new EnqueueCounter(this);
    }

    public void stored(ApplicationMessage message, Duration waited) {
        latency.accept(message, waited);
    }

    /** Counts a drop that the configuration asks for, without logging it. */
    public void drop(DropReason reason) {
        counters.droppedOnArrival(reason);
    }

    /** Counts and logs a message that cannot be stored. */
    public void drop(DropReason reason, String topic, String cause) {
        drop(reason);
        warn(topic, cause);
    }

    /** Logs a drop that is already counted. */
    public void warn(String topic, @Nullable String cause) {
        drops.warn(log, "{}: dropped a message for {}: {}", name, Printable.of(topic), cause);
    }
}
