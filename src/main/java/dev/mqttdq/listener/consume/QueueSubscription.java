package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings.TopicForm;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.mqtt.connection.Packets;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Capacity;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.RelayOptions;
import dev.mqttdq.queues.placement.Relays;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttReasonCodes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client's consumer at one queue. Messages are offered on the queue's loop; everything else happens on the event loop
 * of the client's connection. Also builds the PUBLISH packets (MQTT 5.0 section 3.3).
 */
public final class QueueSubscription implements Subscriber {

    /** The number of deliveries to any consumer, including this one; present only on redeliveries. */
    static final String DELIVERIES = "mqtt-dq-deliveries";

    /** The message ID, which is the same in every redelivery. */
    static final String ID = "mqtt-dq-id";

    /** The original topic, if the message is delivered with another one. */
    static final String TOPIC = "mqtt-dq-topic";

    /** The size of the Subscription Identifier property, plus the possible growth of the length fields before it. */
    static final int IDENTIFIER_BYTES = 5 + 2;

    private final DeliveryWindow window;
    private final Resolution.Resolved resolved;
    private volatile Selection selection;
    private volatile boolean ended;
    private volatile Set<QueueTopic.Scope> allowed;
    private QueueSubscriptions.@Nullable Attachment attachment;

    QueueSubscription(
            DeliveryWindow window, Resolution.Resolved resolved, Options options, Set<QueueTopic.Scope> allowed) {
        this.allowed = allowed;
        this.window = window;
        this.resolved = resolved;
        selection = new Selection(options, List.of(), false);
    }

    /**
     * What the client may change by subscribing again.
     *
     * @param identifiers the Subscription Identifiers: at most one, except for a message that matches several filters
     * @param retainAsPublished whether the retain flag is delivered as it was published
     * @param noLocal whether the client's own messages are left to other consumers
     */
    public record Options(List<Integer> identifiers, boolean retainAsPublished, boolean noLocal) {

        /** @param identifier 0 if there is none */
        public Options(int identifier, boolean retainAsPublished, boolean noLocal) {
            this(identifier == 0 ? List.of() : List.of(identifier), retainAsPublished, noLocal);
        }

        /**
         * Adds the Subscription Identifiers of another subscription, because one delivery carries those of all matching
         * subscriptions (3.3.4).
         */
        private Options withIdentifiersOf(Options other) {
            List<Integer> all = Stream.concat(identifiers.stream(), other.identifiers.stream())
                    .toList();
            return new Options(all, retainAsPublished, noLocal);
        }
    }

    /** A plain filter that matches topics of the group. */
    record Filter(TopicFilter topics, Options options) {}

    /**
     * The messages that the client accepts, and their options.
     *
     * @param restricted whether the client accepts only the topics that the filters match. Otherwise it accepts all,
     *     and a matching filter only adds its Subscription Identifier.
     */
    record Selection(Options options, List<Filter> filters, boolean restricted) {

        /** Null if the client does not accept this topic. */
        private @Nullable Options optionsFor(String topic) {
            Options found = restricted ? null : options;
            for (Filter filter : filters) {
                if (filter.topics.matches(topic)) {
                    found = found == null ? filter.options : found.withIdentifiersOf(filter.options);
                }
            }
            return found;
        }
    }

    /** Replaces the selection for subsequent messages, and tells the queue if the filters have changed. */
    void change(Selection changed) {
        List<String> before = filters();
        selection = changed;
        if (attachment != null && !filters().equals(before)) {
            attachment.filtersChanged();
        }
    }

    @Override
    public List<String> filters() {
        Selection current = selection;
        if (!current.restricted) {
            return List.of();
        }
        return current.filters.stream().map(filter -> filter.topics.value()).toList();
    }

    private RelayOptions relayOptions() {
        List<Integer> identifiers = selection.options.identifiers;
        return RelayOptions.of(identifiers.isEmpty() ? 0 : identifiers.get(0));
    }

    Resolution.Resolved resolved() {
        return resolved;
    }

    QueueTopic topic() {
        return resolved.topic();
    }

    /** Sets the scopes that the ACL rules allow, and returns whether they have changed. */
    boolean allow(Set<QueueTopic.Scope> scopes) {
        boolean changed = !scopes.equals(allowed);
        allowed = scopes;
        if (changed && attachment != null) {
            attachment.scopesChanged();
        }
        return changed;
    }

    @Override
    public Set<QueueTopic.Scope> scopes() {
        if (window.client().isInstance()) {
            return relayOptions().scopes();
        }
        return allowed;
    }

