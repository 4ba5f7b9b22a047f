package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.consume.QueueSubscription.Filter;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.listener.consume.QueueSubscription.Selection;
import dev.mqttdq.listener.consume.Resolution.Resolved;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueTopic;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodes.SubAck;
import io.netty.handler.codec.mqtt.MqttReasonCodes.UnsubAck;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubAckPayload;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of one client, and the consumers that serve them. A <i>plain filter</i> is an ordinary topic filter
 * that names no queue. It can read one group in each of several queues, and all plain filters within one group share a
 * consumer. Confined to the event loop of its connection.
 */
public final class ClientSubscriptions {

    /**
     * The size of a SUBACK without its codes and reason string. The reason is omitted if it exceeds the client's packet
     * size limit.
     */
    private static final int SUBACK_BYTES = 16;

    private static final Duration FIRST_RETRY = Duration.ofSeconds(1);
    private static final Duration LAST_RETRY = Duration.ofMinutes(1);

    private final ConsumerConnection connection;
    private final ClientName client;
    private final boolean mqtt5;
    private final long maxReasonBytes;
    private final DeliveryWindow window;
    private final ConsumerContext context;

    /** The subscriptions, by the topic filter that the client sent in its SUBSCRIBE. */
    private final Map<String, Subscribed> subscriptions = new LinkedHashMap<>(2);

    private List<QueueSubscription> consumers = List.of();
    private CompletableFuture<?> decided = CompletableFuture.completedFuture(null);

    public ClientSubscriptions(
            ConsumerConnection connection, ConnectRequest connect, DeliveryWindow window, ConsumerContext context) {
        this.connection = connection;
        client = window.client();
        this.window = window;
        this.context = context;
        mqtt5 = connect.mqtt5();
        maxReasonBytes = connect.wantsReasons() ? connect.maximumPacketSize() - SUBACK_BYTES : 0;
    }

    /**
     * One subscription and the queues that it reads.
     *
     * @param resolution the queues; or a rejection while a plain filter has no queue, or while the rules deny a
     *     restored subscription
     */
    private record Subscribed(Options options, Resolution resolution) {

        List<Resolved> queues() {
            return resolution instanceof Resolution.Granted granted ? granted.queues() : List.of();
        }
    }

    /** One topic of a SUBSCRIBE. Its outcome is null if it is granted. */
    public record Request(String topic, CompletableFuture<@Nullable Rejection> outcome) {}

    /**
     * Adds the allowed subscriptions, and auto-creates their queues. Once all are {@link #decided}, send the
     * {@link #suback} and call {@link #updateConsumers}. The requested QoS and Retain Handling are ignored.
     *
     * @param identifier the Subscription Identifier; 0 if there is none
     */
    public List<Request> subscribe(List<MqttTopicSubscription> topics, int identifier) {
        List<Request> requests = new ArrayList<>();
        for (MqttTopicSubscription asked : topics) {
            String topic = asked.topicFilter();
            Rejection rejection = subscribe(
                    topic,
                    new Options(
                            identifier,
                            asked.option().isRetainAsPublished(),
                            asked.option().isNoLocal()));
            requests.add(new Request(
                    topic, rejection == null ? resolveQueue(topic) : CompletableFuture.completedFuture(rejection)));
        }
        decided = CompletableFuture.allOf(
                Stream.concat(Stream.of(decided), requests.stream().map(Request::outcome))
                        .toArray(CompletableFuture<?>[]::new));
        return requests;
    }

    /** Completes when all requests so far have an outcome. */
    public CompletableFuture<?> decided() {
        return decided;
    }

