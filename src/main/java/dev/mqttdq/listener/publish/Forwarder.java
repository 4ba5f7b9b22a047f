package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.BatchResult;
import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Forwards messages in order to the local broker, or to the listener of the peer that stores them. They are only in
 * memory here, so their publisher is acknowledged after the receiver has acknowledged them. Those in flight at a
 * reconnect are sent again. The state is confined to the forwarder's own loop, but any thread may call {@link #store}
 * and {@link #close}.
 *
 * <p>All clients share the connection to the broker. After the broker has closed it, the messages that were in flight
 * are resent one at a time, so that only the poison message is rejected.
 */
final class Forwarder implements PublishTarget, ConnectionListener<PublishingConnection> {

    /**
     * How long the broker may be unresponsive before its messages go back to their {@link PublishQueue}s, which decide
     * whether they can wait.
     */
    private static final Duration BROKER_TIMEOUT = Duration.ofSeconds(30);

    /**
     * A message counts as a poison message once the broker has closed the connection this many times while it was the
     * only message in flight.
     */
    private static final int MAX_CLOSES_ALONE = 3;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    private final SerialLoop loop;
    private final SupervisedConnection supervisor;
    private final BooleanSupplier isCurrent;
    private final boolean toPeer;
    private final PoisonMessages poison;

    /** The messages that have not been sent yet. {@link PublishBudget} bounds their size. */
    private final Deque<ForwardedMessage> waiting = new ArrayDeque<>();

    private final Set<ForwardedMessage> inFlight = new LinkedHashSet<>();
    private volatile @Nullable PublishingConnection connection;
    private int window;

    /** The time of the last response, or the last time at which the connection was open with nothing in flight. */
    private long responsiveAtNanos;

    private volatile boolean unreachable;

    /** Guarded by this, so that no batch is submitted to the loop after the task that closes the forwarder. */
    private boolean closed;

    private static final class ForwardedMessage {

        final InboundPublish received;
        final BatchResult result;
        final int index;
        final long queuedAtNanos;
        boolean suspect;
        int closesAlone;

        ForwardedMessage(InboundPublish received, BatchResult result, int index, long queuedAtNanos) {
            this.received = received;
            this.result = result;
            this.index = index;
            this.queuedAtNanos = queuedAtNanos;
        }

        void complete(boolean accepted) {
            result.complete(index, accepted);
        }
    }

    /** @param isCurrent polled; the forwarder closes once its settings no longer apply */
    Forwarder(ConnectionSettings settings, BooleanSupplier isCurrent, Network network, LongSupplier nanoTime) {
        this.isCurrent = isCurrent;
        toPeer = !settings.broker().isLocal();
        poison = new PoisonMessages(nanoTime);
        responsiveAtNanos = nanoTime.getAsLong();
        Network.IoThread ioThread = network.nextIoThread();
        loop = ioThread.loopOfBridge("queue-listener", "publisher", nanoTime);
        supervisor = SupervisedConnection.publishing(
                new ConnectionLog("Listener", nanoTime),
                loop,
                ioThread,
                () -> settings,
                new BackOff(Duration.ofMillis(100), BackOff.STEADY, network.random()),
                this);
        loop.execute(() -> {
            supervisor.start();
            check();
        });
    }

    private void check() {
        if (!isCurrent.getAsBoolean()) {
            close();
            return;
        }
        loop.schedule(CHECK_INTERVAL, this::check);
        poison.expire();
        if (connection != null && inFlight.isEmpty()) {
            markResponsive();
        } else if (!toPeer && loop.nanoTime() - responsiveAtNanos >= BROKER_TIMEOUT.toNanos()) {
            unreachable = true;
            Stream.concat(inFlight.stream(), waiting.stream()).forEach(entry -> entry.complete(false));
            inFlight.clear();
            waiting.clear();
            if (connection != null) {
                supervisor.renew(new RemoteException(RemoteException.Reason.TIMEOUT, "acknowledgement timeout"));
            }
        }
    }

    private void markResponsive() {
        responsiveAtNanos = loop.nanoTime();
        unreachable = false;
    }

    @Override
    public boolean isUnreachable() {
        return unreachable;
    }

    /**
     * Refuses messages while the peer is disconnected. They then stay in the listener's queue, from which they can go
     * to another instance if that takes over the bridge or queue.
     */
    @Override
    public boolean takes(String topic) {
        return !toPeer || connection != null;
    }

    @Override
    public synchronized CompletableFuture<BitSet> store(List<InboundPublish> publishes) {
        if (closed) {
            return CompletableFuture.failedFuture(closedFailure());
        }
        BatchResult result = new BatchResult(publishes.size());
        loop.execute(() -> {
            for (int i = 0; i < publishes.size(); i++) {
                ForwardedMessage entry = new ForwardedMessage(publishes.get(i), result, i, loop.nanoTime());
                entry.suspect = !toPeer && PoisonMessages.hasDisallowedCharacters(entry.received);
                if (unreachable) {
                    entry.complete(false);
                } else {
                    waiting.add(entry);
                }
            }
            send();
        });
        return result.future();
    }

    private void send() {
        PublishingConnection open = connection;
        if (open == null) {
            return;
        }
        boolean sentQos0 = false;
        while (!waiting.isEmpty() && hasRoomFor(waiting.element())) {
            ForwardedMessage next = waiting.remove();
            long waitedNanos = loop.nanoTime() - next.queuedAtNanos;
            // An expired message is still sent to a peer, whose bridge or queue drops and counts it. One for the local
            // broker is returned to its PublishQueue, which counts it.
            if (poison.contains(next.received) || (!toPeer && MessageExpiry.hasPassed(next.received, waitedNanos))) {
                next.complete(false);
                continue;
            }
            InboundPublish message = MessageExpiry.deduct(next.received, waitedNanos);
            inFlight.add(next);
            sentQos0 |= message.qos() == Qos.AT_MOST_ONCE;
            open.publish(
                    new OutboundPublish(
                            message.topic(), message.payload(), message.qos(), message.retain(), message.properties()),
                    // For the broker, a PINGRESP confirms earlier QoS 0 messages. From a peer it confirms nothing,
                    // because a listener under backpressure sends PINGRESPs unrequested.
                    toPeer ? new PublishExchange() : new PublishExchange(() -> {}),
                    false,
                    refusal -> loop.execute(() -> onResponse(next, refusal)));
        }
        if (sentQos0 && !toPeer) {
            open.confirmQos0();
        }
    }

    /**
     * Whether the message may be sent now. A message that is suspected of being poison must be in flight alone. Others
     * are limited by the broker's Receive Maximum, which does not apply to QoS 0.
     */
    private boolean hasRoomFor(ForwardedMessage next) {
        return inFlight.isEmpty()
                || (!next.suspect
                        && !inFlight.iterator().next().suspect
                        && (inFlight.size() < window || next.received.qos() == Qos.AT_MOST_ONCE));
    }

    private void onResponse(ForwardedMessage entry, @Nullable RemoteException refusal) {
        if (inFlight.remove(entry)) {
            supervisor.progressed();
            markResponsive();
            entry.complete(refusal == null);
            send();
        }
    }

    @Override
    public void connected(PublishingConnection accepted, Connack connack) {
        window = connack.receiveMaximum();
        connection = accepted;
        if (waiting.isEmpty()) {
            markResponsive();
        }
        send();
    }

    @Override
    public void disconnected(RemoteException reason) {
        connection = null;
        List<ForwardedMessage> again = new ArrayList<>(inFlight);
        inFlight.clear();
        Collections.reverse(again);
        boolean mayBePoison = !toPeer && reason.isHangUp();
        for (ForwardedMessage entry : again) {
            entry.suspect |= mayBePoison;
            if (mayBePoison && again.size() == 1 && ++entry.closesAlone >= MAX_CLOSES_ALONE) {
                poison.add(entry.received);
                entry.complete(false);
            } else {
                waiting.addFirst(entry);
            }
        }
    }

    synchronized boolean isClosed() {
        return closed;
    }

    /** Closes the connection and fails all unacknowledged messages. */
    synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        loop.execute(() -> {
            connection = null;
            supervisor.stop();
            RuntimeException failure = closedFailure();
            Stream.concat(inFlight.stream(), waiting.stream()).forEach(entry -> entry.result.fail(failure));
        });
        loop.close();
    }

    private RuntimeException closedFailure() {
        return new RemoteException(
                RemoteException.Reason.OTHER, toPeer ? "its owner has changed" : "the connection to it was replaced");
    }
}
