package dev.mqttdq.queues;

import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.queues.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.Relay.Wish;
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
 * All subscriptions of clients and all running queues, by name; brings together what fits. A subscription whose queue is
 * missing, or has another filter than it names, waits here. It has a {@link Relay} to every other instance that may have messages
 * for it. Thread-safe; nothing blocks.
 */
final class Subscriptions {

    private final String node;
    private final Instances instances;
    private final Network network;
    private final LongSupplier nanoTime;
    private final Map<String, Named> byName = new HashMap<>();
    private final Map<ServerAddress, ConnectionLog> logs = new HashMap<>();
    /** How many relays there were, so that each has a name of its own. */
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

        /** Has a subscription get the messages of the queue, if that is the one that is meant. */
        void attach(Subscription subscription) {
            subscription.attach(fits(subscription) ? queue : null);
        }

        boolean fits(Subscription subscription) {
            return queue != null && subscription.topic.fits(queue.topicFilter());
        }

        /** Another queue runs under this name, or none. */
        void isOf(@Nullable MessageQueue other) {
            queue = other;
            subscriptions.forEach(this::attach);
        }

        boolean isUnused() {
            return subscriptions.isEmpty() && queue == null;
        }
    }

    /** Attaches a subscription, now or when its queue runs; what ends it. */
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

    /** A queue runs under these names and no others; it gets the subscriptions to them, also from a queue that had them before. */
    synchronized void serve(MessageQueue queue, Set<String> names) {
        names.forEach(name -> byName.computeIfAbsent(name, same -> new Named()));
        byName.forEach((name, named) -> {
            if (names.contains(name) != (named.queue == queue)) {
                named.isOf(names.contains(name) ? queue : null);
            }
        });
        byName.values().removeIf(Named::isUnused);
    }

    /** Other instances may have messages for it that had none before, or none any more. */
    synchronized void follow() {
        all().forEach(Subscription::follow);
    }

    /** Gets nothing more from other instances; done when consumers have answered what they have from there. */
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

    /** How many name another filter than the running queue has. */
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
        private final Map<Entrance, Relay> relays = new HashMap<>();
        private Runnable detach = () -> {};

        Subscription(QueueTopic topic, Subscriber subscriber) {
            this.topic = topic;
            this.subscriber = subscriber;
        }

        /** Gets the messages of this queue, and of no other of this instance. */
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

        /** Gets messages from these other instances, and from no more of them. */
        private void relayFrom(List<Entrance> wanted) {
            relays.forEach((entrance, relay) -> {
                if (!wanted.contains(entrance)) {
                    relay.end();
                }
            });
            relays.keySet().retainAll(wanted);
            wanted.forEach(entrance -> relays.computeIfAbsent(entrance, this::relay));
        }

        private Relay relay(Entrance entrance) {
            relayed++;
            ConnectionLog changes =
                    logs.computeIfAbsent(entrance.address(), address -> new ConnectionLog("Queue relay", nanoTime));
            String username = Entrance.USERNAMES + node + "/" + relayed;
            Wish wish = new Wish(topic, subscriber, Objects.requireNonNull(subscriber.capacity()));
            return new Relay(entrance, username, wish, changes, network, nanoTime);
        }
    }
}
