package dev.mqttdq.queues.placement;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings.TopicForm;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Capacity;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Relays a peer's messages to one local consumer, over a dedicated connection with that consumer's subscription and
 * limits. The peer sees an ordinary consumer, and remains solely responsible for the queue's guarantees: each
 * acknowledgement is forwarded, and the connection closes with the consumer.
 *
 * <p>Messages for which the consumer has no room are buffered, bounded by its window and in bytes. They are discarded
 * on a disconnect, because the peer still has them. Confined to its loop, which runs on the connection's thread.
 */
public final class Relay implements ConnectionListener<SubscribingConnection>, MessageListener {

    private static final long HELD_BYTES = 64L << 10;

    private final QueueTopic topic;
    private final Subscriber consumer;
    private final ServerAddress peer;
    private final Relays relays;
    private final BackOff backOff;
    private final SerialLoop loop;
    private final SupervisedConnection supervisor;
    private final ReceiveBudget held = new ReceiveBudget(() -> HELD_BYTES);
    private final Deque<Buffered> buffered = new ArrayDeque<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private int inflight;
    private boolean hasSocket;
    private boolean ended;
    private boolean ending;
    private boolean unsubscribed;
    private @Nullable SubscribingConnection current;

    /** The consumer's filters, as the peer knows them. */
    private List<String> filters = List.of();

    /** A consumer's subscription and limits. */
    public record RelayedConsumer(QueueTopic topic, Subscriber consumer, Capacity capacity) {}

    private record Buffered(SubscribingConnection from, int packetId, ApplicationMessage message) {}

    /** Connects with a user name that is unique at the peer. */
    Relay(
            PeerListenerEndpoint endpoint,
            String username,
            RelayedConsumer relayedConsumer,
            Relays relays,
            Network network,
            LongSupplier nanoTime) {
        this.relays = relays;
        peer = endpoint.address();
        backOff = BackOff.ofRelay(() -> relays.failing(endpoint.address()), network.random());
        topic = relayedConsumer.topic();
        consumer = relayedConsumer.consumer();
        Network.IoThread ioThread = network.nextIoThread();
        loop = ioThread.loopOfQueue(topic.name(), "relay", nanoTime);
        BrokerSettings other = endpoint.asBroker(
                username,
                relayedConsumer.capacity().window(),
                relayedConsumer.capacity().packetSize());
        ConnectionSettings settings = ConnectionSettings.ofReceiver(other, consumer.clientId(), other.sessionExpiry())
                .with(ConnectionOptions.DEFAULT.with(ConnectionOptions.Feature.ANNOUNCE_PACKET_LIMIT, true));
        supervisor = SupervisedConnection.subscribing(
                relays.logOf(peer), loop, ioThread, () -> settings, null, held, backOff, this, this);
        loop.execute(this::start);
    }

    ServerAddress peer() {
        return peer;
    }

    private void start() {
        if (ended) {
            return;
        }
        hasSocket = relays.reserveSocket();
        if (hasSocket) {
            supervisor.start();
        } else {
            relays.failed(
                    this,
                    topic.name(),
                    "that instance has no file descriptor left for a relay. Raise its limit (ulimit -n)");
            loop.schedule(backOff.next(), this::start);
        }
    }

    private void end() {
        end(CloseCause.NORMAL);
    }

    /**
     * Closes the connection, and reports the cause to the peer. The peer redelivers the unacknowledged messages to
     * other consumers.
     */
    public void end(CloseCause cause) {
        loop.execute(() -> {
            ended = true;
            supervisor.stop(cause.reasonCode());
            buffered.clear();
            relays.clearFailure(this);
            if (hasSocket) {
                hasSocket = false;
                relays.releaseSocket();
            }
        });
        loop.close();
    }

    /** Passes the UNSUBSCRIBE on, so that the peer applies its grace period. Ends after the last acknowledgement. */
    public void unsubscribe() {
        loop.execute(() -> {
            unsubscribed = true;
            ending = true;
            deliverPending();
            if (current == null) {
                end();
            } else {
                // A failed UNSUBSCRIBE needs no handling: closing the connection makes the peer redeliver the messages
                // too.
                current.unsubscribe(List.of(topic.topic()), failure -> drained.thenRun(this::end));
            }
        });
    }

    public void filtersChanged() {
        loop.execute(this::sendFilters);
    }

