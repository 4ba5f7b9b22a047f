package dev.mqttdq.ingress;

import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.InboundPublish;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.mqtt.RenewedFiles;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.mqtt.SharedSubscriptionProbe;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.messaging.support.GenericMessage;

/**
 * The beginning of a bridge's inbound flow: takes what comes in on its {@link LocalSession}.
 *
 * <p>Guarantees: a message of QoS 1 or 2 is acknowledged to the local broker only after its {@link Arrival} was told that it is
 * stored, in the order of arrival; what was not acknowledged when the connection or the process ended, the broker delivers
 * again. Messages are handed on in the broker's order. What is handed on and not stored yet is bounded in bytes, at every
 * QoS: beyond the bound nothing more is read from the socket.
 *
 * <p>A message of QoS 0 that had arrived but was not stored when the process ends is lost, as MQTT allows.
 *
 * <p>Messages pass on the thread of the connection; all else belongs to the loop.
 */
public final class IngressAdapter extends MessageProducerSupport {

    private static final Logger log = LoggerFactory.getLogger(IngressAdapter.class);
    private static final Duration SCAN = Duration.ofSeconds(1);
    private static final Duration LOOP_SHOWN = Duration.ofMinutes(1);
    private static final Duration DRAIN_CHECK = Duration.ofMillis(10);
    private static final int DRAINED_CHECKS = 2;

    private final LocalSubscription subscription;
    private final SessionRuntime runtime;
    private final EventLoop loop;
    private final ReceiveBudget handOver;
    private final EnqueueCounter enqueued;
    private final SessionHandover sessions;
    private final SourceMonitor monitor;
    private final BrokerDropWatch dropWatch;

    /** Filters of an earlier configuration, for which the session may still deliver messages. */
    private final TopicFilters earlierFilters;

    private volatile @Nullable SubscribingConnection replayingRetained;
    private volatile RetainedReplay.Policy retainedPolicy = RetainedReplay.Policy.NONE;
    private volatile @Nullable RetainedReplay replay;
    private Epoch epoch = new Epoch(0, 0);
    private final Copies copies;
    private final LocalSessionNotes notes;
    private final RepeatedWarning slowDisk;

    private final AtomicLong arrivals = new AtomicLong();

    private volatile Duration enqueueTimeout = Duration.ofSeconds(5);
    private volatile BooleanSupplier storeQos0 = () -> true;
    private volatile long lastLoop;
    private volatile @Nullable AckSequence acknowledgements;

    /**
     * @param sessions where the session is noted
     * @param handOver bounds what is held in memory
     * @param enqueued told of each message that ended on disk or was refused by it
     */
    public IngressAdapter(
            LocalSubscription subscription,
            LocalSessionNotes sessions,
            SessionRuntime runtime,
            ReceiveBudget handOver,
            EnqueueCounter enqueued) {
        this(
                subscription,
                sessions,
                runtime,
                handOver,
                enqueued,
                new SourceMonitor(subscription.bridge(), runtime.loop()::nanoTime));
    }

    /** @param monitor keeps warnings and counts beyond the life of this adapter */
    public IngressAdapter(
            LocalSubscription subscription,
            LocalSessionNotes notes,
            SessionRuntime runtime,
            ReceiveBudget handOver,
            EnqueueCounter enqueued,
            SourceMonitor monitor) {
        this.monitor = monitor;
        this.notes = notes;
        this.subscription = subscription;
        this.handOver = handOver;
        this.enqueued = enqueued;
        this.runtime = runtime;
        loop = runtime.loop();
        slowDisk = new RepeatedWarning(loop::nanoTime);

        lastLoop = loop.nanoTime() - LOOP_SHOWN.toNanos();
        copies = new Copies(subscription);
        dropWatch = new BrokerDropWatch(subscription, monitor, notes.dropBaselines());
        earlierFilters = LocalSubscription.withoutShareGroup(notes.earlierFilters(subscription));
        sessions = new SessionHandover(
                subscription,
                notes,
                loop,
                monitor,
                (next, consumes) -> new LocalSession(
                        next, notes, runtime, handOver, this, consumes ? new Receiver() : MessageListener.NONE));
    }

    /** Ends a pending reconnect back-off. */
    public void connectNow() {
        loop.execute(() -> sessions.session().connectNow());
    }

    /** To be called before the start. */
    public void setRetainedPolicy(RetainedReplay.Policy policy) {
        retainedPolicy = policy;
    }

