package dev.mqttdq.listener;

import dev.mqttdq.key.Publisher;
import dev.mqttdq.listener.QueueSubscription.Options;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Publication;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.publish.PublishQueue;
import dev.mqttdq.listener.publish.Qos2Repeats;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.response.ListenerView;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the listener knows of a client beyond one connection. A clean start resets the MQTT session state, but neither
 * the messages that are being stored nor the packet IDs. Confined to the listener's thread.
 */
final class Session implements PublishQueue.Owner {

    private final ClientName name;
    private final ListenerContext context;
    private final PacketIds packetIds;
    private final PublishBudget.Account memory;
    private final PublishQueue publishes;
    private final Qos2Repeats repeats;
    private @Nullable ClientHandler connection;
    private Map<String, Options> subscriptions = Map.of();
    private Map<String, Integer> unacknowledged = Map.of();
    private long expiresAtNanos;
    private @Nullable InboundPublish will;
    private @Nullable Future<?> willTimer;
    private ListenerView.@Nullable LastRefusal lastRefusal;

    Session(ClientName name, PacketIds packetIds, ListenerContext context) {
        this.name = name;
        this.packetIds = packetIds;
        this.context = context;
        expiresAtNanos = context.loop().nanoTime();
        memory = context.budget()
                .newAccount(() -> ifConnected(client -> client.publishes().resumeReading()));
        publishes = new PublishQueue(
                context.routing(),
                context.batches(),
                context.loop(),
                this,
                Destination.ofUsername(name.username()),
                context.limits().stalled());
        repeats = new Qos2Repeats(context.limits().window());
    }

    ClientName name() {
        return name;
    }

    PacketIds packetIds() {
        return packetIds;
    }

    PublishBudget.Account memory() {
        return memory;
    }

    PublishQueue publishes() {
        return publishes;
    }

    Qos2Repeats repeats() {
        return repeats;
    }

    Map<String, Options> subscriptions() {
        return subscriptions;
    }

    /** The packet IDs of the deliveries that were in flight at the last disconnect, by message ID. */
    Map<String, Integer> unacknowledged() {
        return unacknowledged;
    }

    ListenerView.@Nullable LastRefusal lastRefusal() {
        return lastRefusal;
    }

    void ifConnected(Consumer<ClientHandler> action) {
        if (connection != null) {
            action.accept(connection);
        }
    }

    /** Begins the next connection, after the last has ended. Returns Session Present. */
    boolean begin(ConnectRequest request) {
        boolean resumed =
                request.wantsSession() && expiresAtNanos - context.loop().nanoTime() > 0;
        // A delayed will is cancelled if the session resumes, and due if it ends (MQTT 5.0 section 3.1.3.2.2).
        if (resumed) {
            discardWill();
        } else {
            publishWill();
            subscriptions = Map.of();
            unacknowledged = Map.of();
        }
        repeats.connected(resumed);
        will = request.will();
        return resumed;
    }

    void connected(ClientHandler client) {
        connection = client;
    }

    void subscribed(Map<String, Options> all) {
        subscriptions = all;
    }

    void disconnected(Duration expiry, Duration willDelay, Map<String, Integer> inFlight) {
        connection = null;
        expiresAtNanos = context.loop().nanoTime() + expiry.toNanos();
        unacknowledged = inFlight;
        if (expiry.isZero()) {
            subscriptions = Map.of();
            unacknowledged = Map.of();
            repeats.connected(false);
        }
        memory.stopWaiting();
        publishes.connectionClosed();
        Duration delay = Collections.min(List.of(willDelay, expiry));
        if (delay.isZero()) {
            publishWill();
        } else if (will != null) {
            willTimer = context.loop().schedule(delay, this::publishWill);
        }
        context.sessions().disconnected(this, !expiry.isZero() || !inFlight.isEmpty());
    }

    void discardWill() {
        will = null;
        if (willTimer != null) {
            willTimer.cancel(false);
            willTimer = null;
        }
    }

    /** Publishes the will now if a bridge or queue takes it, because those may stop before the connection closes. */
    void storeWill() {
        if (will != null && !context.routing().destinations(will.topic()).contains(Destination.LOCAL_BROKER)) {
            publishWill();
        }
    }

    void publishWill() {
        InboundPublish message = will;
        discardWill();
        if (message == null) {
            return;
        }
        PublishBudget.Reservation reserved = memory.reserveForWill();
        if (reserved == null) {
            notStored(message.topic(), Outcome.FAILED);
        } else {
            publish(message, reserved);
            publishes.flush();
        }
    }

    Publication publish(InboundPublish message, PublishBudget.Reservation reserved) {
        return publishes.add(message, reserved, context.access().get().allowsPublishing(name, message.topic()));
    }

    @Override
    public InboundPublish prepare(InboundPublish publish, Destination destination) {
        if (name.isInstance() || destination.kind() == Destination.Kind.BRIDGE) {
            return publish;
        }
        if (destination.kind() == Destination.Kind.BROKER) {
            // The broker's other subscribers see the property, so it is added only if it is needed.
            boolean noLocal = subscriptions.values().stream().anyMatch(Options::noLocal);
            return noLocal ? publish.withUserProperty(QueueSubscription.PUBLISHER, name.clientId()) : publish;
        }
        InboundPublish prepared = publish.withUserProperty(QueueSubscription.PUBLISHER, name.clientId());
        Publisher identity = context.routing().identityProperties();
        if (identity.from() != null) {
            prepared = prepared.withUserProperty(identity.from(), name.clientId());
        }
        if (identity.username() != null) {
            prepared = prepared.withUserProperty(identity.username(), name.username());
        }
        return prepared;
    }

    @Override
    public void progressed() {
        ifConnected(client -> client.publishes().acknowledge());
    }

    @Override
    public void requestResend(String cause) {
        ifConnected(client -> {
            context.reports().resendRequested(name, cause);
            client.publishes().acknowledge();
            // Nothing that waits may overtake the messages that are sent again.
            publishes.connectionClosed();
            client.disconnect(Disconnect.SERVER_BUSY);
        });
    }

    @Override
    public void notStored(String topic, Outcome outcome) {
        refused(topic, context.reports().refusedPublish(name, topic, outcome));
    }

    void refused(@Nullable String topic, String reason) {
        lastRefusal = new ListenerView.LastRefusal(
                context.clock().instant(), name.clientId(), topic == null ? null : Printable.of(topic), reason);
        context.reports().remember(lastRefusal);
    }
}
