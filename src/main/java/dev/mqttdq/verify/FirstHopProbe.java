package dev.mqttdq.verify;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.ProbeDrops;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.response.Verification;
import dev.mqttdq.response.Verification.Kept;
import dev.mqttdq.response.Verification.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tests which messages a source broker keeps while this service is down. The probe subscribes with a session of its
 * own, disconnects, publishes messages for that session, and reconnects to count them. It uses the same MQTT client as
 * the bridges, so that the broker treats it like them. An instance is used once.
 */
final class FirstHopProbe {

    static final String QUEUE_ADVICE = "With EMQX, a $queue/ filter loses messages without mq.enable = true,"
            + " mq.auto_create.lastvalue = false and mq.auto_create.regular = {}";

    private static final String SKIP_QOS0_ADVICE = "Only QoS 0 is affected. If your devices use only QoS 1 and 2, leave"
            + " the broker as it is, and test without QoS 0: the checkbox in the web UI, --no-qos0 in the command,"
            + " qos0=false in the API, or tests.firstHopQos0: false in the chart";

    /**
     * The maximum number of QoS 0 messages. A broker puts them into the same queue as QoS 1 messages, whose limit is
     * tested separately, so a few are enough to show whether it keeps them at all.
     */
    private static final int MAX_QOS0_COUNT = 100;

    private static final int PAYLOAD_BYTES = 256;

    /**
     * The number of messages between two pauses. It limits the rate to 2,000 messages per second, because other
     * sessions may receive them too.
     */
    private static final int BURST = 100;

    private static final long BURST_PAUSE_MILLIS = 50;

    /**
     * The backlog counts as complete after this long without a message, because MQTT has no packet that marks its end.
     */
    private static final long SILENCE_SECONDS = 2;

    /** The expiry of the probe's session, so that an MQTT 5 broker ends it even if the cleanup fails. */
    private static final Duration SESSION_EXPIRY = Duration.ofMinutes(2);

    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(5);
    private static final int SEND_NO_RETAINED = 2;

    private final BridgeSettings bridge;
    private final BrokerSettings source;
    private final Verifier.Request request;
    private final Network network;
    private final String clientId;
    private final String topic;
    private final List<Kept> results = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private Deadline deadline;
    private boolean hasSession;
    private int published;

    FirstHopProbe(BridgeSettings bridge, Verifier.Request request, Network network, Deadline deadline) {
        this.bridge = bridge;
        source = bridge.source();
        this.request = request;
        this.network = network;
        this.deadline = deadline;
        String id = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
        clientId = source.clientidPrefix() + "verify-" + id;
        topic = request.topic() + "/" + id + Selection.PROBE_SUFFIX;
    }

    Verification run() {
        try {
            checkSettings();
            subscribe();
            boolean losesQos0 =
                    request.qos0() && !keepsAll(Qos.AT_MOST_ONCE, Math.min(request.count(), MAX_QOS0_COUNT));
            boolean keepsQos1 = keepsAll(Qos.AT_LEAST_ONCE, request.count());
            if (losesQos0 && keepsQos1) {
                problems.add(SKIP_QOS0_ADVICE);
            }
        } catch (IOException e) {
            problems.add("The probe failed at " + source.displayName() + ": " + e.getMessage());
        } finally {
            endSession();
        }
        Outcome outcome = problems.isEmpty() ? Outcome.VERIFIED : Outcome.FAILED;
        if (consumesBrokerQueue(bridge)) {
            outcome = problems.isEmpty() ? Outcome.ACKNOWLEDGED_NOT_VERIFIED : Outcome.FAILED;
            problems.add(
                    "The broker queue in filter_topic was not tested, because a second consumer would take the bridge's messages. "
                            + QUEUE_ADVICE);
        }
        int sent = results.stream().mapToInt(Kept::sent).sum();
        int kept = results.stream().mapToInt(Kept::kept).sum();
        return new Verification(
                request.bridge(),
                topic,
                topic,
                outcome,
                problems.isEmpty() ? null : String.join(". ", problems),
                sent,
                kept,
                sent - kept,
                0,
                null,
                null,
                List.copyOf(results));
    }

    static boolean consumesBrokerQueue(BridgeSettings bridge) {
        return bridge.filterTopic().all().stream().map(TopicFilter::value).anyMatch(TopicFilter::isBrokerQueue);
    }

