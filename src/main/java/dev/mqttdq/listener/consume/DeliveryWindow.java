package dev.mqttdq.listener.consume;

import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.listener.publish.ReadAhead;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Capacity;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.placement.Relays;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.mqtt.MqttReasonCodes;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Flow control for one client across all its subscriptions: limits unacknowledged messages to its Receive Maximum,
 * unsent bytes to what its socket accepts, and packets to its Maximum Packet Size. Blocked subscriptions are notified
 * when capacity is free again, the longest waiting first.
 *
 * <p>Queues send on their own loops. Acknowledgements arrive on the connection's event loop, and subscriptions are
 * called only there. The messages of one queue arrive in order.
 */
public final class DeliveryWindow implements ReadAhead.Deliveries {

    /** The number of available packet identifiers (MQTT 5.0 section 2.2.1). */
    static final int LARGEST = 65_535;

    /**
     * How long commands are still delivered after a refused publish. The device resends the refused message at each
     * connect, so this may be its only chance to receive commands.
     */
    private static final Duration DELIVERY_TIME = Duration.ofSeconds(1);

    private static final Duration ACK_TIME = Duration.ofSeconds(5);
    private static final Duration ACK_POLL = Duration.ofMillis(100);

    private final Channel channel;
    private final TaskLoop loop;
    private final ClientName client;
    private final long maximumPacketSize;
    private final UnsentBytes unsent;
    private final ClientReports reports;
    private final Runnable wakeSoon;
    private final int window;

    private final PacketIds packetIds;

    private final ConsumerConnection connection;
    private final long connectedAtNanos;

    /** Null if the client is a peer, because a peer enforces {@code ack_timeout} for its own clients. */
    private final @Nullable AckTimer ackTimer;

    /** Whether the {@link #ackTimer} is running; guarded by this. */
    private boolean timing;

    /** The number of messages sent on this connection; guarded by this. */
    private long sent;

    private record InFlight(
            long number,
            QueueSubscription subscription,
            @Nullable String messageId,
            IntConsumer onResponse) {}

    /** The messages in flight by packet ID; guarded by this. */
    private final Map<Integer, InFlight> inflight = new LinkedHashMap<>(2);

    /** The packet IDs that the session's last connection left unacknowledged, by message ID; guarded by this. */
    private final Map<String, Integer> resumable;

    /** Guarded by this. */
    private boolean closed;

    /** The subscriptions that found no capacity, each with the callback that wakes it; guarded by this. */
    private Map<QueueSubscription, Runnable> waiting = Collections.emptyMap();

    /** The number of messages not yet written to the socket; guarded by this. */
    private int unwritten;

    /**
     * The only queues that may send at present, or null for all. Guarded by this, and changed only on the connection's
     * event loop.
     */
    private @Nullable List<String> onlyQueues;

    /** The task of {@link #whenInflight} that has not run yet; guarded by this. */
    private @Nullable Runnable onInflight;

    /** @param unacknowledged the packet IDs in flight at the session's last disconnect, by message ID */
    public DeliveryWindow(
            ConsumerConnection connection,
            Channel channel,
            ConnectRequest request,
            ClientName client,
            PacketIds packetIds,
            Map<String, Integer> unacknowledged,
            ConsumerContext context) {
        this.connection = connection;
        this.channel = channel;
        this.client = client;
        this.packetIds = packetIds;
        // The shared empty map takes no memory for each device and, unlike Map.of(), allows remove.
        resumable = unacknowledged.isEmpty() ? Collections.emptyMap() : new HashMap<>(unacknowledged);
        maximumPacketSize = request.maximumPacketSize();
        unsent = context.unsent();
        reports = context.reports();
        wakeSoon = () -> channel.eventLoop().execute(this::wake);
        window = request.window();
        loop = context.loop();
        connectedAtNanos = loop.nanoTime();
        ackTimer = client.isInstance() ? null : new AckTimer(connection, context.subscriptions(), loop);
    }

    ClientName client() {
        return client;
    }

    /** Identifies this connection among those of the same client; see {@code Subscriber.connectionId}. */
    String connectionId() {
        if (client.isInstance()) {
            return Relays.connectionIdOf(Objects.requireNonNull(client.username()));
        }
        return Long.toHexString(connectedAtNanos);
    }

    /** Closes the client's connection. Thread-safe. */
    void disconnect(MqttReasonCodes.Disconnect reason) {
        channel.eventLoop().execute(() -> connection.disconnect(reason));
    }

    /** The client's capacity, allowing for the Subscription Identifier that may be added to a message. */
    Capacity capacity() {
        return new Capacity(window, Math.max(1, maximumPacketSize - QueueSubscription.IDENTIFIER_BYTES));
    }

