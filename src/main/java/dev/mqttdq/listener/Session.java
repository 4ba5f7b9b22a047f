package dev.mqttdq.listener;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.consume.MissingSubscriptions;
import dev.mqttdq.listener.consume.PacketIds;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Publication;
import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.publish.PublishQueue;
import dev.mqttdq.listener.publish.PublishRefusal;
import dev.mqttdq.listener.publish.RepeatedPublishes;
import dev.mqttdq.listener.publish.StallTimer;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.message.ApplicationMessage;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What the listener knows of a client beyond one connection. A clean start resets the MQTT session state, but neither
 * the messages that are being stored nor the packet IDs. Confined to the listener's thread.
 */
final class Session implements PublishQueue.Owner, MissingSubscriptions.Client {

    private record Will(InboundPublish message, PublishBudget.Reservation memory) {}

    private final ClientName name;
    private final ListenerContext context;
    private final PacketIds packetIds;
    private final StallTimer stalls;
    private final PublishQueue publishes;

    /** Null until the client publishes. */
    private @Nullable RepeatedPublishes repeats;

    private @Nullable ClientHandler connection;
    private Map<String, Options> subscriptions = Map.of();
    private Map<String, Integer> unacknowledged = Map.of();
    private long expiresAtNanos;
    private @Nullable Will will;

    /** The shortened topic of a will that the ACL denied at CONNECT, to report it when it is due. */
    private @Nullable String deniedWillTopic;

    private @Nullable Future<?> willTimer;
    private ListenerView.@Nullable LastRefusal lastRefusal;

    /**
     * Whether a drain or a shutdown published the will while the client was still connected. No later message of the
     * client may then be stored, because it would follow the will.
     */
    private boolean willPublishedEarly;

    private List<Destination> lastRoute = List.of();
    private boolean hasConsumed;

    Session(ClientName name, PacketIds packetIds, ListenerContext context) {
        this.name = name;
        this.packetIds = packetIds;
        this.context = context;
        expiresAtNanos = context.loop().nanoTime();
        stalls = new StallTimer(context.loop(), context.limits().stalled(), this::isWaiting, this::stalled);
        publishes = new PublishQueue(
                context.routing(),
                context.batches(),
                context.brokerRetry(),
                context.loop(),
                this,
                Destination.ofUsername(name.username()),
                context.limits().stalled());
    }

    ClientName name() {
        return name;
    }

    PacketIds packetIds() {
        return packetIds;
    }

    StallTimer stalls() {
        return stalls;
    }

    private boolean isWaiting() {
        return publishes.unstored() > 0
                || (connection != null && connection.publishes().isPaused());
    }

    private void stalled(String topic) {
        context.reports()
                .stalled(
                        name.toString(),
                        topic,
                        publishes.destinations(topic),
                        context.limits().stalled());
    }

    PublishQueue publishes() {
        return publishes;
    }

    RepeatedPublishes repeats() {
        if (repeats == null) {
            repeats = new RepeatedPublishes(context.limits().window());
        }
        return repeats;
    }

    Map<String, Options> subscriptions() {
        return subscriptions;
    }

    /** The packet IDs of the deliveries that were in flight at the last disconnect, by message ID. */
    Map<String, Integer> unacknowledged() {
        return unacknowledged;
    }

    /** Null if there was none, or if it has been corrected. */
    ListenerView.@Nullable LastRefusal lastRefusal() {
        ListenerView.LastRefusal refusal = lastRefusal;
        return refusal == null
                        || ClientReports.isAllowedNow(refusal, context.access().get())
                ? null
                : refusal;
    }

    void ifConnected(Consumer<ClientHandler> action) {
        if (connection != null) {
            action.accept(connection);
        }
    }

    /**
     * Continues a session that was stored before a restart. Its expiry interval starts again, because the client could
     * not reconnect while the service was down.
     */
    void restore(StoredSession stored) {
        Duration expiry =
                Collections.min(List.of(stored.expiry(), context.access().get().maxSessionExpiry()));
        expiresAtNanos = context.loop().nanoTime() + expiry.toNanos();
        subscriptions = stored.subscriptions();
        hasConsumed = true;
    }

    /**
     * Whether the session expiry interval has passed. The result is meaningful only while the client is disconnected.
     */
    private boolean hasExpired() {
        return expiresAtNanos - context.loop().nanoTime() <= 0;
    }

    /** Whether the disconnected client would get its subscriptions back if it reconnected now. */
    boolean isResumable() {
        return !subscriptions.isEmpty() && !hasExpired();
    }

