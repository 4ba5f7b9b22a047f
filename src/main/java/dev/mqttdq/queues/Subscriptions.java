package dev.mqttdq.queues;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.dispatch.Consumer;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.queues.placement.Relay;
import dev.mqttdq.queues.placement.Relay.Wish;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Matches client subscriptions with running queues by name. A subscription waits if its queue is missing or has another
 * filter. It has a {@link Relay} to each peer that may hold messages for it. Thread-safe and non-blocking.
 */
final class Subscriptions {

    private final String node;
    private final Instances instances;
    private final Network network;
    private final LongSupplier nanoTime;
    private final Map<String, Named> byName = new HashMap<>();
    private final Map<ServerAddress, ConnectionLog> logs = new HashMap<>();
    /** Numbers the relays, for unique user names. */
    private long relayed;

    /** @param node the name of this instance */
    Subscriptions(String node, Instances instances, Network network, LongSupplier nanoTime) {
        this.node = node;
        this.instances = instances;
        this.network = network;
        this.nanoTime = nanoTime;
    }

    private static final class Named {

        private final Set<Subscription> subscriptions = new LinkedHashSet<>();
        private @Nullable MessageQueue queue;

        /** Attaches a subscription if the queue's filter fits. */
        void attach(Subscription subscription) {
            subscription.attach(fits(subscription) ? queue : null);
        }

        boolean fits(Subscription subscription) {
            return queue != null && subscription.topic.fits(queue.topicFilter());
        }

        /** Sets or clears the queue that runs under this name. */
        void isOf(@Nullable MessageQueue other) {
            queue = other;
            subscriptions.forEach(this::attach);
        }

        boolean isUnused() {
            return subscriptions.isEmpty() && queue == null;
        }
    }

    /** Attaches a subscription now or when its queue runs, and returns the action that ends it. */
    synchronized Runnable add(QueueTopic topic, Subscriber subscriber) {
        Subscription subscription = new Subscription(topic, subscriber);
        Named named = byName.computeIfAbsent(topic.name(), name -> new Named());
        named.subscriptions.add(subscription);
        named.attach(subscription);
        subscription.follow();
        return () -> remove(subscription);
    }

    private synchronized void remove(Subscription subscription) {
        byName.computeIfPresent(subscription.topic.name(), (name, named) -> {
            named.subscriptions.remove(subscription);
            subscription.attach(null);
            subscription.relayFrom(List.of());
            return named.isUnused() ? null : named;
        });
    }

    /** Sets all names of a queue, and takes over their subscriptions from any previous queue. */
    synchronized void serve(MessageQueue queue, Set<String> names) {
        names.forEach(name -> byName.computeIfAbsent(name, same -> new Named()));
        byName.forEach((name, named) -> {
            if (names.contains(name) != (named.queue == queue)) {
                named.isOf(names.contains(name) ? queue : null);
            }
        });
        byName.values().removeIf(Named::isUnused);
    }

    /** Updates the relays after a change of owners. */
    synchronized void follow() {
        all().forEach(Subscription::follow);
    }

    /** Stops all relays, and completes when their messages in flight are acknowledged. */
    synchronized CompletableFuture<?> quiesce() {
        return CompletableFuture.allOf(all().flatMap(subscription -> subscription.relays.values().stream())
                .map(Relay::quiesce)
                .toArray(CompletableFuture<?>[]::new));
    }

    private Stream<Subscription> all() {
        return byName.values().stream().flatMap(named -> named.subscriptions.stream());
    }

    /** The queue of this name, if it runs. */
    synchronized @Nullable MessageQueue running(String name) {
        Named named = byName.get(name);
        return named == null ? null : named.queue;
    }

    /** The number of subscriptions whose filter differs from the running queue's. */
    synchronized int silent(String name) {
        Named named = byName.get(name);
        return named == null || named.queue == null
                ? 0
                : (int) named.subscriptions.stream()
                        .filter(subscription -> !named.fits(subscription))
                        .count();
    }

    /** A client's subscription, attached to a queue or waiting for one. */
    private final class Subscription {

        private final QueueTopic topic;
        private final Subscriber subscriber;
        private final Map<PeerListenerEndpoint, Relay> relays = new HashMap<>();
        private Runnable detach = () -> {};

        Subscription(QueueTopic topic, Subscriber subscriber) {
            this.topic = topic;
            this.subscriber = subscriber;
        }

        /** Replaces the local queue that it receives from. */
        void attach(@Nullable MessageQueue queue) {
            detach.run();
            detach = () -> {};
            if (queue != null) {
                Consumer consumer = new Consumer(subscriber);
                queue.withDispatcher(dispatcher -> dispatcher.attach(consumer));
                detach = () -> queue.withDispatcher(dispatcher -> dispatcher.detach(consumer));
            }
        }

        void follow() {
            relayFrom(subscriber.capacity() == null ? List.of() : instances.entrances(topic.name()));
        }

        /** Replaces the peers that it receives from. */
        private void relayFrom(List<PeerListenerEndpoint> wanted) {
            relays.forEach((entrance, relay) -> {
                if (!wanted.contains(entrance)) {
                    relay.end();
                }
            });
            relays.keySet().retainAll(wanted);
            wanted.forEach(entrance -> relays.computeIfAbsent(entrance, this::relay));
        }

        private Relay relay(PeerListenerEndpoint entrance) {
            relayed++;
            ConnectionLog changes =
                    logs.computeIfAbsent(entrance.address(), address -> new ConnectionLog("Queue relay", nanoTime));
            String username = PeerListenerEndpoint.USERNAMES + node + "/" + relayed;
            Wish wish = new Wish(topic, subscriber, Objects.requireNonNull(subscriber.capacity()));
            return new Relay(entrance, username, wish, changes, network, nanoTime);
        }
    }
}