    RetainedReplay.Policy retainedPolicy() {
        return retainedPolicy;
    }

    /** Has the broker send the retained messages of the filters that the policy restores. Does nothing while disconnected. */
    public void requestRetained(RetainedReplay.Request request) {
        loop.execute(() -> sessions.session().requestRetained(request));
    }

    void replayBegins(RetainedReplay requested) {
        replay = requested;
        replayingRetained = null;
    }

    /** Whether the broker has yet to answer the last {@link #requestRetained}. Call it on the loop. */
    public boolean isAwaitingReplay() {
        RetainedReplay last = replay;
        return last != null && last.isUnansweredOn(sessions.session().current());
    }

    /**
     * Identifies a period without a gap in the subscriptions.
     *
     * @param number 0 before the first subscription; grows with each connection, and with each filter that is granted late
     * @param newSessions how often the broker had no session, and so may have lost its retained messages too
     */
    public record Epoch(long number, long newSessions) {}

    /** Call it on the loop. */
    public Epoch epoch() {
        return epoch;
    }

    void subscriptionsChanged(boolean resumed) {
        epoch = new Epoch(epoch.number() + 1, epoch.newSessions() + (resumed ? 0 : 1));
    }

    SourceMonitor monitor() {
        return monitor;
    }

    BrokerDropWatch dropWatch() {
        return dropWatch;
    }

    /** MQTT 3.1.1 has no Retain Handling, but it flags exactly the retained messages that a SUBSCRIBE replays. */
    void skipRetainedOn(SubscribingConnection connection) {
        replayingRetained = connection;
    }

    /** The session as of the last change; any thread may ask. */
    public IngressState state() {
        IngressState now = sessions.state();
        boolean looping = now.subscribed() && loop.nanoTime() - lastLoop < LOOP_SHOWN.toNanos();
        String problem = looping ? "messages come back that were forwarded max_hops times before" : now.problem();
        return new IngressState(now.connected(), now.subscribed(), problem, now.presence(), monitor.warnings());
    }

    /** Done when the local broker has granted the subscription for the first time: nothing is missed from then on. */
    public CompletableFuture<Void> subscribed() {
        return sessions.subscribed().copy();
    }

    /**
     * Takes what the local broker still holds for this session and no more, then has it forget the session; also before the
     * start. Takes as long as it takes, through lost connections too; {@link IngressState#presence} tells how far it is.
     * Does nothing where it has begun.
     */
    public void leave() {
        loop.execute(() -> sessions.setLeaving(true));
    }

    /** Subscribes again after {@link #leave}, however far that was; does nothing where it stays anyway. */
    public void stay() {
        loop.execute(() -> sessions.setLeaving(false));
    }

    /**
     * What changes without another session.
     *
     * @param enqueueTimeout how long a message may wait for the disk before a warning
     * @param storeQos0 whether messages of QoS 0 are stored now; asked for each
     */
    public void reconfigure(Duration enqueueTimeout, BooleanSupplier storeQos0) {
        this.enqueueTimeout = enqueueTimeout;
        this.storeQos0 = storeQos0;
    }

    @Override
    protected void doStart() {
        monitor.clearConditions();
        RenewedFiles.watch(
                subscription.source(), runtime, () -> sessions.session().reconnect());
        loop.execute(() -> {
            sessions.start();
            scan();
        });
    }

    @Override
    protected void doStop() {
        loop.execute(sessions::stop);
    }

    /**
     * Takes no more and waits, at most so long, until all that has come in is stored and acknowledged, so that the broker
     * has nothing to deliver twice. To be called before stopping, from another thread than the loop.
     */
    public void drain(Duration limit) throws InterruptedException {
        handOver.shut();
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        loop.execute(() -> tellWhenAcknowledged(acknowledged, DRAINED_CHECKS));
        loop.await(acknowledged, limit);
    }

    /** More than one look: the client may still have a few messages to hand over. */
    private void tellWhenAcknowledged(CompletableFuture<Void> acknowledged, int looks) {
        boolean settled = areSettled();
        if (looks == 0 && settled) {
            acknowledged.complete(null);
        } else {
            int left = settled ? looks - 1 : DRAINED_CHECKS;
            loop.schedule(DRAIN_CHECK, () -> tellWhenAcknowledged(acknowledged, left));
        }
    }

    /** Whether no messages are on their way here, all are stored, and those of the present connection acknowledged. */
    boolean areSettled() {
        SubscribingConnection connection = sessions.session().current();
        AckSequence present = acknowledgements;
        boolean owing = present != null
                && present.connection() == connection
                && present.oldestSinceNanos().isPresent();
        return handOver.held() == 0 && !owing && (connection == null || connection.isCaughtUp());
    }