    /**
     * Builds the SUBACK, and removes the rejected subscriptions. The reason string is that of the first rejection, and
     * is included only if the client accepts reason strings.
     */
    public MqttMessage suback(int packetId, List<Request> requests) {
        List<Integer> codes = new ArrayList<>();
        String reason = null;
        for (Request request : requests) {
            String topic = request.topic();
            Rejection rejection = request.outcome().join();
            SubAck code = SubAck.GRANTED_QOS_1;
            if (rejection != null) {
                subscriptions.remove(topic);
                reportRefusal(topic, rejection);
                reason = reason == null ? rejection.reason() : reason;
                // MQTT 3.1.1 has only one failure code (section 3.9.3).
                code = mqtt5 ? rejection.code() : SubAck.UNSPECIFIED_ERROR;
            } else {
                reportGranted(topic);
            }
            codes.add(Byte.toUnsignedInt(code.byteValue()));
        }
        MqttProperties properties = new MqttProperties();
        if (reason != null && codes.size() + ByteBufUtil.utf8Bytes(reason) <= maxReasonBytes) {
            properties.add(new StringProperty(MqttProperties.REASON_STRING, reason));
        }
        return new MqttSubAckMessage(
                new MqttFixedHeader(MqttMessageType.SUBACK, false, MqttQoS.AT_MOST_ONCE, false, 0),
                new MqttMessageIdAndPropertiesVariableHeader(packetId, properties),
                new MqttSubAckPayload(codes));
    }

    private void reportGranted(String topic) {
        context.reports().grantedSubscription(client, topic);
        connection.subscriptionGranted(topic);
    }

    private void reportRefusal(String topic, Rejection rejection) {
        Integer rule = rejection.equals(Rejection.NOT_ALLOWED) ? denyingRule(topic) : null;
        // Only the operator sees the advice. The client must not learn about the rules.
        String advice = rejection.advice();
        if (rule != null) {
            advice = "The deny rule listener.rules[" + rule + "] matches first; change it, or the client's topic";
        }
        connection.subscriptionRefused(context.reports()
                .refusedSubscription(
                        client, topic, queuesMeantBy(topic), rejection.reason(), rule, advice, isLockedOut(topic)));
    }

    private @Nullable Integer denyingRule(String asked) {
        return aclTopics(asked)
                .flatMap(topic -> Stream.ofNullable(context.access().get().subscriptionDenial(client, topic)))
                .findFirst()
                .orElse(null);
    }

    private @Nullable Rejection subscribe(String asked, Options options) {
        Resolution resolution = resolve(asked, context.subscriptions()::groupedQueues);
        if (resolution instanceof Rejection rejection) {
            return rejection;
        }
        Subscribed added = new Subscribed(options, resolution);
        if (added.queues().stream().anyMatch(queue -> isDenied(queue.topic(), scopesOf(queue)))) {
            return Rejection.NOT_ALLOWED;
        }
        // The limit does not apply to a peer, which has already applied it to its own client.
        if (subscriptions.size() >= context.limits().subscriptions()
                && !subscriptions.containsKey(asked)
                && !client.isInstance()) {
            return Rejection.TOO_MANY;
        }
        subscriptions.put(asked, added);
        return null;
    }

    private Resolution resolve(String asked, Supplier<List<MessageQueueSettings>> queues) {
        if (client.isInstance() && Resolution.isPlain(asked)) {
            // A peer that relays a device names the queue in a subscription of its own. Its plain filters are the
            // device's: they only restrict that subscription, and select no further queue.
            return new Resolution.Granted(List.of());
        }
        return Resolution.of(
                asked,
                queues,
                context.subscriptions()::formerNames,
                topic -> context.access().get().scopes(client, topic));
    }

    private Set<QueueTopic.Scope> scopesOf(Resolved queue) {
        return queue.scopes(context.access().get().scopes(client, queue.topic()));
    }

