package dev.mqttdq.listener.publish;

import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Lets a consumer acknowledge its messages while its own publishes are paused by backpressure. Its PUBACKs are behind
 * the paused PUBLISH in the socket, and they may be what makes room in the full queue. So while messages to the
 * consumer are in flight, the connection keeps reading into a bounded buffer, in which the framer looks for PUBACKs.
 * Confined to the listener's thread.
 */
public final class ReadAhead {

    /**
     * Reading ahead begins only after a pause of this length. An ordinary wait for the disk ends sooner, and needs no
     * buffer.
     */
    private static final Duration DELAY = Duration.ofMillis(250);

    private static final int MAX_BYTES = 4 << 20;

    /**
     * With more than this buffered, the consumer receives messages only from the {@link #awaitedQueues}. Other messages
     * would only make it publish more into the buffer.
     */
    private static final int THROTTLE_BYTES = 64 << 10;

    /** The deliveries to the same connection. */
    public interface Deliveries {

        boolean hasInflight();

        /** Runs a task once, on any thread, as soon as a message is in flight. It replaces an earlier task. */
        void whenInflight(Runnable task);

        /** Sends only messages of the queues with these names; null for all queues. */
        void restrictTo(@Nullable List<String> queues);
    }

    private final PacketFramer framer;
    private final Deliveries deliveries;
    private final PublishBudget budget;
    private final TaskLoop loop;

    /**
     * The queues to which the paused PUBLISH goes. Their messages are still delivered to this client, because consuming
     * them makes room for that PUBLISH.
     */
    private List<String> awaitedQueues = List.of();

    private @Nullable Future<?> timer;
    private boolean awaitsDelivery;
    private boolean active;
    private int chargedBytes;

    public ReadAhead(PacketFramer framer, Deliveries deliveries, PublishBudget budget, TaskLoop loop) {
        this.framer = framer;
        this.deliveries = deliveries;
        this.budget = budget;
        this.loop = loop;
    }

    /** Called when reading has paused in front of a PUBLISH for these destinations. */
    public void paused(List<Destination> route) {
        awaitedQueues = route.stream()
                .filter(one -> one.kind() == Destination.Kind.QUEUE)
                .map(Destination::name)
                .toList();
        if (timer == null) {
            timer = loop.schedule(DELAY, this::check);
        }
    }

    /** Called when a PUBLISH has been read, so that an earlier pause does not count towards the delay. */
    public void progressed() {
        if (timer != null && !active) {
            stop();
        }
    }

    private void check() {
        if (!framer.isPaused()) {
            stop();
            return;
        }
        active |= deliveries.hasInflight();
        if (!active) {
            // Wait for a delivery instead of polling: thousands of devices that only publish may be paused at once, and
            // should not each run a timer.
            timer = null;
            awaitsDelivery = true;
            deliveries.whenInflight(() -> loop.execute(this::delivered));
            return;
        }
        timer = loop.schedule(DELAY, this::check);
        if (isAllowed()) {
            framer.resume();
        }
    }

    private void delivered() {
        if (awaitsDelivery && timer == null) {
            timer = loop.schedule(DELAY, this::check);
        }
        awaitsDelivery = false;
    }

    /**
     * Charges the buffered bytes to the budget, throttles deliveries if the buffer is large, and returns whether the
     * connection may read more.
     */
    public boolean isAllowed() {
        if (!active) {
            return false;
        }
        int buffered = framer.bufferedBytes();
        boolean withinBudget = charge(buffered);
        deliveries.restrictTo(buffered > THROTTLE_BYTES ? awaitedQueues : null);
        return withinBudget && buffered < MAX_BYTES && deliveries.hasInflight();
    }

    private boolean charge(int bytes) {
        int change = bytes - chargedBytes;
        chargedBytes = bytes;
        return budget.chargeReadAhead(change);
    }

    public void stop() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
        awaitsDelivery = false;
        active = false;
        charge(0);
        deliveries.restrictTo(null);
    }
}
