package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.BatchResult;
import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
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
 * reconnect are sent again. Its state belongs to its loop; any thread may call {@link #store} and {@link #close}.
 */
final class Forwarder implements PublishTarget, ConnectionListener<PublishingConnection> {

    private static final int MAX_ATTEMPTS = 3;
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    private final EventLoop loop;
    private final SupervisedConnection session;
    private final BooleanSupplier isCurrent;
    private final boolean toPeer;

    /** The {@link PublishBudget} bounds it. */
    private final Deque<Entry> waiting = new ArrayDeque<>();

    private final Set<Entry> inFlight = new LinkedHashSet<>();
    private volatile @Nullable PublishingConnection connection;
    private int window;

    /** Guarded by this, so that no batch reaches the loop after its last task. */
    private boolean closed;

    private static final class Entry {

        final OutboundPublish publish;
        final BatchResult result;
        final int index;
        int attempts;

        Entry(InboundPublish received, BatchResult result, int index) {
            publish = new OutboundPublish(
                    received.topic(), received.payload(), received.qos(), received.retain(), received.properties());
            this.result = result;
            this.index = index;
        }
    }

    /** @param isCurrent polled; the forwarder closes once its settings no longer apply */
    Forwarder(ConnectionSettings settings, BooleanSupplier isCurrent, Network network, LongSupplier nanoTime) {
        this.isCurrent = isCurrent;
        toPeer = !settings.broker().isLocal();
        Network.IoThread ioThread = network.nextIoThread();
        loop = ioThread.loopOfBridge("queue-listener", "publisher", nanoTime);
        session = SupervisedConnection.publishing(
                new ConnectionLog("queue listener", nanoTime),
                loop,
                ioThread,
                () -> settings,
                new BackOff(Duration.ofSeconds(1), BackOff.STEADY, network.random()),
                this);
        loop.execute(() -> {
            session.start();
            check();
        });
    }

    private void check() {
        if (isCurrent.getAsBoolean()) {
            loop.schedule(CHECK_INTERVAL, this::check);
        } else {
            close();
        }
    }

    /** Messages for an unreachable peer stay with the listener, because another instance may take over. */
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
                waiting.add(new Entry(publishes.get(i), result, i));
            }
            send();
        });
        return result.future();
    }

    private void send() {
        PublishingConnection open = connection;
        while (open != null && !waiting.isEmpty() && inFlight.size() < window) {
            Entry next = waiting.remove();
            inFlight.add(next);
            next.attempts++;
            open.publish(next.publish, refusal -> loop.execute(() -> answered(next, refusal)));
        }
    }

    private void answered(Entry entry, @Nullable RemoteException refusal) {
        if (toPeer && refusal != null && refusal.code() > ReasonCodes.FIRST_ERROR) {
            // A peer rejects a message with 0x80. Any other code comes from an older release, which is about to be
            // replaced.
            close();
        } else if (inFlight.remove(entry)) {
            session.proved();
            entry.result.complete(entry.index, refusal == null);
            send();
        }
    }

    @Override
    public void connected(PublishingConnection accepted, Connack connack) {
        window = connack.receiveMaximum();
        connection = accepted;
        send();
    }

    @Override
    public void disconnected(RemoteException reason) {
        connection = null;
        List<Entry> again = new ArrayList<>(inFlight);
        inFlight.clear();
        Collections.reverse(again);
        for (Entry entry : again) {
            // All clients share this connection, so a message on which the broker closes it must not be retried for
            // ever.
            if (!toPeer && entry.attempts >= MAX_ATTEMPTS) {
                entry.result.complete(entry.index, false);
            } else {
                waiting.addFirst(entry);
            }
        }
    }

    synchronized boolean isClosed() {
        return closed;
    }

    /** Fails all that is unacknowledged. */
    synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        loop.execute(() -> {
            connection = null;
            session.stop();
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
