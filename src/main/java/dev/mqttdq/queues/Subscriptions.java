package dev.mqttdq.queues;

import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.Consumer;
import dev.mqttdq.queues.dispatch.Dispatcher;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Attachment;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.queues.placement.Relay;
import dev.mqttdq.queues.placement.Relay.RelayedConsumer;
import dev.mqttdq.queues.placement.Relays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Matches client subscriptions with running queues by name. A subscription waits if its queue is missing. Each
 * subscription also has a {@link Relay} to each peer that may hold messages for it. Thread-safe and non-blocking.
 */
final class Subscriptions {

    private final Instances instances;
    private final Relays allRelays;
    private final Map<String, NameEntry> byName = new HashMap<>();
    private final Map<MessageQueue, Set<String>> namesByQueue = new HashMap<>();

    /** @param node the name of this instance */
    Subscriptions(String node, Instances instances, Network network, LongSupplier nanoTime) {

        this.instances = instances;
        allRelays = new Relays(node, instances, network, nanoTime);
    }

    Relays relays() {
        return allRelays;
    }

    private static final class NameEntry {

        private final Set<Subscription> subscriptions = new LinkedHashSet<>();
        private @Nullable MessageQueue queue;

        /** Sets or clears the queue that runs under this name. */
        void setQueue(@Nullable MessageQueue other) {
            queue = other;
            subscriptions.forEach(subscription -> subscription.attach(other));
        }

        boolean isUnused() {
            return subscriptions.isEmpty() && queue == null;
        }
    }

    /** Attaches a subscription now or when its queue runs. */
    synchronized Attachment add(QueueTopic topic, Subscriber subscriber) {
        Subscription subscription = new Subscription(topic, subscriber);
        NameEntry entry = byName.computeIfAbsent(topic.name(), name -> new NameEntry());
        entry.subscriptions.add(subscription);
        subscription.attach(entry.queue);
        subscription.updateRelays();
        return subscription;
    }

    private synchronized void remove(Subscription subscription) {
        byName.computeIfPresent(subscription.topic.name(), (name, entry) -> {
            entry.subscriptions.remove(subscription);

            return entry.isUnused() ? null : entry;
        });
    }

    /**
     * Sets the names whose subscriptions a queue serves, and takes those subscriptions over from any previous queue. An
     * empty set detaches the queue.
     */
    synchronized void serve(MessageQueue queue, Set<String> names) {
        Set<String> before = names.isEmpty() ? namesByQueue.remove(queue) : namesByQueue.put(queue, names);
        Set<String> affected = new TreeSet<>(names);
        affected.addAll(Objects.requireNonNullElse(before, Set.of()));
        for (String name : affected) {
            NameEntry entry = byName.computeIfAbsent(name, same -> new NameEntry());
            if (names.contains(name) != (entry.queue == queue)) {
                entry.setQueue(names.contains(name) ? queue : null);
            }
            if (entry.isUnused()) {
                byName.remove(name);
            }
        }
    }

    /** Updates the relays after a change of owners. */
    synchronized void updateRelays() {
        all().forEach(Subscription::updateRelays);
    }

    /** Stops all relays, and completes when their messages in flight are acknowledged. */
    synchronized CompletableFuture<?> quiesce() {
        return CompletableFuture.allOf(all().flatMap(subscription -> subscription.relays.values().stream())
                .map(Relay::quiesce)
                .toArray(CompletableFuture<?>[]::new));
    }

    private Stream<Subscription> all() {
        return byName.values().stream().flatMap(entry -> entry.subscriptions.stream());
    }

    /** The queue of this name, if it runs. */
    synchronized @Nullable MessageQueue running(String name) {
        NameEntry entry = byName.get(name);
        return entry == null ? null : entry.queue;
    }

    /** A client's subscription, attached to a queue or waiting for one. */
    private final class Subscription implements Attachment {

        private final QueueTopic topic;
        private final Subscriber subscriber;
        private final Map<PeerListenerEndpoint, Relay> relays = new HashMap<>();
        private @Nullable MessageQueue queue;
        private @Nullable Consumer consumer;
        private boolean ended;

        Subscription(QueueTopic topic, Subscriber subscriber) {
            this.topic = topic;
            this.subscriber = subscriber;
        }

        /** Attaches this subscription to another local queue, or to none. */
        void attach(@Nullable MessageQueue next) {
            detach(CloseCause.NORMAL);
            queue = next;
            consumer = next == null ? null : new Consumer(topic, subscriber);
            notifyQueue(Dispatcher::attach);
        }

        private void detach(CloseCause cause) {
            notifyQueue((dispatcher, attached) -> dispatcher.detach(attached, cause));
            queue = null;
            consumer = null;
        }

        private void notifyQueue(BiConsumer<Dispatcher, Consumer> event) {
            Consumer attached = consumer;
            if (queue != null && attached != null) {
                queue.withDispatcher(dispatcher -> event.accept(dispatcher, attached));
            }
        }

        @Override
        public void close(CloseCause cause) {
            synchronized (Subscriptions.this) {
                ended = true;
                remove(this);
                detach(cause);
                relays.values().forEach(relay -> relay.end(cause));
                relays.clear();
            }
        }

        @Override
        public void unsubscribe() {
            synchronized (Subscriptions.this) {
                ended = true;
                remove(this);
                notifyQueue(Dispatcher::unsubscribe);
                relays.values().forEach(Relay::unsubscribe);
            }
        }

        @Override
        public void scopesChanged() {
            synchronized (Subscriptions.this) {
                if (!ended) {
                    notifyQueue(Dispatcher::rebind);
                    // Reconnect the relays, because a peer learns the scopes only from the relay's SUBSCRIBE.
                    relayFrom(List.of());
                    updateRelays();
                }
            }
        }

        @Override
        public void filtersChanged() {
            synchronized (Subscriptions.this) {
                notifyQueue(Dispatcher::filtersChanged);
                relays.values().forEach(Relay::filtersChanged);
            }
        }

        void updateRelays() {
            relayFrom(subscriber.capacity() == null ? List.of() : instances.endpoints(topic.name()));
        }

        /** Ends and opens relays so that this subscription receives from exactly these peers. */
        private void relayFrom(List<PeerListenerEndpoint> wanted) {
            relays.forEach((endpoint, relay) -> {
                if (!wanted.contains(endpoint)) {
                    relay.end(CloseCause.NORMAL);
                }
            });
            relays.keySet().retainAll(wanted);
            wanted.forEach(endpoint -> relays.computeIfAbsent(endpoint, this::relay));
        }

        private Relay relay(PeerListenerEndpoint endpoint) {
            RelayedConsumer relayedConsumer =
                    new RelayedConsumer(topic, subscriber, Objects.requireNonNull(subscriber.capacity()));
            return allRelays.open(endpoint, relayedConsumer);
        }
    }
}