    private void checkSettings() throws IOException {
        if (source.address() == null) {
            throw new IOException("the variable in " + source.server() + " is not set");
        }
        if (ProbeConnection.hasConnectionLimit(source) || network.allowsOneConnection(source)) {
            throw new IOException(ProbeConnection.CONNECTION_LIMIT);
        }
        if (source.sessionExpiry().isZero()) {
            throw new IOException("it keeps nothing for a clean session. Raise " + source.key() + ".session_expiry_s");
        }
    }

    /**
     * Subscribes, and goes offline. One message is first sent while the subscriber is connected, so that an ACL that
     * silently discards messages is not mistaken for a small queue.
     */
    private void subscribe() throws IOException {
        try (Subscriber subscriber = new Subscriber(SESSION_EXPIRY, 0, 1)) {
            subscriber.connect();
            CompletableFuture<Suback> suback = new CompletableFuture<>();
            subscriber.connection.subscribe(topic, 0, source.subscribeQos(), SEND_NO_RETAINED, suback::complete);
            requireAllowed(subscriber.await(suback).refusal());
            publish(Qos.AT_LEAST_ONCE, 1);
            if (subscriber.count() == 0) {
                throw denied("a message did not reach a connected subscriber");
            }
            subscriber.goOffline();
        }
    }

    /**
     * Tests whether the broker keeps this many messages for the offline session. Records the result, and any loss with
     * its remedy.
     */
    private boolean keepsAll(Qos qos, int count) throws IOException {
        ProbeDrops drops = network.probeDrops(source);
        drops.add(count);
        int kept = 0;
        try {
            kept = publishAndCount(qos, count);
            return kept == count;
        } finally {
            // The messages were registered above as drops that this probe may cause. Deduct those that were kept. If
            // none was kept, deduct all, because a broker that queues nothing for the session counts no drop either.
            drops.add(kept == 0 ? -count : -kept);
        }
    }

    private int publishAndCount(Qos qos, int count) throws IOException {
        int first = published;
        publish(qos, count);
        try (Subscriber subscriber = new Subscriber(SESSION_EXPIRY, first, count)) {
            if (!subscriber.connect().sessionPresent()) {
                results.add(new Kept(qos.value(), count, 0));
                throw new IOException(
                        "it discarded the session. Allow persistent sessions; with EMQX, set force_shutdown.enable = false");
            }
            int kept = subscriber.count();
            results.add(new Kept(qos.value(), count, kept));
            if (kept < count) {
                reportLoss(qos, count, kept);
            }
            subscriber.goOffline();
            return kept;
        }
    }

    private void reportLoss(Qos qos, int count, int kept) {
        String remedy;
        if (kept > 0) {
            remedy =
                    "Raise max_queued_messages (mosquitto), or raise mqtt.max_mqueue_len and set force_shutdown.enable = false (EMQX)";
        } else if (qos.atMost(source.subscribeQos()) == Qos.AT_MOST_ONCE) {
            remedy = "Set queue_qos0_messages true (mosquitto, which then queues them without a limit for every offline"
                    + " session) or mqtt.mqueue_store_qos0 = true (EMQX)";
        } else {
            // The broker kept no QoS 1 message. That also explains a loss of QoS 0 messages, so withdraw any advice
            // about those.
            problems.clear();
            remedy = "It keeps the session, but queues nothing for it. With mosquitto, set per_listener_settings false."
                    + " Check that the ACL lets this account read while it is disconnected";
        }
        problems.add(String.format(
                Locale.ROOT, "The broker kept %d of %d QoS %d messages. %s", kept, count, qos.value(), remedy));
    }

    private void publish(Qos qos, int count) throws IOException {
        Events<PublishingConnection> events = new Events<>();
        PublishingConnection publisher = network.nextIoThread()
                .tester(
                        ConnectionSettings.ofPublisher(source, source.protoVer(), clientId + "p", source.keepalive())
                                .negotiatingVersion(),
                        events);
        try {
            publisher.connect();
            events.await(events.connack);
            for (int left = count; left > 0; left -= BURST) {

                CompletableFuture<Boolean> pause = new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, BURST_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                List<CompletableFuture<Optional<RemoteException>>> burst = Stream.generate(() -> send(publisher, qos))
                        .limit(Math.min(left, BURST))
                        .toList();
                publisher.confirmQos0();
                for (var result : burst) {
                    requireAllowed(events.await(result).orElse(null));
                }
                events.await(pause);
            }
        } finally {
            publisher.disconnect();
        }
    }