    /**
     * Tells the peer the consumer's current filters, as ordinary subscriptions. At the peer, these only restrict the
     * relay's subscription to the queue.
     */
    private void sendFilters() {
        SubscribingConnection connection = current;
        if (connection == null) {
            return;
        }
        List<String> wanted = consumer.filters();
        for (String filter : wanted) {
            if (!filters.contains(filter)) {
                connection.subscribe(filter, 0, Qos.AT_LEAST_ONCE, 2, suback -> {});
            }
        }
        List<String> removed =
                filters.stream().filter(filter -> !wanted.contains(filter)).toList();
        // Unsubscribe one filter per packet, because together they could exceed the peer's packet size limit.
        removed.forEach(filter -> connection.unsubscribe(List.of(filter), failure -> {}));
        filters = wanted;
    }

    /** Stops relaying, and completes when the consumer has no message in flight. */
    public CompletableFuture<Void> quiesce() {
        held.shut();
        loop.execute(() -> {
            ending = true;
            deliverPending();
        });
        return drained;
    }

    @Override
    public void connected(SubscribingConnection connection, Connack connack) {
        if (unsubscribed) {
            return;
        }
        current = connection;
        filters = List.of();
        sendFilters();
        connection.subscribe(
                topic.topic(),
                new RelayOptions(consumer.noLocal(), consumer.scopes()).identifier(),
                Qos.AT_LEAST_ONCE,
                2,
                suback -> loop.execute(() -> {
                    RemoteException refusal = suback.refusal();
                    if (refusal == null) {
                        supervisor.progressed();
                        relays.clearFailure(this);
                    } else {
                        supervisor.renew(refusal);
                    }
                }));
    }

    @Override
    public void disconnected(RemoteException reason) {
        if (reason.code() == ReasonCodes.SESSION_TAKEN_OVER) {
            // Another connection has taken over this device's group at the peer. Do not reconnect, because that would
            // take the group back from the device's new connection.
            consumer.displace();
            end();
            return;
        }
        if (reason.code() == ReasonCodes.IMPLEMENTATION_SPECIFIC_ERROR && inflight > 0) {
            // The peer disconnected the relay because of timed-out messages. Those also fill the window of the
            // consumer's own connection, so a new relay would not help; disconnect the consumer instead.
            consumer.disconnectAfterTimeouts();
            end();
            return;
        }
        relays.failed(
                this,
                topic.name(),
                reason.getMessage() + ". Check that the listener at " + peer
                        + " is reachable and below its connection limit");
        buffered.clear();
        held.release(held.held());
        current = null;
        if (unsubscribed) {
            end();
        }
    }

    @Override
    public void arrived(SubscribingConnection connection, List<InboundPublish> publishes) {
        long now = InstantSource.system().millis();
        // Reject each message whose payload our client skipped. It cannot be delivered, and must not count as consumed.
        publishes.stream()
                .filter(publish -> publish.skipped() != null)
                .forEach(publish -> connection.respond(publish.packetId(), ReasonCodes.FIRST_ERROR));
        List<Buffered> arrived = publishes.stream()
                .filter(publish -> publish.skipped() == null)
                .map(publish -> new Buffered(connection, publish.packetId(), publish.message(now)))
                .toList();
        held.take(arrived.stream().mapToLong(one -> one.message().weight()).sum());
        loop.execute(() -> {
            buffered.addAll(arrived);
            deliverPending();
        });
    }

    private void deliverPending() {
        if (ending) {
            buffered.forEach(dropped -> held.release(dropped.message().weight()));
            buffered.clear();
            if (inflight == 0) {
                drained.complete(null);
            }
        }
        while (!buffered.isEmpty()) {
            Buffered next = buffered.element();
            OfferResult result = consumer.offer(delivery(next), () -> loop.execute(this::deliverPending));
            if (result == OfferResult.NO_ROOM) {
                return;
            }
            if (result != OfferResult.SENT) {
                next.from().respond(next.packetId(), ReasonCodes.FIRST_ERROR);
            } else {
                inflight++;
            }
            buffered.remove();
            held.release(next.message().weight());
        }
    }

    private Delivery delivery(Buffered next) {
        SubscribingConnection from = next.from();
        int packetId = next.packetId();
        return new Delivery(packetId, null, TopicForm.ORIGINAL, next.message(), 1, reasonCode -> {
            from.respond(packetId, reasonCode);
            loop.execute(() -> {
                inflight--;
                deliverPending();
            });
        });
    }
}
