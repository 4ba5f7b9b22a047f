package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.value.Profile;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.Qos2Order;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the broker's limits on everything that one connection publishes: messages and bytes in flight, open QoS 2
 * exchanges and rates. Messages that exceed a limit wait here; each sender bounds the number of its own. Senders are
 * served round-robin, so a backlog cannot starve an alarm. Belongs to the connection's I/O thread.
 */
public final class PublishWindow {

    /** One publisher on the connection. Its messages keep their order. */
    public static final class Sender {
        private final Deque<WaitingPublish> waiting = new ArrayDeque<>();
        private int inflight;

        private final Qos2Order order = new Qos2Order();

        public int inflight() {
            return inflight;
        }
    }

    /** Unused byte rate accumulates for this long, so that not every small message needs a timer. */
    private static final long BYTE_BURST = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long HOLD_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final OutboundHandler outbound;
    private final EventExecutor thread;
    private final LongSupplier nanoTime;
    private final int receiveMaximum;
    private final int maxQos2;
    private final RateLimit rate;
    private final long maxUnacknowledgedBytes;
    private final long bytesPerSecond;
    /** The senders with waiting messages. */
    private final Deque<Sender> roundRobin = new ArrayDeque<>();

    private final Deque<Runnable> requests = new ArrayDeque<>();

    // The messages in flight. The unacknowledged ones are those with QoS 1 or 2.
    private int inflight;
    private int unacknowledged;
    private long unacknowledgedBytes;
    private int qos2;
    /** Whether the last message sent is a suspected poison message, beside which nothing else may be in flight. */
    private boolean exclusive;

    // The reasons to wait although the window has room.
    private BooleanSupplier held = () -> false;
    /** When the byte rate allows the next message. */
    private long bytesDueAt;

    private volatile boolean rateLimited;

    /**
     * @param perSecond 0 for no rate limit
     * @param provider whose byte limits apply; null for none
     */
    PublishWindow(
            OutboundHandler outbound, EventExecutor thread, Connack limits, int perSecond, @Nullable Profile provider) {
        this.outbound = outbound;
        this.thread = thread;
        nanoTime = thread.ticker()::nanoTime;
        receiveMaximum = limits.receiveMaximum();
        maxQos2 = limits.maximumOpenQos2();
        rate = new RateLimit(perSecond);
        maxUnacknowledgedBytes = provider == null ? Long.MAX_VALUE : provider.maxInflightBytes();
        bytesPerSecond = provider == null ? 0 : provider.maxBytesPerSecond();
        bytesDueAt = thread.ticker().nanoTime();
        outbound.afterEachPubrel(this::pump);
    }

    void holdWhile(BooleanSupplier condition) {
        held = condition;
    }

    /** @param alone whether nothing else may be in flight beside it */
    public void publish(
            Sender sender,
            OutboundPublish publish,
            PublishExchange exchange,
            boolean alone,
            Consumer<@Nullable RemoteException> result) {
        if (sender.waiting.isEmpty()) {
            roundRobin.add(sender);
        }
        // Measuring a packet takes time, and most brokers have no byte limits.
        long bytes = bytesPerSecond > 0 || maxUnacknowledgedBytes < Long.MAX_VALUE ? publish.packetSize() : 0;
        sender.waiting.add(new WaitingPublish(sender, publish, exchange, bytes, alone, result));
        pump();
    }

    /**
     * Sends a SUBSCRIBE or UNSUBSCRIBE once the messages in flight are acknowledged, and ahead of the waiting ones. A
     * broker may close the connection on either. If both were unanswered, the close could not be attributed to one of
     * them, and both would be retried forever.
     */
    void request(Runnable send) {
        requests.add(send);
        pump();
    }

    /** Discards the sender's waiting messages. Those in flight count against the limits until the broker responds. */
    void withdraw(Sender sender) {
        sender.waiting.clear();
        roundRobin.remove(sender);
        pump();
    }

    /** The messages of all senders that are written and not yet acknowledged. */
    public int inflight() {
        return inflight;
    }

    /** The QoS 1 and 2 messages in flight. */
    int unacknowledged() {
        return unacknowledged;
    }

    int openQos2() {
        return qos2;
    }

    /** Whether messages wait for the rate limit. Thread-safe. */
    boolean isRateLimited() {
        return rateLimited;
    }

    private void pump() {
        while (!requests.isEmpty()) {
            if (inflight > 0) {
                outbound.confirmQos0();
                return;
            }
            requests.remove().run();
        }
        int skipped = 0;
        while (!rateLimited && skipped < roundRobin.size()) {
            Sender sender = roundRobin.element();
            WaitingPublish next = sender.waiting.element();
            if (sender.order.holdsBack(next.publish, next.exchange, nanoTime)) {
                roundRobin.add(roundRobin.remove());
                skipped++;
                continue;
            }
            skipped = 0;
            if (inflight > 0 && (exclusive || next.alone)) {
                outbound.confirmQos0();
                return;
            }
            if (!hasRoom(next) || !takePermit(next.bytes)) {
                return;
            }
            roundRobin.remove();
            sender.waiting.remove();
            if (!sender.waiting.isEmpty()) {
                roundRobin.add(sender);
            }
            count(next, 1);
            exclusive = next.alone;
            outbound.publish(next.publish, next.exchange, failure -> {
                count(next, -1);
                next.result.accept(failure);
                pump();
            });
            if (next.alone) {
                outbound.confirmQos0();
            }
        }
    }

    /**
     * Whether the limits allow this message. The QoS 2 limit applies to QoS 1 messages too, because mosquitto
     * acknowledges and drops them while its QoS 2 quota is used up.
     */
    private boolean hasRoom(WaitingPublish next) {
        return next.publish.qos() == Qos.AT_MOST_ONCE
                || (unacknowledged < receiveMaximum
                        && qos2 < maxQos2
                        && (unacknowledged == 0 || unacknowledgedBytes + next.bytes <= maxUnacknowledgedBytes));
    }

    private boolean takePermit(long bytes) {
        long now = thread.ticker().nanoTime();
        long wait = held.getAsBoolean() ? HOLD_CHECK_NANOS : bytesDueAt - now;
        if (wait <= 0) {
            wait = rate.acquire(now).toNanos();
        }
        if (wait == 0 && bytesPerSecond > 0) {
            bytesDueAt =
                    now - Math.min(now - bytesDueAt, BYTE_BURST) + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        }
        if (wait > 0) {
            rateLimited = true;
            thread.schedule(
                    () -> {
                        rateLimited = false;
                        pump();
                    },
                    wait,
                    TimeUnit.NANOSECONDS);
        }
        return wait == 0;
    }

    private void count(WaitingPublish message, int change) {
        Qos qos = message.publish.qos();
        inflight += change;
        message.sender.inflight += change;
        if (qos != Qos.AT_MOST_ONCE) {
            unacknowledged += change;
            unacknowledgedBytes += change * message.bytes;
        }
        if (qos == Qos.EXACTLY_ONCE) {
            qos2 += change;
            if (change > 0) {
                message.sender.order.sent(message.publish, message.exchange);
            } else {
                message.sender.order.completed(message.publish, message.exchange);
            }
        }
    }

    private record WaitingPublish(
            Sender sender,
            OutboundPublish publish,
            PublishExchange exchange,
            long bytes,
            boolean alone,
            Consumer<@Nullable RemoteException> result) {}
}
