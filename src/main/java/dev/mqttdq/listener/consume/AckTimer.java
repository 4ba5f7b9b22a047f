package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code ack_timeout} for one device, at the instance to which it is connected. It counts the seconds in which
 * the device could have acknowledged its oldest command, and runs only while a message is in flight. Confined to the
 * listener's thread, except for {@link #start}.
 */
public final class AckTimer {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * A message in flight.
     *
     * @param number the sequence number of this delivery on its connection
     * @param written whether the socket has accepted all of it
     */
    public record Pending(long number, String queue, boolean written) {}

    private final ConsumerConnection connection;
    private final QueueSubscriptions queues;
    private final TaskLoop loop;
    private @Nullable Pending timed;
    private Duration waited = Duration.ZERO;

    public AckTimer(ConsumerConnection connection, QueueSubscriptions queues, TaskLoop loop) {
        this.connection = connection;
        this.queues = queues;
        this.loop = loop;
    }

    /** Starts the timer. Call it when a message is sent while the timer is stopped. */
    public void start() {
        loop.execute(() -> loop.schedule(INTERVAL, this::check));
    }

    /**
     * Counts one interval against the oldest command that has a timeout. The queue's settings are read at each check,
     * so that a new {@code ack_timeout} also applies to a device that is already stuck.
     */
    private void check() {
        List<Pending> all = connection.pendingDeliveries();
        for (Pending pending : all) {
            MessageQueueSettings queue = queues.settingsOf(pending.queue).orElse(null);
            if (queue != null && queue.servesDevices() && !queue.ackTimeout().isZero()) {
                count(pending, queue);
                break;
            }
        }
        if (!all.isEmpty()) {
            loop.schedule(INTERVAL, this::check);
        }
    }

    private void count(Pending oldest, MessageQueueSettings queue) {
        if (!oldest.equals(timed)) {
            timed = oldest;
            waited = Duration.ZERO;
        } else if (oldest.written && !connection.hasUnreadInput()) {
            waited = waited.plus(INTERVAL);
            if (waited.compareTo(queue.ackTimeout()) >= 0) {
                connection.timedOut(queue);
            }
        }
    }
}