    /** Messages that have come in so far, on all connections. */
    public long arrivals() {
        return arrivals.get();
    }

    /** On the thread of the connection, which must not wait. */
    private void receive(
            SubscribingConnection connection, List<InboundPublish> publishes, Qos2Deduplicator unreleased) {
        boolean skipRetained = connection == replayingRetained;
        RetainedReplay requested = replay;
        AckSequence owed = sequence(connection);
        long now = loop.nanoTime();
        long arrivedAt = runtime.wallClock().millis();
        long bytes = 0;
        List<Arrival> wanted = new ArrayList<>(publishes.size());
        for (InboundPublish publish : publishes) {
            AckSequence.Ticket ticket =
                    publish.qos() == Qos.AT_MOST_ONCE ? null : owed.open(publish.packetId(), publish.qos(), now);
            if (ticket != null && unreleased.isRedelivery(publish, ticket)) {
                continue;
            }
            RetainedReplay origin = requested != null && requested.isCopy(connection, publish) ? requested : null;
            BridgeMessage message = publish.message(arrivedAt);
            if (isApplicationMessage(publish)
                    && !(skipRetained && publish.retain())
                    && isWanted(publish, origin != null && origin.includesOwn())
                    && retainedPolicy.admit(message, origin != null)) {
                bytes += message.weight();
                wanted.add(new Arrival(this, message, origin == null ? null : origin.key(), ticket, now));
            } else if (ticket != null) {
                ticket.stored();
            }
        }
        if (!wanted.isEmpty()) {
            handOver.take(bytes);
            sendMessage(new GenericMessage<>(new Arrivals(wanted)));
        }
    }

    /** Counts the message, unless it belongs to this service's own monitoring. */
    private boolean isApplicationMessage(InboundPublish publish) {
        String topic = publish.topic();
        if (topic.equals(BrokerDropWatch.TOPIC)) {
            long received = arrivals.get();
            loop.execute(() -> dropWatch.observe(publish.payload(), received));
            if (!subscription.wanted().filter().matches(topic)) {
                return false;
            }
        } else if (topic.startsWith(SharedSubscriptionProbe.TOPIC_PREFIX)) {
            return false;
        }
        arrivals.incrementAndGet();
        return true;
    }

    private void discard(String topic, InboundPublish.Skipped skipped) {
        String limit = subscription.source().key() + ".max_packet_size";
        switch (skipped.defect()) {
            case TOO_LARGE ->
                discard(
                        DropReason.TOO_LARGE,
                        topic,
                        "it has " + skipped.packetBytes() + " bytes, more than " + limit,
                        "Raise " + limit + ", and the heap size if necessary");
            case INVALID_TOPIC ->
                discard(
                        DropReason.INVALID_TOPIC,
                        topic,
                        "its topic is empty or contains +, # or NUL",
                        "Change the publisher's topic; RabbitMQ turns * into +");
            case MALFORMED_PROPERTIES ->
                discard(
                        DropReason.MALFORMED,
                        topic,
                        "its MQTT 5 properties cannot be decoded",
                        "Correct the publisher, or report the fault to the broker's vendor");
        }
    }

    private void discard(DropReason reason, String topic, String cause, String advice) {
        monitor.show(
                SourceMonitor.Kind.MESSAGE_DISCARDED,
                true,
                "a message for " + Printable.of(topic) + " was dropped (" + reason.label() + "): " + cause,
                advice);
        enqueued.drop(reason, topic, cause);
    }

    private boolean isWanted(InboundPublish publish, boolean includeOwn) {
        Selection wanted = subscription.wanted();
        String topic = publish.topic();
        if (wanted.leavesOut(publish, includeOwn) || copies.isOneMore(publish)) {
            return false;
        }
        if (publish.skipped() != null) {
            discard(topic, publish.skipped());
            return false;
        }
        // While configurations differ, an earlier filter may be the one that another instance wants.
        if (!wanted.filter().matches(topic) && (!earlierFilters.matches(topic) || notes.mayUnsubscribe())) {
            if (!earlierFilters.matches(topic)) {
                discard(
                        DropReason.UNMATCHED,
                        topic,
                        "its topic matches no configured filter",
                        "Write the filter as the broker delivers the topic; RabbitMQ turns . into /");
            }
            return false;
        }
        if (wanted.maxHops() > 0 && Hops.of(publish.properties()) >= wanted.maxHops()) {
            String why = "it was already forwarded max_hops times, which indicates a bridge loop";
            enqueued.drop(DropReason.LOOP, topic, why);
            lastLoop = loop.nanoTime();
            return false;
        }
        if (publish.qos() == Qos.AT_MOST_ONCE && !storeQos0.getAsBoolean()) {
            enqueued.drop(DropReason.OFFLINE);
            return false;
        }
        return true;
    }

