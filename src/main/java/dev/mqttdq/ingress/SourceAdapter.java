package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.client.ClientRuntime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.messaging.support.GenericMessage;

/**
 * The Spring Integration endpoint at the start of an {@link InboundFlow}: filters the messages of a source, and passes
 * them on in batches. Any thread may call, except where a method says otherwise.
 */
public abstract class SourceAdapter extends MessageProducerSupport {

    static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(SourceAdapter.class);

    final LocalSubscription subscription;
    final SerialLoop loop;
    final MessageFilter filter;
    private final TopicMove move;
    final CommitWindow window;

    private final RepeatedWarning slowStorage;
    private volatile Duration enqueueTimeout = Duration.ofSeconds(5);
    private volatile BooleanSupplier full = () -> false;
    private volatile @Nullable Consumer<SourceProgress> progressObserver;
    private volatile Duration commitInterval = Duration.ZERO;

    SourceAdapter(
            LocalSubscription subscription,
            SessionStore store,
            ClientRuntime runtime,
            EnqueueCounter enqueued,
            SourceMonitor monitor) {
        this(subscription, store, runtime, enqueued, monitor, null);
    }

    /** @param output the adapter whose flow receives the messages; null for this one's own */
    SourceAdapter(
            LocalSubscription subscription,
            SessionStore store,
            ClientRuntime runtime,
            EnqueueCounter enqueued,
            SourceMonitor monitor,
            @Nullable SourceAdapter output) {
        this.subscription = subscription;
        loop = runtime.loop();
        slowStorage = new RepeatedWarning(loop::nanoTime);
        move = store.callbacks().beginMove(subscription);
        filter = new MessageFilter(subscription, store, move, enqueued, monitor, runtime);
        window = output != null
                ? output.window
                : new CommitWindow(
                        loop,
                        subscription.source().receiveMaximum(),
                        batch -> sendMessage(new GenericMessage<>(new Arrival.Batch(batch))));
    }

    public TopicMove move() {
        return move;
    }

    public abstract IngressState state();

    /** The time until it tries to connect again; empty unless it waits for that. */
    public Optional<Duration> untilNextAttempt() {
        return Optional.empty();
    }

    /** Completes once the source keeps every further message for this flow. */
    public abstract CompletableFuture<Void> subscribed();

    /**
     * Stops taking new messages, and stores those that the source still holds. {@link IngressState#presence} reports
     * the progress. It may be called before the start, and repeatedly.
     */
    public abstract void leave();

    /** Like {@link #leave}, but takes the time to receive a backlog that the source could otherwise discard. */
    public void retire() {
        leave();
    }

    /** Cancels {@link #leave} at any stage. */
    public abstract void stay();

    /** Stops reading for good, and waits until all received messages are stored. Never call it on the loop. */
    abstract void drain(Duration timeout) throws InterruptedException;

    /**
     * Applies the settings that need no new session.
     *
     * @param enqueueTimeout how long a message may wait for storage before a warning is logged
     * @param storeQos0 whether QoS 0 messages are stored; evaluated for each of them
     */
    public void reconfigure(Duration enqueueTimeout, BooleanSupplier storeQos0) {
        this.enqueueTimeout = enqueueTimeout;
        filter.storeQos0If(storeQos0);
    }

    /** Collects messages for up to this long before they are stored. Call it before the start. */
    public void setCommitInterval(Duration interval) {
        commitInterval = interval;
        window.setInterval(interval);
    }

    /** @param full whether a partition makes messages wait because it is at its size limit; must not block */
    public void observeFull(BooleanSupplier full) {
        this.full = full;
    }

    /** @param observer is called on the loop once a second while the flow runs, and must not block */
    public void observeProgress(Consumer<SourceProgress> observer) {
        progressObserver = observer;
    }

    /** Measures the flow's progress. It is called on the loop, once a second. */
    abstract SourceProgress progress();

    void reportProgress() {
        Consumer<SourceProgress> observer = progressObserver;
        if (observer != null) {
            observer.accept(progress());
        }
    }

    /**
     * Adds the time that received messages may spend in memory to the lag of their arrival.
     *
     * @param waitingSinceNanos the arrival of the oldest message that is known not to be stored yet
     */
    Duration withStorageLag(Duration lag, Optional<Long> waitingSinceNanos) {
        long waited = waitingSinceNanos.map(since -> loop.nanoTime() - since).orElse(0L);
        return lag.plusNanos(Math.max(waited, commitInterval.toNanos()));
    }

    boolean isFull() {
        return full.getAsBoolean();
    }

    void warnIfSlow(long sinceNanos) {
        Duration waited = Duration.ofNanos(loop.nanoTime() - sinceNanos);
        if (waited.compareTo(enqueueTimeout) >= 0) {
            String awaited = isFull() ? "room in the queue, which is full and has queue.when_full = wait" : "the disk";
            slowStorage.warn(suppressed -> log.warn(
                    "mqtt_dq_enqueue_timeout: bridge={} a message has waited {} ms for {}; it is not lost and is"
                            + " acknowledged when it is stored",
                    subscription.bridge(),
                    waited.toMillis(),
                    awaited));
        }
    }
}
