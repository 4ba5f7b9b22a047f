package dev.mqttdq.mqtt;

import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.RemoteException.Reason;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a remote on which several publishers have a seat, each as if it had a connection of its own: for services that count
 * connections. The first who comes makes it, in its own name; it ends with the last.
 *
 * <p>The broker's limits hold for all together: what is more waits here, in the order in which it came. When the connection ends, only
 * a message that was alone on it may be the reason; whoever had others, or none, is told that it was not theirs.
 *
 * <p>Belongs to one thread of {@link Network}. Who has a seat hears answers on a thread of its own.
 */
final class SharedConnection implements SessionListener<PublishingConnection> {

    private final Network network;
    private final EventLoop thread;
    private final List<Seat> seats = new ArrayList<>();
    private final Queue<Publish> waiting = new ArrayDeque<>();
    /** Not answered yet. */
    private final Set<Publish> sent = Collections.newSetFromMap(new IdentityHashMap<>());
    /** Whether nothing is to be sent beside the one that is not answered yet. */
    private boolean alone;

    /** Whether the connection belongs to a {@link #subscriber}, and so outlives its publishers. */
    private boolean subscribed;

    /** Whether the broker has started a new session that no subscriber has been told of. */
    private boolean sessionIsNew;

    private volatile @Nullable BrokerConnection connection;
    private @Nullable SessionSettings settings;
    private volatile @Nullable Connack connack;

    SharedConnection(Network network, EventLoop thread) {
        this.network = network;
        this.thread = thread;
    }

    /** A seat that is not taken yet. */
    PublishingConnection seat(SessionSettings wanted, EventLoop own, SessionListener<PublishingConnection> listener) {
        return new Seat(wanted, own, listener);
    }

    /**
     * Creates the connection of the one subscriber of an exact client ID; publishers then use it too. It replaces a connection that they
     * opened, on which nothing was acknowledged, so the broker redelivers.
     */
    BrokerConnection subscriber(
            SessionSettings wanted,
            ReceiveBudget budget,
            SessionListener<? super BrokerConnection> listener,
            MessageListener messages) {
        SessionListener<BrokerConnection> both = new SessionListener<>() {
            @Override
            public void connected(BrokerConnection accepted, Connack limits) {
                SharedConnection.this.connected(accepted, limits);
                if (sessionIsNew) {
                    messages.sessionCreated();
                }
                listener.connected(accepted, sessionIsNew ? limits.withoutSession() : limits);
                sessionIsNew = false;
            }

            @Override
            public void disconnected(RemoteException reason) {
                listener.disconnected(reason);
            }
        };
        BrokerConnection created = new BrokerConnection(wanted, network, thread, budget, both, messages);
        created.execute(() -> {
            end(new RemoteException(Reason.OTHER, "reconnecting to subscribe on the shared connection").ofOthers());
            connection = created;
            settings = wanted;
            subscribed = true;
            created.onClose(this::end);
        });
        return created;
    }

    private record Publish(
            Seat seat,
            OutboundPublish message,
            Runnable onPubrec,
            boolean alone,
            Consumer<@Nullable RemoteException> answer) {}

    private void join(Seat seat) {
        SessionSettings present = settings;
        if (present != null && !present.broker().equals(seat.wanted.broker())) {
            end(new RemoteException(Reason.CONNECTION_LOST, "the settings of the remote have changed"));
        }
        seats.add(seat);
        if (connack != null) {
            seat.listener.connected(seat, connack);
        } else if (connection == null) {
            settings = seat.wanted;
            connection = new BrokerConnection(
                    seat.wanted, network, thread, ReceiveBudget.unlimited(), this, MessageListener.NONE);
            connection.connect();
        }
    }

    private void leave(Seat seat) {
        if (seats.remove(seat)) {
            waiting.removeIf(one -> one.seat == seat);
            BrokerConnection last = connection;
            if (seats.isEmpty() && !subscribed && last != null) {
                forget();
                last.disconnect();
            } else {
                pump();
            }
        }
    }

    private void forget() {
        subscribed = false;
        connection = null;
        settings = null;
        connack = null;
        waiting.clear();
        sent.clear();
    }