    /** Does nothing if it is already attached. */
    void attach(QueueSubscriptions subscriptions) {
        if (attachment == null) {
            attachment = subscriptions.subscribe(topic(), this);
        }
    }

    @Override
    public String clientId() {
        return window.client().clientId();
    }

    @Override
    public @Nullable String username() {
        String own = window.client().username();
        return own != null && window.client().isInstance() ? Relays.userOf(own) : own;
    }

    @Override
    public String connectionId() {
        return window.connectionId();
    }

    @Override
    public void displace() {
        window.disconnect(MqttReasonCodes.Disconnect.SESSION_TAKEN_OVER);
    }

    @Override
    public void disconnectAfterTimeouts() {
        window.disconnect(MqttReasonCodes.Disconnect.IMPLEMENTATION_SPECIFIC_ERROR);
    }

    @Override
    public @Nullable Capacity capacity() {
        // A peer does the flow control for its own consumers.
        return window.client().isInstance() ? null : window.capacity();
    }

    @Override
    public OfferResult offer(Delivery delivery, Runnable onCapacity) {
        if (ended) {
            return OfferResult.NO_ROOM;
        }
        Options matching = selection.optionsFor(delivery.message().topic());
        if (matching == null) {
            return OfferResult.NOT_SUBSCRIBED;
        }
        if (noLocal()
                && delivery.message()
                        .properties()
                        .userProperties()
                        .contains(new UserProperty(ApplicationMessage.PUBLISHER, clientId()))) {
            return OfferResult.OWN_MESSAGE;
        }
        return window.send(this, matching, delivery, onCapacity);
    }

    @Override
    public boolean noLocal() {
        if (window.client().isInstance()) {
            return relayOptions().noLocal();
        }
        return selection.options.noLocal();
    }

    /**
     * The ID of a delivered message; null if it has none. For a message that is relayed from a peer's queue, the ID is
     * in the last user property named {@value #ID}, which that peer has appended.
     */
    static @Nullable String messageId(Delivery delivery) {
        if (delivery.id() != null) {
            return delivery.id();
        }
        return delivery.message().properties().userProperties().stream()
                .filter(property -> property.key().equals(ID))
                .map(UserProperty::value)
                .reduce((earlier, later) -> later)
                .orElse(null);
    }

    /**
     * Stops further deliveries. The queue may still wait for the acknowledgements of messages in flight, so the caller
     * must also call {@link #end} if any remain when the connection closes.
     */
    void unsubscribe() {
        stop(QueueSubscriptions.Attachment::unsubscribe);
    }

    void end(CloseCause cause) {
        stop(attached -> attached.close(cause));
    }

    private void stop(Consumer<QueueSubscriptions.Attachment> event) {
        ended = true;
        if (attachment != null) {
            event.accept(attachment);
        }
        window.forget(this);
    }

    /**
     * Builds the message for the client. The retain flag is set only with Retain As Published. Without that option, the
     * flag would tell the client that this is a broker's retained message, which a queue never delivers (3.3.1.3).
     */
    static OutboundPublish publish(Delivery delivery, QueueTopic subscribed, Options options) {
        ApplicationMessage message = delivery.message();
        String topic = delivery.form() == TopicForm.QUEUE ? subscribed.matching(message.topic()) : message.topic();
        List<UserProperty> properties = new ArrayList<>(message.properties().userProperties());
        properties.removeIf(property -> property.key().equals(ApplicationMessage.PUBLISHER));
        if (delivery.id() != null) {
            properties.add(new UserProperty(ID, delivery.id()));
        }
        if (delivery.attempt() > 1) {
            properties.add(new UserProperty(DELIVERIES, Integer.toString(delivery.attempt())));
        }
        if (!topic.equals(message.topic())) {
            properties.add(new UserProperty(TOPIC, message.topic()));
        }
        return new OutboundPublish(
                topic,
                message.payload(),
                Qos.AT_LEAST_ONCE,
                message.retain() && options.retainAsPublished(),
                message.properties().withUserProperties(properties));
    }

    /** An upper bound for the size of the message's MQTT 5 packet, accurate to a few bytes. */
    static long size(OutboundPublish publish, Options options) {
        return publish.packetSize() + (long) options.identifiers().size() * IDENTIFIER_BYTES;
    }

    /** @param duplicate whether the session has had this message with this packet ID (3.3.1.1) */
    static MqttMessage packet(OutboundPublish publish, int packetId, Options options, boolean duplicate) {
        MqttPublishMessage packet = Packets.delivery(publish, packetId, duplicate);
        for (int identifier : options.identifiers()) {
            packet.variableHeader()
                    .properties()
                    .add(new IntegerProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER, identifier));
        }
        return packet;
    }
}
