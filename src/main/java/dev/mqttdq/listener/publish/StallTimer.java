package dev.mqttdq.listener.publish;

import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Notices that a publisher makes no progress, also if it keeps reconnecting. Confined to the listener's thread. */
public final class StallTimer {

    private final TaskLoop loop;
    private final Duration limit;
    private final BooleanSupplier stillWaits;
    private final Consumer<String> onStall;
    private @Nullable String topic;
    private long sinceNanos;
    private @Nullable Future<?> timer;

    /**
     * Creates a timer that is not running yet.
     *
     * @param onStall receives the topic of the waiting message, once for each {@code limit} that passes without
     *     progress
     */
    public StallTimer(TaskLoop loop, Duration limit, BooleanSupplier stillWaits, Consumer<String> onStall) {
        this.loop = loop;
        this.limit = limit;
        this.stillWaits = stillWaits;
        this.onStall = onStall;
    }

    /** Starts timing the wait of a message with this topic. Does nothing while an earlier message waits. */
    public void waitsFor(String waitingTopic) {
        if (topic == null) {
            topic = waitingTopic;
            sinceNanos = loop.nanoTime();
        }
        if (timer == null) {
            timer = loop.schedule(limit, this::check);
        }
    }

    public void progressed() {
        topic = null;
    }

    /**
     * Cancels the timer if no message waits, so that the scheduled task does not keep a disconnected client in memory.
     */
    public void cancelIfIdle() {
        if (topic == null && timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    private void check() {
        timer = null;
        if (topic == null || !stillWaits.getAsBoolean()) {
            topic = null;
            return;
        }
        Duration left = limit.minusNanos(loop.nanoTime() - sinceNanos);
        if (left.isNegative() || left.isZero()) {
            onStall.accept(topic);
            left = limit;
        }
        timer = loop.schedule(left, this::check);
    }
}