    /** Sends a message, or returns why it cannot. Runs on the loop of the subscription's queue. */
    OfferResult send(QueueSubscription subscription, Options options, Delivery delivery, Runnable onCapacity) {
        OutboundPublish publish = QueueSubscription.publish(delivery, subscription.topic(), options);
        if (QueueSubscription.size(publish, options) > maximumPacketSize) {
            reports.tooLarge(client, delivery.message().topic());
            return OfferResult.TOO_LARGE;
        }
        int bytes = delivery.message().weight();
        String messageId = QueueSubscription.messageId(delivery);
        Integer earlierId;
        int packetId;
        synchronized (this) {
            // MQTT 5.0 section 4.4: a resumed session gets the message again with its packet ID, and with DUP.
            earlierId = resumable.get(messageId);
            boolean withheld = onlyQueues != null
                    && !onlyQueues.contains(subscription.topic().name());
            if (closed || withheld || inflight.size() >= window) {
                packetId = 0;
            } else if (earlierId != null && !inflight.containsKey(earlierId)) {
                packetId = earlierId;
            } else {
                packetId = packetIds.next(inflight::containsKey);
            }
            if (packetId == 0 || !channel.isWritable() || !unsent.take(bytes, unwritten == 0, wakeSoon)) {
                if (waiting.isEmpty()) {
                    waiting = new LinkedHashMap<>(2);
                }
                // Keep an earlier callback too: the queues of several instances may be waiting to send to this
                // subscription.
                waiting.merge(subscription, onCapacity, (one, other) -> () -> {
                    one.run();
                    other.run();
                });
                return OfferResult.NO_ROOM;
            }
            unwritten++;
            packetIds.sent(packetId);
            resumable.remove(messageId);
            inflight.put(packetId, new InFlight(++sent, subscription, messageId, delivery.onResponse()));
            reportInflight();
            if (!timing && ackTimer != null) {
                timing = true;
                ackTimer.start();
            }
        }
        ChannelFuture written = channel.writeAndFlush(
                QueueSubscription.packet(publish, packetId, options, Objects.equals(earlierId, packetId)));
        written.addListener(done -> {
            unsent.release(bytes);
            written();
            if (!done.isSuccess() && channel.isActive()) {
                // The message must not stay in flight forever: closing the connection requeues it.
                reports.failed(client, done.cause());
                channel.close();
            }
        });
        return OfferResult.SENT;
    }

    /**
     * Records a completed write. After the last pending write, it wakes the blocked subscriptions, because
     * {@link UnsentBytes} always lets a client with an empty buffer send one small message.
     */
    private void written() {
        boolean wanted;
        synchronized (this) {
            unwritten--;
            wanted = unwritten == 0 && !waiting.isEmpty();
        }
        if (wanted && channel.isActive()) {
            wake();
        }
    }

    /** Handles a PUBACK; an unknown packet identifier is ignored. */
    public void acknowledged(int packetId, int reasonCode) {
        InFlight message;
        synchronized (this) {
            message = inflight.remove(packetId);
            if (message == null) {
                // The PUBACK may be for a delivery on the previous connection. The client regards that packet ID as
                // finished, so a redelivery of the message must not reuse it.
                resumable.values().remove(packetId);
            } else {
                packetIds.acknowledged(packetId);
            }
        }
        if (message != null) {
            message.onResponse.accept(reasonCode);
            wake();
        }
    }

    /** Notifies blocked subscriptions that capacity may be free. */
    public void wake() {
        List<Runnable> woken;
        synchronized (this) {
            woken = List.copyOf(waiting.values());
            waiting.clear();
        }
        woken.forEach(Runnable::run);
    }

    /** The subscriptions with messages in flight, including those that the client has unsubscribed. */
    synchronized List<QueueSubscription> awaitingAcknowledgements() {
        return inflight.values().stream().map(InFlight::subscription).distinct().toList();
    }

    /** See {@link AckTimer.Connection#pendingDeliveries}. */
    public synchronized List<AckTimer.Pending> pendingDeliveries() {
        timing = !closed && !inflight.isEmpty();
        if (!timing) {
            return List.of();
        }
        Map<QueueSubscription, AckTimer.Pending> oldest = new LinkedHashMap<>();
        for (InFlight message : inflight.values()) {
            oldest.computeIfAbsent(
                    message.subscription,
                    own -> new AckTimer.Pending(
                            message.number, own.topic().name(), message.number <= sent - unwritten));
        }
        return List.copyOf(oldest.values());
    }

    @Override
    public synchronized boolean hasInflight() {
        return !inflight.isEmpty();
    }

    @Override
    public synchronized void whenInflight(Runnable task) {
        onInflight = task;
        reportInflight();
    }

    private void reportInflight() {
        Runnable task = onInflight;
        if (task != null && !inflight.isEmpty()) {
            onInflight = null;
            task.run();
        }
    }

    @Override
    public void restrictTo(@Nullable List<String> queues) {
        if (!Objects.equals(queues, onlyQueues)) {
            synchronized (this) {
                onlyQueues = queues;
            }
            wake();
        }
    }

    /** Removes an ended subscription from the wait list. */
    synchronized void forget(QueueSubscription subscription) {
        waiting.remove(subscription);
    }

    /**
     * Lets a device finish its commands before a refused publish closes its connection. Without the delay, the device
     * would receive and run the same command after each reconnect, and be disconnected before it could acknowledge it.
     * Call it on the listener's thread.
     */
    public void finishCommands(Runnable close) {
        loop.schedule(DELIVERY_TIME, () -> {
            stopSending();
            long deadlineNanos = loop.nanoTime() + ACK_TIME.toNanos();
            loop.pollUntil(
                    () -> connection.isClosed() || !hasInflight() || loop.nanoTime() - deadlineNanos >= 0,
                    ACK_POLL,
                    close);
        });
    }

    /** Sends nothing more, but still passes acknowledgements on. */
    private synchronized void stopSending() {
        closed = true;
    }

    /** Sends nothing more. Returns the packet IDs of the unacknowledged messages, by message ID. */
    public synchronized Map<String, Integer> close() {
        closed = true;
        packetIds.retire(inflight.keySet());
        Map<String, Integer> unacknowledged = new HashMap<>();
        inflight.forEach((packetId, message) -> {
            if (message.messageId != null) {
                unacknowledged.put(message.messageId, packetId);
            }
        });
        return unacknowledged;
    }
}