    /**
     * Publishes one numbered message. The result completes once the broker has read it, even with QoS 0, and holds the
     * broker's refusal if there was one.
     */
    private CompletableFuture<Optional<RemoteException>> send(PublishingConnection publisher, Qos qos) {
        CompletableFuture<Optional<RemoteException>> result = new CompletableFuture<>();
        byte[] payload = ByteBuffer.allocate(PAYLOAD_BYTES).putInt(published++).array();
        publisher.publish(
                new OutboundPublish(topic, payload, qos, false, MessageProperties.NONE),
                new PublishExchange(() -> {}),
                false,
                refusal -> result.complete(Optional.ofNullable(refusal)));
        return result;
    }

    private void requireAllowed(@Nullable RemoteException refusal) throws IOException {
        if (refusal != null) {
            throw denied(String.valueOf(refusal.getMessage()));
        }
    }

    private IOException denied(String what) {
        return new IOException(what + ". Allow the service's account to publish and subscribe below '"
                + Printable.of(request.topic()) + "'");
    }

    private void endSession() {
        if (!hasSession) {
            return;
        }
        deadline = Deadline.after(CLEANUP_TIMEOUT, deadline.nanoTime());
        try (Subscriber clean = new Subscriber(Duration.ZERO, 0, 0)) {
            clean.connect();
        } catch (IOException e) {
            problems.add("The probe's session '" + clientId + "' remains until it expires: " + e.getMessage());
        }
    }

    /** Turns a connection's events into futures, so that the probe's thread can wait for them. */
    private class Events<C extends MqttConnection> implements ConnectionListener<C> {

        final CompletableFuture<Connack> connack = new CompletableFuture<>();
        private final CompletableFuture<Void> lost = new CompletableFuture<>();

        @Override
        public void connected(C connection, Connack accepted) {
            connack.complete(accepted);
        }

        @Override
        public void disconnected(RemoteException reason) {
            lost.completeExceptionally(reason);
        }

        <T> T await(CompletableFuture<T> result) throws IOException {
            try {
                CompletableFuture.anyOf(result, lost).get(deadline.millisLeft(), TimeUnit.MILLISECONDS);
                return result.join();
            } catch (ExecutionException e) {
                throw new IOException(Causes.deepest(e), e);
            } catch (TimeoutException e) {
                throw new IOException("it timed out. Raise the timeout, or lower the count", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("it was interrupted", e);
            }
        }
    }

    /** One connection of the probe's session, which counts a range of message numbers. */
    private final class Subscriber extends Events<SubscribingConnection> implements AutoCloseable {

        private final SubscribingConnection connection;
        private final int first;
        private final int expected;
        private final Set<Integer> numbers = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Boolean> complete = new CompletableFuture<>();

        Subscriber(Duration expiry, int first, int expected) {
            this.first = first;
            this.expected = expected;
            connection = network.nextIoThread()
                    .subscriber(
                            ConnectionSettings.ofReceiver(source, clientId, expiry),
                            null,
                            ReceiveBudget.unlimited(),
                            this,
                            this::arrived);
        }

        Connack connect() throws IOException {
            connection.connect();
            Connack accepted = await(connack);
            if (accepted.sessionPresent() && !hasSession) {
                throw new IOException("it has one session per account, which belongs to the bridge");
            }
            hasSession = true;
            return accepted;
        }

        private void arrived(SubscribingConnection from, List<InboundPublish> messages) {
            for (InboundPublish message : messages) {
                if (message.topic().equals(topic) && message.payload().length == PAYLOAD_BYTES) {
                    int number = ByteBuffer.wrap(message.payload()).getInt();
                    if (number >= first && number < first + expected) {
                        numbers.add(number);
                    }
                    if (message.qos() != Qos.AT_MOST_ONCE) {
                        from.acknowledge(message.packetId(), message.qos());
                    }
                }
            }
            if (numbers.size() == expected) {
                complete.complete(true);
            }
        }

        /** Waits until all messages have arrived, or the broker is silent. */
        int count() throws IOException {
            int before;
            do {
                before = numbers.size();
                await(complete.copy().completeOnTimeout(false, SILENCE_SECONDS, TimeUnit.SECONDS));
            } while (numbers.size() > before);
            return before;
        }

        /** Returns when the broker has closed the connection, so that no later message is sent on it. */
        void goOffline() throws IOException {
            await(connection.receiveUntilClosed(late -> {}).thenApply(closed -> true));
        }

        @Override
        public void close() {
            connection.disconnect();
        }
    }
}