    /**
     * Removes an expired session from the session file. Otherwise a restart would restore it with a new expiry
     * interval.
     */
    void forgetSubscriptionsIfExpired() {
        if (!subscriptions.isEmpty() && hasExpired()) {
            subscriptions = Map.of();
            context.storedSessions().remove(name);
        }
    }

    /**
     * Prepares the session for a new connection, after the previous one has ended. Returns the Session Present flag for
     * the CONNACK.
     */
    boolean begin(ConnectRequest request) {
        boolean resumed = request.wantsSession() && !hasExpired();
        // A delayed will is cancelled if the session resumes, and due if it ends (MQTT 5.0 section 3.1.3.2.2).
        if (resumed) {
            discardWill();
        } else {
            publishWill();
            subscriptions = Map.of();
            unacknowledged = Map.of();
        }
        if (repeats != null) {
            repeats.connected(resumed);
        }
        InboundPublish message = request.will();
        if (message != null && !isAllowed(message.topic())) {
            deniedWillTopic = Printable.of(message.topic());
        } else if (message != null) {
            List<Destination> route = publishes.destinations(message.topic());
            will = new Will(
                    message,
                    context.budget().reserveWill(route, message.message(0).weight()));
        }
        willPublishedEarly = false;
        return resumed;
    }

    void connected(ClientHandler client) {
        connection = client;
    }

    /** Records the client's subscriptions after each change, and at the start of each connection. */
    void subscribed(Map<String, Options> all, Duration expiry) {
        subscriptions = all;
        context.storedSessions().update(new StoredSession(name, expiry, all));
        if (!all.isEmpty()) {
            hasConsumed = true;
            context.missingSubscriptions().subscribed(this);
        }
    }

    @Override
    public String displayName() {
        return name.toString();
    }

    @Override
    public boolean isConnected() {
        return connection != null;
    }

    @Override
    public List<String> ownGroups(MessageQueueSettings queue) {
        return context.access().get().ownGroups(name, queue);
    }

    @Override
    public boolean mayBeWorkerOf(MessageQueueSettings queue) {
        boolean onlyPublishes = !hasConsumed && !lastRoute.isEmpty();
        return !onlyPublishes && context.access().get().allowsWholeQueue(name, queue);
    }

    void disconnected(Duration expiry, Duration willDelay, Map<String, Integer> inFlight) {
        connection = null;
        expiresAtNanos = context.loop().nanoTime() + expiry.toNanos();
        unacknowledged = inFlight;
        // A DISCONNECT can change the expiry.
        context.storedSessions().update(new StoredSession(name, expiry, subscriptions));
        if (expiry.isZero()) {
            subscriptions = Map.of();
            unacknowledged = Map.of();
            if (repeats != null) {
                repeats.connected(false);
            }
        }
        stalls.cancelIfIdle();
        publishes.connectionClosed();
        // Dispatch the QoS 0 messages that were queued behind the messages that connectionClosed has just dropped.
        publishes.flush();
        Duration delay = Collections.min(List.of(willDelay, expiry));
        if (delay.isZero()) {
            publishWill();
        } else if (will != null || deniedWillTopic != null) {
            willTimer = context.loop().schedule(delay, this::publishWill);
        }
        context.sessions().disconnected(this, !expiry.isZero() || !inFlight.isEmpty());
    }

    void discardWill() {
        Will discarded = takeWill();
        if (discarded != null) {
            discarded.memory.release();
        }
    }

    void publishWill() {
        if (deniedWillTopic != null) {
            notStored(deniedWillTopic, PublishRefusal.DENIED, false);
        }
        Will due = takeWill();
        if (due != null) {
            publishes.addWill(due.message, due.memory, isAllowed(due.message.topic()));
            publishes.flush();
        }
    }

    private @Nullable Will takeWill() {
        Will taken = will;
        will = null;
        deniedWillTopic = null;
        if (willTimer != null) {
            willTimer.cancel(false);
            willTimer = null;
        }
        return taken;
    }

    /**
     * Prepares the session for a drain or a shutdown. A client without subscriptions is disconnected, and its will is
     * published now, while the destinations can still store it. A consumer stays connected so that it can empty its
     * queue, but its will is published now too if it goes to a destination that is about to stop.
     */
    void leave(Predicate<Destination> stopping) {
        if (name.isInstance()) {
            return;
        }
        boolean closes = connection != null && subscriptions.isEmpty();
        if (closes) {
            ifConnected(client -> client.publishes().closeAfterAcknowledging(Disconnect.SERVER_SHUTTING_DOWN));
        }
        if (will != null
                && (closes
                        || publishes.destinations(will.message.topic()).stream().anyMatch(stopping))) {
            willPublishedEarly = true;
            publishWill();
        }
        publishes.flush();
    }