    /** Checks the filter against an existing queue, or auto-creates a missing one. */
    private CompletableFuture<@Nullable Rejection> resolveQueue(String asked) {
        QueueTopic topic = QueueTopic.parse(asked).orElse(null);
        if (topic == null) {
            return CompletableFuture.completedFuture(null);
        }
        MessageQueueSettings queue =
                context.subscriptions().settingsOf(topic.name()).orElse(null);
        // Do not reject a peer. It has already granted this subscription to its client, and would only retry.
        if (queue != null && topic.targetIn(queue).isEmpty() && !client.isInstance()) {
            if (queue.hasGroups()) {
                return CompletableFuture.completedFuture(Rejection.noGroup(topic, queue));
            }
            context.reports()
                    .silentSubscription(
                            client.toString(),
                            asked,
                            "that queue stores "
                                    + Printable.of(queue.topicFilter().value()) + ", and has no groups",
                            "Correct the subscription's queue name or filter");
        }
        if (!mayCreate(topic)) {
            TopicFilter filter = topic.filter();
            boolean expectsCreation = queue == null && !topic.shared() && !client.isInstance();
            if (expectsCreation && filter != null) {
                context.reports()
                        .silentSubscription(
                                client.toString(),
                                asked,
                                "that queue does not exist, and the client may not create it",
                                "Create the queue, or for auto-creation also allow " + Printable.of(filter.value())
                                        + " in listener.rules");
            }
            return CompletableFuture.completedFuture(null);
        }
        return context.subscriptions()
                .createIfMissing(topic)
                .<@Nullable Rejection>handle(
                        (created, failure) -> failure == null ? null : Rejection.notCreated(failure));
    }

    /**
     * Attaches and detaches consumers so that they match the current subscriptions. The first messages may arrive
     * immediately.
     */
    public void updateConsumers() {
        Map<Resolved, QueueSubscription> unused = new LinkedHashMap<>();
        consumers.forEach(consumer -> unused.put(consumer.resolved(), consumer));
        Map<Resolved, QueueSubscription> wanted = new LinkedHashMap<>();
        for (Subscribed subscribed : subscriptions.values()) {
            for (Resolved queue : subscribed.queues()) {
                if (!wanted.containsKey(queue)) {
                    // Reuse an existing consumer, so that subscribing again does not interrupt delivery (MQTT 5.0
                    // section 3.8.4).
                    QueueSubscription consumer = Objects.requireNonNullElseGet(
                            unused.remove(queue),
                            () -> new QueueSubscription(window, queue, subscribed.options, scopesOf(queue)));
                    configure(consumer, subscribed.options);
                    wanted.put(queue, consumer);
                }
            }
        }
        consumers = List.copyOf(wanted.values());
        unused.values().forEach(QueueSubscription::unsubscribe);
        consumers.forEach(consumer -> consumer.attach(context.subscriptions()));
        connection.subscriptionsChanged(kept());
        subscriptions.forEach((topic, subscribed) -> {
            if (subscribed.resolution instanceof Rejection rejection
                    && Resolution.isPlain(topic)
                    && !isLockedOut(topic)) {
                context.reports()
                        .unservedSubscription(client.toString(), topic, rejection.reason(), rejection.advice());
            }
        });
    }

    /**
     * Sets which messages a consumer accepts. If the client's plain filters match only a part of the consumer's group,
     * it accepts only the topics that they match. If one filter covers the whole group, it accepts all.
     */
    private void configure(QueueSubscription consumer, Options options) {
        TopicFilter whole = consumer.topic().filter();
        Options covering = null;
        List<Filter> filters = new ArrayList<>();
        if (whole != null && (consumer.resolved().plain() || client.isInstance())) {
            FilterLevels group = new FilterLevels(whole.value());
            for (Map.Entry<String, Subscribed> entry : subscriptions.entrySet()) {
                FilterLevels filter = new FilterLevels(entry.getKey());
                if (covering == null && filter.covers(group)) {
                    covering = entry.getValue().options;
                } else if (filter.overlaps(group)) {
                    filters.add(new Filter(new TopicFilter(entry.getKey()), entry.getValue().options));
                }
            }
        }
        boolean restricted = covering == null && !filters.isEmpty();
        consumer.change(new Selection(Objects.requireNonNullElse(covering, options), List.copyOf(filters), restricted));
    }

    private List<String> queuesMeantBy(String asked) {
        Optional<QueueTopic> named = QueueTopic.parse(asked);
        if (named.isPresent()) {
            return List.of(named.get().name());
        }
        return context.subscriptions().groupedQueues().stream()
                .filter(MessageQueueSettings::servesDevices)
                .flatMap(queue -> QueueTopic.ofPlain(queue.name(), asked)
                        .filter(topic -> topic.wholeGroupIn(queue).isPresent()
                                || new FilterLevels(queue.topicFilter().value()).covers(new FilterLevels(asked)))
                        .stream())
                .map(QueueTopic::name)
                .toList();
    }

