package dev.mqttdq.ingress;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Told what became of messages on their way to the disk. Counts what that cannot count itself, messages that never came to be on
 * it, and warns of them; they are acknowledged all the same, since the broker would send them for ever. Thread-safe.
 */
public final class EnqueueCounter {

    private static final Logger log = LoggerFactory.getLogger(EnqueueCounter.class);

    private final String name;
    private final QueueCounters counters;
    private final BiConsumer<BridgeMessage, Duration> latency;
    private final RepeatedWarning drops;

    /**
     * @param name of the bridge or message queue, for the log
     * @param latency given each message that is on disk, and the time from its arrival
     * @param nanoTime a monotonic clock
     */
    public EnqueueCounter(
            String name, QueueCounters counters, BiConsumer<BridgeMessage, Duration> latency, LongSupplier nanoTime) {
        this.name = name;
        this.counters = counters;
        this.latency = latency;
        drops = new RepeatedWarning(nanoTime);
    }

    /** One is stored, so long after it arrived. */
    void stored(BridgeMessage message, Duration waited) {
        latency.accept(message, waited);
    }

    /** One is not to be stored, and nobody needs to know more. */
    void drop(DropReason reason) {
        counters.enqueued(1);
        counters.settled(Settlement.dropped(reason), 1);
    }

    /** One cannot be stored. */
    public void drop(DropReason reason, String topic, String why) {
        drop(reason);
        warn(topic, why);
    }

    /** One was not stored by the disk, which has counted it. */
    void warn(String topic, @Nullable String why) {
        drops.warn(suppressed -> log.warn(
                "{}: dropped a message for {}: {}{}",
                name,
                Printable.of(topic),
                why,
                RepeatedWarning.suppressed(suppressed)));
    }
}