    /** The first message of a connection may come before the session has it; both name the connection. */
    private AckSequence sequence(SubscribingConnection connection) {
        AckSequence present = acknowledgements;
        if (present == null || present.connection() != connection) {
            present = new AckSequence(
                    connection, () -> loop.execute(() -> sessions.session().proved(connection)));
            acknowledgements = present;
        }
        return present;
    }

    /** Says that the disk is slow while it is, not only afterwards. */
    private void scan() {
        loop.schedule(SCAN, () -> {
            AckSequence present = acknowledgements;
            if (present != null && sessions.session().current() != null) {
                present.oldestSinceNanos().ifPresent(this::warnIfSlow);
            }
            if (isRunning()) {
                sessions.session().check();
                scan();
            }
        });
    }

    private void warnIfSlow(long sinceNanos) {
        Duration waited = Duration.ofNanos(loop.nanoTime() - sinceNanos);
        if (waited.compareTo(enqueueTimeout) >= 0) {
            slowDisk.warn(suppressed -> log.warn(
                    "mqtt_dq_enqueue_timeout: bridge={} a message has waited {} ms for the disk; it is not lost and is"
                            + " acknowledged when it is stored",
                    subscription.bridge(),
                    waited.toMillis()));
        }
    }

    /**
     * The messages that were read from the local broker at one time, in its order; the payload of the messages in the inbound
     * flow, so that what Spring Integration costs is shared by many.
     */
    record Arrivals(List<Arrival> all) {}

    /**
     * A message on its way to the disk, and what is owed for it. {@link #stored}, {@link #unwanted} or {@link #failed} is called, once,
     * by whoever stored the message or did not: it releases what the message held, and its acknowledgement.
     */
    record Arrival(
            IngressAdapter adapter,
            BridgeMessage message,
            @Nullable String key,
            AckSequence.@Nullable Ticket ticket,
            long sinceNanos)
            implements AppendListener {

        @Override
        public void stored() {
            unwanted();
            adapter.enqueued.stored(message, Duration.ofNanos(adapter.loop.nanoTime() - sinceNanos));
        }

        /** The message is not to be stored. */
        void unwanted() {
            adapter.handOver.release(message.weight());
            if (ticket != null) {
                ticket.stored();
            }
        }

        @Override
        public void failed(StorageException reason) {
            if (reason.kind() == StorageException.Kind.TOO_LARGE) {
                adapter.enqueued.warn(message.topic(), reason.getMessage());
                unwanted();
                return;
            }
            adapter.handOver.release(message.weight());
            if (ticket != null) {
                ticket.failed();
            }
            if (reason.kind() != StorageException.Kind.CLOSED) {
                // Not acknowledged: on a new connection the broker delivers it again.
                String why = "failed to store a message: " + reason.getMessage();
                adapter.loop.execute(() -> adapter.sessions.session().renew(new RemoteException(Reason.OTHER, why)));
            }
        }
    }

    /** Receives the messages of one session, over all its connections. */
    private final class Receiver implements MessageListener {

        private final Qos2Deduplicator unreleased = new Qos2Deduplicator();
        private final WindowSaturation saturation = new WindowSaturation();

        @Override
        public void arrived(SubscribingConnection connection, List<InboundPublish> publishes) {
            receive(connection, publishes, unreleased);
            int ceiling =
                    saturation.received(publishes.size(), sequence(connection).size());
            if (ceiling > 0) {
                loop.execute(() -> sessions.session().windowSaturated(ceiling));
            }
        }

        @Override
        public void released(int packetId) {
            unreleased.released(packetId);
        }

        @Override
        public void lost(String topic) {
            discard(
                    DropReason.OVERFLOW,
                    topic,
                    "it could not be stored, and the shared connection had to keep reading for its other users",
                    "Publish with QoS 1 and keep " + subscription.source().key() + ".session_expiry_s above 0");
        }

        @Override
        public void sessionCreated() {
            unreleased.clear();
        }
    }
}