    private boolean isLockedOut(String asked) {
        return aclTopics(asked).anyMatch(topic -> context.access().get().locksOut(client, false, topic));
    }

    /**
     * The subscription in the {@code $queue/…} form that ACL rules use. A plain filter yields one such topic for each
     * queue in which it selects a group.
     */
    private Stream<String> aclTopics(String asked) {
        Stream<QueueTopic> topics = QueueTopic.parse(asked)
                .map(Stream::of)
                .orElseGet(() -> context.subscriptions().groupedQueues().stream()
                        .filter(queue -> queue.servesDevices()
                                && QueueTopic.ofPlain(queue.name(), asked)
                                        .flatMap(topic -> topic.wholeGroupIn(queue))
                                        .isPresent())
                        .flatMap(queue -> QueueTopic.parse("$queue/" + queue.name() + "/" + asked).stream()));
        return topics.map(QueueTopic::aclTopic);
    }

    /** A queue stores all messages of its filter, so only a client that may subscribe to that filter may create it. */
    private boolean mayCreate(QueueTopic topic) {
        TopicFilter filter = topic.filter();
        return filter != null && context.access().get().allows(client, filter.value());
    }

    /**
     * Restores the subscriptions of a session as a SUBSCRIBE would, under the present rules. Its client will not
     * subscribe again, so a refused one stays without a consumer, until {@link #resolveAgain} grants it.
     */
    public void restore(Map<String, Options> ofSession) {
        ofSession.forEach((topic, options) -> {
            Rejection rejection = resubscribe(topic, options);
            if (rejection != null) {
                subscriptions.put(topic, new Subscribed(options, rejection));
                if (!Resolution.isPlain(topic) || rejection.equals(Rejection.NOT_ALLOWED)) {
                    reportRefusal(topic, rejection);
                }
            }
        });
        updateConsumers();
    }

    /**
     * Restores one subscription, and returns its rejection or null. No SUBACK can tell the client about a problem with
     * the queue. The subscription therefore stays, the problem is reported to the operator, and the creation of a
     * missing queue is retried.
     */
    private @Nullable Rejection resubscribe(String topic, Options options) {
        Rejection rejection = subscribe(topic, options);
        if (rejection == null) {
            var unused = resolveQueue(topic).thenAccept(problem -> {
                if (problem != null) {
                    context.loop().execute(() -> {
                        reportRefusal(topic, problem);
                        retryCreation(topic, FIRST_RETRY);
                    });
                }
            });
        }
        return rejection;
    }

    /**
     * Retries the auto-creation of a queue with a growing delay, while the client is connected and subscribed and the
     * queue is missing.
     */
    private void retryCreation(String topic, Duration delay) {
        context.loop().schedule(delay, () -> {
            if (connection.isClosed() || !subscriptions.containsKey(topic) || !isQueueMissing(topic)) {
                return;
            }
            Duration next = Collections.min(List.of(delay.multipliedBy(2), LAST_RETRY));
            var unused = resolveQueue(topic).thenAccept(problem -> {
                if (problem != null) {
                    context.loop().execute(() -> retryCreation(topic, next));
                }
            });
        });
    }

    private boolean isQueueMissing(String topic) {
        return QueueTopic.parse(topic)
                .filter(queue ->
                        context.subscriptions().settingsOf(queue.name()).isEmpty())
                .isPresent();
    }

    /** All subscriptions, in the form that the session keeps and later passes to {@link #restore}. */
    private Map<String, Options> kept() {
        Map<String, Options> all = new LinkedHashMap<>(2);
        subscriptions.forEach((topic, subscription) -> all.put(topic, subscription.options()));
        // A device usually has one subscription, for which Map.copyOf takes far less memory. Several subscriptions stay
        // in the LinkedHashMap, because their order matters.
        return all.size() == 1 ? Map.copyOf(all) : all;
    }