    /**
     * Records the message's route, and returns false if the message must be refused: one of its destinations is being
     * drained, or it would be stored after the will that {@link #leave} has published.
     */
    boolean mayPublish(String topic, List<Destination> route) {
        lastRoute = route;
        return !isDraining(topic)
                && (!willPublishedEarly || publishes.destinations(topic).contains(Destination.LOCAL_BROKER));
    }

    /**
     * Whether the client has never subscribed, and last published to a destination that is now being drained. Such a
     * client is refused at CONNECT until the drain ends.
     */
    boolean awaitsEndOfDrain() {
        return !hasConsumed
                && !Collections.disjoint(lastRoute, context.routing().draining());
    }

    private boolean isDraining(String topic) {
        List<Destination> draining = context.routing().draining();
        return !draining.isEmpty() && !Collections.disjoint(draining, publishes.destinations(topic));
    }

    Publication publish(InboundPublish message, PublishBudget.Reservation reserved, boolean closesIfRefused) {
        return publishes.add(message, reserved, isAllowed(message.topic()), closesIfRefused);
    }

    boolean isAllowed(String topic) {
        return context.access().get().allowsPublishing(name, topic);
    }

    @Override
    public InboundPublish prepare(InboundPublish publish, Destination destination) {
        if (name.isInstance() || destination.kind() == Destination.Kind.BRIDGE) {
            return publish;
        }
        if (destination.kind() == Destination.Kind.BROKER) {
            // The publisher property is needed only to apply No Local to this client's subscriptions. Add it only then,
            // because the broker's other subscribers see it too.
            boolean noLocal = subscriptions.values().stream().anyMatch(Options::noLocal);
            return noLocal ? publish.withUserProperty(ApplicationMessage.PUBLISHER, name.clientId()) : publish;
        }
        InboundPublish prepared = publish.withUserProperty(ApplicationMessage.PUBLISHER, name.clientId());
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
        if (repeats != null) {
            repeats.forgetStored();
        }
        ifConnected(client -> client.publishes().acknowledge());
    }

    @Override
    public void requestResend(String cause) {
        ifConnected(client -> {
            context.reports().resendRequested(name, cause);
            client.publishes().acknowledge();
            publishes.connectionClosed();
            client.disconnect(Disconnect.SERVER_BUSY);
        });
    }

    @Override
    public void notStored(String topic, PublishRefusal refusal, boolean closes) {
        PublishRefusal exact = refusal;
        Integer rule = null;
        if (refusal.equals(PublishRefusal.DENIED)) {
            rule = context.access().get().publishDenial(name, topic);
            exact = denial(topic, rule != null, closes);
        }
        lastRefusal = context.reports().refusedPublish(name, topic, publishes.destinations(topic), exact, rule, closes);
        ifConnected(client -> client.publishes().refused().count(context.loop().nanoTime()));
    }

    /**
     * Classifies an ACL denial, which decides whether it is reported as intended. A deny rule for the topic makes it
     * intended only if the connection stays open. If the denial closes the connection, the client reconnects and
     * resends the message for ever, and the operator should know that.
     */
    private PublishRefusal denial(String topic, boolean byRule, boolean closes) {
        AccessControl access = context.access().get();
        if (access.locksOut(name, true, topic)) {
            return PublishRefusal.LOCKED_OUT;
        }
        if (closes) {
            return PublishRefusal.DENIED;
        }
        boolean intended = byRule || topic.startsWith(ClientPublishes.BRIDGE_STATE);
        return intended ? PublishRefusal.DENY_RULE : PublishRefusal.NO_RULE;
    }

    @Override
    public void waitsForBroker(String topic) {
        context.reports().waitsForBroker(name.toString(), topic);
    }

    @Override
    public void expired(String topic) {
        context.reports().expired(name.toString(), topic);
    }

    @Override
    public void skipped() {
        context.reports().skipped();
    }

    /** Forgets an earlier refusal of this subscription. */
    void granted(String topic) {
        if (lastRefusal != null && ClientReports.isOfSubscription(lastRefusal, topic)) {
            lastRefusal = null;
        }
    }

    void refused(ListenerView.LastRefusal refusal) {
        lastRefusal = refusal;
    }
}