    private void pump() {
        BrokerConnection present = connection;
        while (present != null && !waiting.isEmpty() && hasRoom(waiting.element())) {
            Publish next = waiting.remove();
            sent.add(next);
            alone = next.alone;
            present.publish(
                    next.message,
                    new PublishExchange(() -> next.seat.own.execute(next.onPubrec)),
                    refusal -> answered(next, refusal));
        }
    }

    private boolean hasRoom(Publish next) {
        if (connack == null || sent.isEmpty()) {
            return connack != null;
        }
        boolean v5 = connack.features().version() == ProtocolVersion.V5;
        return !alone
                && !next.alone
                && sent.size() < connack.receiveMaximum()
                && (v5
                        || next.message.qos() != Qos.EXACTLY_ONCE
                        || sent.stream()
                                        .filter(one -> one.message.qos() == Qos.EXACTLY_ONCE)
                                        .count()
                                < Connack.MOST_EXACTLY_ONCE_BEFORE_V5);
    }

    private void answered(Publish publish, @Nullable RemoteException refusal) {
        if (sent.remove(publish)) {
            publish.seat.own.execute(() -> publish.answer.accept(refusal));
            pump();
        }
    }

    @Override
    public void connected(PublishingConnection accepted, Connack limits) {
        if (accepted == connection) {
            sessionIsNew |= !limits.sessionPresent();
            // A persistent session may still hold packet IDs, and the broker would discard a new QoS 2 message that
            // reuses one.
            Connack usable = Objects.requireNonNull(settings).sessionExpiry().isZero() ? limits : limits.withoutQos2();
            connack = usable;
            List.copyOf(seats).forEach(seat -> seat.listener.connected(seat, usable));
        }
    }

    @Override
    public void disconnected(RemoteException reason) {
        end(reason);
    }

    private void end(RemoteException reason) {
        BrokerConnection last = connection;
        if (last == null) {
            return;
        }
        Seat culprit = sent.size() == 1 ? sent.iterator().next().seat : null;
        List<Seat> left = List.copyOf(seats);
        seats.clear();
        forget();
        last.fail(reason);
        left.forEach(seat -> seat.listener.disconnected(seat == culprit ? reason : reason.ofOthers()));
    }

    /** One publisher's part; over when the connection is. */
    private final class Seat implements PublishingConnection {

        private final SessionSettings wanted;
        private final EventLoop own;
        private long bytesSent;
        private final SessionListener<PublishingConnection> listener;

        Seat(SessionSettings wanted, EventLoop own, SessionListener<PublishingConnection> listener) {
            this.wanted = wanted;
            this.own = own;
            this.listener = listener;
        }

        @Override
        public void connect() {
            thread.execute(() -> join(this));
        }

        @Override
        public void publish(
                OutboundPublish publish, PublishExchange exchange, Consumer<@Nullable RemoteException> answer) {
            add(new Publish(this, publish, exchange.onPubrec, false, answer));
        }

        @Override
        public void publishAlone(
                OutboundPublish publish, PublishExchange exchange, Consumer<@Nullable RemoteException> answer) {
            add(new Publish(this, publish, exchange.onPubrec, true, answer));
        }

        @Override
        public boolean isTransferring() {
            BrokerConnection current = connection;
            return current != null && connack != null && current.isTransferring();
        }

        @Override
        public long bytesSent() {
            return bytesSent;
        }

        private void add(Publish publish) {
            bytesSent += publish.message.packetSize();
            thread.execute(() -> {
                if (seats.contains(this)) {
                    waiting.add(publish);
                    pump();
                }
            });
        }

        @Override
        public void disconnect() {
            thread.execute(() -> leave(this));
        }

        /** Where it was connected, the publisher has found that nothing is answered, which is so for all. */
        @Override
        public void abort() {
            thread.execute(() -> {
                boolean failed = connack != null && seats.contains(this);
                leave(this);
                if (failed) {
                    end(new RemoteException(
                            Reason.CONNECTION_LOST,
                            "connection lost: acknowledgement timeout of another bridge on the shared connection"));
                }
            });
        }
    }
}