    /** Applies changed rules. Returns false if they deny a subscription. */
    public boolean authorize() {
        for (QueueSubscription subscription : consumers) {
            Set<QueueTopic.Scope> scopes = scopesOf(subscription.resolved());
            // Disconnect only if the result of the rules has changed. If only the queue's settings have changed, the
            // client stays connected, and the subscription receives nothing.
            if (subscription.allow(scopes) && isDenied(subscription.topic(), scopes)) {
                return false;
            }
        }
        return true;
    }

    /** Resolves the plain filters and the refused subscriptions again, after a change of the queues or the rules. */
    public void resolveAgain(List<MessageQueueSettings> queues) {
        boolean changed = false;
        for (Map.Entry<String, Subscribed> entry : subscriptions.entrySet()) {
            Subscribed known = entry.getValue();
            if (Resolution.isPlain(entry.getKey())) {
                Resolution now = resolve(entry.getKey(), () -> queues);
                changed |= !now.equals(known.resolution);
                if (known.resolution instanceof Rejection && now instanceof Resolution.Granted) {
                    reportGranted(entry.getKey());
                }
                entry.setValue(new Subscribed(known.options, now));
            } else if (known.resolution instanceof Rejection) {
                // resubscribe changes the map that is being iterated. That is safe, because it only replaces the value
                // of an existing key.
                if (resubscribe(entry.getKey(), known.options) == null) {
                    changed = true;
                    reportGranted(entry.getKey());
                }
            }
        }
        if (changed) {
            updateConsumers();
        }
    }

    /**
     * Whether the allowed scopes exclude what the subscription would read. If this instance does not know the queue,
     * any scope is enough for now, because the queue's dispatcher enforces the scopes too.
     */
    private boolean isDenied(QueueTopic topic, Set<QueueTopic.Scope> scopes) {
        if (scopes.isEmpty()) {
            return true;
        }
        MessageQueueSettings queue =
                context.subscriptions().settingsOf(topic.name()).orElse(null);
        if (queue == null) {
            return false;
        }
        if (!queue.hasGroups()) {
            return !scopes.contains(QueueTopic.Scope.UNGROUPED);
        }
        return topic.targetIn(queue)
                .filter(target -> !scopes.contains(target.scope()))
                .isPresent();
    }

    /** Removes the subscriptions with these topics, and returns the UNSUBACK. */
    public MqttMessage unsubscribe(int packetId, List<String> topics) {
        MqttMessageBuilders.UnsubAckBuilder unsuback =
                MqttMessageBuilders.unsubAck().packetId(packetId);
        for (String topic : topics) {
            UnsubAck code = subscriptions.remove(topic) == null ? UnsubAck.NO_SUBSCRIPTION_EXISTED : UnsubAck.SUCCESS;
            unsuback.addReasonCode(code.byteValue());
        }
        updateConsumers();
        return unsuback.build();
    }

    /**
     * Ends all subscriptions because the connection has closed. A device handles its commands in order, so only the
     * subscription with the oldest unacknowledged command gets this cause, which may count as a failed delivery. The
     * others end normally.
     */
    public void endAll(CloseCause cause) {
        List<QueueSubscription> busy = window.awaitingAcknowledgements();
        Optional<QueueSubscription> oldest =
                busy.stream().filter(this::readsAsDevice).findFirst();
        // If no device subscription has a command in flight, every subscription gets the cause. That includes a command
        // from a peer's queue whose settings this instance does not know.
        Stream.concat(busy.stream(), consumers.stream())
                .distinct()
                .forEach(
                        consumer -> consumer.end(oldest.orElse(consumer).equals(consumer) ? cause : CloseCause.NORMAL));
        consumers = List.of();
        subscriptions.clear();
    }

    /** Whether the client reads a queue with {@code consumers = devices}. */
    public boolean isDevice() {
        return consumers.stream().anyMatch(this::readsAsDevice);
    }

    private boolean readsAsDevice(QueueSubscription subscription) {
        return context.subscriptions()
                .settingsOf(subscription.topic().name())
                .filter(MessageQueueSettings::servesDevices)
                .isPresent();
    }
}
